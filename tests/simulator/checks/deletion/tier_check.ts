/** Checks that the store has all data that the disks may delete, and that all data in the store is of use (KIP-405). */

import type { Partition } from "../../../../src/engine/broker/replica/partition.ts";
import type { Uuid } from "../../../../src/common/core/ids.ts";
import { storeUseOf } from "../../../../src/common/metadata/store_use.ts";
import { History } from "../../../../src/engine/tier/history/history.ts";
import {
  DISCARDS,
  INDEXES,
  LOG,
  MANIFEST,
  offsetOfStart,
  SUMMARY,
  topicIdOfFolder,
} from "../../../../src/engine/tier/catalogue/object_keys.ts";
import type { SimCluster } from "../../cluster/sim_cluster.ts";
import type { Findings } from "../../findings.ts";
import { StoredRanges } from "./stored_ranges.ts";

export class TierCheck {
  readonly #findings: Findings;
  readonly #cluster: SimCluster;
  readonly #ranges: StoredRanges | null;
  /** The bounds and the removal count at the last check of each replica. */
  readonly #checked = new WeakMap<Partition, string>();

  constructor(findings: Findings, cluster: SimCluster) {
    this.#findings = findings;
    this.#cluster = cluster;
    this.#ranges = cluster.bucket && new StoredRanges(cluster.bucket);
  }

  /** Checks a replica whose records do not expire; `askedBelow` is the highest requested deletion. */
  look(partition: Partition, askedBelow: number, host: string): void {
    const { bucket, newestImage } = this.#cluster;
    const { topic, topicId, index, log: { config, logStartOffset } } = partition;
    if (this.#ranges === null || bucket === null || (config.tier ?? null) === null) return;
    this.#cluster.noteStart(partition);
    const state = `${logStartOffset} ${askedBelow} ${bucket.removals}`;
    const isDeleted = newestImage?.topics.byId.get(topicId) === undefined;
    if (logStartOffset <= askedBelow || isDeleted || this.#checked.get(partition) === state) return;
    this.#checked.set(partition, state);
    const end = this.#ranges.endFrom(partition, askedBelow);
    this.#findings.require(
      end >= logStartOffset,
      "a disk gives up only what the store has",
      () => `${topic}-${index} on ${host} begins at ${logStartOffset}, stored is ${askedBelow} to ${end}`,
    );
  }
}

/** The partitions with closed segments that are not in the store. */
export function uncopiedSegments({ nodes }: SimCluster): string[] {
  return nodes.flatMap(({ partitions, machine: { host } }) =>
    partitions
      .filter(({ isLeader, log }) => isLeader && (log.config.tier ?? null) !== null)
      .map(({ topic, index, tier }) => ({ name: `${topic}-${index} on ${host}`, tier }))
      .filter(({ tier }) => tier === null || !tier.isLoaded || tier.sample.copyLagBytes > 0)
      .map(({ name, tier }) => `${name}: ${tier?.sample.copyLagBytes ?? "all"} bytes`)
  );
}

/**
 * The partitions whose leaders report missing records or other corruption, although a good copy of each batch is left.
 */
export function corruptPartitions({ nodes }: SimCluster): string[] {
  return nodes.flatMap(({ partitions }) => partitions.flatMap(({ tier }) => tier?.sample.failure ?? []));
}

/** The objects that are not part of a complete segment, belong to another history, or belong to a missing topic. */
export function orphansIn({ bucket, newestImage }: SimCluster): string[] {
  const { objects } = bucket!;
  const history = new History(storeUseOf(newestImage!).terms);
  /** The newest start of each partition. */
  const starts = new Map<string, number>();
  for (const key of objects.keys()) {
    const folder = key.slice(0, key.lastIndexOf("/"));
    const start = offsetOfStart(key);
    if (start !== null) starts.set(folder, Math.max(start, starts.get(folder) ?? 0));
  }
  return [...objects.keys()].filter((key) => {
    const topicId = topicIdOfFolder(key.slice(0, key.indexOf("/")));
    if (topicId === null) return false;
    if (newestImage?.topics.byId.get(topicId as Uuid) === undefined) return true;
    if (!history.owns(key)) return true;
    if (key.endsWith(SUMMARY) || key.endsWith(DISCARDS)) return false;
    const start = offsetOfStart(key);
    if (start !== null) return start < starts.get(key.slice(0, key.lastIndexOf("/")))!;
    const segment = key.replace(/\.[a-z-]+$/, "");
    return [LOG, INDEXES, MANIFEST].some((suffix) => !objects.has(segment + suffix));
  });
}
