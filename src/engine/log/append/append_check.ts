/**
 * Checks the batches of one append before anything is written: either all of them may be appended or none is.
 * - {@link AppendCheck} is for a leader, and checks the format, the records and the producer state. A log reuses one
 *   instance, to avoid allocations, so the result fields are valid only until the next check.
 * - {@link checkFollowerBatches} is for a follower, and checks only the format, the checksums and the offsets.
 */

import type { Long } from "../../../common/core/bytes/long.ts";
import { BatchCursor, type BatchFault, type BatchView, verifyBatch } from "../../../common/records/batch.ts";
import type { AppendError, AppendOptions, AppendRefused } from "./append_result.ts";
import type { OffsetRange } from "../offset_range.ts";
import { isPlaceholder } from "../corruption/placeholder.ts";
import type { LogConfig } from "../log_config.ts";
import type { ProducerEntry, WrittenBatch } from "../producers/producer_entry.ts";
import { checkBatch, type ProducerFault, type ProducerState } from "../producers/producer_state.ts";
import { SentRecords } from "./sent_records.ts";

/** A coordinator limits the size of each record itself, because it must write a whole operation as one batch. */
const OF_COORDINATOR = { maxBytes: Infinity, fromProducer: true };

const errorOfFault: Readonly<Partial<Record<BatchFault, AppendError>>> = {
  "too large": "message-too-large",
  "old magic": "invalid-record",
  "value out of range": "invalid-record",
  "counts differ": "invalid-record",
  "unknown compression": "invalid-record",
};

/** Builds the result of a refused append. */
export function refused(error: AppendError, message: string): AppendRefused {
  return { error, message };
}

export class AppendCheck {
  /**
   * If the append is a duplicate, the batch that was written the first time. The other result fields are then unused.
   */
  duplicate: WrittenBatch | null = null;
  /** The number of offsets that the checked batches occupy. */
  offsetsTaken = 0;
  /** The largest timestamp in the checked batches. */
  maxTimestamp: Long = -1;
  /**
   * A corrected copy of the client's batch, which is appended instead of the original. Null if the original needs no
   * correction, or was corrected in place.
   */
  rewritten: Uint8Array | null = null;

  readonly #producers: ProducerState;
  readonly #sent = new SentRecords();
  #config: LogConfig;
  #verify: { readonly maxBytes: number; readonly fromProducer: boolean };
  /** The producer states after the batches checked so far; used only when there are several batches. */
  readonly #staged = new Map<Long, ProducerEntry>();

  constructor(producers: ProducerState, config: LogConfig) {
    this.#producers = producers;
    this.#config = config;
    this.#verify = { maxBytes: config.maxMessageBytes, fromProducer: true };
  }

  useConfig(config: LogConfig): void {
    this.#config = config;
    this.#verify = { maxBytes: config.maxMessageBytes, fromProducer: true };
  }

