/**
 * Runs a request so that it fails with injected errors, and leaves the state that such errors imply: a refused part of
 * the request has no effect, and all other parts are served.
 *
 * Produce, Fetch and the share APIs keep state between requests, such as producer sequences and sessions. They refuse a
 * partition themselves, through `RequestContext.interceptPartition`. For the other APIs, the failing parts are removed
 * from the request, and added to the response.
 */

import { ZERO_UUID } from "../../../common/core/bytes/uuid.ts";
import { andThen, outcomeOf, type Steps } from "../../../common/core/work/steps.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { FaultApi } from "../../../common/protocol/fault_apis.ts";
import type { Subject } from "../../../common/protocol/message_subjects.ts";
import type { ProduceResponse } from "../../../common/protocol/messages/00_produce.ts";
import type { FetchRequest } from "../../../common/protocol/messages/01_fetch.ts";
import type { MetadataRequest, MetadataResponse } from "../../../common/protocol/messages/03_metadata.ts";
import type { OffsetCommitResponse } from "../../../common/protocol/messages/08_offset_commit.ts";
import type { OffsetFetchResponse } from "../../../common/protocol/messages/09_offset_fetch.ts";
import type { AddPartitionsToTxnRequest } from "../../../common/protocol/messages/24_add_partitions_to_txn.ts";
import type { Api, Decoded } from "../../../common/protocol/schema.ts";
import type { Handler, RequestContext } from "../../../engine/server/handlers.ts";
import { merge, refuseTopic, type RequestedTopic } from "../../../engine/broker/groups/requested_topics.ts";
import { refuse } from "../../../engine/broker/produce/produced_batch.ts";
import { asksForAllTopics, type MatchingParts, type NamedTopic, topicNameOf } from "./matching.ts";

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
  context.interceptPartition = (topic, partition) => errorOf({ topic, partition });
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

/**
 * Injects errors into all partitions of a session, although an incremental fetch reads only those that have changed.
 */
export function inSession(request: FetchRequest, injection: Injection): unknown {
  const session = injection.broker.fetchSessions.find(request.sessionId);
  for (const partition of session?.partitions() ?? []) session!.change(partition);
  return inHandler(request, injection);
}

/** The errors of topics that a broker omits from the list of all topics. */
const HIDING: readonly number[] = [
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
];

export function withFailedMetadata(
  request: MetadataRequest,
  { broker, handle, context, errorOf }: Injection,
): unknown {
  const errorOfTopic = (topic: NamedTopic) => errorOf({ topic: topicNameOf(broker, topic) });
  const isServed = (topic: NamedTopic) => errorOfTopic(topic) === ErrorCode.NONE;
  const isForAll = asksForAllTopics(request, context);
  // A failing topic is not passed on, so that it is not created automatically.
  const served = isForAll ? request : { ...request, topics: request.topics!.filter(isServed) };
  return andThen<MetadataResponse, MetadataResponse>(handle(served, context), (response) => {
    const listed: readonly NamedTopic[] = isForAll ? response.topics : request.topics!;
    const failed = listed.filter((topic) => !isServed(topic))
      .map(({ name, topicId }) => ({
        name: name ?? null,
        topicId,
        errorCode: errorOfTopic({ name, topicId }),
        partitions: [],
      }))
      .filter(({ errorCode }) => !isForAll || !HIDING.includes(errorCode));
    // Version 0 takes an empty list for all topics.
    const isEmpty = !isForAll && served.topics!.length === 0;
    return { ...response, topics: [...isEmpty ? [] : response.topics.filter(isServed), ...failed] };
  });
}

export function* withFailedOffsets(
  request: { readonly groupId: string },
  { handle, context, errorOf }: Injection,
): Steps<OffsetFetchResponse> {
  const response: OffsetFetchResponse = yield* outcomeOf(handle(request, context));
  const withErrors = <T extends { readonly partitions: readonly object[] }>(
    topics: readonly T[],
    group: string,
  ) => {
    const errorCode = errorOf({ group });
    const failure = { committedOffset: -1, committedLeaderEpoch: -1, metadata: "", errorCode };
    return errorCode === ErrorCode.NONE ? topics : topics.map((topic) => ({
      ...topic,
      partitions: topic.partitions.map((partition) => ({ ...partition, ...failure })),
    }));
  };
  return {
    ...response,
    topics: withErrors(response.topics ?? [], request.groupId),
    groups: response.groups?.map((one) => ({ ...one, topics: withErrors(one.topics, one.groupId) })) ?? [],
  };
}

/** The transaction coordinator adds either all partitions or none. */
export function withFailedTopics(
  { v3AndBelowTopics }: AddPartitionsToTxnRequest,
  { errorOf }: Injection,
): unknown {
  return {
    resultsByTopicV3AndBelow: v3AndBelowTopics.map(({ name, partitions }) => ({
      name,
      resultsByPartition: partitions.map((partitionIndex) => ({
        partitionIndex,
        partitionErrorCode: errorOf({ topic: name }) || ErrorCode.OPERATION_NOT_ATTEMPTED,
      })),
    })),
  };
}
