/**
 * Places the replicas of new partitions for the controller: round-robin over the racks, and over the brokers within
 * each rack, like Kafka's striped placement. It also avoids two replicas on one machine, but using every rack and
 * preferring unfenced brokers come first. Existing load is not considered. The caller supplies the randomness.
 */

import type { NodeId } from "../core/ids.ts";

/** A broker that may get replicas. */
export interface PlacementBroker {
  readonly id: NodeId;
  readonly rack: string | null;
  /**
   * Identifies the machine that the broker runs on. Placement needs it, because brokers on one machine fail together.
   */
  readonly machine: string;
  /** A fenced broker gets replicas only when there are not enough others, and is never the first replica. */
  readonly fenced: boolean;
}

/** Returns a random integer in [0, bound). */
export type RandomBelow = (bound: number) => number;

/**
 * The result of a placement. On success, it has the replicas of each partition, with the preferred leader first. On
 * failure, it has the reason. Partitions are placed lazily during iteration, so that the caller can yield to the event
 * loop between them.
 */
export type Placement =
  | { readonly ok: true; readonly partitions: Iterable<readonly NodeId[]> }
  | { readonly ok: false; readonly problem: string };

/** Places `count` partitions of `replicationFactor` replicas each. */
export function placeReplicas(
  brokers: readonly PlacementBroker[],
  want: { readonly count: number; readonly replicationFactor: number },
  random: RandomBelow,
): Placement {
  const { replicationFactor } = want;
  const unable = (why: string): Placement => ({
    ok: false,
    problem: `Unable to replicate the partition ${replicationFactor} time(s): ${why}`,
  });
  if (brokers.length === 0) {
    return unable("No brokers are registered, or all of them have all their log directories cordoned.");
  }
  if (brokers.every((broker) => broker.fenced)) return unable("All brokers are currently fenced.");
  if (replicationFactor > brokers.length) {
    return unable(
      `The target replication factor of ${replicationFactor} cannot be reached because only ` +
        `${brokers.length} broker(s) are registered or some brokers have all their log directories cordoned.`,
    );
  }
  return { ok: true, partitions: placeAll(brokers, want, random) };
}

/** The brokers of one rack, in round-robin order. */
interface Rack {
  readonly unfenced: NodeId[];
  readonly fenced: NodeId[];
}

/** Places one partition after the other; at least one broker must be unfenced. */
function* placeAll(
  brokers: readonly PlacementBroker[],
  want: { readonly count: number; readonly replicationFactor: number },
  random: RandomBelow,
): Generator<NodeId[]> {
  const idsOf = (some: readonly PlacementBroker[], isFenced: boolean) =>
    some.filter(({ fenced }) => fenced === isFenced).map(({ id }) => id);
  const racks = [...Map.groupBy(brokers, ({ rack }) => rack).values()]
    .map((members): Rack => ({ unfenced: idsOf(members, false), fenced: idsOf(members, true) }));
  const machines = new Map(brokers.map(({ id, machine }) => [id, machine]));
  const unfencedCount = idsOf(brokers, false).length;
  for (let placed = 0; placed < want.count; placed++) {
    const turn = placed % unfencedCount;
    // Shuffles again after as many partitions as there are unfenced brokers. Otherwise the same sets of brokers would
    // always hold replicas together.
    if (turn === 0) {
      shuffle(racks, random);
      for (const { unfenced, fenced } of racks) for (const ids of [unfenced, fenced]) shuffle(ids, random);
    }
    yield place(racks, machines, { turn, replicationFactor: want.replicationFactor });
  }
}

/**
 * Places one partition. Takes one replica from each rack in turn, until the partition has enough replicas. Unfenced
 * brokers are used first.
 */
function place(
  all: readonly Rack[],
  machineOf: ReadonlyMap<NodeId, string>,
  { turn, replicationFactor }: { readonly turn: number; readonly replicationFactor: number },
): NodeId[] {
  const racks = rotated(all, turn);
  // Starts with a rack that has an unfenced broker, because the first replica must be able to lead.
  while (racks[0]!.unfenced.length === 0) racks.push(racks.shift()!);
  const chosen: NodeId[] = [];
  const machines = new Set<string | undefined>();
  const isApart = (id: NodeId) => !machines.has(machineOf.get(id));
  for (const kind of ["unfenced", "fenced"] as const) {
    const left = racks.map((rack) => rotated(rack[kind], Math.floor(turn / racks.length)));
    for (let round = 0; chosen.length < replicationFactor && left.some((ids) => ids.length > 0); round++) {
      // Each round takes one replica from each rack. `mayShare` says whether this round may put a second replica on a
      // machine:
      // - The first round may, because using every rack is more important.
      // - A later round may do so only if no rack has an unused machine left.
      const mayShare = round === 0 || !left.some((ids) => ids.some(isApart));
      for (const ids of left) {
        if (ids.length === 0 || chosen.length === replicationFactor) continue;
        const apart = ids.findIndex(isApart);
        if (apart < 0 && !mayShare) continue;
        const [id] = ids.splice(Math.max(0, apart), 1);
        chosen.push(id!);
        machines.add(machineOf.get(id!));
      }
    }
  }
  return chosen;
}

/** A copy of `items`, rotated by `by`. */
function rotated<T>(items: readonly T[], by: number): T[] {
  const from = items.length === 0 ? 0 : by % items.length;
  return [...items.slice(from), ...items.slice(0, from)];
}

function shuffle(items: unknown[], random: RandomBelow): void {
  for (let index = items.length - 1; index > 0; index--) {
    const other = random(index + 1);
    [items[index], items[other]] = [items[other], items[index]];
  }
}