  /**
   * Checks all batches of `cursor`. Returns null if they may be appended. Also returns null for a duplicate, and then
   * sets {@link duplicate}.
   */
  run(cursor: BatchCursor, options: AppendOptions, nowMs: number): AppendRefused | null {
    const { origin = "client", checked } = options;
    const sent = checked ?? this.#sent;
    this.duplicate = null;
    this.offsetsTaken = 0;
    this.maxTimestamp = -1;
    this.rewritten = null;
    if (this.#staged.size > 0) this.#staged.clear();
    const records = cursor.bytes;
    let several = false;
    while (cursor.next()) {
      const fault = verifyBatch(records, cursor.at, origin === "coordinator" ? OF_COORDINATOR : this.#verify);
      if (fault !== null) return this.#refuseFault(fault, cursor);
      if (cursor.nextAt < records.length) several = true;
      const problem = this.#checkBatch(cursor, options, nowMs) ??
        this.#checkProducer(cursor, options, several);
      if (problem !== null || this.duplicate !== null) return problem;
      if (origin === "client" && sent.rewritten !== null) {
        if (several) {
          return refused("invalid-record", "append: the records of a batch have gaps in their offsets");
        }
        this.rewritten = sent.rewritten;
      }
      this.offsetsTaken += cursor.lastOffsetDelta + 1;
      const { maxTimestamp } = origin === "client" ? sent : cursor;
      if (maxTimestamp > this.maxTimestamp) this.maxTimestamp = maxTimestamp;
    }
    if (cursor.fault !== null) return this.#refuseFault(cursor.fault, cursor);
    return records.length === 0 ? refused("invalid-record", "append: missing record batch") : null;
  }

  /**
   * Checks one batch of a client, but not against the state of its producer. Sets {@link maxTimestamp} and
   * {@link rewritten}.
   */
  runOnContent(batch: BatchView, options: AppendOptions, nowMs: number): AppendRefused | null {
    const fault = verifyBatch(batch.bytes, batch.at, this.#verify);
    const problem = fault === null
      ? this.#checkBatch(batch, options, nowMs)
      : this.#refuseFault(fault, batch);
    const sent = options.checked ?? this.#sent;
    this.rewritten = sent.rewritten;
    this.maxTimestamp = sent.maxTimestamp;
    return problem;
  }

  #refuseFault(fault: BatchFault, cursor: BatchView): AppendRefused {
    const error = errorOfFault[fault] ?? "corrupt-message";
    const wanted = fault === "too large"
      ? `, expected at most ${this.#config.maxMessageBytes} bytes (max.message.bytes)`
      : "";
    return refused(error, `append record batch: ${fault} at ${cursor.at}${wanted}`);
  }

  #checkBatch(batch: BatchView, options: AppendOptions, nowMs: number): AppendRefused | null {
    const { origin = "client", checked } = options;
    if (origin !== "client") return null;
    if (batch.isControl) return refused("invalid-record", "append: a client may not write control records");
    if (batch.producerId >= 0 && (batch.baseSequence < 0 || batch.producerEpoch < 0)) {
      return refused("invalid-record", `append: missing sequence number from producer ${batch.producerId}`);
    }
    if (batch.isTransactional && batch.producerId < 0) {
      return refused("invalid-record", "append: missing producer id in a transactional batch");
    }
    // The base offset must be 0, because a producer cannot know its batch's offset in the log.
    if (batch.baseOffset !== 0) {
      return refused("invalid-record", `append: invalid base offset ${batch.baseOffset}, expected 0`);
    }
    return checked !== undefined ? null : this.#sent.check(batch, this.#config, nowMs);
  }

  #checkProducer(batch: BatchView, options: AppendOptions, several: boolean): AppendRefused | null {
    const { producerId } = batch;
    if (producerId < 0) return null;
    const { origin = "client", guard } = options;
    if (batch.isControl) {
      const fault = this.#producers.checkMarker(batch, options.marker);
      return fault === null ? null : refuseProducer(fault, batch);
    }
    const isClient = origin === "client";
    this.duplicate = isClient ? this.#producers.findDuplicate(batch) : null;
    if (this.duplicate !== null) return null;
    if (guard !== undefined && batch.isTransactional) {
      const fault = this.#producers.checkVerified(batch, guard);
      if (fault !== null) return refuseProducer(fault, batch);
    }
    if (!isClient) {
      // Checks only the epoch, because a coordinator writes offset commits on behalf of producers, without sequence
      // numbers.
      const stale = this.#producers.isStaleEpoch(batch);
      return stale ? refuseProducer("invalid-producer-epoch", batch) : null;
    }
    if (!several) {
      const fault = this.#producers.check(batch);
      return fault === null ? null : refuseProducer(fault, batch);
    }
    let entry = this.#staged.get(producerId);
    if (entry === undefined) {
      entry = this.#producers.stage(producerId);
      this.#staged.set(producerId, entry);
    }
    const fault = checkBatch(entry, batch);
    if (fault !== null) return refuseProducer(fault, batch);
    entry.addBatch(batch, 0);
    return null;
  }
}

/** The offset range and largest timestamp of the batches that a follower has received. */
export interface FollowerBatches {
  /**
   * The end of the last batch that has fewer records than offsets, or that follows a gap; 0 if there is none. Such a
   * batch shows compaction. A placeholder (an empty batch that occupies the offsets of lost records) does not count.
   */
  readonly sparseTo: number;
  /** The offsets of the placeholders of lost records; null if there are none. */
  readonly lost: readonly OffsetRange[] | null;
  readonly baseOffset: number;
  readonly lastOffset: number;
  readonly maxTimestamp: Long;
}

/**
 * Checks that the batches from a leader are complete and valid, and that none starts below `logEndOffset`. `records`
 * must contain at least one batch.
 */
export function checkFollowerBatches(
  records: Uint8Array,
  logEndOffset: number,
  { isCompacted }: { readonly isCompacted: boolean },
): FollowerBatches | AppendRefused {
  const cursor = new BatchCursor(records);
  let nextOffset = logEndOffset;
  let baseOffset = -1;
  let maxTimestamp: Long = -1;
  let sparseTo = 0;
  let lost: OffsetRange[] | null = null;
  while (cursor.next()) {
    const fault = verifyBatch(records, cursor.at);
    if (fault !== null) return refused("corrupt-message", `append as follower: ${fault} at ${cursor.at}`);
    if (cursor.baseOffset < nextOffset) {
      return refused(
        "unexpected-offset",
        `append as follower: unexpected base offset ${cursor.baseOffset}; expected ${nextOffset} or higher`,
      );
    }
    if (baseOffset < 0) baseOffset = cursor.baseOffset;
    if (cursor.recordsCount < cursor.nextOffset - nextOffset) {
      if (isPlaceholder(cursor, { needsMark: isCompacted || sparseTo > 0 })) {
        (lost ??= []).push({ from: cursor.baseOffset, to: cursor.nextOffset });
      } else sparseTo = cursor.nextOffset;
    }
    nextOffset = cursor.nextOffset;
    if (cursor.maxTimestamp > maxTimestamp) maxTimestamp = cursor.maxTimestamp;
  }
  if (cursor.fault !== null) {
    return refused("corrupt-message", `append as follower: ${cursor.fault} at ${cursor.nextAt}`);
  }
  return { baseOffset, lastOffset: nextOffset - 1, maxTimestamp, sparseTo, lost };
}

function refuseProducer(fault: ProducerFault, batch: BatchView): AppendRefused {
  const { producerId, producerEpoch, baseSequence } = batch;
  return refused(
    fault,
    `append: rejected a batch of producer ${producerId} with epoch ${producerEpoch} and sequence ` +
      `${baseSequence}: ${fault}`,
  );
}
