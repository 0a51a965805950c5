/** The operations that create, change, trim and delete topics. */

import type { Outcome } from "../../client/admin/call.ts";
import { alterConfigs, describeConfigs, ResourceType } from "../../client/admin/configs.ts";
import {
  countsOf,
  createTopics,
  deleteTopics,
  growTopic,
  trimPartitions,
} from "../../client/admin/topics.ts";
import { startingPoints } from "../../client/consumer/positions.ts";
import { BrokerError, mustSucceed } from "../../client/errors.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { TopicRight } from "../../security/acl/rights.ts";
import {
  changesOf,
  configChanges,
  configValue,
  MAX_CONFIGS,
  partitionIndex,
  partitionIndexes,
  position,
  topicName,
} from "../fields.ts";
import { operation, OperationError } from "../operation.ts";
import { boolean, integer, list, mapOf, optional, string, struct, withDefault } from "../schema.ts";
import { freshTopic, partitionsOf } from "./partitions.ts";

/** The maximum partition count that an operation accepts, so that a typing error cannot harm the cluster. */
const MAX_PARTITIONS = 10_000;

const partitionCount = optional(
  integer({ description: "The number of partitions.", minimum: 1, maximum: MAX_PARTITIONS }),
);
const aliases = { num_partitions: "partitions", numPartitions: "partitions" } as const;

function check(action: string, outcome: Outcome | undefined): void {
  mustSucceed(`cannot ${action}`, outcome ?? { errorCode: ErrorCode.UNKNOWN_SERVER_ERROR });
}

export const createTopic = operation({
  name: "createTopic",
  route: "POST /topics/{topic}",
  tag: "Topics",
  summary: "Creates a topic",
  description: "Missing fields get the defaults of the brokers.",
  needs: [TopicRight.CREATE],
  input: {
    topic: topicName,
    partitions: partitionCount,
    replicationFactor: optional(
      integer({ description: "The number of replicas.", minimum: 1, maximum: 32_767 }),
    ),
    configs: optional(mapOf(configValue, {
      description: "Configs of the topic under Kafka's names, such as `retention.ms`.",
      maxProperties: MAX_CONFIGS,
    })),
    rackAwareness: optional(
      boolean({ description: "Only true is supported: replicas are always spread over racks." }),
    ),
    validateOnly: withDefault(boolean({ description: "Only check whether it could be created." }), false),
  },
  aliases,
  output: struct({ name: string(), partitions: integer(), replicationFactor: integer() }),
  creates: true,
  isDryRun: ({ validateOnly }) => validateOnly,
  async run(cluster, input) {
    if (input.rackAwareness === false) {
      throw new OperationError(
        "invalid",
        "rackAwareness=false is not supported; replicas are always spread over racks",
      );
    }
    const [outcome] = await createTopics(cluster, [{
      name: input.topic,
      partitions: input.partitions ?? -1,
      replicationFactor: input.replicationFactor ?? -1,
      configs: Object.entries(input.configs ?? {}).map(([name, value]) => [name, String(value)]),
    }], input);
    check(`create topic "${input.topic}"`, outcome);
    const { name, partitions, replicationFactor } = outcome!;
    return { name, partitions, replicationFactor };
  },
});

export const cloneTopic = operation({
  name: "cloneTopic",
  route: "POST /topics/{topic}/clone",
  tag: "Topics",
  summary: "Creates an empty topic with the partitions, replication factor and configs of another",
  description: "The user also needs the right to create the new topic.",
  needs: [TopicRight.DESCRIBE, TopicRight.DESCRIBE_CONFIGS],
  input: {
    topic: topicName,
    to: { ...topicName, json: { ...topicName.json, description: "The name of the new topic." } },
  },
  output: createTopic.output!,
  creates: true,
  async run(cluster, { topic, to }, caller) {
    caller.demand(TopicRight.CREATE, to);
    const { partitions, replicationFactor } = countsOf(await freshTopic(cluster, topic));
    const own = (await describeConfigs(cluster, { type: ResourceType.TOPIC, name: topic }))
      // The clone does not get the lists of throttled replicas, because they belong to reassignments of the original
      // topic.
      .filter(({ source, name }) => source === "topic" && !name.endsWith(".throttled.replicas"));
    const configs = Object.fromEntries(own.map(({ name, value }) => [name, value ?? ""]));
    return await createTopic.run(cluster, { topic: to, partitions, replicationFactor, configs });
  },
});

export const alterTopic = operation({
  name: "alterTopic",
  route: "PATCH /topics/{topic}",
  tag: "Topics",
  summary: "Changes the configs of a topic, or adds partitions",
  needs: [TopicRight.ALTER, TopicRight.ALTER_CONFIGS],
  input: { topic: topicName, partitions: partitionCount, configs: optional(configChanges) },
  aliases,
  async run(cluster, { topic, partitions, configs = {} }, caller) {
    const changes = changesOf(configs);
    if (changes.length === 0 && partitions === undefined) {
      throw new OperationError("invalid", 'nothing to change; specify "partitions" or "configs"');
    }
    const action = `change topic "${topic}"`;
    if (changes.length > 0) {
      check(action, await alterConfigs(cluster, { type: ResourceType.TOPIC, name: topic }, changes));
      // Writes the audit log entry before adding partitions. If adding partitions fails, the configs have still
      // changed.
      caller.noteChange();
    }
    if (partitions !== undefined) check(action, await growTopic(cluster, topic, partitions));
  },
});

export const trimTopic = operation({
  name: "trimTopic",
  route: "POST /topics/{topic}/trim",
  tag: "Topics",
  summary: "Deletes the records before a position",
  description: "The topic and its offsets stay. This cannot be undone.",
  needs: [TopicRight.DELETE],
  input: { topic: topicName, before: position("The first record to keep:"), partitions: partitionIndexes },
  output: struct({
    partitions: list(struct({
      partition: partitionIndex,
      removed: integer({ description: "The number of offsets that were deleted." }),
      startOffset: integer(),
      endOffset: integer(),
    })),
  }),
  async run(cluster, { topic, before, partitions }, caller) {
    // Checks the DELETE right on the topic itself. The DELETE right on the cluster allows deleting a topic, but not
    // deleting its records.
    if (!caller.has(TopicRight.DELETE, topic)) {
      throw new BrokerError(`cannot trim topic "${topic}"`, ErrorCode.TOPIC_AUTHORIZATION_FAILED);
    }
    const points = await startingPoints(cluster, await partitionsOf(cluster, topic, partitions), before);
    // If the requested offset is below the log start offset, the log start offset is used, and nothing is deleted.
    const limits = points.map((one) => ({ ...one, offset: Math.max(one.offset, one.startOffset) }));
    const starts = await trimPartitions(cluster, limits);
    return {
      partitions: points.map(({ partition, startOffset, endOffset }, index) => ({
        partition,
        removed: Math.max(0, starts[index]! - startOffset),
        startOffset: starts[index]!,
        endOffset,
      })),
    };
  },
});

export const deleteTopic = operation({
  name: "deleteTopic",
  route: "DELETE /topics/{topic}",
  tag: "Topics",
  summary: "Deletes a topic with all its records",
  description: "Internal topics cannot be deleted here.",
  needs: [TopicRight.DELETE],
  input: { topic: topicName },
  async run(cluster, { topic }) {
    const { isInternal } = await freshTopic(cluster, topic);
    if (isInternal) throw new OperationError("forbidden", `cannot delete topic "${topic}": it is internal`);
    const [outcome] = await deleteTopics(cluster, [topic]);
    check(`delete topic "${topic}"`, outcome);
  },
});
