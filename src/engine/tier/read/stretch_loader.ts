/**
 * Loads ranges of batches from stored segments: finds the byte position of an offset, then reads and verifies the
 * batches. The result, a `Stretch`, also has the aborted transactions of the range.
 */

import { runSteps } from "../../../common/core/work/runner.ts";
import type { TxnIndexEntry } from "../../log/inspect/index_entries.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import { abortedTransactions } from "../../log/producers/aborted_transactions.ts";
import {
  batchBytes,
  BatchView,
  checkFrame,
  LOG_OVERHEAD_BYTES,
  verifyBatch,
} from "../../../common/records/batch.ts";
import { fieldsOfId } from "../history/history.ts";
import { LOG, segmentKey } from "../catalogue/object_keys.ts";
import { CorruptObjectError, type ObjectRange, StoreError } from "../store/object_store.ts";
import type { SegmentEntry } from "../catalogue/segment_manifest.ts";
import { indexOfOffset, type SegmentInForce } from "../catalogue/segments_in_force.ts";
import { StoredIndexes, type StoredIndexesParts } from "./stored_indexes.ts";
import { Stretch, type StretchPlace } from "./stretch.ts";

/** The approximate size of one read. A larger batch is read whole. */
export const STRETCH_BYTES = 2 * 1024 * 1024;
/** The read size for a search, whose indexes lead close to the record. */
export const SHORT_STRETCH_BYTES = 256 * 1024;
/**
 * The read size for a sequential reader. It is larger than the default, because a bucket has the same latency for small
 * and large reads.
 *
 * With an even larger size, each read would allocate a new buffer, which blocks other work. In a measurement, copying 8
 * MiB took 5 ms, but copying 2 MiB took only 0.15 ms.
 */
export const LONG_STRETCH_BYTES = 2 * STRETCH_BYTES;

export interface StretchLoaderParts extends StoredIndexesParts {
  readonly log: () => PartitionLog;
  /**
   * Returns the stored segments that serve reads, each with the offset range that it serves. Rejects with StoreError if
   * the object store cannot be listed.
   */
  readonly inForce: () => Promise<readonly SegmentInForce[]>;
}

/** The byte position at which a read starts in its object, and the offset that the reader requested. */
interface ReadPlace {
  readonly position: number;
  readonly offset: number;
}

export class StretchLoader {
  readonly indexes: StoredIndexes;
  readonly #parts: StretchLoaderParts;

  constructor(parts: StretchLoaderParts) {
    this.#parts = parts;
    this.indexes = new StoredIndexes(parts);
  }

  /**
   * Loads about `byteLength` bytes of batches, including the batch that holds `offset`. Throws StoreError.
   *
   * If the previous load ended at `offset`, pass its range as `before`. This saves an index look-up.
   */
  async load(offset: number, before: StretchPlace | undefined, byteLength = STRETCH_BYTES): Promise<Stretch> {
    const inForce = await this.#parts.inForce();
    const at = indexOfOffset(inForce, offset);
    const found = inForce[at];
    if (found === undefined) {
      throw new StoreError(`cannot read ${this.#name}: offset ${offset} is not in remote storage`);
    }
    const segmentKey = this.#keyOf(found.segment);
    if (found.segment.isEncoded) await this.indexes.rangesOf(found.segment);
    // Compaction may have left the segment empty.
    if (found.segment.sizeBytes === 0) {
      return new Stretch({ ...found, segmentKey, endPosition: 0 }, new Uint8Array(0), []);
    }
    let position = before?.segmentKey === segmentKey
      ? before.endPosition
      : await this.indexes.positionOf(found.segment, offset);
    while (true) {
      const range = { position, byteLength: endOfRead(position, byteLength) - position };
      const { bytes, from, to, length } = await this.indexes.watched(found.segment, LOG, async (key) => {
        const bytes = await this.#read(key, found.segment, range);
        return { bytes, ...await this.#checked(bytes, found, { position, offset }) };
      });
      position += length;
      // If the read includes the segment's last batch, the returned range extends to the segment's end offset. The
      // offsets after that batch have no records.
      const isLast = position >= found.segment.sizeBytes;
      if (to <= offset && !isLast) continue;
      const place = {
        // This segment serves only the offsets from `found.from` on. Lower offsets are served by an overlapping
        // segment, which may have different records.
        from: Math.max(found.from, Math.min(from, offset)),
        to: isLast ? found.to : to,
        segmentKey,
        endPosition: position,
      };
      return new Stretch(place, bytes.subarray(0, length), await this.#abortedIn(inForce.slice(at), place));
    }
  }

  get #name(): string {
    const { topic, index } = this.#parts.partition;
    return `${topic}-${index}`;
  }

  #keyOf({ baseOffset, id }: SegmentEntry): string {
    return segmentKey(this.#parts.partition, baseOffset, id);
  }

  async #read(key: string, { sizeBytes }: SegmentEntry, range: ObjectRange): Promise<Uint8Array> {
    const { position } = range;
    const remaining = sizeBytes - position;
    if (remaining < LOG_OVERHEAD_BYTES) throw new CorruptObjectError(key, "end");
    const get = (byteLength: number) => this.#parts.store.get(key, { position, byteLength });
    const bytes = await get(Math.min(remaining, range.byteLength));
    const size = batchBytes(bytes, 0);
    return size <= bytes.length || checkFrame(bytes, 0, remaining) !== null ? bytes : await get(size);
  }

