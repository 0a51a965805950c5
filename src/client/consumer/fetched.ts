/**
 * The records of one partition in a Fetch response, or in several that follow each other.
 *
 * Checksums are verified at construction, and records are decoded during iteration. Iteration skips control batches,
 * records below `fromOffset`, and the aborted transactions that the options name.
 */

import { free } from "../../common/core/bytes/buffers.ts";
import { ZERO_UUID } from "../../common/core/bytes/uuid.ts";
import { BatchCursor, BatchView, verifyBatch } from "../../common/records/batch.ts";
import { readControlKey } from "../../common/records/control_record.ts";
import { payloadOf } from "../../common/records/payload.ts";
import { RecordCursor } from "../../common/records/record.ts";
import { partitionPoint } from "../../common/core/collections/lists.ts";
import { DecodeError } from "../../common/core/errors.ts";
import type { Long } from "../../common/core/bytes/long.ts";
import { runSteps, type Work } from "../../common/core/work/runner.ts";
import { outcomeOf, type Steps } from "../../common/core/work/steps.ts";
import type { TopicPartition } from "../leaders.ts";

/** A view of a record, valid until the next one is visited. */
export type FetchedRecord = Pick<RecordCursor, "offset" | "key" | "value" | "headers"> & {
  /** The record's timestamp in milliseconds since 1970; -1 if it has none. */
  readonly timestamp: Long;
};

/**
 * An aborted transaction. Its producer's records from `firstOffset` up to the abort marker are hidden from
 * read_committed consumers.
 */
export interface AbortedTransaction {
  readonly producerId: Long;
  readonly firstOffset: number;
}

export interface FetchedOptions {
  readonly records: Uint8Array;
  /** The offset that was requested. The first batch may begin before it. */
  readonly fromOffset: number;
  readonly highWatermark: number;
  /** The end of the offsets that this consumer may read. Default: the high watermark. */
  readonly endOffset?: number;
  /** The aborted transactions whose records are hidden; null to hide nothing (read_uncommitted). */
  readonly abortedTransactions: readonly AbortedTransaction[] | null;
  /** Whether the records of `abortedTransactions` are visited too; see {@link FetchedRecords.isAborted}. */
  readonly keepsAborted?: boolean;
  /** Whether the valid batches before a corrupt one are returned. The next fetch then begins with it, and fails. */
  readonly endsAtCorruption?: boolean;
}

/** The batches of one response. Its list of aborted transactions says nothing about the batches of another. */
interface Section {
  readonly batches: readonly BatchView[];
  readonly aborted: readonly AbortedTransaction[] | null;
}

/** How many partitions of each response have records that are not released yet. */
const holders = new WeakMap<ArrayBufferLike, number>();

export class FetchedRecords implements TopicPartition {
  readonly topic: string;
  readonly partition: number;
  /** The topic id in the request; the zero id if it had none. */
  readonly topicId: string;
  /** The offset from which the next fetch continues. */
  nextOffset: number;
  highWatermark: number;
  /** The end offset of the records that this reader may see: the last stable offset for committed reads. */
  endOffset: number;
  #fromOffset: number;
  #batches: BatchView[];
  #sections: Section[];
  readonly #keepsAborted: boolean;
  #committed: ReadonlySet<BatchView> | undefined;
  #sizeBytes: number;
  /** The buffers of the responses that the records lie in. */
  #buffers: ArrayBufferLike[];

