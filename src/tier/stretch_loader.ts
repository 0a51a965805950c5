/** Reads stretches of stored segments: finds the position of an offset, and verifies the batches. */

import { DecodeError } from "../core/errors.ts";
import type { Long } from "../core/long.ts";
import { RecentClients, runSteps } from "../core/runner.ts";
import type { TxnIndexEntry } from "../log/inspect/index_entries.ts";
import { OffsetIndex } from "../log/offset_index.ts";
import type { PartitionLog } from "../log/partition_log.ts";
import { abortedTransactions } from "../log/producers/aborted_transactions.ts";
import { TimeIndex } from "../log/time_index.ts";
import { TxnIndex } from "../log/txn_index.ts";
import { batchBytes, BatchView, checkFrame, LOG_OVERHEAD_BYTES, verifyBatch } from "../records/batch.ts";
import { INDEXES, LOG, MANIFEST, segmentKey, type TieredPartition } from "./object_keys.ts";
import { type ObjectRange, type ObjectStore, StoreError } from "./object_store.ts";
import { decodeManifest, type IndexPart, type IndexRanges, type SegmentEntry } from "./segment_manifest.ts";
import { indexOfOffset, type SegmentInForce } from "./segments_in_force.ts";
import { Stretch, type StretchPlace } from "./stretch.ts";

/** How much is read at once, more or less. A batch that is larger is read whole. */
export const STRETCH_BYTES = 2 * 1024 * 1024;
/**
 * The same for a reader that goes on: a bucket takes as long to begin with little as with much. Memory for more than
 * this is new each time, and others would wait for it: copying 8 MiB took 5 ms, and 2 MiB 0.15 ms.
 */
export const LONG_STRETCH_BYTES = 2 * STRETCH_BYTES;
/** How many segments' manifests and transaction indexes are cached. */
const KNOWN_SEGMENTS = 16;

export interface StretchLoaderParts {
  readonly store: ObjectStore;
  readonly partition: TieredPartition;
  readonly log: () => PartitionLog;
  /** Rejects with StoreError when the store does not tell. */
  readonly inForce: () => Promise<readonly SegmentInForce[]>;
  /** An object of a segment, whose key has no suffix, is missing or damaged. The read may still succeed. */
  readonly onFault?: (key: string, error: StoreError) => void;
}

/** An object has other bytes than were stored. */
export class DamagedObjectError extends StoreError {}

export class StretchLoader {
  readonly #parts: StretchLoaderParts;
  /** The offset index that was used last: readers go on in the same segment. */
  #offsets: { readonly id: string; readonly offsets: OffsetIndex } | null = null;
  /** Of the segments whose manifests were read last. */
  readonly #ranges = new Map<string, IndexRanges>();
  #clients: RecentClients | null = null;
  /** What ended in the segments with aborted transactions that were asked for last. */
  readonly #aborted = new Map<string, TxnIndex>();

  constructor(parts: StretchLoaderParts) {
    this.#parts = parts;
  }

  /**
   * The stretch of about `byteLength` that holds `offset`; `before` is the one that ends there, if it is known. Throws
   * StoreError.
   */
  async load(offset: number, before: StretchPlace | undefined, byteLength = STRETCH_BYTES): Promise<Stretch> {
    const inForce = await this.#parts.inForce();
    const at = indexOfOffset(inForce, offset);
    const found = inForce[at];
    if (found === undefined) throw new StoreError(`read ${this.#name}: offset ${offset} is not stored`);
    const segmentKey = this.#keyOf(found.segment);
    if (found.segment.isEncoded) await this.#rangesOf(found.segment);
    // Compaction may have left nothing of it.
    if (found.segment.sizeBytes === 0) {
      return new Stretch({ ...found, segmentKey, endPosition: 0 }, new Uint8Array(0), []);
    }
    let position = before?.segmentKey === segmentKey
      ? before.endPosition
      : await this.#positionOf(found.segment, offset);
    while (true) {
      const range = { position, byteLength: endOfRead(position, byteLength) - position };
      const { bytes, from, to, length } = await this.#watched(found.segment, async () => {
        const bytes = await this.#read(segmentKey, found.segment, range);
        return { bytes, ...await this.#checked(bytes, found) };
      });
      position += length;
      // Behind its last batch a segment may have offsets without records.
      const isLast = position >= found.segment.sizeBytes;
      if (to <= offset && !isLast) continue;
      const place = {
        // What lies before is in force in another segment, where it may have other records.
        from: Math.max(found.from, Math.min(from, offset)),
        to: isLast ? found.to : to,
        segmentKey,
        endPosition: position,
      };
      return new Stretch(place, bytes.subarray(0, length), await this.#abortedIn(inForce.slice(at), place));
    }
  }

