/**
 * The sparse index of a segment from timestamp to offset, in Kafka's `.timeindex` format (KIP-33). Each entry has an
 * int64 timestamp in milliseconds, and an int32 offset relative to the segment's base offset. The entry's timestamp is
 * an upper bound for all records up to and including the entry's offset.
 */

import { assert } from "../../../common/core/assert.ts";
import { ByteReader, ByteWriter } from "../../../common/core/bytes/bytes.ts";
import { partitionPoint } from "../../../common/core/collections/lists.ts";
import type { Long } from "../../../common/core/bytes/long.ts";
import { NO_TIMESTAMP } from "../../../common/records/batch.ts";

/** The size of an entry in the file. */
export const TIME_INDEX_ENTRY_BYTES = 12;

export class TimeIndex {
  readonly baseOffset: number;
  /**
   * The timestamps of the entries, in ascending order. A plain array needs no more memory than a BigInt64Array, and
   * reading it allocates no bigint.
   */
  readonly #timestamps: Long[] = [];
  /** The offsets of the entries, relative to the base offset. */
  readonly #offsets: number[] = [];

  constructor(baseOffset: number) {
    this.baseOffset = baseOffset;
  }

  get count(): number {
    return this.#timestamps.length;
  }

  get sizeBytes(): number {
    return this.count * TIME_INDEX_ENTRY_BYTES;
  }

  get memoryBytes(): number {
    return this.count * 16;
  }

  timestampAt(entry: number): Long {
    return this.#timestamps[entry]!;
  }

  offsetAt(entry: number): number {
    return this.baseOffset + this.#offsets[entry]!;
  }

  /** The timestamp of the last entry, -1 when there is none. */
  get lastTimestamp(): Long {
    return this.count === 0 ? NO_TIMESTAMP : this.timestampAt(this.count - 1);
  }

  /** The offset of the last entry, the base offset when there is none. */
  get lastOffset(): number {
    return this.count === 0 ? this.baseOffset : this.offsetAt(this.count - 1);
  }

  /** Adds an entry only if its timestamp is larger than that of the last entry. */
  maybeAppend(timestamp: Long, offset: number): void {
    if (timestamp <= this.lastTimestamp) return;
    const relative = offset - this.baseOffset;
    assert(relative >= 0 && relative <= 0x7fffffff, "an indexed offset lies within its segment");
    this.#timestamps.push(timestamp);
    this.#offsets.push(relative);
  }

  /**
   * Returns the offset at which to start searching for the first record at or after `timestamp`. All records before the
   * returned offset are older than `timestamp`.
   */
  offsetBefore(timestamp: Long): number {
    const entry = this.entryBefore(timestamp);
    return entry < 0 ? this.baseOffset : this.offsetAt(entry);
  }

  /** Returns the last entry that is older than `timestamp`, or -1 if there is none. */
  entryBefore(timestamp: Long): number {
    return partitionPoint(this.count, (entry) => this.timestampAt(entry) < timestamp) - 1;
  }

  /** Drops the entries at or after `offset`. */
  truncateToOffset(offset: number): void {
    let { count } = this;
    while (count > 0 && this.offsetAt(count - 1) >= offset) count--;
    this.#timestamps.length = this.#offsets.length = count;
  }

  /** Encodes the entries as the content of the `.timeindex` file. */
  encode(): Uint8Array {
    const writer = new ByteWriter(this.sizeBytes);
    for (const [entry, timestamp] of this.#timestamps.entries()) {
      writer.writeLong(timestamp);
      writer.writeInt32(this.#offsets[entry]!);
    }
    return writer.written;
  }

  /** Reads the content of a file; null when it is torn or its timestamps or offsets do not ascend. */
  static decode(baseOffset: number, bytes: Uint8Array): TimeIndex | null {
    if (bytes.length % TIME_INDEX_ENTRY_BYTES !== 0) return null;
    const reader = new ByteReader(bytes);
    const index = new TimeIndex(baseOffset);
    while (reader.remaining > 0) {
      const timestamp = reader.readLong();
      const offset = baseOffset + reader.readInt32();
      if (offset < index.lastOffset) return null;
      if (index.count > 0 && timestamp <= index.lastTimestamp) return null;
      index.#timestamps.push(timestamp);
      index.#offsets.push(offset - baseOffset);
    }
    return index;
  }
}
