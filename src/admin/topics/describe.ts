/** The operations that describe topics. */

import { describeConfigs, ResourceType } from "../../client/admin/configs.ts";
import { countsOf, listTopics as topicsOf } from "../../client/admin/topics.ts";
import { TopicRight } from "../../security/acl/rights.ts";
import { configEntry, partitionIndex, topicName } from "../fields.ts";
import { operation } from "../operation.ts";
import { boolean, integer, list, named, string, struct, withDefault } from "../schema.ts";
import { freshPartition, freshTopic, partitionState, partitionStates } from "./partitions.ts";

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
  }),
);

export const listTopics = operation({
  name: "listTopics",
  route: "GET /topics",
  tag: "Topics",
  summary: "Lists the topics that the user may describe",
  needs: [],
  input: { internal: withDefault(boolean({ description: "Include internal topics." }), false) },
  output: struct({ topics: list(topicSummary, { description: "Sorted by name." }) }),
  async run(cluster, { internal }, caller) {
    const visible = (await topicsOf(cluster)).filter(({ name, isInternal }) =>
      (internal || !isInternal) && caller.has(TopicRight.DESCRIBE, name)
    );
    return {
      topics: visible.map((topic) => {
        const { name, topicId, isInternal } = topic;
        const { leaderless, ...counts } = countsOf(topic);
        return { name, topicId, isInternal, ...counts, offline: leaderless };
      }),
    };
  },
});

export const describeTopic = operation({
  name: "describeTopic",
  route: "GET /topics/{topic}",
  tag: "Topics",
  summary: "Describes a topic with its partitions and configs",
  needs: [TopicRight.DESCRIBE, TopicRight.DESCRIBE_CONFIGS],
  input: { topic: topicName },
  output: struct({
    name: string(),
    topicId: string(),
    isInternal: boolean(),
    partitions: list(partitionState),
    configs: list(configEntry),
  }),
  async run(cluster, { topic }) {
    const { name, topicId, isInternal, partitions } = await freshTopic(cluster, topic);
    const [states, configs] = await Promise.all([
      partitionStates(cluster, name, partitions),
      describeConfigs(cluster, { type: ResourceType.TOPIC, name }),
    ]);
    return { name, topicId, isInternal, partitions: states, configs };
  },
});

export const describePartition = operation({
  name: "describePartition",
  route: "GET /topics/{topic}/partitions/{partition}",
  tag: "Topics",
  summary: "Describes a partition: leader, replicas, offsets and sizes",
  needs: [TopicRight.DESCRIBE],
  input: { topic: topicName, partition: partitionIndex },
  output: partitionState,
  async run(cluster, { topic, partition }) {
    const [state] = await partitionStates(cluster, topic, [await freshPartition(cluster, topic, partition)]);
    return state!;
  },
});
