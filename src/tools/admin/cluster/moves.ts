/**
 * Shared by all operations that reassign partitions: the plan steps that set a throttle and start or cancel
 * reassignments ("moves"), and the check of finished ones. The steps neither wait for a reassignment nor remove its
 * throttle.
 */

import type { Outcome } from "../../../client/admin/call.ts";
import { describeLogDirs } from "../../../client/admin/cluster.ts";
import {
  alterReassignments,
  checkReassignments,
  movesAmong,
  type ReplicasWanted,
} from "../../../client/admin/moves/reassignments.ts";
import { setThrottle } from "../../../client/admin/moves/throttle.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import { counted, humanBytes } from "../../../common/core/text/amounts.ts";
import type { PartitionMove } from "../../../common/placement/balance_plan.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { Change } from "../change.ts";
import { effect } from "../effects.ts";
import { OperationError } from "../errors.ts";
import { partitionIndex, warningsOf } from "../fields.ts";
import { batch, changesIn, errorOf, errorsByName, type Step } from "../plan.ts";
import { otherBrokers } from "./brokers.ts";
import { type Infer, integer, list, named, nullable, optional, string, struct } from "../schema.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { moveLosses } from "./move_losses.ts";

export const plannedMove = named(
  "PlannedMove",
  struct({
    topic: string(),
    partition: partitionIndex,
    from: list(integer(), { description: "The brokers that have the partition now." }),
    to: list(integer(), { description: "The new brokers, the preferred leader first." }),
    sizeBytes: nullable(integer({ description: "The size of one replica; null when it is unknown." })),
  }),
);
export type PlannedMove = Infer<typeof plannedMove>;

/** A move, or with `to` null the cancellation of one. */
export type WantedMove = Omit<PlannedMove, "to"> & { readonly to: PlannedMove["to"] | null };

export const throttle = optional(integer({
  description:
    "Bytes per second that each broker may copy. The throttle stays after the reassignments, until it is removed.",
  minimum: 1,
  format: "byte-rate",
}));

export const warnings = optional(
  list(string(), { description: "Present if forced reassignments delete records: which, and why." }),
);

export function moveOf({ topic, index, from, to, sizeBytes }: PartitionMove): PlannedMove {
  return { topic, partition: index, from, to, sizeBytes: sizeBytes ?? null };
}

/**
 * Adds the current replicas and sizes to moves that a user has named. The replicas that a running move is adding do not
 * count yet. An unknown partition has no replicas. `needed` omits the moves that are known to change nothing.
 */
export async function movesTo<Wanted extends ReplicasWanted>(cluster: Cluster, wanted: readonly Wanted[]) {
  await cluster.refresh([...new Set(wanted.map(({ topic }) => topic))]);
  const found = wanted.map(({ topic, partition }) => cluster.known(topic)?.partitions[partition]);
  const { moves: running, failure } = await movesAmong(cluster, found.flatMap((one) => one ?? []));
  const dirs = await describeLogDirs(cluster, wanted.filter((_, index) => found[index] !== undefined));
  const sizes = new Map(
    dirs.flatMap((dir) => dir.replicas).map((one) => [`${one.brokerId} ${keyOf(one)}`, one]),
  );
  const all = wanted.map(({ topic, partition, replicas }, index) => ({
    topic,
    partition,
    from:
      found[index]?.replicas.filter((id) => !running.get(keyOf({ topic, partition }))?.adding.includes(id)) ??
        [],
    to: replicas as Wanted["replicas"],
    sizeBytes: sizes.get(`${found[index]?.leaderId} ${keyOf({ topic, partition })}`)?.sizeBytes ?? null,
  }));
  // The metadata also lists the replicas that a running reassignment will remove. If the running ones are unknown,
  // every move is requested, which is harmless.
  const needed = all.filter((move, index) => {
    const removing = running.get(keyOf(move))?.removing ?? [];
    return removing.length > 0 || failure !== null || found[index]?.replicas.join() !== move.to?.join();
  });
  return { all, needed };
}

/** Throws if a partition has more than one move. */
export function mustMoveOnce(moves: readonly TopicPartition[]): void {
  for (const [name, same] of Map.groupBy(moves, keyOf)) {
    if (same.length > 1) {
      throw new OperationError("invalid", `partition ${name} has ${same.length} reassignments; expected one`);
    }
  }
}

/** A partition that is moving, with its new brokers if they are known. */
export type AwaitedMove = TopicPartition & { readonly to?: WantedMove["to"] };

/** How long a broker's metadata may lag after a reassignment has finished, and how often it is polled. */
const METADATA_LAG_MS = 5_000;
const METADATA_POLL_MS = 100;

/**
 * Call after the reassignments have ended. Returns a message for each partition that does not have its target replicas,
 * after polling the metadata for up to `METADATA_LAG_MS`. Moves without `to` are ignored.
 */
export async function failedMoves(cluster: Cluster, moves: readonly AwaitedMove[]): Promise<string[]> {
  const { clock, timers, requestTimeoutMs } = cluster.options;
  const deadlineMs = clock.monotonicMs() + Math.min(METADATA_LAG_MS, requestTimeoutMs);
  const replicasOf = ({ topic, partition }: TopicPartition) =>
    cluster.known(topic)?.partitions[partition]?.replicas.join();
  let open = moves.filter(({ to }) => to);
  while (open.length > 0) {
    await cluster.refresh([...new Set(open.map(({ topic }) => topic))]);
    open = open.filter((one) => replicasOf(one) !== one.to!.join());
    if (open.length === 0 || clock.monotonicMs() >= deadlineMs) break;
    await timers.sleep(METADATA_POLL_MS);
  }
  return open.map((one) => {
    const now = replicasOf(one);
    return `the reassignment of ${keyOf(one)} to ${one.to!.join()} ` +
      (now === undefined
        ? "failed: the partition was deleted"
        : `was cancelled or replaced: its replicas are ${now}`);
  });
}

