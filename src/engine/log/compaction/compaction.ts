/**
 * Compacts a log (`cleanup.policy=compact`): only the last record of each key stays, with its offset, timestamp and
 * headers. The work is done in small steps, so that appends and fetches can continue.
 *
 * A pass has two phases:
 * - It reads the dirty records, and maps each key to its last offset. If the map becomes full, the remaining dirty
 *   records wait for the next pass.
 * - It copies the segments up to the end of the mapped range, and merges small ones. The copy omits records whose key
 *   has a later offset in the map, aborted records, and expired tombstones and transaction markers. A single segment
 *   that needs no change is not rewritten.
 *
 * The last batch of each new segment is kept even if it becomes empty, so that the segment's end offset stays the same.
 * Otherwise recovery and verification would report the removed records as lost.
 */

import { assert } from "../../../common/core/assert.ts";
import type { ByteQuota } from "../../../common/core/work/byte_quota.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import { runSteps, Stopped } from "../../../common/core/work/runner.ts";
import { outcomeOf, type Steps, waitFor } from "../../../common/core/work/steps.ts";
import { BatchView } from "../../../common/records/batch.ts";
import { payloadOf } from "../../../common/records/payload.ts";
import { RecordCursor } from "../../../common/records/record.ts";
import { LOG_SUFFIX } from "../files/file_names.ts";
import type { PartitionLog } from "../partition_log.ts";
import { type Segment, totalBytes } from "../segments/segment.ts";
import { OrderedBatches } from "./ordered_batches.ts";
import { isPlaceholder, placeholderFor } from "../corruption/placeholder.ts";
import { type CompactionPlan, groupSegments, joinsOutput } from "./compaction_plan.ts";
import { KeyHash } from "./key_hash.ts";
import { OffsetMap, SLOT_BYTES } from "./offset_map.ts";
import { BatchFilter, COMPACTION } from "./retained_batch.ts";
import { swapSegments } from "./segment_swap.ts";
import { SegmentWriter } from "./segment_writer.ts";
import { TxnOutcomes } from "./txn_outcomes.ts";
import { MAX_SEGMENT_BYTES } from "../segments/offset_index.ts";

/** The number of records to process before yielding to other work. */
const RECORDS_AT_ONCE = 256;
const IO_BUFFER_BYTES = 512 * 1024;
const MIN_IO_BUFFER_BYTES = 4 * 1024;
/** A pass that lags the producers by this many bytes gets its maximum share of the event loop's time. */
const FAR_BEHIND_BYTES = 128 * 1024 * 1024;

export interface CompactionOptions {
  /** `log.cleaner.io.max.bytes.per.second`; no limit by default. */
  readonly quota?: ByteQuota;
  /** True once the compaction is cancelled. */
  readonly isStopped?: () => boolean;
  /** `log.cleaner.dedupe.buffer.size`: the most memory for the map of keys. */
  readonly mapBytes: number;
  /** `log.cleaner.io.buffer.load.factor`: how full the map may get, from 0 to 1; 0.9 by default. */
  readonly maxLoad?: number | undefined;
  /** `log.cleaner.io.buffer.size`: the I/O buffer memory, half for reading and half for writing; 512 KiB by default. */
  readonly ioBufferBytes?: number | undefined;
  /** `log.cleaner.replica.wait.ms`: how long tombstones and markers wait for other replicas; no limit by default. */
  readonly replicaWaitMs?: number | undefined;
  /** The size at which the output is split; by default the largest that the file format allows. */
  readonly maxSegmentBytes?: number | undefined;
}

export interface CompactionResult {
  /**
   * The total size of the segments that this pass compacted: `bytesBefore` before the pass, and `bytesAfter` after it.
   */
  readonly bytesBefore: number;
  readonly bytesAfter: number;
  readonly bytesRead: number;
  readonly bytesWritten: number;
  readonly recordsRead: number;
  readonly recordsKept: number;
  /** The fraction of the memory for the map that the keys took. */
  readonly mapUse: number;
  /** After this pass, all records below this offset are compacted. */
  readonly firstDirtyOffset: number;
  readonly outcome: CompactionOutcome;
}