  /** An offset in the segment before which all its records are older than `timestampMs`. Throws StoreError. */
  async offsetBefore(segment: SegmentEntry, timestampMs: Long): Promise<number> {
    const decode = (bytes: Uint8Array) => TimeIndex.decode(segment.baseOffset, bytes);
    const index = await this.#index(segment, "timestamp", decode).catch(withoutIndex);
    return index?.offsetBefore(timestampMs) ?? segment.baseOffset;
  }

  /** Forgets the indexes in memory, because they may have been built again. */
  clear(): void {
    this.#offsets = null;
    this.#ranges.clear();
    this.#aborted.clear();
  }

  get #name(): string {
    const { topic, index } = this.#parts.partition;
    return `${topic}-${index}`;
  }

  #keyOf({ baseOffset, id }: SegmentEntry): string {
    return segmentKey(this.#parts.partition, baseOffset, id);
  }

  async #positionOf(segment: SegmentEntry, offset: number): Promise<number> {
    if (offset <= segment.baseOffset) return 0;
    if (this.#offsets?.id !== segment.id) {
      const decode = (bytes: Uint8Array) => OffsetIndex.decode(segment.baseOffset, bytes, segment.sizeBytes);
      const offsets = await this.#index(segment, "offset", decode).catch(withoutIndex);
      if (offsets === null) return 0;
      this.#offsets = { id: segment.id, offsets };
    }
    return this.#offsets.offsets.positionFor(offset);
  }

  /** Reads one of a segment's indexes. `decode` returns null for a damaged one. */
  async #index<T>(
    segment: SegmentEntry,
    part: IndexPart,
    decode: (bytes: Uint8Array) => T | null,
  ): Promise<T> {
    const key = this.#keyOf(segment);
    const range = (await this.#rangesOf(segment))[part];
    return await this.#watched(segment, async () => {
      const isEmpty = range === null || range.byteLength === 0;
      const index = decode(isEmpty ? new Uint8Array(0) : await this.#parts.store.get(key + INDEXES, range));
      if (index === null) throw damaged(key + INDEXES, `${part} index`);
      return index;
    });
  }

  /** Reads the manifest, from which the store also learns how the segment is encoded. */
  async #rangesOf(segment: SegmentEntry): Promise<IndexRanges> {
    const key = this.#keyOf(segment) + MANIFEST;
    return this.#ranges.get(segment.id) ?? await this.#watched(segment, async () => {
      try {
        return remember(this.#ranges, segment.id, decodeManifest(await this.#parts.store.get(key)).indexes);
      } catch (error) {
        throw error instanceof DecodeError ? damaged(key, error.message) : error;
      }
    });
  }

  async #watched<T>(segment: SegmentEntry, task: () => Promise<T>): Promise<T> {
    try {
      return await task();
    } catch (error) {
      if (isFault(error)) this.#parts.onFault?.(this.#keyOf(segment), error);
      throw error;
    }
  }

  async #read(key: string, { sizeBytes }: SegmentEntry, range: ObjectRange): Promise<Uint8Array> {
    const { position } = range;
    const remaining = sizeBytes - position;
    if (remaining < LOG_OVERHEAD_BYTES) throw damaged(key, "end");
    const get = (byteLength: number) => this.#parts.store.get(key + LOG, { position, byteLength });
    const bytes = await get(Math.min(remaining, range.byteLength));
    const size = batchBytes(bytes, 0);
    return size <= bytes.length || checkFrame(bytes, 0, remaining) !== null ? bytes : await get(size);
  }

  /** Others go first: a consumer that catches up would keep the loop busy, and a processor. */
  async #checked(bytes: Uint8Array, segment: SegmentInForce) {
    const { context: loop } = this.#parts.log();
    const background = { ...loop, clients: this.#clients ??= new RecentClients(loop.activity) };
    return await runSteps(this.#check(bytes, segment), { loop, what: "tier: check", background });
  }

  /** The offsets of the whole batches that count, and how many bytes they take. */
  *#check(bytes: Uint8Array, { segment, to }: SegmentInForce) {
    const batch = new BatchView(bytes);
    let length = 0;
    let nextOffset = segment.baseOffset;
    while (checkFrame(bytes, length) === null) {
      batch.at = length;
      if (batch.baseOffset >= to) break;
      const fault = verifyBatch(bytes, length);
      if (fault !== null) throw damaged(this.#keyOf(segment), `${fault} at offset ${batch.baseOffset}`);
      nextOffset = batch.nextOffset;
      length += batch.sizeBytes;
      yield;
    }
    if (length === 0) throw damaged(this.#keyOf(segment), "no whole batch");
    return { from: new BatchView(bytes).baseOffset, to: Math.min(nextOffset, to), length };
  }

  /**
   * The aborted transactions with records in a stretch, in the order of their ends. Its segment names those that were
   * aborted before it was copied; in segments of Kafka each is named where its marker lies, perhaps much later.
   */
  async #abortedIn(parts: readonly SegmentInForce[], place: StretchPlace): Promise<TxnIndexEntry[]> {
    /** By their markers: the first to name a transaction knows best where it began. */
    const found = new Map<number, TxnIndexEntry>();
    for await (const entry of this.#abortedFrom(parts, place)) {
      if (entry.firstOffset < place.to && !found.has(entry.lastOffset)) found.set(entry.lastOffset, entry);
      // Transactions that end later began behind the last stable offset of that time.
      if (entry.lastStableOffset >= place.to) break;
    }
    return [...found.values()].sort((one, two) => one.lastOffset - two.lastOffset);
  }

  /** What the segment of a stretch names, then the segments behind it, then the log. */
  async *#abortedFrom(
    parts: readonly SegmentInForce[],
    { from, to }: StretchPlace,
  ): AsyncGenerator<TxnIndexEntry> {
    // The log is asked first: while the store answers, it may give up what it has.
    const log = this.#parts.log();
    const local = abortedTransactions(log, Math.max(parts.at(-1)!.to, log.logStartOffset), { endOffset: to });
    for (const [index, part] of parts.entries()) {
      if (!part.segment.hasAborted) continue;
      const aborted = await this.#indexOfAborted(part.segment);
      const endOffset = index === 0 ? Infinity : part.to;
      for (let at = aborted.ceiling(Math.max(from, part.from)); at < aborted.count; at++) {
        const entry = aborted.at(at);
        if (entry.lastOffset >= endOffset) break;
        yield entry;
      }
    }
    yield* local;
  }

  async #indexOfAborted(segment: SegmentEntry): Promise<TxnIndex> {
    return this.#aborted.get(segment.id) ??
      remember(this.#aborted, segment.id, await this.#index(segment, "transaction", TxnIndex.decode));
  }
}

function remember<T>(known: Map<string, T>, id: string, value: T): T {
  if (known.size >= KNOWN_SEGMENTS) known.delete(known.keys().next().value!);
  known.set(id, value);
  return value;
}

function isFault(error: unknown): error is StoreError {
  return error instanceof DamagedObjectError || error instanceof StoreError && error.isMissing;
}

/** Without a usable index, a segment is read from its beginning. */
function withoutIndex(error: unknown): null {
  if (isFault(error)) return null;
  throw error;
}

/**
 * Where a read from `position` on ends. The places are the same for all readers, wherever they began, so that they soon
 * ask for the same ranges, which are kept by their names.
 */
function endOfRead(position: number, byteLength: number): number {
  return (Math.floor((position + STRETCH_BYTES / 2) / byteLength) + 1) * byteLength;
}

function damaged(key: string, what: string): StoreError {
  return new DamagedObjectError(`read ${key}: the object is damaged: ${what}`);
}
