/**
 * The segments of a log, in ascending order; the last one is active. This class also loads or rebuilds their indexes on
 * demand, and deletes the files of removed segments after a delay.
 */

import { assert } from "../../../common/core/assert.ts";
import { runSteps } from "../../../common/core/work/runner.ts";
import { partitionPoint } from "../../../common/core/collections/lists.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import type { Timer } from "../../../common/platform/platform.ts";
import { DELETED_SUFFIX, LOG_SUFFIX } from "../files/file_names.ts";
import { PIECE_BYTES, shrinkGradually } from "../retention/gradual_removal.ts";
import type { LogContext } from "../log_context.ts";
import { baseName } from "../files/paths.ts";
import { removeSnapshots } from "../producers/producer_replay.ts";
import { ABORTED_LAST, Segment, type SegmentIndexes, totalBytes } from "./segment.ts";
import { rebuildIndexes } from "./index_rebuild.ts";
import { MAX_SEGMENT_BYTES } from "./offset_index.ts";

/** The maximum number of segments that are removed in one step. Other work can run between two steps. */
export const REMOVED_AT_ONCE = 32;
const SUPERSEDED_CHECK_MS = 1_000;

/** The view of a log's segments for code outside the log. It allows only reading segments and loading their indexes. */
export type SegmentList = Omit<
  LogSegments,
  | "onWritten"
  | "begin"
  | "restartAt"
  | "cutActive"
  | "remove"
  | "replace"
  | "split"
  | "removeBefore"
  | "close"
  | "beforeRemoval"
>;

export class LogSegments {
  readonly directory: string;
  /** Called before the files of removed segments are deleted, to record the removal durably. Throws DiskError. */
  beforeRemoval: (removed: readonly Segment[]) => Promise<void> = () => Promise.resolve();
  readonly #context: LogContext;
  #list: Segment[];
  #sizeBytes = 0;
  /** Running index builds, so that concurrent readers share one. */
  readonly #building = new Map<Segment, Promise<SegmentIndexes>>();
  /** Segments whose files are still to be removed. */
  readonly #removed = new Set<Segment>();
  readonly #superseded = new Set<Segment>();
  /**
   * Maps a base offset to the most recently removed segment with that base offset. Two removed segments with the same
   * base offset have the same `.deleted` file names, and the files belong to the segment in this map.
   */
  readonly #lastRemoved = new Map<number, Segment>();
  /**
   * The offset of the producer snapshot that belongs to the most recently removed segment. It may still be the newest
   * snapshot, so it is kept until the next segment is removed.
   */
  #lastSnapshot: number[] = [];
  /** A promise chain that runs file deletions one after the other. */
  #removal: Promise<void> = Promise.resolve();
  readonly #removalTimers = new Set<Timer>();

  constructor(context: LogContext, directory: string, segments: readonly Segment[]) {
    this.#context = context;
    this.directory = directory;
    this.#list = [...segments];
    assert(segments.length > 0, "a log has an active segment");
    for (const [index, segment] of segments.entries()) {
      const next = segments[index + 1];
      // Two foreign file names, such as `5.log` and `05.log`, can have the same base offset.
      assert(segment.baseOffset <= (next?.baseOffset ?? Infinity), "a log opens with its segments in order");
      assert(segment.sealed === (next !== undefined), "a log opens with all segments sealed but the last");
      assert(segment.abortedTxns !== null, "a log opens with the aborted transactions of every segment");
      this.#sizeBytes += segment.sizeBytes;
    }
    assert(this.active.indexes !== null, "a log opens with the indexes of its active segment in memory");
  }

