/** Appends a producer's records to one partition, and returns the result. */

import { type Steps, waitFor } from "../../core/work/steps.ts";
import type { AppendRefused, AppendResult } from "../../log/append/append_result.ts";
import type { VerificationGuard } from "../../log/producers/producer_state.ts";
import { within } from "../../platform/time/within.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import type { ProduceRequest, ProduceResponse } from "../../protocol/messages/00_produce.ts";
import { TopicRight } from "../../security/acl/rights.ts";
import type { RequestContext } from "../../server/handlers.ts";
import { appendErrorCode } from "./append_errors.ts";
import type { Platform } from "../../platform/platform.ts";
import type { LongBatches } from "./long_batches.ts";
import { type RefusedBatches, type SentBatch, sentBatchOf } from "./refused_batches.ts";
import type { Partition } from "../replica/partition.ts";
import {
  ACKS_ALL,
  type AdmissionParts,
  type Offer,
  prepare,
  type Prepared,
  type Verdict,
} from "./admission.ts";
import { PROGRAMS_TOPIC } from "../../protocol/records/stream_programs.ts";
import type { AuditLog } from "../../server/access/audit_log.ts";
import { programChanges } from "./program_records.ts";

/** For each partition of a Produce request: the verification guard for its append, or an error code. */
export type Admissions = ReadonlyMap<PartitionData, VerificationGuard | number>;

interface AppendParts extends AdmissionParts {
  readonly platform: Platform;
  readonly audit: AuditLog;
}

export type PartitionData = ProduceRequest["topicData"][number]["partitionData"][number];
type PartitionResponse = ProduceResponse["responses"][number]["partitionResponses"][number];
/**
 * The mutable result for one partition of a Produce request. It can still change while the request waits for
 * acknowledgements.
 */
export type PartitionResult = { -readonly [K in keyof PartitionResponse]: PartitionResponse[K] };

/** A produce request in progress. */
export interface Attempt {
  readonly request: ProduceRequest;
  readonly context: RequestContext;
  /** The pending waits for replication or for a flush. The response is sent when all have settled. */
  readonly waits: Promise<void>[];
  /** The transaction coordinator's verification result for each partition of a transactional request. */
  readonly admissions: Admissions | undefined;
  readonly longBatches: LongBatches;
  readonly refusedBatches: RefusedBatches;
}

const NO_RECORDS = new Uint8Array(0);

/** A topic of a Produce request. */
export interface ProducedTopic {
  /** Undefined when the request has an unknown topic id. */
  readonly name: string | undefined;
  /** The name or the id, whichever the request has. */
  readonly asked: string;
}

/** One partition's batch on its way to the log. */
interface Append {
  readonly name: string | undefined;
  readonly data: PartitionData;
  readonly attempt: Attempt;
  /** Read at once, because the request's buffer is released before a wait for replicas ends. */
  readonly sent: SentBatch | null;
}

/**
 * Appends a batch and returns the result. A batch that takes long to decompress is prepared first, in steps, while
 * other requests are served.
 */
export function appendBatch(
  broker: AppendParts,
  { name, asked }: ProducedTopic,
  data: PartitionData,
  attempt: Attempt,
): PartitionResult | Steps<PartitionResult> {
  const append = { name, data, attempt, sent: sentBatchOf(asked, data.index, data.records ?? NO_RECORDS) };
  const answer = tryAppend(broker, append);
  if (answer instanceof Promise) return appendPrepared(broker, append, answer);
  if (answer.errorCode !== ErrorCode.NONE) onRefused(broker, append, answer);
  return answer;
}

function* appendPrepared(
  broker: AppendParts,
  append: Append,
  preparing: Promise<Prepared>,
): Steps<PartitionResult> {
  let answer: PartitionResult | Promise<Prepared> = preparing;
  while (answer instanceof Promise) answer = tryAppend(broker, append, yield* waitFor(answer));
  if (answer.errorCode !== ErrorCode.NONE) onRefused(broker, append, answer);
  return answer;
}

function onRefused({ replicas }: AppendParts, append: Append, { errorCode }: PartitionResult): void {
  const { name, data, attempt, sent } = append;
  const partition = name === undefined ? undefined : replicas.find(name, data.index);
  replicas.counters.onRefusedAppend(partition?.traffic);
  attempt.refusedBatches.onRefused(attempt.context.connection, sent, errorCode);
}

/**
 * Tries to append a batch and returns the partition's result. Returns a promise instead if the batch must first be
 * prepared asynchronously.
 */
function tryAppend(
  broker: AppendParts,
  append: Append,
  prepared?: Prepared,
): PartitionResult | Promise<Prepared> {
  const { name, data, attempt, sent } = append;
  if (name === undefined) return refuse(data.index, ErrorCode.UNKNOWN_TOPIC_ID);
  const { acks } = attempt.request;
  if (!broker.access.allows(attempt.context, TopicRight.WRITE, name)) {
    return refuse(data.index, ErrorCode.TOPIC_AUTHORIZATION_FAILED);
  }
  if (acks < -1 || acks > 1) return refuse(data.index, ErrorCode.INVALID_REQUIRED_ACKS);
  const partition = broker.replicas.leaderOf(name, data.index);
  if (typeof partition === "number") return refuse(data.index, partition);
  const ahead = attempt.refusedBatches.errorAhead(attempt.context.connection, sent, partition);
  if (ahead !== ErrorCode.NONE) {
    return refuse(data.index, ahead, "an earlier batch of this producer was refused, and must be sent first");
  }
  const records = data.records ?? NO_RECORDS;
  const offer: Offer = { broker, attempt, partition, data, records, checked: undefined, guard: null };
  const verdict = admit(offer, prepared);
  if (verdict instanceof Promise) return verdict;
  if (verdict !== null && "errorCode" in verdict) {
    return refuse(data.index, verdict.errorCode, verdict.message);
  }
  const result = verdict ?? partition.append(offer.records, { guard: offer.guard, checked: offer.checked });
  if (result.error === "needs-slices") return prepare(offer);
  if (result.error !== null) return refusalOfLog(offer, result);
  const count = result.duplicate ? 0 : result.lastOffset - result.baseOffset + 1;
  broker.replicas.counters.onAppend(partition.traffic, result.duplicate ? 0 : offer.records.length, count);
  if (name === PROGRAMS_TOPIC) broker.audit.note(attempt.context, "Produce", programChanges(offer.records));
  const delayMs = partition.producerDelayMs;
  if (delayMs > 0) attempt.context.connection.mute(delayMs);
  const answer = accepted(data.index, result);
  if (acks !== 0) awaitAcks(broker, partition, { answer, endOffset: result.lastOffset + 1 }, append);
  return answer;
}

