/**
 * Serves reads of one partition's records from tiered storage without blocking.
 *
 * If the records are not in memory, a read returns "coming" and starts loading them in the background. A callback
 * reports when they have arrived. The next range of records is also loaded in advance.
 */

import type { HeldStretch, ReadMemory, StoreReader } from "./read_memory.ts";
import type { TxnIndexEntry } from "../../log/inspect/index_entries.ts";
import type { Clock } from "../../../common/platform/platform.ts";
import { StoreError } from "../store/object_store.ts";
import type { Stretch } from "./stretch.ts";
import { LONG_STRETCH_BYTES, STRETCH_BYTES, type StretchLoader } from "./stretch_loader.ts";

/**
 * The result of a read from tiered storage. It is either batches, or one of these values:
 * - "coming": the records are being loaded.
 * - "failed": the read from tiered storage has failed.
 * - "on-disk": the next records are at the start of the local log.
 */
export type TieredRead = TieredBatches | "coming" | "failed" | "on-disk";

export interface TieredBatches {
  /**
   * Whole batches; empty if the first batch is larger than requested. The bytes may change once {@link release} is
   * called.
   */
  readonly bytes: Uint8Array;
  /** Releases the buffer of `bytes`. Call it exactly once. */
  readonly release: () => void;
  readonly abortedBetween: (offset: number, endOffset: number) => TxnIndexEntry[];
}

export interface TieredReadsParts {
  readonly loader: StretchLoader;
  readonly memory: ReadMemory;
  readonly clock: Clock;
  /**
   * Returns the offset at which reads from tiered storage must end, which is the local log start offset.
   *
   * Later records must be read from the local log, even if tiered storage has them too. The reason is that a new leader
   * may not know yet that these records are committed.
   */
  readonly endOffset: () => number;
  /** Called when a background read has finished or failed. */
  readonly onReadFinished: () => void;
  readonly onFailed: (error: StoreError) => void;
}

/**
 * After a read from the object store fails, further reads fail immediately for this long. Then the object store is
 * tried again.
 */
const RETRY_MS = 1_000;

/** Counts the reads from the object store since the broker became the partition's leader. */
export interface ReadCounts {
  readonly fetches: number;
  readonly fetchedBytes: number;
  readonly fetchErrors: number;
}

export class TieredReads {
  readonly #parts: TieredReadsParts;
  #held: readonly HeldStretch[] = [];
  /** The offsets of the reads in progress. */
  readonly #loading = new Set<number>();
  /** The waiting reads, as "READER OFFSET". Each reader queues its own, so that it need not wait for a slower reader. */
  readonly #queued = new Set<string>();
  #failedUntilMs = -Infinity;
  #isClosed = false;
  readonly #counts = { fetches: 0, fetchedBytes: 0, fetchErrors: 0 };

  constructor(parts: TieredReadsParts) {
    this.#parts = parts;
  }

  get counts(): ReadCounts {
    return this.#counts;
  }

  /** Whether the records at `offset` are in memory, so that a read would return them at once. */
  has(offset: number): boolean {
    return this.#find(this.#nextRecords(offset)) !== undefined;
  }

