/** A set of offsets that uses about one bit per offset where the offsets are dense. */

const BLOCK_OFFSETS = 1024;

interface Block {
  readonly bits: Uint8Array;
  size: number;
}

export class OffsetSet {
  /** The blocks, keyed by the first offset that each can hold. */
  readonly #blocks = new Map<number, Block>();
  #size = 0;
  #first = Infinity;

  get size(): number {
    return this.#size;
  }

  /** The lowest offset; Infinity when the set is empty. */
  get first(): number {
    return this.#first;
  }

  has(offset: number): boolean {
    const at = offset % BLOCK_OFFSETS;
    const block = this.#blocks.get(offset - at);
    return block !== undefined && has(block, at);
  }

  /** Adds an offset, which must not be in the set yet. */
  add(offset: number): void {
    const at = offset % BLOCK_OFFSETS;
    let block = this.#blocks.get(offset - at);
    if (block === undefined) {
      this.#blocks.set(offset - at, block = { bits: new Uint8Array(BLOCK_OFFSETS / 8), size: 0 });
    }
    block.bits[at >> 3]! |= 1 << (at & 7);
    block.size++;
    this.#size++;
    this.#first = Math.min(this.#first, offset);
  }

  /** Removes an offset, and returns whether it was in the set. */
  delete(offset: number): boolean {
    const at = offset % BLOCK_OFFSETS;
    const block = this.#blocks.get(offset - at);
    if (block === undefined || !has(block, at)) return false;
    block.bits[at >> 3]! &= ~(1 << (at & 7));
    this.#size--;
    if (--block.size === 0) this.#blocks.delete(offset - at);
    if (offset === this.#first) this.#first = this.next(offset);
    return true;
  }

  deleteBelow(offset: number): void {
    if (offset <= this.#first) return;
    for (const [base, { size }] of this.#blocks) {
      if (base + BLOCK_OFFSETS > offset) continue;
      this.#size -= size;
      this.#blocks.delete(base);
    }
    this.#first = this.next(this.#first);
    while (this.#first < offset) this.delete(this.#first);
  }

  /** The lowest offset at or after `from`; Infinity if there is none. */
  next(from: number): number {
    const base = from - from % BLOCK_OFFSETS;
    const block = this.#blocks.get(base);
    for (let at = from - base; block !== undefined && at < BLOCK_OFFSETS; at++) {
      if (has(block, at)) return base + at;
    }
    let later = Infinity;
    for (const other of this.#blocks.keys()) if (other > base) later = Math.min(later, other);
    return later === Infinity ? later : this.next(later);
  }
}

function has({ bits }: Block, at: number): boolean {
  return (bits[at >> 3]! & (1 << (at & 7))) !== 0;
}