/**
 * The result of a compaction pass. "interrupted" means that the pass ended early: it was cancelled, it could not make
 * progress yet, or the log was truncated or closed. Segments that the pass had already compacted stay compacted.
 */
export type CompactionOutcome = "done" | "interrupted" | "damaged";

/** Runs one compaction pass over `log`. Throws DiskError. */
export async function compactLog(
  log: PartitionLog,
  plan: CompactionPlan,
  options: CompactionOptions,
): Promise<CompactionResult> {
  return await log.rewrite(() => new Compaction(log, plan, options).run());
}

/** Thrown for an invalid batch. Copying past it would hide the corruption, or lose the data after it. */
class Corruption extends Error {
  override readonly name = "Corruption";
  /** The base offset of the corrupt segment. */
  readonly offset: number;

  constructor(message: string, offset: number) {
    super(message);
    this.offset = offset;
  }
}

class Compaction {
  readonly #log: PartitionLog;
  readonly #plan: CompactionPlan;
  readonly #options: CompactionOptions;
  readonly #bufferBytes: number;
  readonly #map: OffsetMap;
  /** Null until a transactional batch is found. */
  #outcomes: TxnOutcomes | null = null;
  #filter: BatchFilter | null = null;
  /** The leader epoch of the batch that was copied last. */
  #copiedEpoch = -1;
  #bytesRead = 0;
  #bytesWritten = 0;
  #bytesBefore = 0;
  #bytesAfter = 0;

