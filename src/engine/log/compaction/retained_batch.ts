/**
 * Decides which records of a batch survive compaction, and builds a batch with these records. Superseded, keyless and
 * aborted records are dropped. Tombstones and markers follow KIP-534.
 */

import { assert } from "../../../common/core/assert.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import type { Long } from "../../../common/core/bytes/long.ts";
import type { Loop } from "../../../common/core/work/runner.ts";
import {
  BATCH_HEADER_BYTES,
  BATCH_LENGTH_AT,
  BatchView,
  LOG_OVERHEAD_BYTES,
  RECORDS_COUNT_AT,
  setMaxTimestamp,
} from "../../../common/records/batch.ts";
import {
  BatchBuilder,
  type BatchOptions,
  emptyBatchOf,
  headerOf,
} from "../../../common/records/batch_builder.ts";
import { compressPayload } from "../../../common/records/compression/in_slices.ts";
import { batchOfMessage } from "../../../common/records/message_set.ts";
import { payloadOf } from "../../../common/records/payload.ts";
import { compressionOf, RecordCursor } from "../../../common/records/record.ts";
import { recompressBatch } from "../../../common/records/rewrite_batch.ts";
import type { KnownProducers } from "../producers/producer_state.ts";
import type { OffsetMap } from "./offset_map.ts";
import type { TxnOutcomes } from "./txn_outcomes.ts";
import { unlikePlaceholder } from "../corruption/placeholder.ts";

export interface RetentionRules {
  readonly loop: Loop;
  readonly map: OffsetMap;
  readonly producers: KnownProducers;
  /** The outcomes (commit or abort) of the log's transactions. Null until compaction finds a transactional batch. */
  readonly outcomes: TxnOutcomes | null;
  /** The offset up to which the log was compacted before this pass. */
  readonly compactedTo: number;
  /** The wall time. */
  readonly nowMs: number;
  readonly deleteRetentionMs: number;
  /**
   * Returns whether a batch's tombstones or marker may be removed, `overdueMs` after its delete horizon. If so, the log
   * records the removal.
   */
  readonly releaseDeletions: (batch: BatchView, overdueMs: number) => boolean;
}

/** The label under which metrics report the time spent on compaction. */
export const COMPACTION = "compaction";

/**
 * Decides, for one batch at a time, which records survive compaction. A batch may hold very many records, so the caller
 * checks a few at a time and lets other work run in between:
 *
 *     await filter.begin(batch);
 *     while (filter.walk(500)) await others();
 *     const kept = await filter.finish();
 *
 * `begin` and `finish` return a promise only if decompressing or compressing the records is slow.
 */
export class BatchFilter {
  /** The number of records that were checked, and the number of records that were kept. */
  recordsRead = 0;
  recordsKept = 0;
  readonly #rules: RetentionRules;
  /**
   * The ids of the producers whose current transaction has at least one retained batch. The transaction's marker
   * removes the id from this set.
   */
  readonly #inTxn = new Set<Long>();
  #batch = new BatchView(new Uint8Array(0));
  /**
   * The decision for the current batch:
   *
   * - a `BatchView`: the batch to keep.
   * - null: drop the batch.
   * - undefined: filter its records one by one.
   */
  #verdict: BatchView | null | undefined = null;
  #cursor: RecordCursor | null = null;
  #kept = new KeptRecords();
  #keepsTombstones = false;
  #scratch = new Uint8Array(16 * 1024);
  /** Set while the records are being re-encoded with a new base timestamp; otherwise null. */
  #rewrite: { readonly cursor: RecordCursor; readonly builder: BatchBuilder } | null = null;

  constructor(rules: RetentionRules) {
    this.#rules = rules;
  }