  /** The segments, oldest first. */
  get list(): readonly Segment[] {
    return this.#list;
  }
  get count(): number {
    return this.#list.length;
  }
  /** The number of segments whose files are still to be removed. */
  get removedCount(): number {
    return this.#removed.size;
  }
  /** The size of those segments. */
  get removedBytes(): number {
    return totalBytes(this.#removed);
  }
  /** The active segment, which receives the appends. */
  get active(): Segment {
    return this.#list[this.#list.length - 1]!;
  }
  get first(): Segment {
    return this.#list[0]!;
  }
  /** The size of all segments in bytes, without their indexes. */
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** Notes that the active segment has grown. */
  onWritten(bytes: number): void {
    assert(this.active.sizeBytes <= MAX_SEGMENT_BYTES, "a segment rolls before its positions overflow");
    this.#sizeBytes += bytes;
    this.#context.activity.writtenBytes += bytes;
  }

  /** Returns the list index of the last segment that begins at or before `offset`, or 0 if there is none. */
  indexOf(offset: number): number {
    const begun = partitionPoint(this.#list.length, (index) => this.#list[index]!.baseOffset <= offset);
    return Math.max(0, begun - 1);
  }

  /** Returns the segment that follows `segment`, or undefined. It also works if `segment` was removed from the log. */
  after(segment: Segment): Segment | undefined {
    const at = this.indexOf(segment.baseOffset);
    const found = this.#list[at];
    return found !== undefined && found.baseOffset > segment.baseOffset ? found : this.#list[at + 1];
  }

  /** Creates an empty segment and its file, and makes it the active one. Throws DiskError; then nothing has changed. */
  begin(baseOffset: number): Segment {
    assert(baseOffset > this.active.baseOffset, "segments ascend");
    const segment = createSegment(this.#context, this.directory, baseOffset);
    this.#list.push(segment);
    return segment;
  }

  /**
   * Replaces all segments with an empty one, in one step, so that the log always has a segment. The caller creates
   * its file. Throws DiskError.
   */
  restartAt(baseOffset: number, delayMs: number): void {
    // From the last to the first, so that the remaining segments never have a gap.
    this.remove(this.#list.toReversed(), delayMs);
    this.#list.push(emptySegment(this.#context, this.directory, baseOffset));
  }

  /**
   * Returns the indexes of `segment`, and loads or builds them if necessary. Throws DiskError.
   *
   * Use the returned object instead of `segment.indexes`, because that field may be cleared at any time to free memory.
   */
  async ensureIndexes(segment: Segment, indexIntervalBytes: number): Promise<SegmentIndexes> {
    const building = this.#building.get(segment);
    if (building !== undefined) return await building;
    if (segment.indexes !== null || segment.loadIndexes()) return segment.indexes!;
    return await this.rebuildIndexes(segment, indexIntervalBytes);
  }

  /** Resolves when the indexes of `segment` are built; its largest timestamp is unknown until then. */
  async whenBuilt(segment: Segment): Promise<void> {
    await this.#building.get(segment);
  }

  /**
   * Builds missing or invalid indexes of `segment` from its batches. Reports the rebuild to the operator unless
   * `isExpected` is set. Throws DiskError.
   */
  async rebuildIndexes(
    segment: Segment,
    indexIntervalBytes: number,
    { isExpected = false } = {},
  ): Promise<SegmentIndexes> {
    const building = this.#building.get(segment);
    if (building !== undefined) return await building;
    const mine = this.#build(segment, indexIntervalBytes, isExpected).finally(() =>
      this.#building.delete(segment)
    );
    this.#building.set(segment, mine);
    return await mine;
  }

  async #build(segment: Segment, indexIntervalBytes: number, isExpected: boolean): Promise<SegmentIndexes> {
    segment.pins++;
    try {
      const steps = rebuildIndexes(segment, indexIntervalBytes, this.after(segment)?.baseOffset);
      await runSteps(steps, { loop: this.#context, what: "log: indexes" });
      const indexes = segment.indexes!;
      const message = `rebuilt the indexes of ${segment.path(LOG_SUFFIX)}`;
      if (!isExpected) this.#context.report({ kind: "rebuilt", log: baseName(this.directory), message });
      segment.indexesBuilt = !segment.sealed || segment.deleted || await trySaveIndexes(segment);
      return indexes;
    } catch (error) {
      // Drops the partly built indexes, because they may lack the newest records.
      segment.indexes = null;
      segment.maxTimestamp = NaN;
      throw error;
    } finally {
      segment.pins--;
    }
  }

  /** Truncates the active segment's file. Throws DiskError. */
  cutActive(sizeBytes: number): void {
    this.#sizeBytes -= this.active.sizeBytes - sizeBytes;
    this.active.truncate(sizeBytes);
  }

  /**
   * Removes segments from the log: their files are renamed at once and deleted after `delayMs`, so that current reads
   * can end. Throws DiskError.
   */
  remove(segments: readonly Segment[], delayMs: number): void {
    const gone = new Set<Segment>();
    try {
      for (const segment of segments) {
        segment.rename(DELETED_SUFFIX, ABORTED_LAST);
        gone.add(segment);
        this.#sizeBytes -= segment.sizeBytes;
      }
    } finally {
      this.#list = this.#list.filter((segment) => !gone.has(segment));
    }
    this.#assertSize();
    this.#removeLater(segments, delayMs);
  }

  /** Retention deletes by the total size, which is maintained incrementally. */
  #assertSize(): void {
    assert(this.#sizeBytes === totalBytes(this.#list), "the size of a log is the sum of its segments");
  }

  /** Removes the files of segments that are not part of the log any more. */
  #removeLater(segments: readonly Segment[], delayMs: number): void {
    if (segments.length === 0) return;
    for (const segment of segments) {
      this.#removed.add(segment);
      this.#lastRemoved.set(segment.baseOffset, segment);
    }
    const timer = this.#context.timers.after(delayMs, () => {
      this.#removalTimers.delete(timer);
      this.#removal = this.#removal.then(() => this.#removeFiles(segments));
    });
    this.#removalTimers.add(timer);
  }

  /** Deletes the files of the removed segment at `baseOffset` without the rest of their delay. */
  deleteNow(baseOffset: number): Promise<void> {
    const segment = this.#lastRemoved.get(baseOffset);
    if (segment !== undefined) this.#removal = this.#removal.then(() => this.#removeFiles([segment]));
    return this.#removal;
  }

  async #removeFiles(segments: readonly Segment[]): Promise<void> {
    if (!await this.#tryPersistRemoval(segments)) return;
    for (const segment of segments) {
      // Returns true if the `.deleted` files still belong to this segment. A newer segment with the same base offset
      // uses the same file names when it is removed. The files then belong to the newer segment, which may still have
      // readers.
      const ownsFiles = () => this.#lastRemoved.get(segment.baseOffset) === segment;
      try {
        if (segment.sizeBytes > PIECE_BYTES && ownsFiles()) {
          await shrinkGradually(this.#context, segment.path(LOG_SUFFIX), ownsFiles);
        }
        segment.close();
        this.#removed.delete(segment);
        if (!ownsFiles()) continue;
        this.#lastRemoved.delete(segment.baseOffset);
        await segment.removeFilesAside();
      } catch (error) {
        // Files that cannot be removed now are removed when the log is next opened.
        if (!(error instanceof DiskError)) throw error;
      }
    }
  }

  async #tryPersistRemoval(segments: readonly Segment[]): Promise<boolean> {
    try {
      await this.beforeRemoval(segments);
      // Makes the renames durable before any file is deleted. Otherwise a power cut could leave a partly deleted file
      // under its old name, and recovery would truncate the log at that file.
      if (segments.some(({ sizeBytes }) => sizeBytes > PIECE_BYTES)) {
        await this.#context.disk.syncDirectory(this.directory);
      }
      return true;
    } catch (error) {
      // Files that cannot be removed now are removed when the log is next opened.
      if (!(error instanceof DiskError)) throw error;
      return false;
    }
  }

  /**
   * Replaces some adjacent segments with compacted segments whose files are named `.swap`. The files of the old
   * segments are renamed to mark them as removed. Throws DiskError; then nothing has changed.
   */
  replace(old: readonly Segment[], compacted: readonly Segment[], delayMs: number): void {
    const at = this.#list.indexOf(old[0]!);
    assert(at >= 0 && this.#list[at + old.length - 1] === old.at(-1), "segments are replaced where they are");
    assert(old.at(-1) !== this.active, "the active segment is never replaced");
    assert(compacted[0]!.baseOffset === old[0]!.baseOffset, "a replacement begins where its originals begin");
    assert(compacted.every(({ sealed }) => sealed), "a replacement is complete before it enters the log");
    const marked: Segment[] = [];
    try {
      for (const segment of old) {
        segment.rename(DELETED_SUFFIX);
        marked.push(segment);
      }
    } catch (error) {
      for (const segment of marked) segment.rename("");
      throw error;
    }
    this.#list = [...this.#list.slice(0, at), ...compacted, ...this.#list.slice(at + old.length)];
    this.#sizeBytes += totalBytes(compacted) - totalBytes(old);
    this.#assertSize();
    this.#removeLater(old, delayMs);
  }

  /** Replaces the first segment with `head`, which has its files, and `piece`, which has its last batches. */
  split(old: Segment, head: Segment, piece: Segment): void {
    assert(
      old === this.first && old.sizeBytes === head.sizeBytes + piece.sizeBytes,
      "a split keeps all batches",
    );
    assert(old !== this.active, "the active segment is never split");
    assert(head.sealed && piece.sealed, "both parts of a split are complete before they enter the log");
    old.supersede();
    this.#list = [head, piece, ...this.#list.slice(1)];
    this.#superseded.add(old);
    this.#closeSuperseded();
  }

  /** Closes the files of superseded segments as soon as no read uses them. */
  #closeSuperseded(): void {
    for (const segment of this.#superseded) {
      if (segment.pins > 0) continue;
      segment.close();
      this.#superseded.delete(segment);
    }
    if (this.#superseded.size === 0) return;
    const timer = this.#context.timers.after(SUPERSEDED_CHECK_MS, () => {
      this.#removalTimers.delete(timer);
      this.#closeSuperseded();
    });
    this.#removalTimers.add(timer);
  }

