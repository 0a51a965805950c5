/**
 * Tracks a produced batch from the assignment of its offsets to its acknowledgement. `result` is the partition's entry
 * in the Produce response. It starts as a success and is overwritten on failure, because the batch can still fail: in
 * its write, or while it waits for replicas or for a flush.
 */

import type { Appended, AppendRefused } from "../../log/append/append_result.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { APPLICATIONS_TOPIC } from "../../../common/protocol/records/stream_applications.ts";
import type { OffsetWaiter } from "../replica/offset_waiters.ts";
import type { Partition } from "../replica/partition.ts";
import { ACKS_ALL, NO_RECORDS, type Offer } from "./admission.ts";
import { accepted, type PartitionResult, refusalOfLog, refuse } from "./partition_result.ts";
import { type PendingAck, PendingAcks } from "./pending_acks.ts";
import { applicationChanges } from "./application_records.ts";
import type { SentBatch } from "./refused_batches.ts";
import type { GroupMember } from "./write_group.ts";

export class AcceptedBatch implements GroupMember, OffsetWaiter, PendingAck {
  readonly result: PartitionResult;
  readonly #offer: Offer;
  readonly #appended: Appended;
  readonly #sent: SentBatch | null;
  /** Whether the response waits for this batch. */
  #isPending: boolean;

  constructor(offer: Offer, appended: Appended, sent: SentBatch | null) {
    const { attempt, partition, data } = offer;
    this.result = accepted(data.index, appended);
    this.#offer = offer;
    this.#appended = appended;
    this.#sent = sent;
    const { acks } = attempt.request;
    const needsReplicas = acks === ACKS_ALL && partition.state.replicas.length > 1;
    this.#isPending = needsReplicas || (acks !== 0 && partition.acksNeedFlush);
    if (this.#isPending) (attempt.pendingAcks ??= new PendingAcks()).add(this);
  }

  get partition(): Partition {
    return this.#offer.partition;
  }

  /** The offset after the batch. */
  get offset(): number {
    return this.#appended.lastOffset + 1;
  }

  /**
   * Updates metrics and the audit log, throttles the producer if a disk lags, and starts the wait that `acks` requires.
   */
  onWritten(): void {
    const { broker, partition, records, attempt: { request, context } } = this.#offer;
    const { duplicate, baseOffset } = this.#appended;
    if (duplicate) broker.replicas.counters.onAppend(partition.traffic, 0, 0);
    else broker.replicas.counters.onAppend(partition.traffic, records.length, this.offset - baseOffset);
    if (partition.topic === APPLICATIONS_TOPIC) {
      broker.audit.note(context, "Produce", applicationChanges(records));
    }
    const delayMs = partition.producerDelayMs;
    if (delayMs > 0) context.connection.mute(delayMs);
    if (!this.#isPending) return;
    // The wait can outlast the request, and must not keep a recompressed copy of the records in memory.
    this.#offer.records = NO_RECORDS;
    this.#offer.checked = undefined;
    if (request.acks === ACKS_ALL) partition.whenReplicated(this);
    else void this.#awaitFlush();
  }

  onWriteFailed(failure: AppendRefused): void {
    const { broker, partition, attempt: { request, context } } = this.#offer;
    broker.replicas.counters.onRefusedAppend(partition.traffic);
    this.#fail(refusalOfLog(this.#offer, failure));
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

  onTimeout(): void {
    this.#finish(ErrorCode.REQUEST_TIMED_OUT);
  }

  async #awaitFlush(): Promise<void> {
    const isDurable = await this.partition.flushed(this.offset);
    this.#finish(isDurable ? ErrorCode.NONE : ErrorCode.KAFKA_STORAGE_ERROR);
  }

  /** Ends the wait for this batch. Only the first outcome counts. */
  #finish(errorCode: number): void {
    if (!this.#isPending) return;
    this.#isPending = false;
    if (errorCode !== ErrorCode.NONE) this.#fail(refuse(this.result.index, errorCode));
    this.#offer.attempt.pendingAcks!.settleOne();
  }

  #fail(refusal: PartitionResult): void {
    const { refusedBatches, context } = this.#offer.attempt;
    Object.assign(this.result, refusal);
    // A batch that was written counts as refused too, because another leader may truncate it from this log.
    refusedBatches.onRefused(context.connection, this.#sent, refusal.errorCode);
  }
}
