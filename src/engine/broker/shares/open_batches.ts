/**
 * An LRU cache of the large decoded ("open") batches that a broker's share partitions are reading. A share consumer
 * takes a few records at a time, and each of its fetches would otherwise read and decode the whole batch again.
 */

import type { ShareBatch } from "./share_batch.ts";

const MAX_BYTES = 64 * 1024 * 1024;
const MAX_BATCHES = 256;
/** A batch with fewer records is cheap to read again. */
const MIN_RECORDS = 16;

export class OpenBatches {
  /** The reader of each batch. The batch that was used last comes last. */
  readonly #readers = new Map<ShareBatch, object>();
  #bytes = 0;

  /** The batch of `reader` that has `offset`, if it is kept. */
  find(reader: object, offset: number): ShareBatch | undefined {
    for (const [batch, owner] of this.#readers) {
      if (owner === reader && batch.firstOffset <= offset && offset <= batch.lastOffset) return batch;
    }
    return undefined;
  }

  keep(reader: object, batch: ShareBatch): void {
    if (!batch.isOpen || batch.records().length < MIN_RECORDS) return;
    this.#drop(batch);
    this.#readers.set(batch, reader);
    this.#bytes += batch.memoryBytes;
    for (const oldest of this.#readers.keys()) {
      if (this.#bytes <= MAX_BYTES && this.#readers.size <= MAX_BATCHES) break;
      this.#drop(oldest);
    }
  }

  /** Drops the batches of `reader` that end before `offset`. */
  forget(reader: object, offset = Infinity): void {
    for (const [batch, owner] of this.#readers) {
      if (owner === reader && batch.lastOffset < offset) this.#drop(batch);
    }
  }

  #drop(batch: ShareBatch): void {
    if (this.#readers.delete(batch)) this.#bytes -= batch.memoryBytes;
  }
}