  /**
   * Verifies the batches as background work that yields to other tasks. Otherwise a consumer that catches up would keep
   * the event loop busy.
   */
  async #checked(bytes: Uint8Array, segment: SegmentInForce, place: ReadPlace) {
    const { context: loop } = this.#parts.log();
    return await runSteps(this.#check(bytes, segment, place), {
      loop,
      what: "tier: check",
      hasShortTurns: true,
    });
  }

  /**
   * Verifies the complete batches in `bytes`, and stops at the offset `to`. Returns the offset range and the byte
   * length of the verified batches.
   */
  *#check(bytes: Uint8Array, { segment, to }: SegmentInForce, { position, offset }: ReadPlace) {
    const corrupt = (what: string) => new CorruptObjectError(this.#keyOf(segment) + LOG, what);
    const batch = new BatchView(bytes);
    let length = 0;
    let nextOffset = segment.baseOffset;
    while (checkFrame(bytes, length) === null) {
      batch.at = length;
      if (batch.baseOffset >= to) break;
      const isLast = position + length + batch.sizeBytes === segment.sizeBytes;
      const fault = verifyBatch(bytes, length) ?? foreignBatchError(batch, { segment, isLast });
      // A corrupt batch causes an error only if it holds the requested offset. Otherwise the read stops before the
      // batch or skips it, so that the valid batches around it stay readable.
      if (fault !== null && length > 0 && nextOffset > offset) break;
      if (fault !== null && batch.lastOffset < offset && !isLast) {
        return { from: offset, to: offset, length: length + batch.sizeBytes };
      }
      if (fault !== null) throw corrupt(`${fault} at offset ${batch.baseOffset}`);
      nextOffset = batch.nextOffset;
      length += batch.sizeBytes;
      yield;
    }
    if (length === 0) throw corrupt("incomplete batch");
    return { from: new BatchView(bytes).baseOffset, to: Math.min(nextOffset, to), length };
  }

  /**
   * Returns the aborted transactions that have records in a loaded range, ordered by their last offset.
   *
   * Sluice lists a transaction in the index of every segment that has its records. Kafka lists it only in the segment
   * that has the abort marker. Because Kafka may have uploaded the segments, the indexes of later segments are searched
   * too.
   */
  async #abortedIn(parts: readonly SegmentInForce[], place: StretchPlace): Promise<TxnIndexEntry[]> {
    /**
     * The transactions, keyed by the offset of their abort marker. If several segments list a transaction, the entry of
     * the earliest segment is kept, because its start offset is the most accurate.
     */
    const found = new Map<number, TxnIndexEntry>();
    for await (const entry of this.#abortedFrom(parts, place)) {
      if (entry.firstOffset < place.to && !found.has(entry.lastOffset)) found.set(entry.lastOffset, entry);
      // When this transaction was aborted, the last stable offset was already past the loaded range. So all later
      // entries describe transactions that began after the range, and the search can stop.
      if (entry.lastStableOffset >= place.to) break;
    }
    return [...found.values()].sort((one, two) => one.lastOffset - two.lastOffset);
  }

  /**
   * Yields the aborted transactions from three sources, in this order: the index of the range's own segment, the
   * indexes of later segments, and the local log.
   */
  async *#abortedFrom(
    parts: readonly SegmentInForce[],
    { from, to }: StretchPlace,
  ): AsyncGenerator<TxnIndexEntry> {
    // Takes the local log's aborted transactions first, although they are yielded last. The log may delete segments
    // while this method waits for tiered storage, and their transactions would then be missed.
    const log = this.#parts.log();
    const local = abortedTransactions(log, Math.max(parts.at(-1)!.to, log.logStartOffset), { endOffset: to });
    for (const [index, part] of parts.entries()) {
      if (!part.segment.hasAborted) continue;
      const aborted = await this.indexes.aborted(part.segment);
      const endOffset = index === 0 ? Infinity : part.to;
      for (let at = aborted.ceiling(Math.max(from, part.from)); at < aborted.count; at++) {
        const entry = aborted.at(at);
        if (entry.lastOffset >= endOffset) break;
        yield entry;
      }
    }
    yield* local;
  }
}

/**
 * Returns the end position of a read that starts at `position`. The end is aligned to a multiple of `byteLength`. As a
 * result, readers that began at different positions soon request identical ranges, which the cache can serve.
 */
function endOfRead(position: number, byteLength: number): number {
  const leastBytes = Math.min(Math.max(byteLength, SHORT_STRETCH_BYTES), STRETCH_BYTES) / 2;
  return (Math.floor((position + leastBytes) / byteLength) + 1) * byteLength;
}

/**
 * Returns an error text if a batch belongs to another segment, otherwise null. Such a batch is recognized by its offset
 * or by its CRC.
 */
function foreignBatchError(
  { lastOffset, crc }: BatchView,
  { segment, isLast }: { readonly segment: SegmentEntry; readonly isLast: boolean },
): string | null {
  const lastCrc = isLast ? fieldsOfId(segment.id)?.lastCrc : undefined;
  const isOther = lastOffset < segment.baseOffset || lastCrc !== undefined && lastCrc !== crc >>> 0;
  return isOther ? "a batch of another segment" : null;
}
