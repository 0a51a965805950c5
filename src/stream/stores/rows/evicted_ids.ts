/**
 * A Bloom filter of the rows that caches have evicted, so that a new key needs no look-up on disk. Its size is fixed,
 * so with too many rows it only becomes ineffective.
 */

export class EvictedIds {
  readonly #wordCount: number;
  #words: Int32Array | null = null;
  #lastOwner = 0;

  constructor(sizeBytes: number) {
    this.#wordCount = Math.max(1, Math.floor(sizeBytes / 4));
  }

  /** A number that distinguishes the ids of one table from those of other tables. */
  newOwner(): number {
    return ++this.#lastOwner;
  }

  add(owner: number, id: string): void {
    const hash = hashOf(owner, id);
    (this.#words ??= new Int32Array(this.#wordCount))[hash % this.#wordCount]! |= bitsOf(hash);
  }

  /** False only for an id that was never added. */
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

/** Three bits of one word. */
function bitsOf(hash: number): number {
  const mixed = Math.imul(hash, 0x85ebca6b);
  return 1 << (mixed >>> 27) | 1 << (mixed >>> 22) | 1 << (mixed >>> 17);
}