  constructor(log: PartitionLog, plan: CompactionPlan, options: CompactionOptions) {
    this.#log = log;
    this.#plan = plan;
    this.#options = options;
    const bufferBytes = Math.floor((options.ioBufferBytes ?? IO_BUFFER_BYTES) / 2);
    this.#bufferBytes = Math.max(MIN_IO_BUFFER_BYTES, bufferBytes);
    const { random } = log.context;
    this.#map = new OffsetMap(new KeyHash(random.bytes(16)), {
      records: plan.firstUncleanableOffset - plan.firstDirtyOffset,
      firstOffset: plan.firstDirtyOffset,
      budgetBytes: options.mapBytes,
      maxLoad: options.maxLoad,
    });
  }

  async run(): Promise<CompactionResult> {
    const { context: loop } = this.#log;
    const { isStopped = () => false } = this.#options;
    const appendedBefore = loop.activity.compactableBytes;
    const urgency = () => this.#urgency(loop.activity.compactableBytes - appendedBefore);
    const attempted = await runSteps(this.#attempt(), {
      loop,
      what: COMPACTION,
      hasShortTurns: true,
      urgency,
      isStopped,
    });
    // After a truncation, new records take the offsets that this pass has compacted.
    const outcome = attempted === "done" && this.#isOutdated ? "interrupted" : attempted;
    const endOffset = this.#map.latestOffset + 1;
    const log = this.#log;
    if (outcome === "done") log.cleaning.onCompacted(endOffset);
    return {
      bytesBefore: this.#bytesBefore,
      bytesAfter: this.#bytesAfter,
      bytesRead: this.#bytesRead,
      bytesWritten: this.#bytesWritten,
      recordsRead: this.#filter?.recordsRead ?? 0,
      recordsKept: this.#filter?.recordsKept ?? 0,
      mapUse: this.#map.size * SLOT_BYTES / this.#options.mapBytes,
      firstDirtyOffset: log.firstDirtyOffset,
      outcome,
    };
  }

  /**
   * Returns how far the pass lags the producers, from 0 to 1. It does not lag if it compacts twice as many bytes as are
   * appended to all compacted logs meanwhile.
   */
  #urgency(appendedBytes: number): number {
    const { cleanBytes, dirtyBytes } = this.#plan;
    // The dirty bytes are read once for the map, and once for the copy.
    const progress = this.#bytesRead / Math.max(1, cleanBytes + 2 * dirtyBytes);
    const behindBytes = 2 * appendedBytes - progress * dirtyBytes;
    return Math.min(Math.max(behindBytes / FAR_BEHIND_BYTES, 0), 1);
  }

  /** After a truncation, the plan and the key map may refer to records that no longer exist. */
  get #isOutdated(): boolean {
    return this.#log.isBusy || this.#log.truncations !== this.#plan.truncations;
  }

  *#attempt(): Steps<CompactionOutcome> {
    const log = this.#log;
    try {
      if (this.#isOutdated) return "interrupted";
      yield* this.#mapDirtyKeys();
      const { firstDirtyOffset, firstUncleanableOffset } = this.#plan;
      const hasProgress = this.#map.latestOffset >= firstDirtyOffset;
      if (!hasProgress && firstDirtyOffset < firstUncleanableOffset) return "interrupted";
      const elsewhere = yield* waitFor(log.cleaning.compactedElsewhere());
      this.#filter = new BatchFilter({
        loop: log.context,
        map: this.#map,
        producers: log.producers,
        outcomes: this.#outcomes,
        compactedTo: log.compaction.compactedTo,
        nowMs: log.context.clock.wallMs(),
        deleteRetentionMs: log.config.deleteRetentionMs,
        releaseDeletions: (batch, overdueMs) => this.#releaseDeletions(batch, { overdueMs, elsewhere }),
      });
      // Reversed, because the groups are taken from the end.
      const groups = groupSegments(log, this.#map.latestOffset + 1).reverse();
      while (groups.length > 0) {
        if (this.#isOutdated || !(yield* this.#compactNext(groups, this.#filter))) return "interrupted";
      }
      return "done";
    } catch (error) {
      if (error instanceof Stopped) return "interrupted";
      if (!(error instanceof Corruption)) throw error;
      const message =
        `${error.message}. Compaction waits until these records are repaired or given up; see "sluice doctor"`;
      log.context.report({ kind: "uncleanable", log: log.name, message });
      log.repair.noteCorruption(error.message, error.offset);
      return "damaged";
    } finally {
      this.#map.release();
    }
  }

  /**
   * Returns whether the expired tombstones or transaction marker of `batch` may be removed, and if so records the
   * removal in the log's state. They stay until the other replicas are compacted far enough, or `replicaWaitMs` has
   * passed since the delete horizon. `elsewhere` is the offset up to which all other replicas are compacted.
   */
  #releaseDeletions(
    batch: BatchView,
    { overdueMs, elsewhere }: { overdueMs: number; elsewhere: number },
  ): boolean {
    const log = this.#log;
    // A marker is removed only after the records of its transaction, which much later records may have replaced. So the
    // other replicas must be compacted as far as this log.
    const needed = Math.max(batch.nextOffset, batch.isControl ? log.compaction.compactedTo : 0);
    const { replicaWaitMs = Infinity } = this.#options;
    return (needed <= elsewhere || overdueMs >= replicaWaitMs) && log.cleaning.releaseDeletions(needed);
  }

  /** Reads the keys of the dirty records into the map, until it is full. */
  *#mapDirtyKeys(): Steps<void> {
    const { segments } = this.#log;
    const { firstDirtyOffset, firstUncleanableOffset } = this.#plan;
    for (const segment of segments.list.slice(segments.indexOf(firstDirtyOffset))) {
      if (segment.baseOffset >= firstUncleanableOffset) break;
      // Reads from the segment's start. A wrong offset index could hide a tombstone, and its key would come back.
      const reader = new OrderedBatches(this.#log, segment, { from: 0, windowBytes: this.#bufferBytes });
      while (yield* this.#fill(reader)) {
        while (reader.next()) {
          yield;
          if (!(yield* this.#putBatch(reader.batch))) return;
        }
      }
      this.#throwIfCorrupt(segment, reader);
    }
    this.#map.latestOffset = firstUncleanableOffset - 1;
  }

  /**
   * Adds the keys of a batch to the map. Returns false if mapping must stop: the map is full, or the outcome of the
   * batch's transaction is not yet known.
   */
  *#putBatch(batch: BatchView): Steps<boolean> {
    const { firstDirtyOffset } = this.#plan;
    // Skips control batches, empty batches, and batches that are already compacted.
    // An empty batch is skipped before the transaction lookup below. Its transaction may look undecided forever,
    // because compaction in earlier releases could remove the marker.
    if (batch.lastOffset < firstDirtyOffset || batch.isControl || batch.recordsCount === 0) return true;
    if (batch.isTransactional) {
      this.#outcomes ??= new TxnOutcomes(this.#log, firstDirtyOffset, this.#options.quota);
      if (!(yield* this.#outcomes.findMarker(batch))) {
        this.#map.latestOffset = Math.max(batch.baseOffset, firstDirtyOffset) - 1;
        return false;
      }
      if (this.#outcomes.isAborted(batch)) return true;
    }
    try {
      const payload = yield* outcomeOf(payloadOf(batch, { loop: this.#log.context, what: COMPACTION }));
      const cursor = new RecordCursor(batch, { payload });
      for (;;) {
        const left = this.#putRecords(cursor);
        if (left !== "more") return left === "none";
        yield;
      }
    } catch (error) {
      // The producer sent records that cannot be decoded; this is not disk corruption. The batch stays in the log. Its
      // keys are not added to the map, so earlier records with the same keys stay too.
      if (!(error instanceof DecodeError)) throw error;
      return true;
    }
  }

  #putRecords(cursor: RecordCursor): "more" | "none" | "no room" {
    const map = this.#map;
    const { firstDirtyOffset } = this.#plan;
    for (let count = RECORDS_AT_ONCE; count > 0; count--) {
      if (!cursor.next()) return "none";
      if (cursor.offset < firstDirtyOffset || !cursor.hasKey) continue;
      if (!map.put(cursor.payload, cursor.keyAt, cursor.keyEnd, cursor.offset)) return "no room";
    }
    return "more";
  }

  *#fill(reader: OrderedBatches): Steps<boolean> {
    const { quota } = this.#options;
    const before = reader.bytesRead;
    for (let waitMs; (waitMs = quota?.waitMs ?? 0) > 0;) yield this.#log.context.timers.sleep(waitMs);
    const isMore = yield* waitFor(reader.fill());
    const bytes = reader.bytesRead - before;
    this.#bytesRead += bytes;
    quota?.record(bytes);
    yield;
    return isMore;
  }

  #throwIfCorrupt(segment: Segment, { fault }: OrderedBatches): void {
    if (fault === null) return;
    if (segment.deleted || this.#isOutdated) throw new Stopped("the segment is being removed or truncated");
    const path = segment.path(LOG_SUFFIX);
    throw new Corruption(
      `cannot compact ${this.#log.name}: ${path} has an invalid batch (${fault})`,
      segment.baseOffset,
    );
  }

  /**
   * Takes the next group, and further ones while little remains of them. Copies their retained records into new
   * segments, usually one, which replace them. Returns false if the log was truncated or closed meanwhile.
   */
  *#compactNext(groups: Segment[][], filter: BatchFilter): Steps<boolean> {
    const { quota, maxSegmentBytes = MAX_SEGMENT_BYTES } = this.#options;
    const copied = groups.pop()!;
    const { baseOffset } = copied[0]!;
    const writer = new SegmentWriter(this.#log, {
      baseOffset,
      maxSegmentBytes,
      bufferBytes: this.#bufferBytes,
      quota,
    });
    try {
      if (copied.length > 1) yield* writer.begin(null);
      yield* this.#copyGroup(copied, writer, filter);
      while (!writer.isUnchanged && groups.length > 0) {
        if (this.#isOutdated) return false;
        const progress = { copied, outputBytes: writer.sizeBytes, dirtyBytes: this.#plan.dirtyBytes };
        if (!joinsOutput(this.#log, groups.at(-1)!, progress)) break;
        copied.push(...groups.at(-1)!);
        yield* this.#copyGroup(groups.pop()!, writer, filter);
      }
      const bytesBefore = totalBytes(copied);
      this.#bytesWritten += writer.bytesWritten;
      if (!writer.isUnchanged) {
        writer.finish();
        yield this.#log.cleaning.beforeCompacting(this.#map.latestOffset + 1);
        // The swap notices only truncations that begin after this point.
        if (this.#isOutdated) return false;
        if (!(yield* waitFor(swapSegments(this.#log, copied, writer.segments)))) return false;
      }
      this.#bytesBefore += bytesBefore;
      this.#bytesAfter += writer.isUnchanged ? bytesBefore : totalBytes(writer.segments);
      return true;
    } finally {
      yield* writer.close();
    }
  }

  /**
   * Returns true if a batch is the first of its leader epoch, but not the first of the log. The method remembers the
   * previous epoch, so call it once for each batch, in order.
   */
  #beginsEpoch({ baseOffset, partitionLeaderEpoch }: BatchView): boolean {
    if (partitionLeaderEpoch === this.#copiedEpoch) return false;
    this.#copiedEpoch = partitionLeaderEpoch;
    const { epochs, logStartOffset } = this.#log;
    return baseOffset > logStartOffset &&
      epochs.entries.some(({ startOffset }) => startOffset === baseOffset);
  }

  /**
   * Keeps a placeholder (an empty batch in place of lost records), because other replicas learn of the loss from it.
   * Adds the mark that distinguishes it from a batch emptied by compaction. Returns null if no loss is recorded there.
   */
  #keptPlaceholder(batch: BatchView): BatchView | null {
    const range = { from: batch.baseOffset, to: batch.nextOffset };
    if (!this.#log.integrity.hasGivenUp(range)) return null;
    if (isPlaceholder(batch, { needsMark: true })) return batch;
    return new BatchView(placeholderFor(range, batch.partitionLeaderEpoch));
  }

  *#copyGroup(group: readonly Segment[], writer: SegmentWriter, filter: BatchFilter): Steps<void> {
    for (const segment of group) {
      yield* this.#copySegment(segment, writer, { filter, isLast: segment === group.at(-1) });
    }
  }

  *#copySegment(
    segment: Segment,
    writer: SegmentWriter,
    { filter, isLast }: { readonly filter: BatchFilter; readonly isLast: boolean },
  ): Steps<void> {
    const reader = new OrderedBatches(this.#log, segment, { from: 0, windowBytes: this.#bufferBytes });
    while (yield* this.#fill(reader)) {
      while (reader.next()) {
        // Yields after each call to the filter, because a call can take long for a large batch.
        const { batch } = reader;
        yield;
        yield* outcomeOf(filter.begin(batch));
        while (filter.walk(RECORDS_AT_ONCE)) yield;
        let kept = yield* outcomeOf(filter.finish());
        yield;
        if (isPlaceholder(batch)) kept ??= this.#keptPlaceholder(batch);
        if (this.#beginsEpoch(batch)) kept ??= BatchFilter.placeOf(batch);
        if (isLast && reader.isLast) kept ??= BatchFilter.placeOf(batch);
        if (writer.isUnchanged && (kept !== batch || !writer.fits(batch))) yield* writer.begin(segment);
        if (kept !== null) {
          assertSamePlace(batch, kept);
          writer.add(kept);
        }
        if (batch.isControl && kept !== null && kept.recordsCount > 0) keepAbortedTxn(segment, writer, batch);
        yield writer.room();
      }
    }
    this.#throwIfCorrupt(segment, reader);
  }
}

/** Replicas and producers identify a batch by these fields. A message of magic 0 or 1 gets a new header. */
function assertSamePlace(batch: BatchView, kept: BatchView): void {
  if (kept === batch || batch.isMessage) return;
  assert(
    kept.baseOffset === batch.baseOffset && kept.lastOffset === batch.lastOffset,
    "compaction keeps the offset range of a batch",
  );
  assert(
    kept.partitionLeaderEpoch === batch.partitionLeaderEpoch,
    "compaction keeps the leader epoch of a batch",
  );
}

/**
 * If `marker` is an abort marker, copies its entry in the aborted-transaction index to the new segment. The entry is
 * needed as long as the marker exists. Without the entry, consumers would see a transaction that never ends.
 */
function keepAbortedTxn(segment: Segment, writer: SegmentWriter, marker: BatchView): void {
  const { abortedTxns } = segment;
  if (abortedTxns === null || abortedTxns.count === 0) return;
  const at = abortedTxns.ceiling(marker.baseOffset);
  if (at === abortedTxns.count) return;
  const entry = abortedTxns.at(at);
  if (entry.lastOffset === marker.baseOffset) writer.abortedTxns.append(entry);
}
