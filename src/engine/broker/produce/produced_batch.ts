/**
 * The way of one partition's batch through a Produce request: it is authorized, checked and appended, and then waits for
 * the replicas or the disk. A successful result is provisional. The batch may only be staged for a combined write, and its
 * result is overwritten if the write or the replication fails.
 */

import { type Steps, waitFor } from "../../../common/core/work/steps.ts";
import type { Appended, AppendRefused, SoundRecords } from "../../log/append/append_result.ts";
import type { VerificationGuard } from "../../log/producers/producer_state.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { ProduceResponse } from "../../../common/protocol/messages/00_produce.ts";
import type { OffsetWaiter } from "../replica/offset_waiters.ts";
import type { Partition } from "../replica/partition.ts";
import {
  ACKS_ALL,
  type AdmissionParts,
  type AdmittedRequest,
  NO_RECORDS,
  type Offer,
  type PartitionData,
  prepare,
  type Prepared,
  PRODUCE_PERMISSIONS,
  type Verdict,
} from "./admission.ts";
import { appendErrorCode } from "./append_errors.ts";
import { type RefusedBatches, type SentBatch, sentBatchOf } from "./refused_batches.ts";
import type { GroupMember, WriteGroup } from "./write_group.ts";

/** A Produce request in progress, as its batches see it. */
export interface Attempt extends AdmittedRequest {
  readonly broker: AdmissionParts;
  readonly refusedBatches: RefusedBatches;
  readonly writeGroup: WriteGroup;
  /** Holds back the response until `batch` has called {@link onSettled}. */
  waitFor(batch: ProducedBatch): void;
  onSettled(): void;
}

/** A topic of a Produce request. */
export interface ProducedTopic {
  /** Undefined when the request has an unknown topic id. */
  readonly name: string | undefined;
  /** The name or the id, whichever the request has. */
  readonly asked: string;
}

type PartitionResponse = ProduceResponse["responses"][number]["partitionResponses"][number];
/** The entry of one partition in a Produce response. It can still change while the request waits. */
export type PartitionResult = { -readonly [K in keyof PartitionResponse]: PartitionResponse[K] };

export class ProducedBatch implements Offer, GroupMember, OffsetWaiter {
  readonly broker: AdmissionParts;
  readonly attempt: Attempt;
  readonly data: PartitionData;
  /** Set once this broker is known to lead the partition. */
  partition!: Partition;
  records: Uint8Array;
  checked: SoundRecords | undefined = undefined;
  guard: VerificationGuard | null = null;
  /** The offset after the batch, once it is accepted. */
  offset = -1;
  readonly #topic: string | undefined;
  /** Read at once, because the request's buffer is released before a wait for replicas ends. */
  readonly #sent: SentBatch | null;
  /** The entry in the response, once the batch is accepted. */
  #result!: PartitionResult;
  #isDuplicate = false;
  /** Whether the response waits for this batch. */
  #isPending = false;

  constructor(attempt: Attempt, { name, asked }: ProducedTopic, data: PartitionData) {
    this.broker = attempt.broker;
    this.attempt = attempt;
    this.data = data;
    this.records = data.records ?? NO_RECORDS;
    this.#topic = name;
    this.#sent = sentBatchOf(asked, data.index, this.records);
  }

  /**
   * Appends the batch and returns its result. A batch that takes long to decompress is prepared first, in steps, while
   * other requests are served.
   */
  append(): PartitionResult | Steps<PartitionResult> {
    const result = this.#tryAppend(undefined);
    return result instanceof Promise ? this.#appendPrepared(result) : this.#counted(result);
  }