  read(
    wanted: number,
    options: { readonly maxBytes: number; readonly minOneBatch: boolean },
    reader: StoreReader,
  ): TieredRead {
    const offset = this.#nextRecords(wanted);
    if (offset >= this.#parts.endOffset()) return "on-disk";
    const held = this.#find(offset);
    if (held === undefined) {
      if (this.#parts.clock.monotonicMs() < this.#failedUntilMs) return "failed";
      this.#requestLoad(offset, reader);
      return "coming";
    }
    const { stretch } = held;
    const endOffset = this.#parts.endOffset();
    const bytes = stretch.batchesFrom(offset, { ...options, endOffset });
    const isAtEnd = bytes.byteOffset + bytes.length === stretch.bytes.byteOffset + stretch.bytes.length;
    if (isAtEnd || stretch.to > endOffset) held.isRead = true;
    const { memory } = this.#parts;
    // Pins the buffer before calling `use`. Otherwise `use` could free the buffer, because it may evict batches that
    // have been read completely.
    const release = memory.lend(held);
    memory.use(held);
    const next = this.#nextRecords(stretch.to);
    const isMissing = next < endOffset && this.#find(next) === undefined && !this.#loading.has(next);
    if (isMissing && bytes.length > 0 && memory.mayReadAhead(reader)) this.#requestLoad(next, reader);
    return { bytes, release, abortedBetween: (from, to) => stretch.abortedBetween(from, to) };
  }

  /** Returns the range of batches that holds `offset`, from memory or from the object store. Throws StoreError. */
  async stretchAt(offset: number, byteLength?: number): Promise<Stretch> {
    const held = this.#find(offset);
    if (held === undefined) return await this.#load(offset, byteLength);
    // Marks the buffer as in use forever, because the callers of this method never release it.
    this.#parts.memory.lend(held);
    return held.stretch;
  }

  /** Drops the cached batches, because they may be outdated. */
  clear(): void {
    for (const held of this.#held) this.#parts.memory.drop(held);
  }

  close(): void {
    this.#isClosed = true;
    this.clear();
  }

  /**
   * Returns the first offset at or after `offset` that may have records, judging by the cached batches. It skips the
   * gaps that an earlier compaction has left.
   */
  #nextRecords(offset: number): number {
    const stretch = this.#find(offset)?.stretch;
    return stretch === undefined ? offset : stretch.nextRecords(offset) ?? this.#nextRecords(stretch.to);
  }

  #find(offset: number): HeldStretch | undefined {
    return this.#held.find(({ stretch }) => stretch.holds(offset));
  }

  #requestLoad(offset: number, reader: StoreReader): void {
    const name = `${reader.connectionId} ${offset}`;
    if (this.#isClosed || this.#loading.has(offset) || this.#queued.has(name)) return;
    const isQueued = this.#parts.memory.add({
      reader,
      partition: this,
      wantedBytes: this.#before(offset) === undefined ? STRETCH_BYTES : LONG_STRETCH_BYTES,
      load: (byteLength) => {
        this.#queued.delete(name);
        return this.#fetch(offset, byteLength, reader);
      },
      onDropped: () => this.#queued.delete(name),
    });
    if (isQueued) this.#queued.add(name);
  }

  async #fetch(offset: number, byteLength: number, reader: StoreReader): Promise<HeldStretch | null> {
    if (this.#loading.has(offset) || this.#find(offset) !== undefined) return null;
    this.#loading.add(offset);
    let held: HeldStretch | null = null;
    try {
      if (!this.#isClosed) held = this.#hold(await this.#load(offset, byteLength), reader);
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      this.#failedUntilMs = this.#parts.clock.monotonicMs() + RETRY_MS;
      this.#parts.onFailed(error);
    }
    this.#loading.delete(offset);
    this.#parts.onReadFinished();
    return held;
  }

  async #load(offset: number, byteLength?: number): Promise<Stretch> {
    this.#counts.fetches++;
    try {
      const stretch = await this.#parts.loader.load(offset, this.#before(offset), byteLength);
      this.#counts.fetchedBytes += stretch.bytes.length;
      return stretch;
    } catch (error) {
      this.#counts.fetchErrors++;
      throw error;
    }
  }

  /** Returns the cached range of batches that ends at `offset`, if any. */
  #before(offset: number): Stretch | undefined {
    return this.#held.find(({ stretch }) => stretch.to === offset)?.stretch;
  }

  #hold(stretch: Stretch, reader: StoreReader): HeldStretch | null {
    if (this.#isClosed) return null;
    const held: HeldStretch = {
      stretch,
      reader,
      isRead: false,
      usedMs: this.#parts.clock.monotonicMs(),
      drop: (one) => this.#held = this.#held.filter((other) => other !== one),
    };
    this.#held = [...this.#held, held];
    return held;
  }
}