  /** Throws {@link DecodeError} when a batch is corrupt. */
  constructor(
    { topic, partition, topicId = ZERO_UUID }: TopicPartition & { readonly topicId?: string },
    options: FetchedOptions,
  ) {
    this.topic = topic;
    this.partition = partition;
    this.topicId = topicId;
    this.#fromOffset = options.fromOffset;
    this.highWatermark = options.highWatermark;
    this.endOffset = options.endOffset ?? options.highWatermark;
    this.#keepsAborted = options.keepsAborted ?? false;
    this.#sizeBytes = options.records.length;
    this.#batches = wholeBatches(this, options);
    this.#buffers = this.isEmpty ? [] : [options.records.buffer];
    for (const buffer of this.#buffers) holders.set(buffer, (holders.get(buffer) ?? 0) + 1);
    this.#sections = [{ batches: this.#batches.slice(), aborted: options.abortedTransactions }];
    this.nextOffset = Math.max(this.fromOffset, this.#batches.at(-1)?.nextOffset ?? 0);
  }

  /** The offset at which the records begin. The first batch may begin before it. */
  get fromOffset(): number {
    return this.#fromOffset;
  }

  /** Hides the records below `offset`, which the caller has already handled. */
  skipTo(offset: number): void {
    this.#fromOffset = offset;
  }

  /** Hides the records from `offset` on. The last batch may continue beyond it. */
  endAt(offset: number): void {
    if (offset >= this.nextOffset) return;
    this.nextOffset = offset;
    const last = this.#batchAt(offset);
    // An old compressed message states only its last offset, so it may begin earlier.
    const isKept = (batch: BatchView) => batch.baseOffset < offset || (batch === last && batch.isMessage);
    this.#batches = this.#batches.filter(isKept);
    this.#sections = this.#sections.map(({ batches, aborted }) => ({
      batches: batches.filter(isKept),
      aborted,
    }));
  }

  /** Adds the records of the next response. Returns false, and adds nothing, unless they continue these records. */
  extend(next: FetchedRecords): boolean {
    if (next.fromOffset !== this.nextOffset || next.#batches[0]!.baseOffset < this.nextOffset) return false;
    for (const batch of next.#batches) this.#batches.push(batch);
    this.#sections.push(...next.#sections);
    this.#buffers.push(...next.#buffers.splice(0));
    this.#sizeBytes += next.#sizeBytes;
    this.#committed = undefined;
    this.nextOffset = next.nextOffset;
    this.highWatermark = next.highWatermark;
    this.endOffset = next.endOffset;
    return true;
  }

  /**
   * Declares that neither the records nor any view of their bytes will be used again. A response is freed when all its
   * partitions are released; otherwise that is left to the garbage collector. Not for a response in the caller's buffer.
   */
  release(): void {
    this.#batches = [];
    this.#sections = [];
    for (const buffer of this.#buffers.splice(0)) {
      holders.set(buffer, holders.get(buffer)! - 1);
      if (holders.get(buffer) === 0) free(new Uint8Array(buffer));
    }
  }

  get isEmpty(): boolean {
    return this.#batches.length === 0;
  }

  /** Whether the broker has sent nothing although its log continues, as during a slow read from tiered storage. */
  get isWithheld(): boolean {
    return this.isEmpty && this.fromOffset < this.endOffset;
  }

  /** Whether the fetched offsets have no gaps, and none of the records is transactional. */
  get isDense(): boolean {
    return !this.isEmpty && !this.hasGaps && !this.#batches.some((batch) => batch.isTransactional);
  }

  /** Whether compaction has removed records from the fetched offsets. */
  get hasGaps(): boolean {
    return this.#hasGapsFrom(this.fromOffset);
  }

  /** Whether compaction has removed records between `offset` and {@link nextOffset}, or from a batch in that range. */
  #hasGapsFrom(offset: number): boolean {
    let next = offset;
    for (const batch of this.#batches) {
      if (batch.nextOffset <= offset) continue;
      if (batch.baseOffset > next || batch.recordsCount !== batch.lastOffsetDelta + 1) return true;
      next = batch.nextOffset;
    }
    return next < this.nextOffset;
  }

  /** The leader epoch of the last batch; -1 if there are no batches. */
  get leaderEpoch(): number {
    return this.#batches.at(-1)?.partitionLeaderEpoch ?? -1;
  }

  /** All batches, including markers and aborted ones. */
  get storedBatches(): readonly BatchView[] {
    return this.#batches;
  }

  /** The batches that are visible to applications, in their stored form. */
  get batches(): readonly BatchView[] {
    return this.#visibleBatches();
  }

  /** Whether the record at an offset was written in a transaction. */
  isTransactional(offset: number): boolean {
    return this.#batchAt(offset).isTransactional;
  }

  /** Whether the record at an offset belongs to one of the aborted transactions that the broker has named. */
  isAborted(offset: number): boolean {
    this.#committed ??= new Set(this.#visibleBatches(false));
    return !this.#committed.has(this.#batchAt(offset));
  }

  #batchAt(offset: number): BatchView {
    const batches = this.#batches;
    return batches[partitionPoint(batches.length, (index) => batches[index]!.lastOffset < offset)]!;
  }

  /** The size of the memory that this object holds, in bytes. */
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /**
   * Calls `visit` for each record, oldest first, until `visit` returns false. Every call gets the same record object,
   * and its bytes point into a shared buffer. Copy any data that you want to keep. Throws `DecodeError` for a corrupt
   * batch.
   */
  forEach(visit: (record: FetchedRecord) => boolean): void {
    for (const batch of this.#visibleBatches()) {
      const cursor = new RecordCursor(batch);
      while (cursor.next() && cursor.offset < this.nextOffset) {
        if (cursor.offset >= this.fromOffset && !visit(cursor)) return;
      }
    }
  }

  /** Like {@link forEach}, but `visit` may return a promise, which is awaited. */
  async forEachWaiting(visit: (record: FetchedRecord) => boolean | Promise<boolean>): Promise<void> {
    for (const batch of this.#visibleBatches()) {
      const cursor = new RecordCursor(batch);
      while (cursor.next() && cursor.offset < this.nextOffset) {
        const goesOn = cursor.offset < this.fromOffset || visit(cursor);
        if (goesOn !== true && !await goesOn) return;
      }
    }
  }

  /** The same records as in {@link forEach}, one by one, for callers that wait between records. */
  *records(): Generator<FetchedRecord, void> {
    const cursor = this.cursor();
    for (let record = cursor.next(); record !== null; record = cursor.next()) yield record;
  }

  /** Like {@link records}, without the cost of a generator. */
  cursor(): FetchedCursor {
    return new FetchedCursor(this, this.#visibleBatches());
  }

  /**
   * Like {@link forEach}, but yields to the event loop regularly, for code that shares a thread with a broker.
   * `work.what` names this work in metrics.
   */
  async forEachInSlices(
    visit: (record: FetchedRecord) => boolean | Promise<boolean>,
    work: Work,
  ): Promise<void> {
    await runSteps(this.#eachInSteps(visit, work), work);
  }

  *#eachInSteps(visit: (record: FetchedRecord) => boolean | Promise<boolean>, work: Work): Steps<void> {
    for (const batch of this.#visibleBatches()) {
      const cursor = new RecordCursor(batch, { payload: yield* outcomeOf(payloadOf(batch, work)) });
      while (cursor.next() && cursor.offset < this.nextOffset) {
        const goesOn = cursor.offset < this.fromOffset || visit(cursor);
        if (goesOn !== true && !(yield* outcomeOf(goesOn))) return;
        yield;
      }
    }
  }

  #visibleBatches(keepsAborted = this.#keepsAborted): BatchView[] {
    const visible: BatchView[] = [];
    for (const { batches, aborted } of this.#sections) {
      const isVisible = keepsAborted || aborted === null || aborted.length === 0
        ? isData
        : visibility(aborted);
      for (const batch of batches) if (isVisible(batch)) visible.push(batch);
    }
    return visible;
  }
}

