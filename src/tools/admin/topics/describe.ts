/** The operations that describe topics. */

import { describeLogDirs } from "../../../client/admin/cluster.ts";
import { describeConfigs, topicConfigValues } from "../../../client/admin/configs.ts";
import { isUnderReplicated, listTopics as topicsOf } from "../../../client/admin/topics.ts";
import { topicsAllowing } from "../../../client/admin/access/permissions.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { keyPlacementOf } from "../../../client/key_placement.ts";
import { PARTITIONER_NAMES } from "../../../client/partitioner.ts";
import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import { sum } from "../../../common/core/collections/lists.ts";
import { AclOperation } from "../../../common/security/acl/names.ts";
import { askLeaders, partitionFinder } from "../../../client/leaders.ts";
import { describeProducers } from "../../../common/protocol/messages/61_describe_producers.ts";
import { TopicPermission } from "../../../common/security/acl/permissions.ts";
import { configEntry, partitionIndex, topicName, warnings, warningsOf } from "../fields.ts";
import { mirroredTopics } from "../mirrors/topics.ts";
import { operation } from "../operation.ts";
import {
  boolean,
  integer,
  list,
  long,
  named,
  nullable,
  oneOf,
  optional,
  string,
  struct,
  withDefault,
} from "../schema.ts";
import { freshPartition, freshTopic, partitionsOf, partitionState, partitionStates } from "./partitions.ts";
import { replicationFactors } from "../../../client/admin/moves/reassignments.ts";

const topicSummary = named(
  "TopicSummary",
  struct({
    name: string(),
    topicId: string(),
    isInternal: boolean({ description: "Whether it is an internal topic of Kafka." }),
    partitions: integer({ description: "The number of partitions." }),
    replicationFactor: integer(),
    underReplicated: integer({ description: "The number of partitions with replicas out of sync." }),
    offline: integer({ description: "The number of partitions without a leader." }),
    sizeBytes: optional(
      integer({ description: "Only on request: the size of its replicas on the running brokers." }),
    ),
    retention: optional(
      struct(
        {
          cleanupPolicy: string(),
          ms: string({ description: "The value of `retention.ms`." }),
          bytes: string({ description: "The value of `retention.bytes`." }),
        },
        { description: "Only on request, and if the user may describe the topic's configs." },
      ),
    ),
  }),
);

/** Reads the retention configs of topics. Checks the permission first, because a broker logs each denial. */
async function retentionsOf(cluster: Cluster, topics: readonly string[]) {
  const asked = [...await topicsAllowing(cluster, topics, AclOperation.DESCRIBE_CONFIGS)];
  const [policies, times, sizes] = await Promise.all(
    ["cleanup.policy", "retention.ms", "retention.bytes"].map((name) =>
      topicConfigValues(cluster, asked, name)
    ),
  );
  return new Map([...policies!].map(([name, cleanupPolicy]) => [
    name,
    { cleanupPolicy, ms: times!.get(name) ?? "-1", bytes: sizes!.get(name) ?? "-1" },
  ]));
}

export const listTopics = operation({
  name: "listTopics",
  route: "GET /topics",
  tag: "Topics",
  summary: "Lists the topics that the user may describe",
  needs: [],
  input: {
    internal: withDefault(boolean({ description: "Include internal topics." }), false),
    name: optional(string({ description: "Only the topic with this name, if there is one." })),
    retention: withDefault(boolean({ description: "Include each topic's retention settings." }), false),
    sizes: withDefault(
      boolean({ description: "Include each topic's size. This needs DESCRIBE on the cluster." }),
      false,
    ),
  },
  output: struct({ topics: list(topicSummary, { description: "Sorted by name." }), warnings }),
  async run(cluster, { internal, name: only, retention, sizes }) {
    const visible = (await topicsOf(cluster)).filter(({ name, isInternal }) =>
      (internal || !isInternal) && (only ?? name) === name
    );
    const { factors, warning } = await replicationFactors(cluster, visible);
    const retentions = await retentionsOf(cluster, retention ? visible.map(({ name }) => name) : []);
    const directories = sizes ? await describeLogDirs(cluster) : [];
    const replicas = Map.groupBy(directories.flatMap((one) => one.replicas), ({ topic }) => topic);
    return {
      topics: visible.map(({ name, topicId, isInternal, partitions }) => ({
        name,
        topicId,
        isInternal,
        partitions: partitions.length,
        replicationFactor: factors.get(name)!.at(-1) ?? 0,
        underReplicated: partitions.filter(isUnderReplicated).length,
        offline: partitions.filter(({ leaderId }) => leaderId < 0).length,
        ...sizes && { sizeBytes: sum((replicas.get(name) ?? []).map(({ sizeBytes }) => sizeBytes)) },
        ...retentions.has(name) && { retention: retentions.get(name)! },
      })),
      ...warningsOf([warning]),
    };
  },
});

