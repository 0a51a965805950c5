/**
 * A Bloom filter of the row ids that were evicted from caches. If an id is neither cached nor in the filter, the row is
 * new, and no disk look-up is needed.
 *
 * The filter has a fixed size. When it holds too many ids, it avoids fewer look-ups, but results stay correct.
 */

export class EvictedIds {
  readonly #wordCount: number;
  #words: Int32Array | null = null;
  #lastOwner = 0;

  constructor(sizeBytes: number) {
    this.#wordCount = Math.max(1, Math.floor(sizeBytes / 4));
  }

  /**
   * Returns a new number that identifies a table in the filter. All tables share the filter, and the number keeps their
   * row ids apart.
   */
  newOwner(): number {
    return ++this.#lastOwner;
  }

  add(owner: number, id: string): void {
    const hash = hashOf(owner, id);
    (this.#words ??= new Int32Array(this.#wordCount))[hash % this.#wordCount]! |= bitsOf(hash);
  }

  /** Whether `id` may have been added. False means that it was certainly never added. */
  mayHave(owner: number, id: string): boolean {
    const hash = hashOf(owner, id);
    const bits = bitsOf(hash);
    return this.#words !== null && (this.#words[hash % this.#wordCount]! & bits) === bits;
  }
}

function hashOf(owner: number, id: string): number {
  let hash = Math.imul(owner, 0x9e3779b9);
  for (let index = 0; index < id.length; index++) hash = Math.imul(hash ^ id.charCodeAt(index), 0x01000193);
  return (hash ^ hash >>> 15) & 0x7fffffff;
}

/** Returns the Bloom filter mask for a hash: up to three bits within one 32-bit word. */
function bitsOf(hash: number): number {
  const mixed = Math.imul(hash, 0x85ebca6b);
  return 1 << (mixed >>> 27) | 1 << (mixed >>> 22) | 1 << (mixed >>> 17);
}
