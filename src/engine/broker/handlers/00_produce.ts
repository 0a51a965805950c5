/**
 * Produce (0): appends one record batch to each of the named partitions.
 *
 * Versions:
 * - v0 to v2 are advertised but not served. Old librdkafka would otherwise assume that the broker does not support
 *   compression (KAFKA-18659).
 * - From v10, the response names the current leader (KIP-951).
 * - From v13, topics are identified by id (KIP-516).
 *
 * Acknowledgements:
 * - acks=0 gets no response. An error closes the connection.
 * - acks=1 waits for the append on this broker.
 * - acks=all (-1) waits for every in-sync replica.
 * - With `flush.messages=1`, acks=1 and acks=all also wait for the disk.
 *
 * Transactional records are first verified with the transaction coordinator (KIP-890).
 *
 * Pipelined requests that arrive together share one write for each partition; see write_group.ts.
 *
 * A long request lets other connections run between its partitions. The next request on the same connection waits until
 * everything is appended.
 */

import { andThen, isSteps, type Steps } from "../../../common/core/work/steps.ts";
import { BatchCursor } from "../../../common/records/batch.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { produce, type ProduceRequest, type ProduceResponse } from "../../../common/protocol/messages/00_produce.ts";
import { refusalOf } from "../../../common/protocol/refusals.ts";
import { TransactionPermission } from "../../../common/security/acl/permissions.ts";
import { type Handler, handler, NO_RESPONSE, type RequestContext } from "../../server/handlers.ts";
import type { BrokerContext } from "../context.ts";
import { CurrentLeaders } from "../current_leaders.ts";
import { ACKS_ALL } from "../produce/admission.ts";
import type { PartitionResult } from "../produce/partition_result.ts";
import type { PendingAcks } from "../produce/pending_acks.ts";
import { WriteGroup } from "../produce/write_group.ts";
import { LongBatches } from "../produce/long_batches.ts";
import { appendBatch, type Attempt, type ProducedTopic } from "../produce/produced_batches.ts";
import { RefusedBatches } from "../produce/refused_batches.ts";
import { admitTransaction, topicNameIn } from "../transactions/produce_gate.ts";

type ProduceResult = ProduceResponse | typeof NO_RESPONSE;

/** A Produce response under construction. Its partition results may still change while the request waits. */
interface TopicResponses {
  readonly responses: { name: string; topicId: string; partitionResponses: PartitionResult[] }[];
}

/** The first Produce version whose response can name the current leader of a partition (KIP-951). */
const FIRST_LEADER_VERSION = 10;

export function produceHandler(broker: BrokerContext): Handler {
  const longBatches = new LongBatches(broker.platform, produce.name);
  const refusedBatches = new RefusedBatches();
  const writeGroup = new WriteGroup();
  return handler(produce, (request, context) => {
    if (broker.access.isRestricted && !mayTransact(broker, request, context)) {
      return refuseAll(request, context);
    }
    const attempt: Attempt = {
      request,
      context,
      admissions: undefined,
      longBatches,
      refusedBatches,
      writeGroup,
      pendingAcks: null,
    };
    return hasOneBatch(request) ? appendSingleBatch(broker, attempt) : appendAll(broker, attempt);
  }, { advertisedMin: 0, overlap: "same" });
}

/** Returns whether the request has exactly one batch and is not transactional. This is the most common case. */
function hasOneBatch({ transactionalId, topicData }: ProduceRequest): boolean {
  return transactionalId === null && topicData.length === 1 && topicData[0]!.partitionData.length === 1;
}

/** Appends the batch of a single-batch request. This is synchronous unless the batch needs preparation first. */
function appendSingleBatch(
  broker: BrokerContext,
  attempt: Attempt,
): ProduceResult | Promise<ProduceResult> | Steps<ProduceResult | Promise<ProduceResult>> {
  const topic = attempt.request.topicData[0]!;
  const { name, topicId, partitionData: [data] } = topic;
  const appended = appendBatch(broker, topicOf(broker, topic, attempt), data!, attempt);
  return andThen(appended, (result) => {
    return respondTo(broker, attempt, { responses: [{ name, topicId, partitionResponses: [result] }] });
  });
}

