/**
 * Removes deleted records from the disk when the log starts inside a segment. A file cannot lose its beginning, so the
 * kept batches are copied into new segments, and the old one is removed as any other.
 *
 * The disk may be nearly full. So the batches move in pieces, from the last to the first, and the old file shrinks after
 * each piece. Until it is removed, that file may overlap the next segment: a marker file says so, and
 * {@link finishSplit} cuts the overlap when the log is opened.
 */

import { runSteps } from "../../../common/core/work/runner.ts";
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

/** A copy of this size is made at once, however little it frees. */
const SMALL_COPY_BYTES = 64 * 1024 * 1024;
/**
 * Any other copy waits this long unless it frees much. A follower's segments begin at other offsets than its leader's,
 * so in a busy log its start is always inside a segment, which soon goes as a whole.
 */
const MAX_WAIT_MS = 3_600_000;
const BUFFER_BYTES = 1024 * 1024;

/** When the start of its log was first found inside a segment, on the monotonic clock. */
const waitingSinceMs = new WeakMap<Segment, number>();

/** Whether `bytes` are enough of a log to justify copying the rest of their segment. */
export function isWorthSplitting(log: PartitionLog, bytes: number): boolean {
  return bytes >= Math.max(BUFFER_BYTES, log.sizeBytes / 8);
}

interface SplitOptions {
  /** Whether the log exceeds its share of the disk. */
  readonly isUrgent: boolean;
  readonly deleteDelayMs: number;
}

/** Frees the space of the batches below the log start offset in the first segment, if that is due. Throws DiskError. */
export async function splitAtStart(
  log: PartitionLog,
  { isUrgent, deleteDelayMs }: SplitOptions,
): Promise<void> {
  const { context: { disk, clock }, segments, directory } = log;
  const work = { loop: log.context, what: "log: split a segment" };
  if (log.logStartOffset <= segments.list[segments.indexOf(log.logStartOffset)]!.baseOffset) return;
  await log.rewrite(async () => {
    await log.removeDeletedSegments(deleteDelayMs);
    const { first } = segments;
    const start = maySplit(log) ? await runSteps(startIn(log, first), work) : null;
    if (start === null) return;
    if (!waitingSinceMs.has(first)) waitingSinceMs.set(first, clock.monotonicMs());
    const isDue = isUrgent || first.sizeBytes - start.position <= SMALL_COPY_BYTES ||
      isWorthSplitting(log, start.position) ||
      clock.monotonicMs() - waitingSinceMs.get(first)! >= MAX_WAIT_MS;
    if (!isDue || !maySplit(log) || first === log.active && !log.tryRoll()) return;
    await log.cleaning.settle();
    if (
      !maySplit(log) || first.deleted || log.endOf(first) > Math.min(log.highWatermark, log.recoveryPoint)
    ) return;
    if (start.position < first.sizeBytes) {
      disk.open(join(directory, SPLIT_MARKER), { create: true }).close();
      await disk.syncDirectory(directory);
      if (!await runSteps(moveBatches(log, first, start), work)) return;
    }
    await log.removeDeletedSegments(deleteDelayMs);
    if (log.isBusy || segments.first.baseOffset === first.baseOffset) return;
    await disk.syncDirectory(directory);
    if (!log.closed) disk.remove(join(directory, SPLIT_MARKER));
  });
}

/** Other work owns the segments of a log that is tiered, corrupt, or moving to another disk. */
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
  const { context: { disk }, directory } = log;
  for (let segment = whole;;) {
    const pieceBytes = Math.min(disk.space(directory).freeBytes / 4, log.segmentBytesLimit);
    const target = segment.sizeBytes - pieceBytes;
    const found = target <= start.position ? start : yield* boundaryNear(log, segment, target);
    const boundary = found !== null && found.position > start.position ? found : start;
    const head = yield* movePiece(log, segment, boundary);
    if (head === null) return false;
    if (boundary === start) return true;
    segment = head;
    // A file that has another name, such as an operator's hard-linked backup, keeps its bytes.
    if (disk.hasOtherName?.(head.path(LOG_SUFFIX)) === true) continue;
    const fileBytes = Math.ceil(head.sizeBytes / PIECE_BYTES) * PIECE_BYTES;
    yield log.cleaning.holdOffCuts(async () => {
      if (log.isBusy || head.deleted || head === log.active || head.file().size <= fileBytes) return;
      await head.withFile((file) => file.shrink(fileBytes));
    });
  }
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
    const batches = new OrderedBatches(log, segment, { from: boundary.position, windowBytes: BUFFER_BYTES });
    while (!batches.isLast && batches.fault === null && (yield* waitFor(batches.fill()))) {
      if (isOutdated()) return null;
      while (batches.next()) writer.add(batches.batch);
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
  const head = new Segment({ ...log.context, directory: log.directory }, {
    baseOffset,
    sizeBytes: boundary.position,
    createdMs,
  });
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
