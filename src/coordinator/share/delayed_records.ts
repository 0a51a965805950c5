/**
 * The records that wait for their due time, ordered by due time and then by offset. There may be millions, so they are
 * stored as a binary heap in typed arrays. Each entry takes twelve bytes: 48 bits for the time and 48 for the offset.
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
  #length = 0;

  /** The due time of the first record, on the wall clock; Infinity when there is none. */
  get nextDueMs(): number {
    return this.#length === 0 ? Infinity : this.#dueAt(0);
  }

  get nextOffset(): number {
    return this.#length === 0 ? Infinity : this.#offsetAt(0);
  }

  add(dueMs: number, offset: number): void {
    const due = Math.min(dueMs, MAX_DUE_MS);
    this.offsets.add(offset);
    let at = this.#length++;
    if (at === this.#chunks.length * CHUNK_ENTRIES) this.#chunks.push(new Uint32Array(3 * CHUNK_ENTRIES));
    for (let parent = (at - 1) >> 1; at > 0; at = parent, parent = (at - 1) >> 1) {
      if (!isDueBefore(due, offset, this.#dueAt(parent), this.#offsetAt(parent))) break;
      this.#set(at, this.#dueAt(parent), this.#offsetAt(parent));
    }
    this.#set(at, due, offset);
  }

  /** Takes the first record if it is due at `wallMs`, and returns its offset. */
  takeDue(wallMs: number): number | undefined {
    while (this.#length > 0 && this.nextDueMs <= wallMs) {
      const offset = this.nextOffset;
      this.#removeTop();
      if (this.offsets.delete(offset)) return offset;
    }
    return undefined;
  }

  /** Forgets the records below `offset`. */
  deleteBelow(offset: number): void {
    this.offsets.deleteBelow(offset);
    if (this.offsets.size === 0) this.#chunks.length = this.#length = 0;
  }

  #removeTop(): void {
    const length = --this.#length;
    const [due, offset] = [this.#dueAt(length), this.#offsetAt(length)];
    let at = 0;
    for (let child = 1; child < length; at = child, child = 2 * at + 1) {
      const right = child + 1;
      const isRight = right < length &&
        isDueBefore(this.#dueAt(right), this.#offsetAt(right), this.#dueAt(child), this.#offsetAt(child));
      if (isRight) child = right;
      if (!isDueBefore(this.#dueAt(child), this.#offsetAt(child), due, offset)) break;
      this.#set(at, this.#dueAt(child), this.#offsetAt(child));
    }
    this.#set(at, due, offset);
    if (length <= (this.#chunks.length - 2) * CHUNK_ENTRIES) this.#chunks.pop();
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

  #set(index: number, dueMs: number, offset: number): void {
    const words = this.#chunks[index >> CHUNK_BITS]!;
    const at = 3 * (index & (CHUNK_ENTRIES - 1));
    words[at] = dueMs;
    words[at + 1] = offset;
    words[at + 2] = ((dueMs / WORD) << 16) | (offset / WORD);
  }
}
