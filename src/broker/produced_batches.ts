/** Appends a producer's records to one partition, and returns the result. */

import { type Steps, waitFor } from "../core/steps.ts";
import type { AppendRefused, AppendResult } from "../log/append_result.ts";
import { ErrorCode } from "../protocol/error_codes.ts";
import { PROGRAMS_TOPIC } from "../protocol/records/stream_programs.ts";
import type { ProduceRequest, ProduceResponse } from "../protocol/messages/00_produce.ts";
import { BatchCursor, verifyBatch } from "../records/batch.ts";
import { TopicRight } from "../security/acl/rights.ts";
import type { RequestContext } from "../server/registry.ts";
import { appendErrorCode } from "./append_errors.ts";
import type { BrokerContext } from "./context.ts";
import type { LongBatches } from "./long_batches.ts";
import { within } from "../platform/within.ts";
import type { Partition } from "./partition.ts";
import { mayWritePrograms, signedBatch } from "./program_records.ts";
import { inTopicCodec, type ReadyBatch } from "./recompression.ts";
import { isInternalTopic } from "../core/topic_names.ts";
import { admissionRefusal } from "./transactions/errors.ts";
import type { Admissions } from "./transactions/produce_gate.ts";

type PartitionData = ProduceRequest["topicData"][number]["partitionData"][number];
type PartitionResponse = ProduceResponse["responses"][number]["partitionResponses"][number];
/** A result that may still change. */
export type PartitionResult = { -readonly [K in keyof PartitionResponse]: PartitionResponse[K] };

/** A request on its way into the logs. */
export interface Attempt {
  readonly request: ProduceRequest;
  readonly context: RequestContext;
  /** Waits that some of the results depend on. */
  readonly waits: Promise<void>[];
  /** The coordinator's results for the partitions of a transaction. */
  readonly admissions: Admissions | undefined;
  readonly longBatches: LongBatches;
}

type Prepared = ReadyBatch | AppendRefused;

const ACKS_ALL = -1;
/** The first version in which zstd may be used (KIP-110). */
const FIRST_ZSTD_VERSION = 7;
const ZSTD = 4;
const FROM_PRODUCER = { fromProducer: true };

/**
 * Appends a batch and returns the result. A batch that takes long to decompress is prepared first, in steps, while
 * other requests are served. `topic` is undefined when the request has an unknown topic id.
 */
export function appendBatch(
  broker: BrokerContext,
  topic: string | undefined,
  data: PartitionData,
  attempt: Attempt,
): PartitionResult | Steps<PartitionResult> {
  const sent = topic === PROGRAMS_TOPIC
    ? { ...data, records: signedBatch(data.records, attempt.context.connection.principal) }
    : data;
  const answer = tryAppend(broker, topic, sent, { attempt });
  if (answer instanceof Promise) return appendPrepared(broker, topic, sent, { attempt, preparing: answer });
  if (answer.errorCode !== ErrorCode.NONE) countRefusal(broker, topic, data.index);
  return answer;
}

function* appendPrepared(
  broker: BrokerContext,
  topic: string | undefined,
  data: PartitionData,
  { attempt, preparing }: { readonly attempt: Attempt; readonly preparing: Promise<Prepared> },
): Steps<PartitionResult> {
  let answer: PartitionResult | Promise<Prepared> = preparing;
  while (answer instanceof Promise) {
    answer = tryAppend(broker, topic, data, { attempt, prepared: yield* waitFor(answer) });
  }
  if (answer.errorCode !== ErrorCode.NONE) countRefusal(broker, topic, data.index);
  return answer;
}

function countRefusal({ replicas }: BrokerContext, name: string | undefined, index: number): void {
  const partition = name === undefined ? undefined : replicas.find(name, index);
  replicas.counters.onRefusedAppend(partition?.traffic);
}