  *#appendPrepared(preparing: Promise<Prepared>): Steps<PartitionResult> {
    let result: PartitionResult | Promise<Prepared> = preparing;
    while (result instanceof Promise) result = this.#tryAppend(yield* waitFor(result));
    return this.#counted(result);
  }

  /** Counts and remembers a refusal. */
  #counted(result: PartitionResult): PartitionResult {
    const { broker: { replicas }, attempt: { context, refusedBatches } } = this;
    if (result.errorCode === ErrorCode.NONE || context.validateOnly) return result;
    const partition = this.#topic === undefined ? undefined : replicas.find(this.#topic, this.data.index);
    replicas.counters.onRefusedAppend(partition?.traffic);
    refusedBatches.onRefused(context.connection, this.#sent, result.errorCode);
    return result;
  }

  /** Returns the result, or a promise if the batch must first be prepared asynchronously. */
  #tryAppend(prepared: Prepared | undefined): PartitionResult | Promise<Prepared> {
    const { attempt: { context: { connection, validateOnly }, refusedBatches, writeGroup }, data } = this;
    const partition = this.#findPartition();
    if (typeof partition === "number") return refuse(data.index, partition);
    this.partition = partition;
    const ahead = validateOnly
      ? ErrorCode.NONE
      : refusedBatches.errorAhead(connection, this.#sent, partition);
    if (ahead !== ErrorCode.NONE) {
      return refuse(
        data.index,
        ahead,
        "an earlier batch of this producer was refused, and must be sent first",
      );
    }
    const verdict = this.#admit(prepared);
    if (verdict !== null) return this.#resultOf(verdict);
    if (validateOnly) return this.#checkOnly();
    if (connection.activity) connection.activity.writesCompacted = partition.log.config.cleanupCompact;
    const staged = connection.deferToLastPipelined?.(writeGroup.write) === true
      ? writeGroup.stage(this)
      : null;
    if (staged === null && !writeGroup.isEmpty) {
      // The checks are repeated, because their results can depend on the outcome of the earlier batches.
      writeGroup.write();
      return this.#tryAppend(prepared);
    }
    const result = staged ?? partition.append(this.records, { guard: this.guard, checked: this.checked });
    if (result.error !== null) return this.#resultOf(result);
    this.#accept(result);
    if (staged === null) this.onWritten();
    else writeGroup.add(this);
    return this.#result;
  }

  /** Returns the partition if the client may write to it and this broker leads it. Otherwise returns an error code. */
  #findPartition(): Partition | number {
    const { broker, attempt: { context, request: { acks } }, data: { index } } = this;
    const topic = this.#topic;
    if (topic === undefined) return ErrorCode.UNKNOWN_TOPIC_ID;
    if (!broker.access.allows(context, PRODUCE_PERMISSIONS.topic, topic)) {
      return ErrorCode.TOPIC_AUTHORIZATION_FAILED;
    }
    const intercepted = context.interceptPartition?.(topic, index);
    if (intercepted) return intercepted;
    return acks < -1 || acks > 1 ? ErrorCode.INVALID_REQUIRED_ACKS : broker.replicas.leaderOf(topic, index);
  }

  /** Runs the topic's checks. Returns null if the batch may be appended. */
  #admit(prepared: Prepared | undefined): Verdict {
    if (prepared !== undefined && "error" in prepared) return prepared;
    // A preparation has made a copy. The original bytes are freed if the connection has closed.
    this.records = prepared?.records ?? this.data.records ?? NO_RECORDS;
    this.checked = prepared?.checked;
    const { admission } = this.partition.settings;
    const steps = prepared === undefined ? admission.steps : admission.rechecks;
    for (let index = 0; index < steps.length; index++) {
      const verdict = steps[index]!(this);
      if (verdict !== null) return verdict;
    }
    return null;
  }

  #checkOnly(): PartitionResult | Promise<Prepared> {
    const { partition: { log, leaderEpoch }, records, guard, checked, data } = this;
    const refusal = log.refusalOf(records, { leaderEpoch, guard, checked });
    return refusal === null ? refuse(data.index, ErrorCode.NONE) : this.#resultOf(refusal);
  }

  #resultOf(verdict: NonNullable<Verdict>): PartitionResult | Promise<Prepared> {
    if (verdict instanceof Promise) return verdict;
    if ("errorCode" in verdict) return refuse(this.data.index, verdict.errorCode, verdict.message);
    return verdict.error === "needs-slices" ? prepare(this) : refusalOfLog(this, verdict);
  }

  #accept({ baseOffset, lastOffset, logAppendTimeMs, logStartOffset, duplicate }: Appended): void {
    const { attempt, partition, data: { index } } = this;
    this.#result = { index, errorCode: ErrorCode.NONE, baseOffset, logAppendTimeMs, logStartOffset };
    this.offset = lastOffset + 1;
    this.#isDuplicate = duplicate;
    const { acks } = attempt.request;
    this.#isPending = acks === ACKS_ALL
      ? partition.state.replicas.length > 1 || partition.acksNeedFlush
      : acks !== 0 && partition.settings.flushing === "always";
    if (this.#isPending) attempt.waitFor(this);
  }

  /**
   * Updates metrics, throttles the producer if a disk lags, and starts the wait that `acks` requires.
   */
  onWritten(): void {
    const { broker, partition, records, attempt: { request, context } } = this;
    const { counters } = broker.replicas;
    if (this.#isDuplicate) counters.onAppend(partition.traffic, 0, 0);
    else counters.onAppend(partition.traffic, records.length, this.offset - this.#result.baseOffset);
    partition.settings.admission.onWritten?.(this);
    const delayMs = partition.producerDelayMs;
    if (delayMs > 0) context.connection.mute(delayMs);
    if (!this.#isPending) return partition.onAcknowledged(this.offset);
    // The wait can outlast the request, and must not keep a recompressed copy of the records in memory.
    this.records = NO_RECORDS;
    this.checked = undefined;
    if (request.acks === ACKS_ALL) partition.whenReplicated(this);
    else void this.#awaitFlush();
  }

  onWriteFailed(failure: AppendRefused): void {
    const { broker, partition, attempt: { request, context } } = this;
    broker.replicas.counters.onRefusedAppend(partition.traffic);
    this.#fail(refusalOfLog(this, failure));
    if (request.acks === 0) context.connection.close();
    this.#finish(ErrorCode.NONE);
  }

  /**
   * Called when all in-sync replicas have the batch, or when this broker loses the leadership or fails to flush before
   * that.
   */
  settle(isReplicated: boolean): void {
    const { hasEnoughInSync, log } = this.partition;
    // The ISR may have shrunk below min.insync.replicas in the meantime.
    if (isReplicated) {
      this.#finish(hasEnoughInSync ? ErrorCode.NONE : ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND);
    } else {
      this.#finish(
        log.offline === null ? ErrorCode.NOT_LEADER_OR_FOLLOWER : ErrorCode.KAFKA_STORAGE_ERROR,
      );
    }
  }

  /**
   * Gives up waiting for replicas. Does nothing if the batch has its result already. As in Kafka, the request's timeout
   * does not apply to the leader's own sync.
   */
  onTimeout(): void {
    if (!this.#isPending) return;
    const giveUp = () => this.#finish(ErrorCode.REQUEST_TIMED_OUT);
    if (this.partition.acksNeedFlush) void this.partition.flushed(this.offset).then(giveUp);
    else giveUp();
  }

  async #awaitFlush(): Promise<void> {
    const isDurable = await this.partition.flushed(this.offset);
    this.#finish(isDurable ? ErrorCode.NONE : ErrorCode.KAFKA_STORAGE_ERROR);
  }

  /** Ends the wait for this batch. Only the first outcome counts. */
  #finish(errorCode: number): void {
    if (!this.#isPending) return;
    this.#isPending = false;
    if (errorCode !== ErrorCode.NONE) this.#fail(refuse(this.#result.index, errorCode));
    this.attempt.onSettled();
  }

  #fail(refusal: PartitionResult): void {
    const { refusedBatches, context } = this.attempt;
    Object.assign(this.#result, refusal);
    // A batch that was written counts as refused too, because another leader may truncate it from this log.
    refusedBatches.onRefused(context.connection, this.#sent, refusal.errorCode);
  }
}

function refusalOfLog({ broker, partition, data }: Offer, refused: AppendRefused): PartitionResult {
  // If this broker may no longer be the leader, returns NOT_LEADER_OR_FOLLOWER instead of OUT_OF_ORDER_SEQUENCE_NUMBER.
  // The batches that seem to be missing may have gone to the new leader.
  //
  // A false sequence error would be harmful: producers treat it as data loss, and librdkafka treats it as fatal.
  const mayBeStale = refused.error === "out-of-order-sequence" && !broker.hasLease();
  const errorCode = mayBeStale ? ErrorCode.NOT_LEADER_OR_FOLLOWER : appendErrorCode[refused.error];
  const refusal = { ...refuse(data.index, errorCode, refused.message), recordErrors: errorsOf(refused) };
  // Includes the log start offset in the error response, so that the producer can tell whether its earlier records were
  // deleted (KIP-360).
  return reportsLogStartOffset(refused)
    ? { ...refusal, logStartOffset: partition.log.logStartOffset }
    : refusal;
}

/**
 * Returns true if the log rejected the batch because of its records or the producer's state. Returns false if the
 * reason was the batch's size, its checksum or a disk error.
 */
function reportsLogStartOffset({ error }: AppendRefused): boolean {
  return error !== "corrupt-message" && error !== "message-too-large" && error !== "record-list-too-large" &&
    error !== "storage-error" && error !== "no-space";
}

/** Lists the invalid records that caused the whole batch to be rejected (KIP-467). */
function errorsOf({ records = [] }: AppendRefused): PartitionResult["recordErrors"] {
  return records.map(({ index, message }) => ({ batchIndex: index, batchIndexErrorMessage: message }));
}

export function refuse(
  index: number,
  errorCode: number,
  errorMessage: string | null = null,
): PartitionResult {
  return { index, errorCode, baseOffset: -1, logAppendTimeMs: -1, logStartOffset: -1, errorMessage };
}