  /** Starts filtering `batch`. The batch must stay in memory until {@link finish}. */
  begin(batch: BatchView): void | Promise<void> {
    this.#batch = batch;
    this.#cursor = null;
    this.#rewrite = null;
    this.#verdict = undefined;
    try {
      if (batch.isControl) this.#verdict = this.#filterMarker(batch);
      else if (this.#rules.outcomes?.isAborted(batch) === true) this.#verdict = this.#dropAllRecords(batch);
      else {
        const payload = payloadOf(batch, { loop: this.#rules.loop, what: COMPACTION });
        if (payload instanceof Promise) return this.#beginLater(batch, payload);
        this.#readStored(batch, payload);
      }
    } catch (error) {
      this.#verdict = unreadable(error, batch);
    }
  }

  async #beginLater(batch: BatchView, payload: Promise<Uint8Array>): Promise<void> {
    try {
      this.#readStored(batch, await payload);
    } catch (error) {
      this.#verdict = unreadable(error, batch);
    }
  }

  /**
   * Starts reading the records of a stored batch. Converts messages of magic 0 and 1 to batches first, as Kafka's
   * cleaner does (KIP-724).
   */
  #readStored(stored: BatchView, payload: Uint8Array): void {
    if (!stored.isMessage) return this.#readRecords(stored, payload);
    const batch = batchOfMessage(stored, payload);
    const compression = compressionOf(stored);
    this.#batch = new BatchView(recompressBatch(batch, batch.payload, { compression }));
    this.#readRecords(this.#batch, batch.payload);
  }

  /**
   * Returns the delete horizon of a batch, or null if it needs a new one. A horizon counts only where this log is
   * compacted. Elsewhere, such as in a batch from another replica, consumers can still read the deleted records.
   */
  #horizonOf(batch: BatchView): number | null {
    return batch.hasDeleteHorizon && batch.lastOffset < this.#rules.compactedTo
      ? Number(batch.baseTimestamp)
      : null;
  }

  /** Whether the tombstones or the marker of a batch have outlived their delete horizon, and no replica needs them. */
  #mayLoseDeletions(batch: BatchView): boolean {
    const { nowMs, releaseDeletions } = this.#rules;
    const overdueMs = nowMs - (this.#horizonOf(batch) ?? Infinity);
    return overdueMs >= 0 && releaseDeletions(batch, overdueMs);
  }