/** The result; a promise when the batch must be prepared first. */
function tryAppend(
  broker: BrokerContext,
  name: string | undefined,
  data: PartitionData,
  { attempt, prepared }: { readonly attempt: Attempt; readonly prepared?: Prepared },
): PartitionResult | Promise<Prepared> {
  if (name === undefined) return refuse(data.index, ErrorCode.UNKNOWN_TOPIC_ID);
  const { acks } = attempt.request;
  if (!broker.access.allows(attempt.context, TopicRight.WRITE, name)) {
    return refuse(data.index, ErrorCode.TOPIC_AUTHORIZATION_FAILED);
  }
  if (name === PROGRAMS_TOPIC && !mayWritePrograms(broker.access, attempt.context)) {
    return refuse(data.index, ErrorCode.CLUSTER_AUTHORIZATION_FAILED);
  }
  if (acks < -1 || acks > 1) return refuse(data.index, ErrorCode.INVALID_REQUIRED_ACKS);
  const found = broker.replicas.leaderOf(name, data.index);
  if (typeof found === "number") return refuse(data.index, found);
  // The prepared batch is already checked, and the request's bytes may be gone with the connection.
  const problem = prepared === undefined ? checkBatch(name, data, attempt) : null;
  if (problem !== null) return problem;
  const guard = attempt.admissions?.get(data) ?? null;
  if (typeof guard === "number") {
    return refuse(data.index, guard, admissionRefusal(guard));
  }
  if (found.tier !== null && broker.config.get("remote.storage.read.only")) {
    const message =
      `produce: "${name}" is read-only: this node serves it from the remote storage of another cluster`;
    return refuse(data.index, ErrorCode.POLICY_VIOLATION, message);
  }
  if (found.tier?.isEndUnknown === true) {
    const message = "produce: the log is empty, and its end offset is not yet loaded from remote storage";
    return refuse(data.index, ErrorCode.LEADER_NOT_AVAILABLE, message);
  }
  if (acks === ACKS_ALL && !found.hasEnoughInSync) {
    return refuse(data.index, ErrorCode.NOT_ENOUGH_REPLICAS);
  }
  if (!broker.diskGuard.admits(broker.replicas.directoryOf(found), data.records!.length)) {
    return refuse(data.index, ErrorCode.KAFKA_STORAGE_ERROR, "produce: the disk is nearly full");
  }
  const topic = broker.replicas.configOf(name);
  const { schemaRules: rules } = found.settings;
  // The log refuses damaged batches before anything is decompressed.
  if (rules !== null && prepared === undefined && verifyBatch(data.records!, 0, FROM_PRODUCER) === null) {
    const ready = attempt.longBatches.prepare(data.records!, { topic, log: found.log.config });
    return withSchemas(ready, (records) => broker.schemaChecks.check(records, { topic: name, rules }));
  }
  const ready = prepared ?? inTopicCodec(data.records!, topic);
  const result = "error" in ready ? ready : found.append(ready.records, { guard, checked: ready.checked });
  if (result.error === "needs-slices") {
    return attempt.longBatches.prepare(data.records!, { topic, log: found.log.config });
  }
  if (result.error !== null) {
    // A new leader may have the missing records. Producers take this error for data loss, librdkafka for a permanent
    // one.
    const isDoubtful = result.error === "out-of-order-sequence" && !broker.isInTouch();
    const errorCode = isDoubtful ? ErrorCode.NOT_LEADER_OR_FOLLOWER : appendErrorCode[result.error];
    const refusal = { ...refuse(data.index, errorCode, result.message), recordErrors: errorsOf(result) };
    // With it a producer sees whether its earlier records were deleted (KIP-360).
    return isWhole(result) ? { ...refusal, logStartOffset: found.log.logStartOffset } : refusal;
  }
  const taken = result.duplicate ? 0 : result.lastOffset - result.baseOffset + 1;
  const bytes = result.duplicate ? 0 : (ready as ReadyBatch).records.length;
  broker.replicas.counters.onAppend(found.traffic, bytes, taken);
  const answer = accepted(data.index, result);
  if (acks !== 0) awaitAcks(broker, found, { answer, endOffset: result.lastOffset + 1 }, attempt);
  return answer;
}

/** A batch that was prepared, unless its records are refused because of their schemas. */
async function withSchemas(
  preparing: Promise<Prepared>,
  check: (records: Uint8Array) => Promise<AppendRefused | null>,
): Promise<Prepared> {
  const ready = await preparing;
  return "error" in ready ? ready : await check(ready.checked?.rewritten ?? ready.records) ?? ready;
}

/** Adds the condition of the acknowledgement to the waits, once. */
function awaitAcks(
  broker: BrokerContext,
  partition: Partition,
  { answer, endOffset }: { answer: PartitionResult; endOffset: number },
  { request, waits }: Attempt,
): void {
  if (request.acks === ACKS_ALL) {
    const replicated = partition.replicated(endOffset);
    if (replicated === true) return;
    waits.push(
      within(broker.platform.timers, request.timeoutMs, replicated).then((outcome) => {
        const errorCode = errorOfWait(partition, outcome);
        if (errorCode !== ErrorCode.NONE) Object.assign(answer, refuse(answer.index, errorCode));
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
  // All replicas in sync have it, but they are now fewer than min.insync.replicas.
  return partition.hasEnoughInSync ? ErrorCode.NONE : ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND;
}

/** Checks of a produce request beyond those of the log. */
function checkBatch(
  topic: string,
  { index, records }: PartitionData,
  { request, context }: Attempt,
): PartitionResult | null {
  if (isInternalTopic(topic)) {
    return refuse(
      index,
      ErrorCode.INVALID_TOPIC_EXCEPTION,
      `produce: "${topic}" is an internal topic that only the broker can write`,
    );
  }
  if (records === null || records.length === 0) {
    const message = topic === PROGRAMS_TOPIC
      ? `produce: "${topic}" accepts only one valid record batch, uncompressed and not transactional`
      : "produce: missing record batch";
    return refuse(index, ErrorCode.INVALID_RECORD, message);
  }
  const batch = new BatchCursor(records);
  if (!batch.next()) {
    // The log names the error, but a missing batch is no damage that a retry could fix.
    if (batch.fault !== "truncated") return null;
    return refuse(index, ErrorCode.INVALID_RECORD, "produce: incomplete record batch");
  }
  if (batch.nextAt < records.length) {
    return refuse(
      index,
      ErrorCode.INVALID_RECORD,
      "produce: expected one record batch per partition, got more",
    );
  }
  if (batch.isTransactional && request.transactionalId === null) {
    return refuse(
      index,
      ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
      "produce: missing transactional id for transactional records",
    );
  }
  if (context.apiVersion < FIRST_ZSTD_VERSION && batch.compressionId === ZSTD) {
    return refuse(
      index,
      ErrorCode.UNSUPPORTED_COMPRESSION_TYPE,
      "produce: zstd requires Produce version 7 or later",
    );
  }
  return null;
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

/** Whether the log has checked the records, and not only their size and checksum. */
function isWhole({ error }: AppendRefused): boolean {
  return error !== "corrupt-message" && error !== "message-too-large" && error !== "record-list-too-large" &&
    error !== "storage-error" && error !== "no-space";
}

/** Names the records because of which the others are refused too (KIP-467). */
function errorsOf({ records = [] }: AppendRefused): PartitionResult["recordErrors"] {
  return records.map(({ index, message }) => ({ batchIndex: index, batchIndexErrorMessage: message }));
}

function refuse(index: number, errorCode: number, errorMessage: string | null = null): PartitionResult {
  return { index, errorCode, baseOffset: -1, logAppendTimeMs: -1, logStartOffset: -1, errorMessage };
}
