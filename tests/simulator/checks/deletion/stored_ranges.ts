/** The offset ranges that a store holds for each partition, read from its objects alone, without any process. */

import { BatchCursor, verifyBatch } from "../../../../src/common/records/batch.ts";
import {
  baseOffsetOf,
  LOG,
  partitionPrefix,
  type TieredPartition,
} from "../../../../src/engine/tier/catalogue/object_keys.ts";
import type { Bucket } from "../../store/bucket.ts";

interface Range {
  readonly from: number;
  readonly to: number;
}

export class StoredRanges {
  readonly #bucket: Bucket;
  /** Keyed by the bytes of the batches, which never change. */
  readonly #known = new WeakMap<Uint8Array, Range>();

  constructor(bucket: Bucket) {
    this.#bucket = bucket;
  }

  /** The first offset from `from` on that is in no valid batch of this cluster. Everything else can be rebuilt. */
  endFrom(partition: TieredPartition, from: number): number {
    const prefix = partitionPrefix(partition);
    const ranges = [...this.#bucket.objects.keys()]
      .filter((key) => key.startsWith(prefix) && key.endsWith(LOG) && !this.#bucket.strangers.has(key))
      .map((key) => this.#rangeOf(key))
      .sort((a, b) => a.from - b.from);
    let end = from;
    for (const range of ranges) if (range.from <= end) end = Math.max(end, range.to);
    return end;
  }

  /** The offsets of the valid batches in an object. */
  #rangeOf(key: string): Range {
    const { bytes } = this.#bucket.objects.get(key)!;
    let range = this.#known.get(bytes);
    if (range === undefined) {
      const from = baseOffsetOf(key);
      this.#known.set(bytes, range = { from, to: endOfBatches(bytes, from) });
    }
    return range;
  }
}

function endOfBatches(bytes: Uint8Array, baseOffset: number): number {
  let end = baseOffset;
  const cursor = new BatchCursor(bytes);
  while (cursor.next() && verifyBatch(bytes, cursor.at) === null) end = cursor.nextOffset;
  return end;
}
