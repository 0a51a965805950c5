/** Chooses the partitioner of repartition topics, and stores it so that all instances and restarts use the same one. */

import type { Cluster } from "../../../client/cluster.ts";
import { PARTITIONER_NAMES, type PartitionerName } from "../../../client/partitioner.ts";
import { readEntries, writeEntry } from "../../../client/stream_application.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { knownStores } from "../../graph/store_changes.ts";
import type { Topology } from "../../graph/topology.ts";
import { hashEntry, isPlacedBy } from "./key_placements.ts";
import { isDenied, rangesOf } from "./state_checks.ts";

interface Choice {
  /** The repartition topics that must share a partitioner. */
  readonly topics: readonly string[];
  /** The application's config `key.partitioner`. */
  readonly configured: PartitionerName | null;
  /** The partitioners that fit the sources with which `topics` are joined. */
  readonly fitting: readonly PartitionerName[];
}

/**
 * Returns the configured partitioner if there is one. Otherwise returns the stored one (Java's by default), unless no
 * state exists yet and only another one fits the sources. Saves a changed choice in the application's topic. Throws
 * {@link UsageError} if the config would separate keys from their existing state.
 */
export async function choosePartitioner(
  cluster: Cluster,
  topology: Topology,
  { topics, configured, fitting }: Choice,
): Promise<PartitionerName> {
  const { applicationId } = topology;
  const stores = knownStores(topology).filter((store) => topics.some((topic) => isPlacedBy(topic)(store)));
  const names = stores.length > 0
    ? stores.map(hashEntry)
    : topics.map((topic) => `partitioner of topic ${topic}`);
  try {
    // Another instance writes its entry before its first record, so the two are read in the opposite order.
    const feeding = topics.filter((topic) => stores.some(isPlacedBy(topic)));
    const ranges = await Promise.all(
      [...feeding, ...stores.map(({ topic }) => topic)].map((one) => rangesOf(cluster, one)),
    );
    const hasState = ranges.flat().some(({ highWatermark }) => highWatermark > 0);
    const entries = await readEntries(cluster, applicationId);
    const stored = PARTITIONER_NAMES.find((hash) => names.some((name) => entries.get(name) === hash)) ??
      "java";
    const chosen = configured ?? (hasState || fitting.includes(stored) ? stored : fitting[0] ?? stored);
    if (hasState && chosen !== stored) {
      throw new UsageError(
        `key.partitioner is ${chosen}, but store "${
          stores[0]!.name
        }" is partitioned by ${stored}; remove the ` +
          `config, or run "sluice stream reset ${applicationId}"`,
      );
    }
    for (const name of names) {
      if ((entries.get(name) ?? "java") !== chosen) await writeEntry(cluster, applicationId, [name, chosen]);
    }
    return chosen;
  } catch (error) {
    if (!isDenied(error)) throw error;
    // The choice cannot be saved. `fitting` comes from sampled keys and may differ at the next start, so stores must
    // not depend on it.
    return configured ?? (stores.length > 0 ? "java" : fitting[0] ?? "java");
  }
}
