/**
 * Removes deleted records from the disk when the log starts inside a segment. A file cannot lose its beginning, so the
 * kept batches are copied into new segments, and the old one is removed as any other.
 *
 * A split must not make the disk fuller. A node runs one at a time, and deletes the old file before the next begins.
 * The batches move in pieces that fit beside the disk's reserve, from the last to the first, and the old file shrinks
 * after each piece. Until it is removed, that file may overlap the next segment: a marker file says so, and
 * {@link finishSplit} cuts the overlap when the log is opened.
 */

import { assert } from "../../../common/core/assert.ts";
import { runSteps, type Work } from "../../../common/core/work/runner.ts";
import { type Steps, waitFor } from "../../../common/core/work/steps.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import { OrderedBatches } from "../compaction/ordered_batches.ts";
import { SegmentWriter } from "../compaction/segment_writer.ts";
import { LOG_SUFFIX, offsetOfName, offsetPath, SPLIT_MARKER } from "../files/file_names.ts";
import { join } from "../files/paths.ts";
import type { LogContext } from "../log_context.ts";
import type { PartitionLog } from "../partition_log.ts";
import { type Boundary, lastBoundary } from "../segments/segment_scan.ts";
import { rebuildIndexes, resumeSegment } from "../segments/index_rebuild.ts";
import { trySaveIndexes } from "../segments/log_segments.ts";
import { OffsetIndex } from "../segments/offset_index.ts";
import { Segment } from "../segments/segment.ts";
import { TimeIndex } from "../segments/time_index.ts";
import { TxnIndex } from "../segments/txn_index.ts";
import { PIECE_BYTES } from "./gradual_removal.ts";
import { retentionRollBytes, retentionRollMs, SEGMENTS_PER_LIMIT } from "./segment_limits.ts";

/** A split that copies at most this many bytes starts at once, however little space it frees. */
const SMALL_COPY_BYTES = 64 * 1024 * 1024;
/** A larger split is delayed by this long, unless it frees enough space (see {@link isWorthSplitting}). */
const MAX_WAIT_MS = 3_600_000;
const BUFFER_BYTES = 1024 * 1024;
/** How long the responses that are being sent from the old file may delay its removal. Their clients then retry. */
const READERS_WAIT_MS = 1_000;
const READERS_CHECK_MS = 10;

/** For each segment that awaits a split, the monotonic time at which the log start offset was first found inside it. */
const waitingSinceMs = new WeakMap<Segment, number>();
/** The log start offset at the last call of {@link requestSplit}. */
const requestedTo = new WeakMap<PartitionLog, number>();

/** Whether `bytes` are enough of a log to justify copying the rest of their segment. */
export function isWorthSplitting(log: PartitionLog, bytes: number): boolean {
  return bytes >= Math.max(BUFFER_BYTES, log.sizeBytes / SEGMENTS_PER_LIMIT);
}

/** Makes the records before the log start offset leave the disk without waiting for the rest of their segment. */
export function requestSplit(log: PartitionLog): void {
  requestedTo.set(log, log.logStartOffset);
}

interface SplitOptions {
  /** Whether the split is due however little it frees. */
  readonly isUrgent: boolean;
  readonly deleteDelayMs: number;
  /** Whether retention soon deletes all of a segment in which the log starts at `start`. */
  readonly goesWhole: (segment: Segment, start: Boundary) => Steps<boolean>;
}

/** Frees the space of the batches below the log start offset in the first segment, if that is due. Throws DiskError. */
export async function splitAtStart(log: PartitionLog, options: SplitOptions): Promise<void> {
  const { context: { expiry: { splits } }, segments } = log;
  if (log.logStartOffset <= segments.list[segments.indexOf(log.logStartOffset)]!.baseOffset) return;
  await log.rewrite(async () => {
    await log.removeDeletedSegments(options.deleteDelayMs);
    const { first } = segments;
    const { truncations } = log;
    const start = maySplit(log) ? await runSteps(dueStart(log, first, options), workOf(log)) : null;
    if (start === null) return;
    await splits.runs.run(async () => {
      if (log.truncations !== truncations) return;
      splits.borrowed = { directory: log.directory, bytes: 0 };
      try {
        await split(log, first, start);
      } finally {
        splits.borrowed.bytes = 0;
      }
    });
  });
}

