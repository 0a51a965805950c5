/**
 * Finds the reassignments and preferred leader elections that delete records, because the new broker has other
 * retention defaults or less disk space for the topic. Such a change is refused, unless it is forced.
 */

import type { ConfigEntry } from "../../../client/admin/configs.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import { counted } from "../../../common/core/text/amounts.ts";
import { readableConfigs } from "../configs/known_configs.ts";
import { decidesLoss, lossesOf } from "../../../common/config/changes/losses.ts";
import { OperationError } from "../errors.ts";
import { boolean, withDefault } from "../schema.ts";
import { type Arrival, diskLosses } from "./disk_limits.ts";
import type { WantedMove } from "./moves.ts";

export interface MoveLosses {
  /** A warning for each move that deletes records. */
  readonly warnings: ReadonlyMap<WantedMove, string>;
  /** Set if some moves could not be checked. */
  readonly caveat: string | undefined;
}

export const force = withDefault(
  boolean({
    description: "Continue even if a broker with a shorter retention or a smaller disk would delete records.",
  }),
  false,
);

/**
 * Compares each new replica and new preferred leader with the broker that serves the partition now. Throws if a move
 * deletes records, unless `force` is true. Leave `force` out for an operation that cannot be forced.
 */
export async function moveLosses(
  cluster: Cluster,
  moves: readonly WantedMove[],
  { force }: { readonly force?: boolean | undefined },
): Promise<MoveLosses> {
  const limitsOn = limitReader(cluster);
  const warnings = new Map<WantedMove, string>();
  const unchecked = new Set<number>();
  const arrivals = new Map<Arrival, WantedMove>();
  for (const move of moves) {
    const { topic, partition, from, to } = move;
    const leaderId = cluster.known(topic)?.partitions[partition]?.leaderId ?? -1;
    const source = [leaderId, ...from].find((id) => cluster.brokers.has(id)) ?? from[0];
    if (to === null || source === undefined) continue;
    const losses: string[] = [];
    for (const target of to.filter((id, at) => id !== source && (at === 0 || !from.includes(id)))) {
      arrivals.set({ topic, partition, brokerId: target, sourceId: source }, move);
      // Brokers with the same defaults, which is the usual case, need no request for each topic.
      const defaults = await Promise.all([limitsOn(source), limitsOn(target)]);
      if (defaults[0] !== null && valuesOf(defaults[0]) === valuesOf(defaults[1] ?? [])) continue;
      const [now, changes] = await Promise.all([limitsOn(source, topic), limitsOn(target, topic)]);
      if (now === null || changes === null) unchecked.add(now === null ? source : target);
      else {
        const found = lossesOf({ source: "topic", changes, defaults: [] }, now);
        losses.push(...found.map((text) => `on broker ${target}, ${text}`));
      }
    }
    if (losses.length === 0) continue;
    warnings.set(move, `${losses.join("; ")}; to keep them, first set that config on topic "${topic}"`);
  }
  const ofDisks = await diskLosses(cluster, [...arrivals.keys()]);
  for (const [arrival, loss] of ofDisks.losses) {
    const move = arrivals.get(arrival)!;
    warnings.set(move, [warnings.get(move) ?? [], loss].flat().join("; "));
  }
  refuseLosses(warnings, { force });
  for (const id of ofDisks.unchecked) unchecked.add(id);
  const ids = [...unchecked].sort((a, b) => a - b).join(", ");
  const caveat =
    `not checked: whether the new brokers keep fewer records; cannot read the configs on broker ${ids}`;
  return { warnings, caveat: unchecked.size > 0 ? caveat : undefined };
}

/** Throws if any move has a warning of lost records, unless `force` is true. */
export function refuseLosses(
  warnings: ReadonlyMap<TopicPartition, string>,
  { force }: { readonly force?: boolean | undefined },
): void {
  const [first] = warnings;
  if (first === undefined || force) return;
  const more = warnings.size > 1 ? ` and ${counted(warnings.size - 1, "other partition")}` : "";
  throw new OperationError(
    "conflict",
    `the change would delete records of ${keyOf(first[0])}${more}: ${first[1]}`,
    force === false
      ? "To accept the loss, pass --force to the command, or force=true to the operation."
      : undefined,
  );
}

function valuesOf(entries: readonly ConfigEntry[]): string {
  return entries.map(({ name, value }) => `${name}=${value}`).join();
}

/**
 * Returns a caching reader of the retention and cleanup configs on a broker: those of `topic`, or without it the
 * broker's defaults. The reader returns null if the broker is down or refuses.
 */
function limitReader(cluster: Cluster) {
  const read = new Map<string, ConfigEntry[] | null>();
  return async (brokerId: number, topic?: string) => {
    const key = `${brokerId} ${topic ?? ""}`;
    if (!read.has(key) && cluster.brokers.has(brokerId)) {
      const resource = topic === undefined
        ? { type: ConfigResourceType.BROKER, name: String(brokerId) }
        : { type: ConfigResourceType.TOPIC, name: topic };
      const entries = await readableConfigs(cluster, resource, brokerId);
      read.set(key, entries && entries.filter(({ name }) => decidesLoss(name)));
    }
    return read.get(key) ?? null;
  };
}