  #readRecords(batch: BatchView, payload: Uint8Array): void {
    this.#keepsTombstones = !this.#mayLoseDeletions(batch);
    this.#kept.clear();
    this.#cursor = new RecordCursor(batch, { payload });
  }

  /** Checks `count` more records; false when there are none left. */
  walk(count: number): boolean {
    if (this.#rewrite !== null) return this.#rewriteSome(this.#rewrite, count);
    if (this.#verdict !== undefined) return false;
    try {
      if (this.#judgeSome(this.#cursor!, count)) return true;
    } catch (error) {
      this.#verdict = unreadable(error, this.#batch);
      return false;
    }
    this.recordsRead += this.#batch.recordsCount;
    this.recordsKept += this.#kept.count;
    if (this.#kept.count === 0 || !this.#needsHorizon) return false;
    this.#rewrite = this.#beginRewrite(this.#rules.nowMs + this.#rules.deleteRetentionMs);
    return true;
  }

  get #needsHorizon(): boolean {
    return this.#kept.hasTombstone && this.#horizonOf(this.#batch) === null;
  }

  #judgeSome(cursor: RecordCursor, count: number): boolean {
    const { map } = this.#rules;
    for (let left = count; left > 0; left--) {
      const from = cursor.endAt;
      if (!cursor.next()) return false;
      const { offset } = cursor;
      if (offset <= map.latestOffset) {
        if (!cursor.hasKey) continue;
        if (map.isReplaced(cursor.payload, cursor.keyAt, cursor.keyEnd, offset)) {
          assert(offset < map.highestOffset, "only a later record replaces a record");
          continue;
        }
        if (!cursor.hasValue && !this.#keepsTombstones) {
          assert(
            this.#horizonOf(this.#batch) !== null,
            "a tombstone outlives the pass that first compacts it",
          );
          continue;
        }
      }
      this.#kept.add(cursor, from);
    }
    return true;
  }

  /**
   * Returns the retained part of the batch. This is the unchanged batch, a new batch, or null if nothing is retained. A
   * new batch is valid only until the next batch is checked.
   */
  finish(): BatchView | null | Promise<BatchView> {
    const { isTransactional, isControl, producerId } = this.#batch;
    const kept = this.#finish();
    if (kept !== null && isTransactional && !isControl) this.#inTxn.add(producerId);
    return kept;
  }

  #finish(): BatchView | null | Promise<BatchView> {
    const batch = this.#batch;
    if (this.#verdict !== undefined) return this.#verdict;
    const kept = this.#kept;
    if (kept.count === 0) return this.#dropAllRecords(batch);
    if (this.#rewrite !== null) {
      const { builder } = this.#rewrite;
      builder.keepLastOffset(batch.lastOffset);
      return this.#compress(batch, builder.payload, (packed) => new BatchView(builder.build(packed)));
    }
    return kept.count === batch.recordsCount ? batch : this.#withKept(batch, this.#cursor!.payload);
  }

  /** Compresses `payload` with the codec of `batch`, and passes the result to `finish`. */
  #compress(
    batch: BatchView,
    payload: Uint8Array,
    finish: (packed: Uint8Array) => BatchView,
  ): BatchView | Promise<BatchView> {
    const work = { loop: this.#rules.loop, what: COMPACTION, level: undefined };
    const packed = compressPayload(compressionOf(batch), payload, work);
    return packed instanceof Promise ? packed.then(finish) : finish(packed);
  }

  /**
   * Builds a batch with only the retained records. Their bytes can be copied unchanged, because the batch keeps its
   * base offset and base timestamp. The result is valid only until the next batch is filtered, which reuses the same
   * buffer.
   */
  #withKept(batch: BatchView, payload: Uint8Array): BatchView | Promise<BatchView> {
    const kept = this.#kept;
    const plain = this.#scratchOfSize(BATCH_HEADER_BYTES + kept.sizeBytes);
    kept.copyTo(plain, BATCH_HEADER_BYTES, payload);
    if (batch.compressionId === 0) return this.#finishKept(batch, plain);
    return this.#compress(batch, plain.subarray(BATCH_HEADER_BYTES), (packed) => {
      const bytes = new Uint8Array(BATCH_HEADER_BYTES + packed.length);
      bytes.set(packed, BATCH_HEADER_BYTES);
      return this.#finishKept(batch, bytes);
    });
  }

  /** Writes the header of `batch` in front of its retained records. */
  #finishKept(batch: BatchView, bytes: Uint8Array<ArrayBuffer>): BatchView {
    const kept = this.#kept;
    bytes.set(batch.bytes.subarray(batch.at, batch.at + BATCH_HEADER_BYTES));
    const view = new DataView(bytes.buffer, bytes.byteOffset);
    view.setInt32(BATCH_LENGTH_AT, bytes.length - LOG_OVERHEAD_BYTES);
    view.setInt32(RECORDS_COUNT_AT, kept.count);
    const type = batch.timestampType;
    const maxTimestampMs = type === "LogAppendTime" ? batch.maxTimestamp : kept.maxTimestamp;
    setMaxTimestamp(bytes, 0, { type, maxTimestampMs });
    return new BatchView(bytes);
  }

  #scratchOfSize(size: number): Uint8Array<ArrayBuffer> {
    if (size > this.#scratch.length) this.#scratch = new Uint8Array(Math.max(size, this.#scratch.length * 2));
    return this.#scratch.subarray(0, size);
  }

  /**
   * Returns an empty batch with the offsets and leader epoch of `batch`. Compaction leaves an empty batch in two
   * places:
   *
   * - At the start of a leader epoch, so that new replicas can see where the epoch begins. They need that offset to
   *   detect divergence (KIP-101).
   * - At the end of a segment, so that records removed by compaction do not look like lost records.
   */
  static placeOf(batch: BatchView): BatchView {
    if (batch.recordsCount === 0 && batch.producerId < 0) return batch;
    const { baseOffset, partitionLeaderEpoch } = batch;
    return unlikePlaceholder(new BatchView(emptyBatchOf(batch, { baseOffset, partitionLeaderEpoch })));
  }

  /**
   * Drops all records of a batch. If this is the producer's latest batch, returns a header without records, which
   * preserves the sequence number. For any other batch, returns null.
   */
  #dropAllRecords(batch: BatchView): BatchView | null {
    if (batch.producerId < 0) return null;
    const last = this.#rules.producers.find(batch.producerId)?.batches.at(-1);
    return last !== undefined && last.lastOffset === batch.lastOffset ? withoutRecords(batch) : null;
  }

  /**
   * Decides whether to keep a transaction marker.
   *
   * The marker stays while any batch of its transaction remains, even an empty batch. Otherwise Kafka would treat the
   * transaction as open. Once all these batches are removed, the marker stays for another `delete.retention.ms`. It
   * stays longer while another replica needs it. Its empty header remains if the producer's current epoch has no other
   * batch.
   */
  #filterMarker(batch: BatchView): BatchView | null {
    const { producers, nowMs, deleteRetentionMs } = this.#rules;
    const hasRetainedBatches = this.#inTxn.delete(batch.producerId);
    if (hasRetainedBatches || batch.producerId < 0) return batch;
    if (batch.recordsCount > 0) {
      if (this.#horizonOf(batch) === null) return withHorizon(batch, nowMs + deleteRetentionMs);
      if (!this.#mayLoseDeletions(batch)) return batch;
    }
    const entry = producers.find(batch.producerId);
    const fences = entry !== undefined && entry.batches.length === 0 &&
      entry.producerEpoch === batch.producerEpoch;
    return fences ? withoutRecords(batch) : null;
  }

  /**
   * Starts re-encoding the retained records with a delete horizon. The horizon replaces the base timestamp, so every
   * record's timestamp delta changes.
   */
  #beginRewrite(deleteHorizonMs: number) {
    const cursor = new RecordCursor(this.#batch, { payload: this.#cursor!.payload });
    this.#kept.rewind();
    return { cursor, builder: new BatchBuilder(optionsOf(this.#batch, deleteHorizonMs)) };
  }

  #rewriteSome(
    { cursor, builder }: { readonly cursor: RecordCursor; readonly builder: BatchBuilder },
    count: number,
  ): boolean {
    for (let left = count; left > 0; left--) {
      const from = cursor.endAt;
      if (!cursor.next()) return false;
      if (this.#kept.holds(from)) builder.appendFrom(cursor);
    }
    return true;
  }
}

/** The records of a batch that survive compaction. They are stored as byte ranges of the decompressed payload. */
class KeptRecords {
  count = 0;
  hasTombstone = false;
  maxTimestamp: Long = -1;
  /** The byte ranges of the retained records, as a flat list: start, end, start, end, and so on. */
  #ranges = new Int32Array(64);
  #rangeWords = 0;
  #readAt = 0;

  clear(): void {
    this.count = 0;
    this.hasTombstone = false;
    this.maxTimestamp = -1;
    this.#rangeWords = 0;
  }

  /** Adds the current record of `cursor`. `from` is the position of that record in the payload. */
  add(cursor: RecordCursor, from: number): void {
    this.count++;
    if (!cursor.hasValue) this.hasTombstone = true;
    if (cursor.timestamp > this.maxTimestamp) this.maxTimestamp = cursor.timestamp;
    const words = this.#rangeWords;
    if (words > 0 && this.#ranges[words - 1] === from) {
      this.#ranges[words - 1] = cursor.endAt;
      return;
    }
    if (words === this.#ranges.length) {
      const grown = new Int32Array(words * 2);
      grown.set(this.#ranges);
      this.#ranges = grown;
    }
    this.#ranges[words] = from;
    this.#ranges[words + 1] = cursor.endAt;
    this.#rangeWords += 2;
  }

  /** Resets the search position, so that {@link holds} can be called again starting from the first record. */
  rewind(): void {
    this.#readAt = 0;
  }

  /** True if the record that begins at `from` is retained. `from` must increase from call to call. */
  holds(from: number): boolean {
    const ranges = this.#ranges;
    while (this.#readAt < this.#rangeWords && ranges[this.#readAt + 1]! <= from) this.#readAt += 2;
    return this.#readAt < this.#rangeWords && ranges[this.#readAt]! <= from;
  }

  /** The size of the retained records in bytes. */
  get sizeBytes(): number {
    let bytes = 0;
    for (let at = 0; at < this.#rangeWords; at += 2) bytes += this.#ranges[at + 1]! - this.#ranges[at]!;
    return bytes;
  }

  /** Copies the retained records from `payload` into `target`, starting at `at`. */
  copyTo(target: Uint8Array, at: number, payload: Uint8Array): void {
    for (let range = 0; range < this.#rangeWords; range += 2) {
      const part = payload.subarray(this.#ranges[range]!, this.#ranges[range + 1]!);
      target.set(part, at);
      at += part.length;
    }
  }
}

/**
 * Keeps a batch unchanged if its records cannot be decoded. The batch's checksum is correct, so the batch is not
 * corrupt: the producer wrote invalid records.
 */
function unreadable(error: unknown, batch: BatchView): BatchView {
  if (error instanceof DecodeError) return batch;
  throw error;
}

function withoutRecords(batch: BatchView): BatchView {
  return batch.recordsCount === 0 ? batch : unlikePlaceholder(new BatchView(emptyBatchOf(batch)));
}

/**
 * Returns a copy of a marker batch with the delete horizon `deleteHorizonMs`, the time from which it may be removed.
 */
function withHorizon(batch: BatchView, deleteHorizonMs: number): BatchView {
  const builder = new BatchBuilder(optionsOf(batch, deleteHorizonMs));
  const cursor = new RecordCursor(batch);
  while (cursor.next()) builder.appendFrom(cursor);
  builder.keepLastOffset(batch.lastOffset);
  return new BatchView(builder.build());
}

/**
 * Returns the options for rebuilding `batch` with a delete horizon. After the delete horizon, compaction may remove the
 * batch's tombstones or transaction marker.
 */
function optionsOf(batch: BatchView, deleteHorizonMs: number): BatchOptions {
  return { ...headerOf(batch), compression: compressionOf(batch), deleteHorizonMs };
}
