/**
 * Runs a request so that it fails with injected errors, and leaves the state that such errors imply: a refused part of
 * the request has no effect, and all other parts are served.
 *
 * Produce, Fetch and the share APIs keep state between requests, such as producer sequences and sessions. They refuse a
 * partition themselves, through `RequestContext.injectedError`. For the other APIs, the failing parts are removed from
 * the request, and added to the response.
 */

import { ZERO_UUID } from "../../../common/core/bytes/uuid.ts";
import { outcomeOf, type Steps } from "../../../common/core/work/steps.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { FaultApi } from "../../../common/protocol/fault_apis.ts";
import type { Subject } from "../../../common/protocol/message_subjects.ts";
import type { ProduceResponse } from "../../../common/protocol/messages/00_produce.ts";
import type { OffsetCommitResponse } from "../../../common/protocol/messages/08_offset_commit.ts";
import type { Api, Decoded } from "../../../common/protocol/schema.ts";
import type { Handler, RequestContext } from "../../server/handlers.ts";
import { merge, refuseTopic, type RequestedTopic } from "../groups/requested_topics.ts";
import { refuse } from "../produce/produced_batch.ts";
import { type MatchingParts, topicNameOf } from "./matching.ts";

/** Returns the injected error code of a topic, a partition or a group, or NONE. */
export type ErrorOf = (subject: Subject) => number;

export interface Injection {
  readonly broker: MatchingParts;
  readonly handle: Handler["handle"];
  readonly context: RequestContext;
  readonly errorOf: ErrorOf;
}

/** How fault rules apply to an API. */
export interface Faults<A extends Api = Api> extends Omit<FaultApi, "key"> {
  /** A request that goes to another broker, or lacks a permission, keeps its real error. */
  readonly servedBy: "leader" | "replica" | "group coordinator" | "transaction coordinator" | "any broker";
  /** Serves a request of which some topics or partitions must fail. Needed with `partitionErrors`. */
  inject?(request: Decoded<A["request"]>, injection: Injection): unknown;
}

// The errors that several APIs have in common.
export const COORDINATOR_ERRORS = [
  "COORDINATOR_NOT_AVAILABLE",
  "NOT_COORDINATOR",
  "COORDINATOR_LOAD_IN_PROGRESS",
] as const;
export const GROUP_ERRORS = [...COORDINATOR_ERRORS, "GROUP_AUTHORIZATION_FAILED"] as const;
export const CLASSIC_MEMBER_ERRORS = [
  ...GROUP_ERRORS,
  "REBALANCE_IN_PROGRESS",
  "ILLEGAL_GENERATION",
  "UNKNOWN_MEMBER_ID",
  "FENCED_INSTANCE_ID",
] as const;
export const HEARTBEAT_ERRORS = [
  ...GROUP_ERRORS,
  "UNKNOWN_MEMBER_ID",
  "FENCED_MEMBER_EPOCH",
  "GROUP_ID_NOT_FOUND",
  "GROUP_MAX_SIZE_REACHED",
  "TOPIC_AUTHORIZATION_FAILED",
] as const;
export const STATIC_MEMBER_ERRORS = ["FENCED_INSTANCE_ID", "UNRELEASED_INSTANCE_ID"] as const;
export const TRANSACTION_ERRORS = [
  ...COORDINATOR_ERRORS,
  "CONCURRENT_TRANSACTIONS",
  "INVALID_PRODUCER_EPOCH",
  "INVALID_PRODUCER_ID_MAPPING",
  "INVALID_TXN_STATE",
  "PRODUCER_FENCED",
  "TRANSACTIONAL_ID_AUTHORIZATION_FAILED",
] as const;
export const TOPIC_ERRORS = ["UNKNOWN_TOPIC_OR_PARTITION", "TOPIC_AUTHORIZATION_FAILED"] as const;
export const LEADER_ERRORS = [...TOPIC_ERRORS, "NOT_LEADER_OR_FOLLOWER", "KAFKA_STORAGE_ERROR"] as const;
export const LEADER_EPOCH_ERRORS = ["FENCED_LEADER_EPOCH", "UNKNOWN_LEADER_EPOCH"] as const;
export const COMMITTED_PARTITION_ERRORS = [
  ...TOPIC_ERRORS,
  "UNKNOWN_TOPIC_ID",
  "OFFSET_METADATA_TOO_LARGE",
] as const;
export const SHARE_SESSION_ERRORS = [
  "GROUP_AUTHORIZATION_FAILED",
  "SHARE_SESSION_NOT_FOUND",
  "INVALID_SHARE_SESSION_EPOCH",
] as const;

/** Gives the stored batches of a Produce response their injected errors. A batch that really failed keeps its error. */
export function withErrorsAfterAppend(
  response: ProduceResponse,
  { broker, errorOf }: Pick<Injection, "broker" | "errorOf">,
): ProduceResponse {
  const responses = response.responses.map((topic) => ({
    ...topic,
    partitionResponses: topic.partitionResponses.map((result) => {
      const errorCode = errorOf({ topic: topicNameOf(broker, topic), partition: result.index });
      return result.errorCode || !errorCode ? result : refuse(result.index, errorCode);
    }),
  }));
  return { ...response, responses };
}

export function inHandler(request: unknown, { handle, context, errorOf }: Injection): unknown {
  context.injectedError = (topic, partition) => errorOf({ topic, partition });
  return handle(request, context);
}

/** For the APIs whose requests and responses list partitions in the same way as OffsetCommit. */
export function* withoutFailedPartitions(
  request: { readonly topics: readonly Omit<RequestedTopic, "topicId">[] },
  { broker, handle, context, errorOf }: Injection,
): Steps<unknown> {
  const topics = [];
  const failed = [];
  for (const topic of request.topics) {
    const byError = Map.groupBy(
      topic.partitions,
      ({ partitionIndex }) => errorOf({ topic: topicNameOf(broker, topic), partition: partitionIndex }),
    );
    for (const [errorCode, partitions] of byError) {
      if (errorCode === ErrorCode.NONE) topics.push({ ...topic, partitions });
      else failed.push(refuseTopic({ topicId: ZERO_UUID, ...topic, partitions }, errorCode));
    }
  }
  const response: OffsetCommitResponse = yield* outcomeOf(handle({ ...request, topics }, context));
  // A handler may add the name or the id that the request's version lacks. Without them, a topic has one entry.
  const asRequested = response.topics.map((topic) => {
    const { name, topicId = ZERO_UUID }: Partial<RequestedTopic> = request.topics.find((one) =>
      topicNameOf(broker, one) === topicNameOf(broker, topic)
    )!;
    return { ...topic, name, topicId };
  });
  return { ...response, topics: merge(asRequested, failed) };
}
