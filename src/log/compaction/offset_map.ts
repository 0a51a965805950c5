/**
 * Maps each key in a part of a log to its last offset, in bounded memory. It is a hash table with open addressing. Each
 * slot holds a 128-bit hash of the key and the offset: 24 bytes, as in Kafka.
 *
 * Most lookups miss the CPU cache. So a bitmap marks the added records that a later one has replaced, and those records
 * need no second lookup.
 */

import { HASH_WORDS, type KeyHash } from "./key_hash.ts";

/** The number of 32-bit words in a slot: the hash, then two words for the offset. */
const SLOT_WORDS = HASH_WORDS + 2;
export const SLOT_BYTES = SLOT_WORDS * 4;
/** The load factor that is used when the memory budget allows it. A fuller table is slower. */
const PREFERRED_LOAD_FACTOR = 0.6;
const MIN_SLOTS = 16;
/** The maximum number of slots in the hash table. It limits the table to 2 GiB, as in Kafka. */
const MAX_SLOTS = Math.floor(0x7fffffff / SLOT_BYTES);
const TWO_TO_32 = 4294967296;
/** The fraction of the memory that the bitmap may take. Offsets beyond it are looked up. */
const BITMAP_SHARE = 1 / 32;

export interface OffsetMapSize {
  /** The number of records to add to the map. In the worst case, each record has a different key. */
  readonly records: number;
  /** The offset of the first of those records; 0 by default. */
  readonly firstOffset?: number;
  /** The most bytes that the table may take. */
  readonly budgetBytes: number;
  /** How full the table may get, from 0 to 1: Kafka's 0.9 by default. */
  readonly maxLoad?: number | undefined;
}

export class OffsetMap {
  /** The map covers the dirty records up to this offset. It has no information about later records. */
  latestOffset = -1;
  /** The maximum number of keys in the map. */
  readonly capacity: number;
  readonly #hash: KeyHash;
  readonly #slots: number;
  /** The slots are stored contiguously, so that a lookup rarely touches more than one cache line. */
  readonly #words: Int32Array<ArrayBuffer>;
  readonly #firstOffset: number;
  readonly #replaced: Uint8Array;
  #count = 0;

  /** Creates a map for `records` keys, or for fewer if that would need more than `budgetBytes`. */
  constructor(hash: KeyHash, { records, firstOffset = 0, budgetBytes, maxLoad = 0.9 }: OffsetMapSize) {
    this.#firstOffset = firstOffset;
    this.#replaced = new Uint8Array(
      Math.min(Math.max(0, records) / 8, budgetBytes * BITMAP_SHARE, MAX_SLOTS),
    );
    const tableBytes = budgetBytes - this.#replaced.length;
    const affordable = Math.min(MAX_SLOTS, Math.max(MIN_SLOTS, Math.floor(tableBytes / SLOT_BYTES)));
    const wanted = Math.max(MIN_SLOTS, Math.ceil(records / PREFERRED_LOAD_FACTOR));
    this.#slots = Math.min(affordable, wanted);
    this.#hash = hash;
    this.#words = new Int32Array(this.#slots * SLOT_WORDS);
    const load = Math.min(Math.max(maxLoad, 0.1), 0.95);
    this.capacity = Math.max(1, Math.floor(this.#slots * load));
  }

  /** The number of keys in the map. */
  get size(): number {
    return this.#count;
  }

  /** The size of the table and the bitmap in memory. */
  get memoryBytes(): number {
    return this.#words.byteLength + this.#replaced.length;
  }

  /** Frees the table. The garbage collector would keep the tables of several passes at once. */
  release(): void {
    this.#words.buffer.transfer(0);
  }

  /**
   * Stores `offset` as the latest offset of a key. The key is the bytes from `from` up to `to`. Returns false if there
   * is no room for another key.
   */
  put(bytes: Uint8Array, from: number, to: number, offset: number): boolean {
    const at = this.#find(bytes, from, to);
    const words = this.#words;
    if (isFree(words, at)) {
      if (this.#count === this.capacity) return false;
      this.#count++;
      const { h0, h1, h2, h3 } = this.#hash;
      words[at] = h0;
      words[at + 1] = h1;
      words[at + 2] = h2;
      words[at + 3] = h3;
    } else {
      const bit = offsetAt(words, at) - this.#firstOffset;
      if (this.#hasBit(bit) && bit < offset - this.#firstOffset) this.#replaced[bit >>> 3]! |= 1 << (bit & 7);
    }
    // Stores offset + 1, so that zeros mean a free slot.
    words[at + 4] = offset + 1;
    words[at + 5] = (offset + 1) / TWO_TO_32;
    this.latestOffset = offset;
    return true;
  }

  /** The last offset of a key; -1 if the key is not in the map. */
  get(bytes: Uint8Array, from: number, to: number): number {
    return offsetAt(this.#words, this.#find(bytes, from, to));
  }

  /** Whether the map has a later record with the key of the record at `offset`. */
  isReplaced(bytes: Uint8Array, from: number, to: number, offset: number): boolean {
    const bit = offset - this.#firstOffset;
    return this.#hasBit(bit)
      ? (this.#replaced[bit >>> 3]! & 1 << (bit & 7)) !== 0
      : offset < this.get(bytes, from, to);
  }

  #hasBit(bit: number): boolean {
    return bit >= 0 && bit < this.#replaced.length * 8;
  }

  /**
   * Returns the index in `#words` of the key's slot. If the key is not in the map, returns the index of the free slot
   * for it.
   */
  #find(bytes: Uint8Array, from: number, to: number): number {
    const hash = this.#hash;
    hash.update(bytes, from, to);
    const { h0, h1, h2, h3 } = hash;
    const words = this.#words;
    // Treats the hash as a fraction of 2^32, and scales it to the number of slots.
    let at = Math.floor((h0 >>> 0) / TWO_TO_32 * this.#slots) * SLOT_WORDS;
    while (!isFree(words, at)) {
      if (words[at] === h0 && words[at + 1] === h1 && words[at + 2] === h2 && words[at + 3] === h3) break;
      at += SLOT_WORDS;
      if (at === words.length) at = 0;
    }
    return at;
  }
}

function offsetAt(words: Int32Array, at: number): number {
  return (words[at + 4]! >>> 0) + words[at + 5]! * TWO_TO_32 - 1;
}

function isFree(words: Int32Array, at: number): boolean {
  return words[at + 4] === 0 && words[at + 5] === 0;
}