  /**
   * Removes the segments that end at or before `offset()`, and their producer snapshots. Throws DiskError.
   *
   * Yields regularly, because there may be thousands of segments, and each needs several disk calls.
   */
  *removeBefore(offset: () => number, delayMs: number): Generator<void> {
    for (let gone = this.#firstBefore(offset()); gone.length > 0; gone = this.#firstBefore(offset())) {
      this.remove(gone, delayMs);
      assert(this.first.baseOffset <= offset(), "no record at or above the log start offset is removed");
      const snapshots = [...this.#lastSnapshot, ...gone.map(({ baseOffset }) => baseOffset)];
      this.#lastSnapshot = snapshots.splice(-1);
      removeSnapshots(this.#context, this.directory, snapshots);
      yield;
    }
  }

  /** Returns the oldest segments that end at or before `offset`, at most `REMOVED_AT_ONCE` of them. */
  #firstBefore(offset: number): Segment[] {
    let count = 0;
    while (
      count < REMOVED_AT_ONCE && count + 1 < this.#list.length && this.#list[count + 1]!.baseOffset <= offset
    ) {
      count++;
    }
    return this.#list.slice(0, count);
  }

  /** Closes the files that no operation uses. Each is opened again on its next use. */
  closeIdleFiles(): void {
    for (const segment of [...this.#list, ...this.#removed]) if (segment.pins === 0) segment.giveUp();
  }

  /** Closes all files. The files of removed segments are deleted when the log is next opened. */
  close(): void {
    for (const segment of this.#list) segment.close();
    for (const segment of [...this.#removed, ...this.#superseded]) segment.close();
    // A timer would keep the process alive. The files are removed when the log is next opened.
    for (const timer of this.#removalTimers) timer.cancel();
    this.#removalTimers.clear();
    this.#removed.clear();
    this.#lastRemoved.clear();
  }
}

/**
 * Saves newly built indexes. Returns false if the disk is full; the indexes then stay in memory only, and are rebuilt
 * after eviction. Throws DiskError.
 */
export async function trySaveIndexes(segment: Segment): Promise<boolean> {
  try {
    await segment.replaceIndexes();
    return true;
  } catch (error) {
    if (error instanceof DiskError && error.isTransient) return false;
    throw error;
  }
}

/** Creates an empty segment and its file. Throws DiskError. */
export function createSegment(context: LogContext, directory: string, baseOffset: number): Segment {
  const segment = emptySegment(context, directory, baseOffset);
  segment.createFile();
  return segment;
}

function emptySegment(context: LogContext, directory: string, baseOffset: number): Segment {
  const segment = new Segment(
    { ...context, directory },
    { baseOffset, sizeBytes: 0, createdMs: context.clock.monotonicMs() },
  );
  segment.resetIndexes();
  return segment;
}
