/**
 * Creates the internal topics of an application: repartition topics and changelogs. For existing ones, checks the
 * partition count and the replication factor, and removes an outdated retention setting.
 */

import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import { ErrorCode, errorInfo } from "../../../common/protocol/error_codes.ts";
import { alterConfigs, topicConfigValues } from "../../../client/admin/configs.ts";
import { createMissingTopics, type NewTopic } from "../../../client/admin/topics.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { UsageError } from "../../../common/core/errors.ts";
import {
  type Changelog,
  changelogsOf,
  internalTopics,
  topicsRead,
  type Topology,
} from "../../graph/topology.ts";
import { countPartitions, type PartitionCounts, taskCount } from "./partition_counts.ts";

/** How much longer than its history the changelog of a versioned store stays uncompacted, because clocks differ. */
const EXTRA_RETENTION_MS = 86_400_000;

/** The default of `max.message.bytes`. */
const DEFAULT_MESSAGE_BYTES = 1_048_588;

type Configs = NewTopic["configs"];

/**
 * The configs of repartition topics. Retention is unlimited, because the application deletes records itself after
 * processing them.
 */
const repartitionConfigs: Configs = [
  ["cleanup.policy", "delete"],
  ["retention.ms", "-1"],
  ["segment.bytes", "52428800"],
  ["message.timestamp.type", "CreateTime"],
];

function changelogConfigs({ historyMs }: Changelog): Configs {
  return [
    ["cleanup.policy", "compact"],
    ["message.timestamp.type", "CreateTime"],
    ...historyMs === undefined
      ? []
      : [["min.compaction.lag.ms", String(historyMs + EXTRA_RETENTION_MS)] as const],
  ];
}

/**
 * Turns off the retention that earlier releases of Sluice gave the changelogs of windows and joins. It goes by the
 * timestamps of the records, so it deleted the open windows of a backlog. A retention that the user has set stays.
 */
export async function endRetention(cluster: Cluster, topology: Topology): Promise<void> {
  const timed = changelogsOf(topology).filter(({ retentionMs }) => retentionMs !== null);
  const retentions = await topicConfigValues(cluster, timed.map(({ topic }) => topic), "retention.ms");
  for (const { topic: name, retentionMs } of timed) {
    if (retentions.get(name) !== String(retentionMs! + EXTRA_RETENTION_MS)) continue;
    const changes = [{ name: "cleanup.policy", value: "compact" }, { name: "retention.ms", value: null }];
    const { errorCode, errorMessage } = await alterConfigs(
      cluster,
      { type: ConfigResourceType.TOPIC, name },
      changes,
    );
    if (errorCode === ErrorCode.NONE) continue;
    cluster.options.logger.warn(`retention may delete open windows from changelog "${name}"`, {
      reason: `cannot set cleanup.policy=compact: ${errorMessage ?? errorInfo(errorCode).name}`,
    });
  }
}

/**
 * Creates the missing internal topics, and resolves with the partition counts of all sources. Before creating anything,
 * calls `checkMissing`, which can prevent the creation by rejecting.
 *
 * Throws `UsageError` if a source topic is missing, or if an existing topic does not fit the application.
 */
export async function prepareTopics(
  cluster: Cluster,
  topology: Topology,
  { checkMissing }: { readonly checkMissing: (topics: readonly string[]) => Promise<void> },
): Promise<PartitionCounts> {
  const existing = await countExisting(cluster, topology);
  const counts = countPartitions(topology, existing);
  const missing: NewTopic[] = [];
  const internal = internalTopics(topology);
  const want = (name: string, partitions: number, configs: Configs, sources: readonly string[] = []) => {
    const found = existing.get(name);
    if (found === undefined) missing.push({ name, partitions, replicationFactor: -1, configs });
    else if (found !== partitions) {
      const grown = sources.find((topic) => !internal.has(topic) && counts.get(topic)! > found);
      const cause = grown === undefined ? "" : `, because source topic "${grown}" has grown or is new to it`;
      const moved = grown === undefined
        ? ""
        : ". Adding partitions moves keys, so read the topic with repartition()";
      throw new UsageError(
        `internal topic "${name}" has ${found} partitions, but the application needs ${partitions}${cause}. To ` +
          `recreate the topic, run "sluice stream reset ${topology.applicationId}". The reset deletes all ` +
          `state, and the application then writes all results again${moved}`,
      );
    }
  };
  for (const subtopology of topology.subtopologies) {
    for (const { topic, partitions } of subtopology.repartitions) {
      want(topic, partitions ?? counts.get(topic)!, repartitionConfigs);
    }
    for (const { changelog } of subtopology.stores) {
      want(changelog.topic, taskCount(subtopology, counts), changelogConfigs(changelog), subtopology.sources);
    }
  }
  await checkMissing(missing.map(({ name }) => name));
  if (missing.length > 0) {
    await createMissingTopics(cluster, await withSizeOfSources(cluster, topology, missing));
  }
  return counts;
}

/** Returns a warning if an internal topic has fewer replicas than every source, or else null. */
export function fewerReplicasIn(cluster: Pick<Cluster, "known">, topology: Topology): string | null {
  const internal = internalTopics(topology);
  const replicasOf = (topic: string) => cluster.known(topic)?.partitions[0]?.replicas.length ?? Infinity;
  const wanted = Math.min(
    ...[...topicsRead(topology)].filter((topic) => !internal.has(topic)).map(replicasOf),
  );
  const weak = [...internal].find((topic) => replicasOf(topic) < wanted);
  if (weak === undefined || wanted === Infinity) return null;
  return `internal topic "${weak}" has a replication factor of ${
    replicasOf(weak)
  }, but the sources have ${wanted}, so ` +
    "the application may stop or lose its state after a node failure that the sources survive. Add replicas with " +
    `"sluice topic alter ${weak} --replication-factor ${wanted}"`;
}

/**
 * Raises `max.message.bytes` of new internal topics to the largest value among the application's sources and sinks. The
 * internal topics then accept any record that those topics accept.
 */
async function withSizeOfSources(
  cluster: Cluster,
  topology: Topology,
  topics: NewTopic[],
): Promise<NewTopic[]> {
  const internal = internalTopics(topology);
  const sinks = topology.subtopologies.flatMap((one) => one.sinks);
  const others = [...topicsRead(topology), ...sinks].filter((topic) => !internal.has(topic));
  const sizes = await topicConfigValues(cluster, [...new Set(others)], "max.message.bytes");
  const largest = Math.max(0, ...[...sizes.values()].map(Number));
  if (largest <= DEFAULT_MESSAGE_BYTES) return topics;
  const size = ["max.message.bytes", String(largest)] as const;
  return topics.map((topic) => ({ ...topic, configs: [...topic.configs, size] }));
}

export async function countExisting(cluster: Cluster, topology: Topology): Promise<PartitionCounts> {
  const internal = internalTopics(topology);
  const read = topicsRead(topology);
  const topics = [...new Set([...read, ...internal])];
  await cluster.refresh(topics);
  const counts = new Map<string, number>();
  for (const topic of topics) {
    const found = cluster.known(topic);
    if (found !== undefined) counts.set(topic, found.partitions.length);
    else if (read.has(topic) && !internal.has(topic)) {
      // Sends a separate request for the unknown topic, to get an error that says whether the topic is missing or
      // access is denied.
      counts.set(topic, (await cluster.topic(topic)).partitions.length);
    }
  }
  return counts;
}
