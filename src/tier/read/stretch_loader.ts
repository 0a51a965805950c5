/** Reads stretches of stored segments: finds the position of an offset, and verifies the batches. */

import { RecentClients, runSteps } from "../../core/work/runner.ts";
import type { TxnIndexEntry } from "../../log/inspect/index_entries.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import { abortedTransactions } from "../../log/producers/aborted_transactions.ts";
import { batchBytes, BatchView, checkFrame, LOG_OVERHEAD_BYTES, verifyBatch } from "../../records/batch.ts";
import { fieldsOfId } from "../history/history.ts";
import { LOG, segmentKey } from "../catalogue/object_keys.ts";
import { DamagedObjectError, type ObjectRange, StoreError } from "../store/object_store.ts";
import type { SegmentEntry } from "../catalogue/segment_manifest.ts";
import { indexOfOffset, type SegmentInForce } from "../catalogue/segments_in_force.ts";
import { StoredIndexes, type StoredIndexesParts } from "./stored_indexes.ts";
import { Stretch, type StretchPlace } from "./stretch.ts";

/** The approximate size of one read. A larger batch is read whole. */
export const STRETCH_BYTES = 2 * 1024 * 1024;
/**
 * The read size for a sequential reader. It is larger, because a bucket has the same latency for small and large reads.
 * Still larger reads would need newly allocated memory each time, which would block other work: copying 8 MiB took 5
 * ms, but 2 MiB only 0.15 ms.
 */
export const LONG_STRETCH_BYTES = 2 * STRETCH_BYTES;

export interface StretchLoaderParts extends StoredIndexesParts {
  readonly log: () => PartitionLog;
  /** Returns the segments in force. Rejects with StoreError when they cannot be read from the store. */
  readonly inForce: () => Promise<readonly SegmentInForce[]>;
}

/** The position of a read in its object, and the offset that it is for. */
interface ReadPlace {
  readonly position: number;
  readonly offset: number;
}

export class StretchLoader {
  readonly indexes: StoredIndexes;
  readonly #parts: StretchLoaderParts;
  #clients: RecentClients | null = null;

  constructor(parts: StretchLoaderParts) {
    this.#parts = parts;
    this.indexes = new StoredIndexes(parts);
  }

  /**
   * Loads the stretch of about `byteLength` bytes that holds `offset`. `before` is the stretch that ends at `offset`,
   * if known. Throws StoreError.
   */
  async load(offset: number, before: StretchPlace | undefined, byteLength = STRETCH_BYTES): Promise<Stretch> {
    const inForce = await this.#parts.inForce();
    const at = indexOfOffset(inForce, offset);
    const found = inForce[at];
    if (found === undefined) throw new StoreError(`read ${this.#name}: offset ${offset} is not stored`);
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
      // After its last batch, a segment may have offsets without records.
      const isLast = position >= found.segment.sizeBytes;
      if (to <= offset && !isLast) continue;
      const place = {
        // Excludes earlier offsets: another segment is in force for them, and it may have different records.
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
    if (remaining < LOG_OVERHEAD_BYTES) throw new DamagedObjectError(key, "end");
    const get = (byteLength: number) => this.#parts.store.get(key, { position, byteLength });
    const bytes = await get(Math.min(remaining, range.byteLength));
    const size = batchBytes(bytes, 0);
    return size <= bytes.length || checkFrame(bytes, 0, remaining) !== null ? bytes : await get(size);
  }

  /**
   * Yields to other work first. Otherwise a consumer that catches up would keep the event loop and a processor busy.
   */
  async #checked(bytes: Uint8Array, segment: SegmentInForce, place: ReadPlace) {
    const { context: loop } = this.#parts.log();
    const background = { ...loop, clients: this.#clients ??= new RecentClients(loop.activity) };
    return await runSteps(this.#check(bytes, segment, place), { loop, what: "tier: check", background });
  }

  /** Returns the offset range and the byte length of the complete batches that are in force. */
  *#check(bytes: Uint8Array, { segment, to }: SegmentInForce, { position, offset }: ReadPlace) {
    const damaged = (what: string) => new DamagedObjectError(this.#keyOf(segment) + LOG, what);
    const batch = new BatchView(bytes);
    let length = 0;
    let nextOffset = segment.baseOffset;
    while (checkFrame(bytes, length) === null) {
      batch.at = length;
      if (batch.baseOffset >= to) break;
      const isLast = position + length + batch.sizeBytes === segment.sizeBytes;
      const fault = verifyBatch(bytes, length) ?? strangeness(batch, { segment, isLast });
      // The valid batches before and after a corrupt batch are still readable.
      if (fault !== null && length > 0 && nextOffset > offset) break;
      if (fault !== null && batch.lastOffset < offset && !isLast) {
        return { from: offset, to: offset, length: length + batch.sizeBytes };
      }
      if (fault !== null) throw damaged(`${fault} at offset ${batch.baseOffset}`);
      nextOffset = batch.nextOffset;
      length += batch.sizeBytes;
      yield;
    }
    if (length === 0) throw damaged("incomplete batch");
    return { from: new BatchView(bytes).baseOffset, to: Math.min(nextOffset, to), length };
  }

  /**
   * The aborted transactions with records in a stretch, ordered by their end. The stretch's segment lists the
   * transactions that were aborted before it was copied. Kafka instead lists each transaction in the segment that holds
   * its marker, which may be a much later segment.
   */
  async #abortedIn(parts: readonly SegmentInForce[], place: StretchPlace): Promise<TxnIndexEntry[]> {
    /**
     * Keyed by marker. The first entry for a transaction wins, because the first source knows best where the
     * transaction began.
     */
    const found = new Map<number, TxnIndexEntry>();
    for await (const entry of this.#abortedFrom(parts, place)) {
      if (entry.firstOffset < place.to && !found.has(entry.lastOffset)) found.set(entry.lastOffset, entry);
      // The search can stop: transactions that end later began after this entry's last stable offset.
      if (entry.lastStableOffset >= place.to) break;
    }
    return [...found.values()].sort((one, two) => one.lastOffset - two.lastOffset);
  }

  /** The aborted transactions listed by the stretch's segment, then by the later segments, then by the log. */
  async *#abortedFrom(
    parts: readonly SegmentInForce[],
    { from, to }: StretchPlace,
  ): AsyncGenerator<TxnIndexEntry> {
    // Queries the log first, because the log may delete its segments while the store request is in flight.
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
 * The end position of a read that starts at `position`. All readers use the same boundaries, wherever they began. So
 * they soon request identical ranges, which the cache can find by name.
 */
function endOfRead(position: number, byteLength: number): number {
  return (Math.floor((position + STRETCH_BYTES / 2) / byteLength) + 1) * byteLength;
}

/** Why a valid batch does not belong to this segment; null when it may belong. */
function strangeness(
  { lastOffset, crc }: BatchView,
  { segment, isLast }: { readonly segment: SegmentEntry; readonly isLast: boolean },
): string | null {
  const lastCrc = isLast ? fieldsOfId(segment.id)?.lastCrc : undefined;
  const isOther = lastOffset < segment.baseOffset || lastCrc !== undefined && lastCrc !== crc >>> 0;
  return isOther ? "a batch of another segment" : null;
}
