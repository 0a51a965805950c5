/** The options and results of reads from a log. */

import { assert } from "../../../common/core/assert.ts";
import type { BytesSource } from "../../../common/core/bytes/bytes.ts";
import type { HeldMemory } from "../../../common/platform/network/held_bytes.ts";
import { BatchCursor, BatchView } from "../../../common/records/batch.ts";

export interface ReadOptions {
  /** Read only below this offset: the high watermark, the last stable offset or the log end offset. */
  readonly upTo: number;
  /** Return the first batch even when it alone is larger than `maxBytes` (KIP-74). */
  readonly minOneBatch: boolean;
  /**
   * Whether to skip the empty batches that compaction leaves, if a batch with records follows them. False by default.
   *
   * Set it for consumers: if a response has only empty batches, some consumers fail and others advance by just one
   * offset. Do not set it for followers, which must copy the empty batches too.
   */
  readonly skipEmptyBatches?: boolean;
  /**
   * Whether to verify each batch's leader epoch against the log's epoch cache; false by default. This matters for
   * followers: they take their epochs from the batches, and no checksum covers the epoch field. Only a {@link ColdRead}
   * makes this check.
   */
  readonly checkEpochs?: boolean;
}

/** The complete record batches that a read returns, ready to be written to a response. */
export interface RecordsSource extends BytesSource {
  /** The base offset of the first batch; -1 when there is none. */
  readonly baseOffset: number;
  /** The offset after the last batch; -1 when there is none. */
  readonly endOffset: number;
  /** The batches are sent straight from their file if the network supports that. False by default. */
  readonly staysInFile?: boolean;
}

/** Whole batches, starting with the batch that holds the requested offset. Empty if there is nothing to read yet. */
export interface ReadRecords {
  readonly kind: "records";
  /** The records. Write them to the response exactly once and without delay; afterwards they are invalid. */
  readonly records: RecordsSource;
}

/** The result of a read whose records are not in memory and must be loaded from the disk. */
export interface ColdRead {
  readonly kind: "cold";
  /** Reads the records without blocking the event loop. */
  load(): Promise<ReadRecords | ReadRefused>;
}

export interface ReadRefused {
  readonly kind:
    /** OFFSET_OUT_OF_RANGE: below the log start offset or beyond the log end offset. */
    | "offset-out-of-range"
    /** The records are corrupt, and not repaired yet. */
    | "corrupt-message"
    /** KAFKA_STORAGE_ERROR: the log is offline or closed. */
    | "storage-error";
}

export type LogRead = ReadRecords | ColdRead | ReadRefused;

/** Pooled buffers of at least this size are sent without a copy. */
const HELD_FROM_BYTES = 64 * 1024;

/** Batches in a buffer that is returned to its pool after they are written. */
export class BorrowedBytes implements RecordsSource {
  readonly byteLength: number;
  /** The batches; null after they were written to a response. */
  #bytes: Uint8Array | null;
  readonly #giveBack: () => void;

  constructor(bytes: Uint8Array, giveBack: () => void) {
    this.byteLength = bytes.length;
    this.#bytes = bytes;
    this.#giveBack = giveBack;
  }

  get baseOffset(): number {
    assert(this.#bytes !== null, "records are asked for before they are written");
    return this.byteLength === 0 ? -1 : new BatchView(this.#bytes).baseOffset;
  }

  get endOffset(): number {
    assert(this.#bytes !== null, "records are asked for before they are written");
    const cursor = new BatchCursor(this.#bytes);
    let end = -1;
    while (cursor.next()) end = cursor.nextOffset;
    return end;
  }

  /**
   * Hands over the buffer, so that it is sent without a copy. Returns null for a small buffer, because copying it costs
   * less than a separate write.
   */
  hold(): HeldMemory | null {
    const bytes = this.#bytes;
    assert(bytes !== null, "records are written once");
    if (this.byteLength < HELD_FROM_BYTES) return null;
    this.#bytes = null;
    return { bytes, byteLength: bytes.length, release: this.#giveBack };
  }

  writeTo(target: Uint8Array): void {
    assert(this.#bytes !== null, "records are written once");
    target.set(this.#bytes);
    this.#bytes = null;
    this.#giveBack();
  }
}

export const NO_RECORDS: ReadRecords = {
  kind: "records",
  records: { byteLength: 0, baseOffset: -1, endOffset: -1, writeTo() {} },
};
export const OUT_OF_RANGE: ReadRefused = { kind: "offset-out-of-range" };
export const STORAGE_ERROR: ReadRefused = { kind: "storage-error" };

export const CORRUPT: ReadRefused = { kind: "corrupt-message" };