export const describeTopic = operation({
  name: "describeTopic",
  route: "GET /topics/{topic}",
  tag: "Topics",
  summary: "Describes a topic with its partitions and configs",
  needs: [TopicPermission.DESCRIBE, TopicPermission.DESCRIBE_CONFIGS],
  input: { topic: topicName },
  output: struct({
    name: string(),
    topicId: string(),
    isInternal: boolean(),
    partitions: list(partitionState),
    configs: list(configEntry),
    mirror: optional(
      string({
        description: "The mirror that keeps the topic read-only.",
      }),
    ),
    partitioner: nullable(oneOf([...PARTITIONER_NAMES, "other"], {
      description:
        "The config `key.partitioner`, or else the partitioner of the newest keys. Null with one partition, without keys, or without READ.",
    })),
  }),
  async run(cluster, { topic }) {
    const { name, topicId, isInternal, partitions } = await freshTopic(cluster, topic);
    const hasPlacement = !isInternal && partitions.length > 1;
    const [states, configs, partitioner, mirrored] = await Promise.all([
      partitionStates(cluster, name, partitions),
      describeConfigs(cluster, { type: ConfigResourceType.TOPIC, name }),
      hasPlacement ? keyPlacementOf(cluster, name) : null,
      mirroredTopics(cluster, [name]),
    ]);
    const owner = mirrored?.get(name);
    return {
      name,
      topicId,
      isInternal,
      partitions: states,
      configs,
      partitioner,
      ...owner?.isReadOnly && { mirror: owner.mirror },
    };
  },
});

export const describePartition = operation({
  name: "describePartition",
  route: "GET /topics/{topic}/partitions/{partition}",
  tag: "Topics",
  summary: "Describes a partition: leader, replicas, offsets and sizes",
  needs: [TopicPermission.DESCRIBE],
  input: { topic: topicName, partition: partitionIndex },
  output: partitionState,
  async run(cluster, { topic, partition }) {
    const [state] = await partitionStates(cluster, topic, [await freshPartition(cluster, topic, partition)]);
    return state!;
  },
});

export const listProducers = operation({
  name: "listProducers",
  route: "GET /topics/{topic}/producers",
  tag: "Topics",
  summary: "Lists the idempotent and transactional producers that have written to a topic",
  description: "Brokers do not track other producers, and drop idle ones after `producer.id.expiration.ms`.",
  needs: [TopicPermission.READ],
  input: { topic: topicName },
  output: struct({
    producers: list(struct({
      partition: partitionIndex,
      producerId: long(),
      producerEpoch: integer(),
      lastSequence: integer(),
      lastTimestamp: long({ description: "The timestamp of its last record, in Unix milliseconds." }),
      transactionStartOffset: nullable(integer({ description: "Null without an open transaction." })),
    })),
  }),
  async run(cluster, { topic }) {
    const places = await partitionsOf(cluster, topic);
    const found = await askLeaders(cluster, places, {
      action: "list the producers",
      async ask(brokerId, led) {
        const { topics } = await cluster.send(brokerId, describeProducers, {
          topics: [{ name: topic, partitionIndexes: led.map(({ partition }) => partition) }],
        });
        return led.map(partitionFinder(topics)).map((one) => one && { ...one, result: one.activeProducers });
      },
    });
    const producers = places.flatMap(({ partition }, index) =>
      found[index]!.map((
        { producerId, producerEpoch, lastSequence, lastTimestamp, currentTxnStartOffset },
      ) => ({
        partition,
        producerId,
        producerEpoch,
        lastSequence,
        lastTimestamp,
        transactionStartOffset: currentTxnStartOffset < 0 ? null : currentTxnStartOffset,
      }))
    );
    return { producers };
  },
});
