/** A batch of the log as a share group reads it. An opened batch knows its records, and can be sent in part. */

import type { AcquiredRange } from "../../coordinator/share/acquisition.ts";
import type { OfferedBatch, OfferedRecord } from "../../coordinator/share/admission.ts";
import { present } from "../../../common/core/assert.ts";
import type { Long } from "../../../common/core/bytes/long.ts";
import { encodeUtf8 } from "../../../common/core/bytes/utf8.ts";
import { partitionPoint } from "../../../common/core/collections/lists.ts";
import type { Work } from "../../../common/core/work/runner.ts";
import { outcomeOf, type Steps } from "../../../common/core/work/steps.ts";
import { DELIVER_AT_HEADER, dueTimeOf } from "../../../common/records/due_time.ts";
import type { BatchView } from "../../../common/records/batch.ts";
import { BatchBuilder, headerOf } from "../../../common/records/batch_builder.ts";
import { crc32c } from "../../../common/records/checksums/crc32c.ts";
import { payloadOf } from "../../../common/records/payload.ts";
import { RecordCursor } from "../../../common/records/record.ts";
import { VarintReader } from "../../../common/records/varint_reader.ts";

/** A record, and its place in the decompressed payload. */
interface PlacedRecord extends OfferedRecord {
  readonly timestamp: Long;
  readonly bodyAt: number;
  readonly endAt: number;
}

const RECORDS_PER_STEP = 4_096;
/** About how much memory a {@link PlacedRecord} takes. */
const PLACE_BYTES = 100;
/** A batch of up to this size is always sent whole. */
const SMALL_BYTES = 1_024;
/** Small parts of batches are built here, because a new buffer costs more than they do. */
const sharedBuilder = new BatchBuilder();
const SHARED_BUILDER_BYTES = 64 * 1024;

export class ShareBatch implements OfferedBatch {
  readonly view: BatchView;
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly isAborted: boolean;
  readonly #work: Work;
  #opened: { readonly payload: Uint8Array; readonly records: readonly PlacedRecord[] } | null = null;

  constructor(view: BatchView, facts: Pick<OfferedBatch, "firstOffset" | "isAborted">, work: Work) {
    this.view = view;
    this.firstOffset = facts.firstOffset;
    this.lastOffset = view.lastOffset;
    this.isAborted = facts.isAborted;
    this.#work = work;
  }

  get mayHaveGaps(): boolean {
    const { view } = this;
    return !view.isControl && (view.isWrapper || view.recordsCount <= this.lastOffset - this.firstOffset);
  }

  get isOpen(): boolean {
    return this.#opened !== null;
  }

  /** About how much memory the batch keeps, including the read that it is a part of. */
  get memoryBytes(): number {
    const { view: { bytes } } = this;
    const { payload = bytes, records = [] } = this.#opened ?? {};
    return bytes.length + (payload.buffer === bytes.buffer ? 0 : payload.length) +
      records.length * PLACE_BYTES;
  }

  /**
   * Decompresses the batch, and indexes each record's position, key hash and due time. Returns whether other work may
   * have run meanwhile.
   */
  *open(): Steps<boolean> {
    if (this.#opened !== null) return false;
    const { view } = this;
    const decompressing = payloadOf(view, this.#work);
    const cursor = new RecordCursor(view, { payload: yield* outcomeOf(decompressing) });
    const records: PlacedRecord[] = [];
    while (!view.isControl && cursor.next()) {
      const { offset, timestamp, bodyAt, endAt } = cursor;
      const key = cursor.hasKey ? crc32c(cursor.payload, cursor.keyAt, cursor.keyEnd) | 0 || 1 : null;
      const dueMs = dueTimeOf(cursor.lastHeader(DELIVER_AT));
      if (records.push({ offset, key, dueMs, timestamp, bodyAt, endAt }) % RECORDS_PER_STEP === 0) yield;
    }
    this.#opened = { payload: cursor.payload, records };
    return decompressing instanceof Promise || records.length >= RECORDS_PER_STEP;
  }

  records(): readonly PlacedRecord[] {
    return present(this.#opened, "the records of a batch that was opened").records;
  }

  keyOf({ bodyAt }: PlacedRecord): Uint8Array | null {
    const { payload } = this.#opened!;
    const reader = new VarintReader(payload);
    reader.position = bodyAt;
    const length = reader.readVarint();
    return length < 0 ? null : payload.subarray(reader.position, reader.position + length);
  }

  /**
   * The bytes to send for the ranges that a fetch has acquired, which ascend. If that saves half of the bytes, they are
   * a batch without the other records, such as compaction would leave.
   */
  bytesFor(acquired: readonly AcquiredRange[]): Uint8Array {
    const { view } = this;
    if (this.#opened === null || view.sizeBytes <= SMALL_BYTES || view.isMessage || view.isControl) {
      return view.view;
    }
    const { payload, records } = this.#opened;
    const indexOf = (offset: number) => partitionPoint(records.length, (at) => records[at]!.offset < offset);
    const spans: PlacedRecord[] = [];
    const first = partitionPoint(acquired.length, (at) => acquired[at]!.lastOffset < this.firstOffset);
    for (const { firstOffset, lastOffset } of acquired.slice(first)) {
      for (let at = indexOf(firstOffset); at < records.length && records[at]!.offset <= lastOffset; at++) {
        spans.push(records[at]!);
      }
    }
    const bytes = spans.reduce((sum, { bodyAt, endAt }) => sum + endAt - bodyAt, 0);
    if (spans.length === records.length || bytes > view.sizeBytes / 2) return view.view;
    const builder = bytes <= SHARED_BUILDER_BYTES ? sharedBuilder : new BatchBuilder();
    builder.reset(headerOf(view));
    for (const { offset, timestamp, bodyAt, endAt } of spans) {
      builder.appendFrom({ offset, timestamp, bodyAt, endAt, payload });
    }
    builder.keepLastOffset(this.lastOffset);
    return builder.build();
  }
}

const DELIVER_AT = encodeUtf8(DELIVER_AT_HEADER);
