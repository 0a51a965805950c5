/**
 * Checks the topics of an offset commit: separates the existing, authorized partitions from those that get an error.
 */

import type { Uuid } from "../../../common/core/ids.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { OffsetCommitResponse } from "../../../common/protocol/messages/08_offset_commit.ts";
import { GroupPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import type { RequestContext } from "../../server/handlers.ts";
import type { Access } from "../../server/access/access.ts";
import type { MetadataCache } from "../metadata/metadata_cache.ts";
import type { OffsetRules } from "./group_coordinator.ts";

interface RequestedTopicsParts {
  readonly access: Access;
  readonly metadata: MetadataCache;
  readonly plugins: OffsetRules;
}

/** The fields of a topic entry that OffsetCommit and TxnOffsetCommit requests have in common. */
export interface RequestedTopic {
  readonly name: string;
  readonly topicId: Uuid;
  readonly partitions: readonly { readonly partitionIndex: number }[];
}

/** What a commit of offsets needs. */
export const COMMIT_PERMISSIONS = { group: GroupPermission.READ, topic: TopicPermission.READ };

type TopicResponse = OffsetCommitResponse["topics"][number];

/**
 * Splits the topics of a commit into `known` (existing and authorized partitions) and `refused` (error results for the
 * rest).
 */
export function splitTopics<Topic extends RequestedTopic>(
  broker: RequestedTopicsParts,
  request: { readonly topics: readonly Topic[] },
  { context, byTopicId }: { readonly context: RequestContext; readonly byTopicId: boolean },
): { known: Topic[]; refused: TopicResponse[] } {
  const known: Topic[] = [];
  const refused: TopicResponse[] = [];
  for (const topic of request.topics) {
    const image = byTopicId ? broker.metadata.topicById(topic.topicId) : broker.metadata.topic(topic.name);
    const name = image?.name ?? topic.name;
    if (
      (image !== undefined || !byTopicId) && !broker.access.allows(context, COMMIT_PERMISSIONS.topic, name)
    ) {
      refused.push(refuseTopic(topic, ErrorCode.TOPIC_AUTHORIZATION_FAILED));
      continue;
    }
    if (image === undefined) {
      refused.push(
        refuseTopic(topic, byTopicId ? ErrorCode.UNKNOWN_TOPIC_ID : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION),
      );
      continue;
    }
    const named = { ...topic, name: image.name, topicId: image.id };
    if (broker.plugins.originOf(context.clientId, name) === "former importer") {
      refused.push(refuseTopic(named, ErrorCode.POLICY_VIOLATION));
      continue;
    }
    const exists = (index: number) => index >= 0 && index < image.partitions.length;
    const missing = topic.partitions.filter((one) => !exists(one.partitionIndex));
    if (missing.length > 0) {
      refused.push(refuseTopic({ ...named, partitions: missing }, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION));
    }
    const partitions = topic.partitions.filter((one) => exists(one.partitionIndex));
    if (partitions.length > 0) known.push({ ...named, partitions });
  }
  return { known, refused };
}

/** Builds a result that gives every partition of the topic the same error code. */
export function refuseTopic({ name, topicId, partitions }: RequestedTopic, errorCode: number): TopicResponse {
  return {
    name,
    topicId,
    partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
  };
}

/** Merges the coordinator's results with the error results, so that the partitions of one topic share an entry. */
export function merge(
  responses: readonly TopicResponse[],
  refused: readonly TopicResponse[],
): TopicResponse[] {
  const topics = responses.map((topic) => ({ ...topic, partitions: [...topic.partitions] }));
  const keyOf = ({ name, topicId }: TopicResponse) => `${topicId}/${name}`;
  // Maps each topic to its first entry in the response. The list is reversed because a Map keeps the last value of a
  // duplicate key.
  const byKey = new Map(topics.toReversed().map((topic) => [keyOf(topic), topic]));
  for (const topic of refused) {
    const first = byKey.get(keyOf(topic));
    if (first !== undefined) {
      for (const partition of topic.partitions) first.partitions.push(partition);
      continue;
    }
    const added = { ...topic, partitions: [...topic.partitions] };
    byKey.set(keyOf(topic), added);
    topics.push(added);
  }
  return topics;
}