/** Runs the topic's checks on a produced batch. Returns null if the batch may be appended. */
function admit(offer: Offer, prepared: Prepared | undefined): Verdict {
  const { steps, rechecks } = offer.partition.settings.admission;
  if (prepared !== undefined) {
    if ("error" in prepared) return prepared;
    // Uses the copy that was made during preparation. The original bytes are freed if the connection has closed.
    offer.records = prepared.records;
    offer.checked = prepared.checked;
  }
  for (const step of prepared === undefined ? steps : rechecks) {
    const verdict = step(offer);
    if (verdict !== null) return verdict;
  }
  return null;
}

function refusalOfLog({ broker, partition, data }: Offer, refused: AppendRefused): PartitionResult {
  // If this broker may no longer be the leader, returns NOT_LEADER_OR_FOLLOWER instead of OUT_OF_ORDER_SEQUENCE_NUMBER.
  // The batches that seem to be missing may have gone to the new leader.
  //
  // A false sequence error would be harmful: producers treat it as data loss, and librdkafka treats it as fatal.
  const isDoubtful = refused.error === "out-of-order-sequence" && !broker.isInTouch();
  const errorCode = isDoubtful ? ErrorCode.NOT_LEADER_OR_FOLLOWER : appendErrorCode[refused.error];
  const refusal = { ...refuse(data.index, errorCode, refused.message), recordErrors: errorsOf(refused) };
  // Includes the log start offset in the error response, so that the producer can tell whether its earlier records were
  // deleted (KIP-360).
  return isWhole(refused) ? { ...refusal, logStartOffset: partition.log.logStartOffset } : refusal;
}

/**
 * Adds a wait for this batch to the request's `waits`. Depending on `acks`, the request waits for replication or for a
 * flush to disk.
 */
function awaitAcks(
  broker: AppendParts,
  partition: Partition,
  { answer, endOffset }: { answer: PartitionResult; endOffset: number },
  { attempt: { request, context, waits, refusedBatches }, sent }: Append,
): void {
  if (request.acks === ACKS_ALL) {
    const replicated = partition.replicated(endOffset);
    if (replicated === true) return;
    waits.push(
      within(broker.platform.timers, request.timeoutMs, replicated).then((outcome) => {
        const errorCode = errorOfWait(partition, outcome);
        if (errorCode === ErrorCode.NONE) return;
        Object.assign(answer, refuse(answer.index, errorCode));
        // Another leader may cut the batch from this log.
        refusedBatches.onRefused(context.connection, sent, errorCode);
      }),
    );
  } else if (partition.acksNeedFlush) {
    waits.push(
      partition.flushed(endOffset).then((durable) => {
        if (!durable) Object.assign(answer, refuse(answer.index, ErrorCode.KAFKA_STORAGE_ERROR));
      }),
    );
  }
}

function errorOfWait(partition: Partition, outcome: boolean | null): number {
  if (outcome === null) return ErrorCode.REQUEST_TIMED_OUT;
  if (outcome === false) {
    return partition.log.offline === null ? ErrorCode.NOT_LEADER_OR_FOLLOWER : ErrorCode.KAFKA_STORAGE_ERROR;
  }
  // All in-sync replicas have the batch, but the ISR may have shrunk below min.insync.replicas in the meantime.
  return partition.hasEnoughInSync ? ErrorCode.NONE : ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND;
}

function accepted(index: number, result: Extract<AppendResult, { error: null }>): PartitionResult {
  return {
    index,
    errorCode: ErrorCode.NONE,
    baseOffset: result.baseOffset,
    logAppendTimeMs: result.logAppendTimeMs,
    logStartOffset: result.logStartOffset,
  };
}

/**
 * Returns true if the log rejected the batch because of its records or the producer's state. Returns false if the
 * reason was the batch's size, its checksum or a disk error.
 */
function isWhole({ error }: AppendRefused): boolean {
  return error !== "corrupt-message" && error !== "message-too-large" && error !== "record-list-too-large" &&
    error !== "storage-error" && error !== "no-space";
}

/** Lists the invalid records that caused the whole batch to be rejected (KIP-467). */
function errorsOf({ records = [] }: AppendRefused): PartitionResult["recordErrors"] {
  return records.map(({ index, message }) => ({ batchIndex: index, batchIndexErrorMessage: message }));
}

function refuse(index: number, errorCode: number, errorMessage: string | null = null): PartitionResult {
  return { index, errorCode, baseOffset: -1, logAppendTimeMs: -1, logStartOffset: -1, errorMessage };
}