interface MoveOptions {
  /** Bytes per second. */
  readonly throttle?: number | undefined;
  /** See {@link moveLosses}. */
  readonly force?: boolean;
  /** Whether the moves drop replicas only because no broker can take them. */
  readonly lacksBrokers?: boolean;
  /** Whether a replicated partition may be reduced to one replica. By default, it may with either option above. */
  readonly mayLeaveOneReplica?: boolean | undefined;
}

/** The bytes that a move copies; null when the size of the partition is unknown. */
export function bytesToCopy({ from, to, sizeBytes }: WantedMove): number | null {
  const added = to?.filter((id) => !from.includes(id)).length ?? 0;
  return sizeBytes === null ? null : sizeBytes * added;
}

/** The steps that set the throttle, if there is one, and then start or cancel the moves. */
export async function moveSteps(
  cluster: Cluster,
  moves: readonly WantedMove[],
  { throttle: bytesPerSecond, force, lacksBrokers = false, mayLeaveOneReplica }: MoveOptions = {},
): Promise<Step[]> {
  if (!(mayLeaveOneReplica ?? (force || lacksBrokers))) refuseSingleReplicas(moves);
  const losses = await moveLosses(cluster, moves, { force });
  const changes = moves.map((move): Change => {
    const { from, to, sizeBytes } = move;
    const warning = losses.warnings.get(move);
    return {
      action: "change",
      kind: "partition",
      name: keyOf(move),
      details: [
        to === null ? "cancel its reassignment" : `replicas: ${from.join() || "unknown"} -> ${to.join()}`,
      ],
      effects: effect(to === null ? "reassignments-cancelled" : "reassignments-started"),
      ...sizeBytes !== null && to !== null && { sizeBytes, copyBytes: bytesToCopy(move)! },
      ...to !== null && to.length < from.length && { risk: "data" },
      ...warning !== undefined && { risk: "data", warning },
    };
  });
  const wanted = moves.map(({ topic, partition, to }) => ({ topic, partition, replicas: to }));
  const cancelled = new Set(moves.filter(({ to }) => to === null).map(keyOf));
  const errorsOf = (outcomes: readonly Outcome[]) =>
    errorsByName(
      moves.map(keyOf),
      outcomes.map((one) =>
        one.errorCode === ErrorCode.NO_REASSIGNMENT_IN_PROGRESS
          ? { ...one, errorMessage: "no reassignment is in progress" }
          : one
      ),
      (name) => `${cancelled.has(name) ? "cancel the reassignment of" : "move"} ${name}`,
    );
  const steps = batch(
    changes,
    async () => errorsOf(await alterReassignments(cluster, wanted, { lacksBrokers })),
    {
      check: async () => errorsOf(await checkReassignments(cluster, wanted)),
      needs: () => [[ClusterPermission.ALTER]],
      isIndependent: true,
    },
  ).map((one) => ({ ...one, caveat: losses.caveat }));
  if (bytesPerSecond === undefined || moves.length === 0) return steps;
  const throttled = moves.map(({ topic, partition, from, to }) => (
    { topic, partition, sources: from, adding: to?.filter((id) => !from.includes(id)) ?? [] }
  ));
  const down = await otherBrokers(cluster, [...cluster.brokers.keys()]);
  const send = () => setThrottle(cluster, throttled, bytesPerSecond);
  return [throttleStep("replication", bytesPerSecond, { send, down }), ...steps];
}

/** A list of one broker is easily meant as "lead there", and a file from a single node has the factor 1 throughout. */
function refuseSingleReplicas(moves: readonly WantedMove[]): void {
  const reduced = moves.filter(({ from, to }) => to?.length === 1 && from.length > 1);
  if (reduced.length === 0) return;
  throw new OperationError(
    "conflict",
    `this would leave one of ${reduced[0]!.from.length} replicas of ${
      namesOf(reduced)
    }, whose records one disk ` +
      "failure would then destroy; to accept that, pass --force to the command, or force=true to the operation",
  );
}

/** Names the first of some partitions, and counts the others. */
export function namesOf([first, ...others]: readonly TopicPartition[]): string {
  return keyOf(first!) + (others.length === 0 ? "" : ` and ${counted(others.length, "other partition")}`);
}

/** The warnings of these steps as a field of an output, for callers who do not look at the plan. */
export function moveWarnings(steps: readonly Step[]): { readonly warnings?: string[] } {
  return warningsOf(
    changesIn({ steps }).map(({ kind, name, warning }) => warning && `${kind} ${name}: ${warning}`),
  );
}

/** The step that sets a throttle by calling `send`. `down` lists the stopped brokers, only for a warning. */
export function throttleStep(
  name: string,
  bytesPerSecond: number,
  { send, down = [] }: { readonly send: () => Promise<Outcome[]>; readonly down?: readonly number[] },
): Step {
  const change: Change = {
    action: "create",
    kind: "throttle",
    name,
    details: [`${humanBytes(bytesPerSecond)}/s`],
    ...down.length > 0 && { warning: `broker ${down.join(", ")} is down, and gets no throttle` },
  };
  return {
    changes: [change],
    idInput: bytesPerSecond,
    needs: () => [[ClusterPermission.ALTER_CONFIGS]],
    async run() {
      const outcomes = await send();
      const error = outcomes.map((one) => errorOf(`set the throttle on "${one.name}"`, one)).find(Boolean) ??
        null;
      return [{ change, error, hasBegun: outcomes.some(({ errorCode }) => errorCode === ErrorCode.NONE) }];
    },
  };
}