/** Appends the batches of a request one by one, and yields between them. */
function* appendAll(
  broker: BrokerContext,
  unadmitted: Attempt,
): Steps<ProduceResult | Promise<ProduceResult>> {
  const { request, context } = unadmitted;
  const admissions = request.transactionalId === null
    ? undefined
    : yield* admitTransaction(broker, request, context);
  const attempt = { ...unadmitted, admissions };
  const responses: TopicResponses["responses"] = [];
  let isBegun = false;
  for (const topic of request.topicData) {
    const partitionResponses: PartitionResult[] = [];
    responses.push({ name: topic.name, topicId: topic.topicId, partitionResponses });
    for (const data of topic.partitionData) {
      if (isBegun) yield;
      isBegun = true;
      // Stops if the connection has closed, because closing releases the buffer that holds the request.
      if (context.connection.closed) return NO_RESPONSE;
      const appended = appendBatch(broker, topicOf(broker, topic, attempt), data, attempt);
      partitionResponses.push(isSteps(appended) ? yield* appended : appended);
    }
  }
  return respondTo(broker, attempt, { responses });
}

function topicOf(
  broker: BrokerContext,
  topic: ProduceRequest["topicData"][number],
  { context }: Attempt,
): ProducedTopic {
  return { name: topicNameIn(topic, broker, context), asked: topic.name || topic.topicId };
}

/** Records of a transaction need a permission on the transactional id, in addition to the permissions on the topics. */
function mayTransact(broker: BrokerContext, request: ProduceRequest, context: RequestContext): boolean {
  const isTransactional = request.topicData.some(({ partitionData }) =>
    partitionData.some(({ records }) => records !== null && isTransactionalBatch(records))
  );
  const { transactionalId } = request;
  return !isTransactional ||
    (transactionalId !== null && broker.access.allows(context, TransactionPermission.WRITE, transactionalId));
}

function isTransactionalBatch(records: Uint8Array): boolean {
  const batch = new BatchCursor(records);
  return batch.next() && batch.isTransactional;
}

function refuseAll(request: ProduceRequest, context: RequestContext) {
  const errorCode = ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
  const response = refusalOf(produce, request, { errorCode, errorMessage: null });
  return request.acks === 0 ? closeInsteadOf(response, context) : response;
}

/** With acks=0, closing the connection is the only way to tell the producer of an error. */
function closeInsteadOf(response: ProduceResponse, context: RequestContext): typeof NO_RESPONSE {
  context.unsentResponse = response;
  context.connection.close();
  return NO_RESPONSE;
}

/**
 * Builds the response after all batches are appended. Returns a promise if the response must wait for replicas or for
 * the disk.
 */
function respondTo(
  broker: BrokerContext,
  attempt: Attempt,
  response: TopicResponses,
): ProduceResult | Promise<ProduceResponse> {
  const { request, context, pendingAcks } = attempt;
  if (request.acks === 0) {
    const failed = response.responses.some((topic) =>
      topic.partitionResponses.some((one) => one.errorCode !== 0)
    );
    return failed ? closeInsteadOf(response, context) : NO_RESPONSE;
  }
  return pendingAcks === null || pendingAcks.isSettled
    ? addCurrentLeaders(broker, response, context)
    : respondAfter(broker, pendingAcks, response, attempt);
}

async function respondAfter(
  broker: BrokerContext,
  pendingAcks: PendingAcks,
  response: TopicResponses,
  { request, context }: Attempt,
): Promise<ProduceResponse> {
  const { counters } = broker.replicas;
  counters.waitingProduces++;
  await pendingAcks.settled(broker.platform.timers, request.acks === ACKS_ALL ? request.timeoutMs : null);
  counters.waitingProduces--;
  return addCurrentLeaders(broker, response, context);
}

/** Adds the current leader to each partition result that failed because this broker is not the leader (KIP-951). */
function addCurrentLeaders(
  broker: BrokerContext,
  response: TopicResponses,
  context: RequestContext,
): ProduceResponse {
  if (context.apiVersion < FIRST_LEADER_VERSION) return response;
  let leaders: CurrentLeaders | undefined;
  for (const { name, topicId, partitionResponses } of response.responses) {
    for (const result of partitionResponses) {
      if (result.errorCode === ErrorCode.NONE) continue;
      leaders ??= new CurrentLeaders(broker, context);
      result.currentLeader = leaders.of({ topic: name, topicId, index: result.index }, result.errorCode);
    }
  }
  return leaders === undefined ? response : { ...response, nodeEndpoints: leaders.endpoints() };
}