function workOf(log: PartitionLog): Work {
  return { loop: log.context, what: "log: split a segment" };
}

/** Returns where `first` is to be split now, or null. */
function* dueStart(log: PartitionLog, first: Segment, options: SplitOptions): Steps<Boundary | null> {
  const { clock, disk } = log.context;
  const start = yield* startIn(log, first);
  if (start === null || start.position === first.sizeBytes) return start;
  // A file that has another name, such as an operator's hard-linked copy, keeps its bytes, so a copy frees nothing.
  if (first.deleted || disk.hasOtherName?.(first.path(LOG_SUFFIX)) === true) return null;
  const isRequested = (requestedTo.get(log) ?? 0) > first.baseOffset;
  if (!isRequested && (yield* options.goesWhole(first, start))) return null;
  if (!waitingSinceMs.has(first)) waitingSinceMs.set(first, clock.monotonicMs());
  const isDue = options.isUrgent || first.sizeBytes - start.position <= SMALL_COPY_BYTES ||
    isWorthSplitting(log, start.position) ||
    clock.monotonicMs() - waitingSinceMs.get(first)! >= MAX_WAIT_MS;
  return isDue ? start : null;
}

async function split(log: PartitionLog, first: Segment, start: Boundary): Promise<void> {
  const { context: { disk }, segments, directory } = log;
  if (!maySplit(log) || first === log.active && !log.tryRoll()) return;
  await log.cleaning.settle();
  if (
    !maySplit(log) || first.deleted || log.endOf(first) > Math.min(log.highWatermark, log.recoveryPoint)
  ) return;
  assert(start.offset <= log.logStartOffset, "a split drops only batches below the log start offset");
  if (start.position < first.sizeBytes) {
    disk.open(join(directory, SPLIT_MARKER), { create: true }).close();
    await disk.syncDirectory(directory);
    if (!await runSteps(moveBatches(log, first, start), workOf(log))) return;
  }
  await log.removeDeletedSegments();
  if (log.isBusy || segments.first.baseOffset === first.baseOffset) return;
  await disk.syncDirectory(directory);
  if (log.closed) return;
  disk.remove(join(directory, SPLIT_MARKER));
  await segments.deleteNow(first.baseOffset);
}

/** False for a log that is tiered, corrupt, or moving to another disk, because other work uses its segments. */
function maySplit(log: PartitionLog): boolean {
  const { integrity, segments } = log;
  return !log.isBusy && log.config.tier === null && log.future === null && !log.isShort &&
    integrity.stale === null && integrity.ranges.every(({ from }) => from >= log.endOf(segments.first));
}

/** The end of the last batch of `segment` that is entirely deleted; null if there is none. */
function* startIn(log: PartitionLog, segment: Segment): Steps<Boundary | null> {
  const { logStartOffset } = log;
  const { offsets } = yield* waitFor(log.segments.ensureIndexes(segment, log.config.indexIntervalBytes));
  const from = offsets.positionFor(logStartOffset - 1);
  return yield* lastBoundary(segment, from, ({ nextOffset }) => nextOffset <= logStartOffset);
}

