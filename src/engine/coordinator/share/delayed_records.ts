/**
 * The records of a share partition that wait for their due time, ordered by due time and then by offset. There may be
 * millions, so they are stored as a binary heap in typed arrays. Each entry takes twelve bytes: 48 bits for the time
 * and 48 for the offset. With ordering by key, the hash of the key takes four more.
 */

import { OffsetSet } from "./offset_set.ts";

const CHUNK_BITS = 10;
const CHUNK_ENTRIES = 1 << CHUNK_BITS;
const WORD = 2 ** 32;
/** The largest due time that fits into 48 bits. It lies in the year 10889. */
const MAX_DUE_MS = 2 ** 48 - 1;

/** Returns whether (`dueMs`, `offset`) sorts before (`otherMs`, `otherOffset`). */
export function isDueBefore(dueMs: number, offset: number, otherMs: number, otherOffset: number): boolean {
  return dueMs < otherMs || (dueMs === otherMs && offset < otherOffset);
}

export class DelayedRecords {
  /**
   * The offsets of the delayed records. Deletion is lazy: a deleted offset stays in the heap until it reaches the top.
   */
  readonly offsets = new OffsetSet();
  /**
   * The heap, stored in several arrays. Each entry has three 32-bit words:
   *
   * - the low 32 bits of the due time,
   * - the low 32 bits of the offset,
   * - the high 16 bits of the due time and of the offset.
   */
  readonly #chunks: Uint32Array[] = [];
  /** The key hashes of the entries, in chunks of the same length; 0 for no key. A chunk without keys is missing. */
  readonly #keyChunks: (Int32Array | undefined)[] = [];
  #length = 0;

  /**
   * The due time of the first record, on the wall clock; Infinity when there is none. That record may already be
   * deleted from `offsets`.
   */
  get nextDueMs(): number {
    return this.#length === 0 ? Infinity : this.#dueAt(0);
  }

  get nextOffset(): number {
    return this.#length === 0 ? Infinity : this.#offsetAt(0);
  }

  /** `key` is a hash of 32 bits other than 0. */
  add(dueMs: number, offset: number, key: number | null): void {
    const due = Math.min(dueMs, MAX_DUE_MS);
    this.offsets.add(offset);
    let at = this.#length++;
    if (at === this.#chunks.length * CHUNK_ENTRIES) this.#chunks.push(new Uint32Array(3 * CHUNK_ENTRIES));
    for (let parent = (at - 1) >> 1; at > 0; at = parent, parent = (at - 1) >> 1) {
      if (!isDueBefore(due, offset, this.#dueAt(parent), this.#offsetAt(parent))) break;
      this.#copy(parent, at);
    }
    this.#set(at, due, offset, key ?? 0);
  }

  /** Takes the first record if it is due at `wallMs`. */
  takeDue(wallMs: number): { readonly offset: number; readonly key: number | null } | undefined {
    while (this.#length > 0 && this.nextDueMs <= wallMs) {
      const offset = this.nextOffset;
      const key = this.#keyAt(0) || null;
      this.#removeTop();
      if (this.offsets.delete(offset)) return { offset, key };
    }
    return undefined;
  }

  /** Forgets the records below `offset`. */
  deleteBelow(offset: number): void {
    this.offsets.deleteBelow(offset);
    if (this.offsets.size === 0) this.#chunks.length = this.#keyChunks.length = this.#length = 0;
  }

  #removeTop(): void {
    const length = --this.#length;
    const due = this.#dueAt(length);
    const offset = this.#offsetAt(length);
    let at = 0;
    for (let child = 1; child < length; at = child, child = 2 * at + 1) {
      const right = child + 1;
      const isRight = right < length &&
        isDueBefore(this.#dueAt(right), this.#offsetAt(right), this.#dueAt(child), this.#offsetAt(child));
      if (isRight) child = right;
      if (!isDueBefore(this.#dueAt(child), this.#offsetAt(child), due, offset)) break;
      this.#copy(child, at);
    }
    this.#copy(length, at);
    if (length <= (this.#chunks.length - 2) * CHUNK_ENTRIES) this.#keyChunks.length = --this.#chunks.length;
  }

  #dueAt(index: number): number {
    const words = this.#chunks[index >> CHUNK_BITS]!;
    const at = 3 * (index & (CHUNK_ENTRIES - 1));
    return words[at]! + (words[at + 2]! >>> 16) * WORD;
  }

  #offsetAt(index: number): number {
    const words = this.#chunks[index >> CHUNK_BITS]!;
    const at = 3 * (index & (CHUNK_ENTRIES - 1));
    return words[at + 1]! + (words[at + 2]! & 0xffff) * WORD;
  }

  #keyAt(index: number): number {
    return this.#keyChunks[index >> CHUNK_BITS]?.[index & (CHUNK_ENTRIES - 1)] ?? 0;
  }

  #copy(from: number, to: number): void {
    this.#set(to, this.#dueAt(from), this.#offsetAt(from), this.#keyAt(from));
  }

  #set(index: number, dueMs: number, offset: number, key: number): void {
    if (key !== this.#keyAt(index)) {
      (this.#keyChunks[index >> CHUNK_BITS] ??= new Int32Array(CHUNK_ENTRIES))[index & (CHUNK_ENTRIES - 1)] =
        key;
    }
    const words = this.#chunks[index >> CHUNK_BITS]!;
    const at = 3 * (index & (CHUNK_ENTRIES - 1));
    words[at] = dueMs;
    words[at + 1] = offset;
    words[at + 2] = ((dueMs / WORD) << 16) | (offset / WORD);
  }
}
