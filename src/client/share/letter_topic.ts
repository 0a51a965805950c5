/**
 * Names, creates and checks the dead-letter topic of a share group, when a worker starts.
 * A "letter" is a dead-letter record; the brokers write those.
 */

import { encodeUtf8 } from "../../common/core/bytes/utf8.ts";
import { DeadLetterConfig, deadLetterTopicProblem } from "../../common/core/dead_letters.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { anyBrokerConfigValue, topicConfigValue } from "../admin/configs.ts";
import { createMissingTopics } from "../admin/topics.ts";
import type { Cluster } from "../cluster.ts";
import { BrokerError } from "../errors.ts";
import { murmur2 } from "../murmur2.ts";
import { replicationFactors } from "../admin/moves/reassignments.ts";

const DEFAULT_PREFIX = "dlq.";
const MAX_GROUP_LENGTH = 200;
const DEFAULT_MESSAGE_BYTES = 1_048_588;
/** The space for a letter's own headers. */
const HEADER_BYTES = 16_384;

/** Returns `dlq.GROUP`. If the group's id is no valid topic name, a hash keeps the name apart from similar ones. */
export async function letterTopicName(cluster: Cluster, groupId: string): Promise<string> {
  // A user who may not read the brokers' configs gets the default prefix. If the default is wrong, the broker's log
  // says so.
  const prefix = await anyBrokerConfigValue(cluster, DeadLetterConfig.prefix);
  const name = groupId.replaceAll(/[^\w.-]/g, "-").slice(0, MAX_GROUP_LENGTH);
  const hash = name === groupId ? "" : `-${(murmur2(encodeUtf8(groupId)) >>> 0).toString(16)}`;
  return `${prefix ?? DEFAULT_PREFIX}${name}${hash}`;
}

/** Returns why the brokers cannot write dead letters to a topic; null if they can, or if this user may not see it. */
export async function letterTopicProblem(cluster: Cluster, name: string): Promise<string | null> {
  const enabled = await topicConfigValue(cluster, name, DeadLetterConfig.enabled);
  if (enabled === undefined) {
    const { errorCode } = (await cluster.refresh([name])).topics[0]!;
    if (errorCode === ErrorCode.NONE || errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED) return null;
  }
  return deadLetterTopicProblem(name, {
    prefix: await anyBrokerConfigValue(cluster, DeadLetterConfig.prefix) ?? "",
    createsTopics: await anyBrokerConfigValue(cluster, DeadLetterConfig.createsTopics) === "true",
    enabled,
  });
}

/**
 * Creates the dead-letter topic `name` for the jobs in `topic`, with unlimited retention. It gets fewer replicas than
 * `topic` if the cluster rejects that many. An existing topic is not changed, and only has to accept dead-letter
 * records. Throws `BrokerError` on failure.
 */
export async function ensureLetterTopic(cluster: Cluster, name: string, topic: string): Promise<void> {
  const action = `cannot create topic "${name}"`;
  const enabled = await topicConfigValue(cluster, name, DeadLetterConfig.enabled);
  if (enabled !== undefined) {
    const problem = deadLetterTopicProblem(name, { prefix: "", createsTopics: false, enabled });
    if (problem !== null) throw new BrokerError(action, ErrorCode.TOPIC_ALREADY_EXISTS, problem);
    return;
  }
  const messageBytes = Number(
    await topicConfigValue(cluster, topic, "max.message.bytes") ?? DEFAULT_MESSAGE_BYTES,
  );
  const letterBytes = Math.min(2 * messageBytes + HEADER_BYTES, 0x7fffffff);
  const segmentBytes = Number(await anyBrokerConfigValue(cluster, "log.segment.bytes") ?? Infinity);
  // The letters are as safe as the jobs. A broker that is down gets its replica when it returns.
  const { factors } = await replicationFactors(cluster, [await cluster.topic(topic)]);
  const replicationFactor = factors.get(topic)!.at(-1)!;
  // A user who may not read the jobs' configs gets half of the replicas, rounded up.
  const minInSync = await topicConfigValue(cluster, topic, "min.insync.replicas") ??
    String(Math.ceil(replicationFactor / 2));
  const configs = Object.entries({
    [DeadLetterConfig.enabled]: "true",
    "cleanup.policy": "delete",
    // The group finishes a job when its letter is confirmed, so a power cut must not take the letter.
    "flush.messages": "1",
    ...Number(minInSync) > 1 && { "min.insync.replicas": minInSync },
    "retention.ms": "-1",
    "retention.bytes": "-1",
    "max.message.bytes": String(letterBytes),
    ...segmentBytes < letterBytes && { "segment.bytes": String(letterBytes) },
  });
  // A default below three is left unnamed, so that the topic gains replicas when the cluster grows, as the job topic does.
  const isDefault = replicationFactor < 3 &&
    await anyBrokerConfigValue(cluster, "default.replication.automatic") === "true" &&
    await anyBrokerConfigValue(cluster, "default.replication.factor") === String(replicationFactor);
  if (isDefault) {
    return await createMissingTopics(cluster, [{ name, partitions: 1, replicationFactor: -1, configs }]);
  }
  for (let replicas = replicationFactor;; replicas--) {
    try {
      return await createMissingTopics(cluster, [{
        name,
        partitions: 1,
        replicationFactor: replicas,
        configs,
      }]);
    } catch (error) {
      const isTooMany = error instanceof BrokerError && error.code === ErrorCode.INVALID_REPLICATION_FACTOR;
      if (!isTooMany || replicas === 1) throw error;
      cluster.options.logger.warn("the dead letters get fewer replicas than the jobs", {
        reason: error.message,
      });
    }
  }
}
