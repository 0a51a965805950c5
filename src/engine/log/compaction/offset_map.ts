/**
 * Maps each key in a part of a log to its last offset, in bounded memory. It is a hash table with open addressing. Three
 * words of the key's keyed hash identify it, and the fourth selects its slot.
 *
 * A read of a slot usually misses the CPU cache, so two small arrays spare most of them:
 * - A tag of one byte for each slot shows whether the slot is free, and whether it can hold the key.
 * - A bitmap marks the added records that a later one has replaced, so those records need no second lookup.
 */

import type { KeyHash } from "./key_hash.ts";

/** The number of 32-bit words in a slot: three of the hash, then the offset, relative to the first one in the map. */
const SLOT_WORDS = 4;
const OFFSET_WORD = 3;
/** The memory for a key: its slot and its tag. */
export const SLOT_BYTES = SLOT_WORDS * 4 + 1;
const FREE = 0;
/** The load factor that is used when the memory budget allows it. A fuller table is slower. */
const PREFERRED_LOAD_FACTOR = 0.6;
const MIN_SLOTS = 16;
/** The maximum number of slots in the hash table. It limits the table to 2 GiB, as in Kafka. */
const MAX_SLOTS = Math.floor(0x7fffffff / SLOT_BYTES);
/**
 * A search takes growing steps up to this size, because equal steps form long runs of used slots in a full table. It
 * then continues slot by slot, so that it cannot miss the free slots.
 */
const LONGEST_STEP = 32;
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
  /** The highest offset that was stored for any key; -1 if the map is empty. */
  highestOffset = -1;
  /** The maximum number of keys in the map. */
  readonly capacity: number;
  readonly #hash: KeyHash;
  readonly #tags: Uint8Array<ArrayBuffer>;
  readonly #words: Int32Array<ArrayBuffer>;
  readonly #firstOffset: number;
  readonly #replaced: Uint8Array;
  /** The offset of the first record that was added. */
  #baseOffset = 0;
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
    const slots = Math.min(affordable, wanted);
    this.#hash = hash;
    this.#tags = new Uint8Array(slots);
    this.#words = new Int32Array(slots * SLOT_WORDS);
    const load = Math.min(Math.max(maxLoad, 0.1), 0.95);
    this.capacity = Math.max(1, Math.floor(slots * load));
  }

  /** The number of keys in the map. */
  get size(): number {
    return this.#count;
  }

  /** The size of the table and the bitmap in memory. */
  get memoryBytes(): number {
    return this.#words.byteLength + this.#tags.length + this.#replaced.length;
  }

  /** Frees the table. The garbage collector would keep the tables of several passes at once. */
  release(): void {
    this.#words.buffer.transfer(0);
    this.#tags.buffer.transfer(0);
  }

  /**
   * Stores `offset` as the latest offset of a key. The key is the bytes from `from` up to `to`. Returns false if the
   * map is full, or if the offset is too far from the first one to fit into a slot.
   */
  put(bytes: Uint8Array, from: number, to: number, offset: number): boolean {
    if (this.#count === 0) this.#baseOffset = offset;
    const relativeOffset = offset - this.#baseOffset;
    if (relativeOffset !== (relativeOffset | 0)) return false;
    const slot = this.#find(bytes, from, to);
    const words = this.#words;
    const at = slot * SLOT_WORDS;
    if (this.#tags[slot] === FREE) {
      if (this.#count === this.capacity) return false;
      this.#count++;
      const { h0, h1, h2 } = this.#hash;
      this.#tags[slot] = tagOf(h0);
      words[at] = h0;
      words[at + 1] = h1;
      words[at + 2] = h2;
    } else {
      const bit = this.#offsetIn(slot) - this.#firstOffset;
      if (this.#hasBit(bit) && bit < offset - this.#firstOffset) this.#replaced[bit >>> 3]! |= 1 << (bit & 7);
    }
    words[at + OFFSET_WORD] = relativeOffset;
    this.latestOffset = offset;
    if (offset > this.highestOffset) this.highestOffset = offset;
    return true;
  }

  /** The last offset of a key; -1 if the key is not in the map. */
  get(bytes: Uint8Array, from: number, to: number): number {
    const slot = this.#find(bytes, from, to);
    return this.#tags[slot] === FREE ? -1 : this.#offsetIn(slot);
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

  #offsetIn(slot: number): number {
    return this.#baseOffset + this.#words[slot * SLOT_WORDS + OFFSET_WORD]!;
  }

  /** Returns the slot of the key. If the key is not in the map, returns the free slot for it. */
  #find(bytes: Uint8Array, from: number, to: number): number {
    const hash = this.#hash;
    hash.update(bytes, from, to);
    const { h0, h1, h2, h3 } = hash;
    const tags = this.#tags;
    const words = this.#words;
    const wanted = tagOf(h0);
    // Treats the hash as a fraction of 2^32, and scales it to the number of slots.
    let slot = (h3 >>> 0) / TWO_TO_32 * tags.length | 0;
    for (let step = 1;; step++) {
      const tag = tags[slot];
      if (tag === FREE) return slot;
      const at = slot * SLOT_WORDS;
      if (tag === wanted && words[at] === h0 && words[at + 1] === h1 && words[at + 2] === h2) return slot;
      slot += step <= LONGEST_STEP ? step : 1;
      while (slot >= tags.length) slot -= tags.length;
    }
  }
}

function tagOf(hashWord: number): number {
  return hashWord & 0xff || 1;
}
