/**
 * A segment's sparse index from offset to file position, in Kafka's `.index` format.
 *
 * Each entry describes one batch with two int32 values: the batch's last offset, relative to the segment's base offset,
 * and the batch's start position.
 *
 * A search takes the last entry at or below the wanted offset, and scans the segment forward from there.
 */

import { viewOf } from "../../../common/core/bytes/buffers.ts";
import { assert } from "../../../common/core/assert.ts";
import { partitionPoint } from "../../../common/core/collections/lists.ts";
import type { Disk } from "../../../common/platform/disk.ts";

/** The size of an entry in the file. */
export const OFFSET_INDEX_ENTRY_BYTES = 8;

/** The largest offset relative to a segment's base that an entry can hold. */
export const MAX_RELATIVE_OFFSET = 0x7fffffff;

/** The largest segment that Kafka can open, because its file positions are int32 values. */
export const MAX_SEGMENT_BYTES = 0x7fffffff;

/**
 * The largest position that an entry can hold. Positions are read as unsigned, because compaction in earlier releases
 * wrote segments beyond {@link MAX_SEGMENT_BYTES}. The next compaction pass splits such a segment.
 */
export const MAX_INDEXED_POSITION = 0xffffffff;

export class OffsetIndex {
  readonly baseOffset: number;
  /** Pairs of relative offset and position, ascending in both. */
  #entries: Uint32Array;
  #count = 0;

  constructor(baseOffset: number) {
    this.baseOffset = baseOffset;
    this.#entries = EMPTY;
  }

  get count(): number {
    return this.#count;
  }

  /** The total size in bytes that the entries take in the `.index` file. */
  get sizeBytes(): number {
    return this.#count * OFFSET_INDEX_ENTRY_BYTES;
  }

  /** The total size in bytes that the entries take in memory. */
  get memoryBytes(): number {
    return this.#entries.byteLength;
  }

  /**
   * Adds an entry for the batch at `position` whose last offset is `lastOffset`. Both values must be greater than in
   * the last entry.
   */
  append(lastOffset: number, position: number): void {
    const relative = lastOffset - this.baseOffset;
    const at = this.#count * 2;
    assert(relative >= 0 && relative <= MAX_RELATIVE_OFFSET, "an indexed offset lies within its segment");
    assert(at === 0 || relative > this.#entries[at - 2]!, "indexed offsets ascend");
    if (at === this.#entries.length) this.#grow();
    this.#entries[at] = relative;
    this.#entries[at + 1] = position;
    this.#count++;
  }

  #grow(): void {
    const grown = new Uint32Array(Math.max(16, this.#entries.length * 2));
    grown.set(this.#entries);
    this.#entries = grown;
  }

  /** Returns the index of the last entry whose offset is at or below `offset`, or -1 if there is none. */
  floor(offset: number): number {
    const wanted = offset - this.baseOffset;
    return partitionPoint(this.#count, (entry) => this.#entries[entry * 2]! <= wanted) - 1;
  }

  /** Returns the index of the last entry whose position is at or below `position`, or -1 if there is none. */
  floorPosition(position: number): number {
    return partitionPoint(this.#count, (entry) => this.#entries[entry * 2 + 1]! <= position) - 1;
  }

  /** Returns the offset of the entry for the batch at `position`, or null if that batch has no entry. */
  offsetAtPosition(position: number): number | null {
    const entry = this.floorPosition(position);
    return entry >= 0 && this.positionAt(entry) === position ? this.offsetAt(entry) : null;
  }

  offsetAt(entry: number): number {
    return this.baseOffset + this.#entries[entry * 2]!;
  }

  positionAt(entry: number): number {
    return this.#entries[entry * 2 + 1]!;
  }

  /**
   * Returns the file position from which to scan for `offset`. It is the start of the batch that holds `offset`, or of
   * an earlier batch.
   */
  positionFor(offset: number): number {
    const entry = this.floor(offset);
    return entry < 0 ? 0 : this.positionAt(entry);
  }

  /** Drops the entries from `offset` on. */
  truncateToOffset(offset: number): void {
    while (this.#count > 0 && this.offsetAt(this.#count - 1) >= offset) this.#count--;
  }

  /** Drops the entries of batches at or after `position`. */
  truncateToPosition(position: number): void {
    while (this.#count > 0 && this.positionAt(this.#count - 1) >= position) this.#count--;
  }

  /** Encodes the entries as the content of the `.index` file. */
  encode(): Uint8Array {
    const bytes = new Uint8Array(this.sizeBytes);
    const view = new DataView(bytes.buffer);
    for (let index = 0; index < this.#count * 2; index++) view.setUint32(index * 4, this.#entries[index]!);
    return bytes;
  }

  /**
   * Decodes an index file for a segment of `segmentBytes`. Returns null if the index is invalid. It is invalid if an
   * entry is incomplete, if offsets or positions do not ascend, or if a position is past the end of the segment.
   */
  static decode(baseOffset: number, bytes: Uint8Array, segmentBytes: number): OffsetIndex | null {
    if (bytes.length % OFFSET_INDEX_ENTRY_BYTES !== 0) return null;
    const count = bytes.length / OFFSET_INDEX_ENTRY_BYTES;
    const entries = new Uint32Array(count * 2);
    const view = viewOf(bytes);
    let lastRelative = -1;
    let lastPosition = -1;
    for (let at = 0; at < entries.length; at += 2) {
      const relative = view.getInt32(at * 4);
      const position = view.getUint32(at * 4 + 4);
      if (relative <= lastRelative || position <= lastPosition || position >= segmentBytes) return null;
      entries[at] = lastRelative = relative;
      entries[at + 1] = lastPosition = position;
    }
    const index = new OffsetIndex(baseOffset);
    index.#entries = entries;
    index.#count = count;
    return index;
  }
}

/**
 * Like {@link OffsetIndex.positionFor}, but searches an index file without loading it. `relativeOffset` counts from the
 * segment's base offset. Returns 0 if the file is missing. Throws DiskError.
 */
export function positionInIndexFile(disk: Disk, path: string, relativeOffset: number): number {
  if (!disk.exists(path)) return 0;
  const file = disk.open(path);
  try {
    const bytes = new Uint8Array(OFFSET_INDEX_ENTRY_BYTES);
    const view = new DataView(bytes.buffer);
    const read = (entry: number) => (file.readNow(bytes, entry * bytes.length), view);
    const count = Math.floor(file.size / bytes.length);
    const after = partitionPoint(count, (entry) => read(entry).getUint32(0) <= relativeOffset);
    return after === 0 ? 0 : read(after - 1).getUint32(4);
  } finally {
    file.close();
  }
}

const EMPTY = new Uint32Array(0);