/** Moves the batches from `start` on into new segments. Returns false if it had to stop before that was done. */
function* moveBatches(log: PartitionLog, whole: Segment, start: Boundary): Steps<boolean> {
  const { disk, timers, expiry: { splits: { borrowed } } } = log.context;
  for (let segment = whole;;) {
    const target = segment.sizeBytes - pieceBytesOf(log);
    const found = target <= start.position ? start : yield* boundaryNear(log, segment, target);
    const boundary = found !== null && found.position > start.position ? found : start;
    const head = yield* movePiece(log, segment, boundary);
    if (head === null) return false;
    for (let ms = 0; segment.pins > 0 && ms < READERS_WAIT_MS; ms += READERS_CHECK_MS) {
      yield timers.sleep(READERS_CHECK_MS);
    }
    if (boundary === start) return true;
    segment = head;
    if (disk.hasOtherName?.(head.path(LOG_SUFFIX)) === true) continue;
    const fileBytes = Math.ceil(head.sizeBytes / PIECE_BYTES) * PIECE_BYTES;
    yield log.cleaning.holdOffCuts(async () => {
      if (log.isBusy || head.deleted || head === log.active || head.file().size <= fileBytes) return;
      await head.withFile((file) => file.shrink(fileBytes));
      borrowed.bytes = fileBytes - head.sizeBytes;
    });
  }
}

/**
 * The size of the next piece. It takes at most half of the free space beyond the reserve. Only a disk that has reached
 * its reserve lends a part of it, because a trim is how such a disk gets free space again.
 */
function pieceBytesOf(log: PartitionLog): number {
  const { context: { disk, expiry: { splits } }, config } = log;
  const { totalBytes, freeBytes } = disk.space(log.directory);
  const roomBytes = freeBytes - splits.reserveOf(totalBytes);
  // Retention can later delete the pieces one by one, and need not copy their batches again.
  const expiringBytes = retentionRollMs(config) === Infinity
    ? Infinity
    : Math.max(BUFFER_BYTES, log.sizeBytes / SEGMENTS_PER_LIMIT);
  return Math.min(
    freeBytes / 4,
    roomBytes < PIECE_BYTES ? Infinity : roomBytes / 2,
    Math.max(BUFFER_BYTES, retentionRollBytes(config)),
    log.segmentBytesLimit,
    expiringBytes,
  );
}

/** The last boundary at or before the file position `target`. */
function* boundaryNear(log: PartitionLog, segment: Segment, target: number): Steps<Boundary | null> {
  const { offsets } = yield* waitFor(log.segments.ensureIndexes(segment, log.config.indexIntervalBytes));
  const entry = offsets.floorPosition(target) - 1;
  const from = entry < 0 ? 0 : offsets.positionAt(entry);
  const last = Math.min(target, segment.sizeBytes - 1);
  return yield* lastBoundary(segment, from, ({ sizeBytes }, position) => position + sizeBytes <= last);
}

/** Moves the batches after `boundary` into a new segment. Returns what is left of `segment`; null if nothing moved. */
function* movePiece(log: PartitionLog, segment: Segment, boundary: Boundary): Steps<Segment | null> {
  const { truncations } = log;
  const isOutdated = () => !maySplit(log) || log.truncations !== truncations || segment.deleted;
  if (isOutdated() || segment === log.active) return null;
  const options = { maxSegmentBytes: Infinity, bufferBytes: BUFFER_BYTES, quota: undefined };
  const writer = new SegmentWriter(log, { ...options, baseOffset: boundary.offset });
  const [piece] = writer.segments as [Segment];
  let head: Segment | null = null;
  try {
    yield* writer.begin(null);
    const batches = new OrderedBatches(log, segment, {
      from: boundary.position,
      fromOffset: boundary.offset,
      windowBytes: BUFFER_BYTES,
    });
    while (!batches.isLast && batches.fault === null && (yield* waitFor(batches.fill()))) {
      if (isOutdated()) return null;
      while (batches.next()) {
        log.context.expiry.splits.borrowed.bytes += batches.batch.sizeBytes;
        writer.add(batches.batch);
      }
      yield writer.room();
    }
    if (isOutdated()) return null;
    if (batches.fault !== null) {
      log.repair.noteCorruption(`retention found ${batches.fault}`, segment.baseOffset);
      return null;
    }
    for (const entry of segment.abortedTxns!.entries) {
      if (entry.lastOffset >= boundary.offset) writer.abortedTxns.append(entry);
    }
    writer.finish();
    yield piece.drained();
    yield piece.sync();
    yield piece.saveIndexes({ sync: true });
    head = yield* headOf(log, segment, boundary);
    if (head === null) return null;
    const shortened = head;
    const isMoved = yield* waitFor(log.cleaning.holdOffCuts(async () => {
      if (isOutdated()) return false;
      assert(piece.isSynced, "moved batches are durable before their old file may shrink");
      piece.rename("");
      log.cleaning.splitSegment(segment, shortened, piece);
      await saveSplit(log, shortened);
      return true;
    }));
    return isMoved ? head : null;
  } finally {
    if (head !== null) head.indexPins--;
    if (head !== null && !segment.deleted) head.close();
    yield* writer.close();
  }
}