/** Walks through the records of several batches. */
export class FetchedCursor {
  readonly #fetched: Pick<FetchedRecords, "fromOffset" | "nextOffset">;
  readonly #batches: readonly BatchView[];
  #begun = 0;
  #inBatch: RecordCursor | null = null;

  constructor(fetched: Pick<FetchedRecords, "fromOffset" | "nextOffset">, batches: readonly BatchView[]) {
    this.#fetched = fetched;
    this.#batches = batches;
  }

  /** Returns null after the last record. Throws `DecodeError` for a corrupt batch. */
  next(): FetchedRecord | null {
    const { fromOffset, nextOffset } = this.#fetched;
    for (;;) {
      const cursor = this.#inBatch;
      while (cursor?.next()) {
        if (cursor.offset >= fromOffset) {
          return cursor.offset < nextOffset ? cursor : null;
        }
      }
      const batch = this.#batches[this.#begun++];
      if (batch === undefined) return null;
      this.#inBatch = batch.lastOffset < fromOffset ? null : new RecordCursor(batch);
    }
  }
}

/** Splits bytes into batches and validates each. An incomplete last batch is omitted. */
function wholeBatches(
  { topic, partition }: TopicPartition,
  { records: bytes, fromOffset, endsAtCorruption }: FetchedOptions,
): BatchView[] {
  const batches: BatchView[] = [];
  const mayEndEarly = () => endsAtCorruption === true && (batches.at(-1)?.nextOffset ?? 0) > fromOffset;
  const cursor = new BatchCursor(bytes);
  while (cursor.next()) {
    const fault = verifyBatch(bytes, cursor.at, { end: cursor.nextAt });
    if (fault !== null) {
      if (mayEndEarly()) return batches;
      throw new DecodeError(`cannot read ${topic}-${partition} at offset ${cursor.baseOffset}: ${fault}`);
    }
    batches.push(new BatchView(bytes, cursor.at));
  }
  if (cursor.fault !== null && cursor.fault !== "truncated" && !mayEndEarly()) {
    throw new DecodeError(`cannot read ${topic}-${partition}: ${cursor.fault}`);
  }
  return batches;
}

/**
 * Returns a filter that keeps only the batches that applications see. It drops markers and aborted transactions
 * (KIP-98).
 */
function visibility(aborted: readonly AbortedTransaction[]): (batch: BatchView) => boolean {
  const coming = aborted.toSorted((a, b) => a.firstOffset - b.firstOffset);
  const open = new Set<Long>();
  return (batch) => {
    while (coming.length > 0 && coming[0]!.firstOffset <= batch.lastOffset) {
      open.add(coming.shift()!.producerId);
    }
    if (batch.isControl) {
      if (isAbortMarker(batch)) open.delete(batch.producerId);
      return false;
    }
    return !(batch.isTransactional && open.has(batch.producerId));
  };
}

function isData(batch: BatchView): boolean {
  return !batch.isControl;
}

function isAbortMarker(batch: BatchView): boolean {
  const cursor = new RecordCursor(batch);
  return cursor.next() && readControlKey(cursor.key).type === "Abort";
}