/**
 * Returns a segment with the file of `segment` that ends at `boundary`, or null if that file was removed meanwhile. Its
 * indexes are pinned.
 */
function* headOf(log: PartitionLog, segment: Segment, boundary: Boundary): Steps<Segment | null> {
  const { baseOffset, sizeBytes, createdMs, firstTimestamp, abortedTxns } = segment;
  const { offsets, times } = yield* waitFor(
    log.segments.ensureIndexes(segment, log.config.indexIntervalBytes),
  );
  const head = new Segment(
    { ...log.context, directory: log.directory },
    { baseOffset, sizeBytes: boundary.position, createdMs },
  );
  head.indexPins++;
  head.firstTimestamp = firstTimestamp;
  head.abortedTxns = TxnIndex.of(abortedTxns!.entries.slice(0, abortedTxns!.ceiling(boundary.offset)));
  head.useIndexes({
    offsets: OffsetIndex.decode(baseOffset, offsets.encode(), sizeBytes) ?? new OffsetIndex(baseOffset),
    times: TimeIndex.decode(baseOffset, times.encode()) ?? new TimeIndex(baseOffset),
  });
  try {
    yield* resumeSegment(head);
  } catch (error) {
    head.close();
    if (error instanceof DiskError && segment.deleted) return null;
    throw error;
  }
  head.seal();
  return head;
}

/** Makes the new piece durable before the old file may shrink, and then the files that describe both. */
async function saveSplit(log: PartitionLog, head: Segment): Promise<void> {
  await log.context.disk.syncDirectory(log.directory);
  if (log.closed || head.deleted) return;
  await head.replaceAbortedTxns();
  await trySaveIndexes(head);
  await log.inventory.save();
}

/**
 * Cuts the moved batches from the first segment after an interrupted split. `names` are the files in the log's
 * directory. Returns true if there was one; `names` is then out of date. Throws DiskError.
 */
export function* finishSplit(
  context: LogContext,
  directory: string,
  { names, indexIntervalBytes }: { readonly names: readonly string[]; readonly indexIntervalBytes: number },
): Steps<boolean> {
  if (!names.includes(SPLIT_MARKER)) return false;
  const { disk } = context;
  const [baseOffset, next] = names.flatMap((name) => offsetOfName(name, LOG_SUFFIX) ?? []).sort((a, b) =>
    a - b
  );
  if (baseOffset !== undefined && next !== undefined) {
    const sizeBytes = disk.fileSize(offsetPath(directory, baseOffset, LOG_SUFFIX));
    const segment = new Segment({ ...context, directory }, { baseOffset, sizeBytes, createdMs: 0 });
    try {
      const end = yield* lastBoundary(segment, 0, ({ nextOffset }) => nextOffset <= next);
      if (end?.offset === next) yield* cutTo(segment, end, indexIntervalBytes);
    } finally {
      segment.close();
    }
  }
  disk.remove(join(directory, SPLIT_MARKER));
  return true;
}

function* cutTo(segment: Segment, { position, offset }: Boundary, indexIntervalBytes: number): Steps<void> {
  segment.truncate(position);
  yield segment.sync();
  segment.loadAbortedTxns();
  if (segment.abortedTxns !== null && segment.abortedTxns.ceiling(offset) < segment.abortedTxns.count) {
    segment.abortedTxns.truncateToOffset(offset);
    yield segment.replaceAbortedTxns();
  }
  yield* rebuildIndexes(segment, indexIntervalBytes, offset);
  yield trySaveIndexes(segment);
}
