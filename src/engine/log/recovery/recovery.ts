/**
 * Recovers a log after an unclean stop, or when its active segment is inconsistent after a clean one.
 *
 * Data after the recovery point may be lost, partly written or out of order. For that part of the log, recovery:
 * - verifies every batch;
 * - truncates the log at the first batch that is incomplete or has a wrong checksum;
 * - truncates the log where a power cut lost the end of a segment;
 * - rebuilds the offset and time indexes and the leader epochs, because their files may be wrong too. The producer
 *   state is rebuilt later, in restore_state.ts.
 *
 * Recovery is faster if the process was killed but the machine kept running, because no written data is lost. It then
 * reads only the batch headers, skips most checksums, and does not sync the active segment.
 *
 * Some corruption cannot come from a crash, for example an invalid batch that was already synced. Recovery marks such a
 * segment for repair and does not truncate the log. There are two exceptions: invalid bytes at the very end of the log
 * are always truncated, and a log that is not repairable (the metadata log) is truncated at the first invalid batch.
 */

import { assert } from "../../../common/core/assert.ts";
import { type Steps, waitFor } from "../../../common/core/work/steps.ts";
import { DiskError, type DiskFile } from "../../../common/platform/disk.ts";
import {
  type BatchView,
  LOG_OVERHEAD_BYTES,
  setBaseOffset,
  verifyBatch,
} from "../../../common/records/batch.ts";
import { DELETED_SUFFIX, LOG_SUFFIX, OFFSET_INDEX_SUFFIX } from "../files/file_names.ts";
import type { LeaderEpochCache } from "../files/leader_epoch_cache.ts";
import { baseName } from "../files/paths.ts";
import type { LogConfig } from "../log_config.ts";
import type { LogContext } from "../log_context.ts";
import { rebuildIndexes, resumeSegment } from "../segments/index_rebuild.ts";
import { MAX_RELATIVE_OFFSET } from "../segments/offset_index.ts";
import type { Segment } from "../segments/segment.ts";
import { firstOffsetOf, MisplacedBatches } from "../segments/segment_cursor.ts";
import { scanBatches, type ScanFault } from "../segments/segment_scan.ts";
import { TxnIndex } from "../segments/txn_index.ts";
import { CutRecords } from "./cut_records.ts";
import { EpochLearner } from "./epoch_replay.ts";
import { decide, END_CASES, SCAN_CASES, type ScanFacts } from "./recovery_table.ts";
import type { SavedState } from "./saved_state.ts";
import { sparseEndOf } from "./segment_gaps.ts";

/** The unit that a disk writes atomically. */
const SECTOR_BYTES = 512;
const OFFSET_BYTES = 8;
/** How many bytes are read and written back at a time when recovery rewrites unflushed data. */
const REWRITE_BYTES = 1024 * 1024;
/** The limit of unsynced bytes during a rewrite. Syncing a whole segment at once would also delay all other writes. */
const UNSYNCED_BYTES = 16 * REWRITE_BYTES;

const STOPS: Partial<Record<ScanFault, ScanFacts["stop"]>> = {
  "truncated": "incomplete batch",
  "crc mismatch": "wrong checksum",
};

interface RecoveryOptions extends SavedState {
  /** The segments that end at or before this offset are known to be durable with their indexes. */
  readonly unscannedTo?: number;
  readonly context: LogContext;
  readonly epochs: LeaderEpochCache;
}

/** The result of one segment's scan. */
interface RecoveredSegment {
  readonly nextOffset: number;
  readonly end: number;
  /**
   * The file position at which the possibly unflushed data begins. All batches before it are below the recovery point.
   */
  readonly unflushedFrom: number;
  /** True if the segment has no offset gaps, which means that it was not compacted. */
  readonly isDense: boolean;
  /** Why the batch at {@link end} is invalid; null if all batches are valid. */
  readonly fault: ScanFault | null;
  /** Describes corruption that the scan has passed, such as a bad batch between valid ones; null if there is none. */
  readonly corruption: string | null;
  /** The file position of the segment's last batch, not counting batches whose offsets are invalid. */
  readonly lastAt: number;
}

/** Verifies and truncates the segments from the recovery point on, and rebuilds their indexes. Throws DiskError. */
function* recoverSegments(
  segments: readonly Segment[],
  options: RecoveryOptions,
): Steps<OpenedSegments> {
  const { context, directory, recoveryPoint, epochs, shutdown, isRepairable } = options;
  const corruptionBelow = !isRepairable ? 0 : shutdown.hasAllWrites ? Infinity : recoveryPoint;
  const list: Segment[] = [];
  let nextOffset = 0;
  let scannedBytes = 0;
  let cutBytes = 0;
  let isDense = true;
  let action: typeof SCAN_CASES[number]["action"] = "keep";
  /** Why the log is truncated; null if it is not. */
  let reason: string | null = null;
  const suspects: OpenedSegments["suspects"][number][] = [];
  const cut = new CutRecords(context, directory);
  epochs.truncateFromEnd(recoveryPoint);
  for (const [index, segment] of segments.entries()) {
    const endOffset = segments[index + 1]?.baseOffset ?? Infinity;
    list.push(segment);
    // A segment that ends exactly at the recovery point is still scanned, because its indexes may not have been saved.
    if (endOffset < recoveryPoint || endOffset <= (options.unscannedTo ?? -1)) continue;
    const { abortedTxns } = segment;
    let found = yield* recoverSegment(segment, { ...options, endOffset, corruptionBelow });
    scannedBytes += segment.sizeBytes;
    isDense &&= found.isDense;
    const isComplete = endOffset < Infinity && endOffset <= corruptionBelow;
    const following = segments.slice(index + 1);
    action = decide(SCAN_CASES, {
      isComplete,
      stop: found.fault === null ? "none" : STOPS[found.fault] ?? "invalid header",
      wasWritten: found.nextOffset < corruptionBelow,
      isTrimmed: found.fault === "crc mismatch" && following.length === 0 &&
        (yield* endsBelowStart(segment, found, options.logStartOffset)),
      mayBeTorn: following.length === 0 && !shutdown.isClean,
      hasUnsyncedGap: !isComplete && found.fault === null && hasUnsyncedGap(found, following, options),
      mayBeCompacted: !found.isDense && !options.expected.recordsAllChanges,
    });
    if (action === "repair") {
      found = { ...found, end: segment.sizeBytes, corruption: found.corruption ?? found.fault };
    }
    // The saved index may be all that is left of an abort marker. The repair of the segment adds what the index lacks.
    const lastAbort = abortedTxns?.entries.at(-1)?.lastOffset;
    if (
      isComplete && lastAbort !== undefined && (found.corruption !== null || lastAbort >= found.nextOffset)
    ) {
      segment.abortedTxns = abortedTxns;
    }
    if (action !== "keep" && action !== "repair") {
      reason = found.fault ?? `offsets ${found.nextOffset} to ${endOffset - 1} are missing`;
    }
    assert(
      reason === null || !isComplete,
      "recovery never truncates a closed segment that was safely written",
    );
    assert(
      reason !== null || found.end === segment.sizeBytes,
      "recovery removes bytes only for a stated reason",
    );
    if (found.corruption !== null) {
      suspects.push({ baseOffset: segment.baseOffset, reason: found.corruption });
    }
    cutBytes += segment.sizeBytes - found.end;
    nextOffset = found.nextOffset;
    if (reason !== null) {
      if (found.end < segment.sizeBytes) {
        yield cut.keep(segment, [{ from: found.end, to: segment.sizeBytes }]);
      }
      cutBytes += yield* removeFollowing(following, cut, options);
    }
    const isSealed = endOffset < Infinity && reason === null;
    yield* finishSegment(segment, found, { isSealed, isDurable: !shutdown.isCacheIntact });
    assert(segment.sizeBytes === found.end, "a recovered segment ends where recovery has decided");
    if (reason !== null) break;
  }
  if (cutBytes > 0) cut.prune();
  const log = baseName(directory);
  const segmentsRemoved = segments.length - list.length;
  const message = `recovered ${log} from offset ${recoveryPoint}: verified ${scannedBytes} bytes, ` +
    (reason === null
      ? "nothing was truncated"
      : `truncated ${cutBytes} bytes and ${segmentsRemoved} segments from offset ${nextOffset} on ` +
        `(${reason})${cut.place}`);
  context.report({
    kind: "recovered",
    log,
    scannedBytes,
    cutBytes,
    wasUnsynced: !shutdown.hasAllWrites && nextOffset >= recoveryPoint,
    logEndOffset: nextOffset,
    message,
  });
  if (suspects.length > 0 || (cutBytes > 0 && action !== "truncate torn write")) options.onLoss?.();
  const last = list.at(-1);
  if (last !== undefined) {
    last.sealed = false;
    if (last.indexes === null) yield* rebuildIndexes(last, options.config.indexIntervalBytes);
  }
  // Corrupt headers look like the offset gaps that compaction leaves. So unless the cleanup policy is `compact`, only
  // intact segments count as evidence that the log was compacted.
  const evidence = list.filter(({ baseOffset }) =>
    options.config.cleanupCompact || !suspects.some((one) => one.baseOffset === baseOffset)
  );
  const end = action === "truncate and fetch" ? "records missing" : "scanned";
  return {
    list,
    nextOffset,
    end,
    suspects,
    sparseTo: isDense || !isRepairable ? 0 : yield* sparseEndOf(evidence),
  };
}

/**
 * Removes the segments after the truncation point, and returns their total size in bytes. Starts with the last segment,
 * so that a crash leaves no gap.
 */
function* removeFollowing(
  segments: readonly Segment[],
  cut: CutRecords,
  options: RecoveryOptions,
): Steps<number> {
  let bytes = 0;
  for (const segment of segments.toReversed()) {
    bytes += segment.sizeBytes;
    cut.keepWhole(segment);
    segment.rename(DELETED_SUFFIX);
    segment.removeFiles();
  }
  if (segments.length > 0) yield options.context.disk.syncDirectory(options.directory);
  return bytes;
}

/**
 * Whether the corrupt batches at the end of a segment have only records below the start offset. The corruption may be
 * in a header, so its number of records must agree with its last offset.
 */
function* endsBelowStart(segment: Segment, found: RecoveredSegment, startOffset: number): Steps<boolean> {
  let { nextOffset } = found;
  const { end } = yield* scanBatches(segment, {
    from: found.end,
    checkCrc: false,
    onMisplaced: () => false,
    onBatch: ({ recordsCount, lastOffsetDelta }) =>
      recordsCount === lastOffsetDelta + 1 && (nextOffset += recordsCount) <= startOffset,
  });
  return end === segment.sizeBytes && nextOffset > found.nextOffset;
}

/** Whether offsets are missing before the next segment that a power cut may have taken. */
function hasUnsyncedGap(
  found: RecoveredSegment,
  following: readonly Segment[],
  { context, shutdown }: RecoveryOptions,
): boolean {
  const missing = (following[0]?.baseOffset ?? 0) - found.nextOffset;
  // A power cut loses the end of only one segment. So a gap with more offsets than a segment can hold is not a loss.
  if (shutdown.isCacheIntact || missing <= 0 || missing > MAX_RELATIVE_OFFSET) return false;
  // An index file is written only after all earlier records are durable.
  return !following.some((segment) => context.disk.exists(segment.path(OFFSET_INDEX_SUFFIX)));
}

interface SegmentRecovery extends RecoveryOptions {
  readonly endOffset: number;
  /**
   * Below this offset, a crash cannot have caused an invalid batch. Its segment is marked for repair, and not
   * truncated.
   */
  readonly corruptionBelow: number;
}

/**
 * Scans one segment and rebuilds its indexes. After a kill without a reboot, reads only the batch headers. Does a full
 * scan of a repairable log if a header looks wrong or the offsets have gaps.
 */
function* recoverSegment(segment: Segment, options: SegmentRecovery): Steps<RecoveredSegment> {
  if (options.shutdown.isCacheIntact) {
    const { epochs } = options;
    const known = epochs.entries.slice();
    const found = yield* scanAndIndex(segment, { ...options, checkCrc: false });
    if (options.corruptionBelow === 0) return found;
    // Verifies the checksum of the last batch, because the log end offset depends on its header.
    const last = yield* scanBatches(segment, { from: found.lastAt, checkCrc: true, onBatch() {} });
    if (found.fault === null && found.corruption === null && found.isDense && last.fault === null) {
      return found;
    }
    epochs.clear();
    for (const { epoch, startOffset } of known) epochs.assign(epoch, startOffset);
  }
  return yield* scanAndIndex(segment, { ...options, checkCrc: true });
}

/**
 * Verifies the batches of a segment, and rebuilds its indexes and leader epochs. The segment ends before `endOffset`.
 *
 * A batch with a valid checksum is kept even if its base offset or leader epoch is wrong. That is possible because the
 * checksum does not cover these two fields.
 */
function* scanAndIndex(
  segment: Segment,
  options: SegmentRecovery & { readonly checkCrc: boolean },
): Steps<RecoveredSegment> {
  const { config, recoveryPoint, endOffset, checkCrc } = options;
  assert(
    checkCrc || options.shutdown.isCacheIntact,
    "checksums are skipped only if the page cache has survived",
  );
  const epochs = new EpochLearner(options.epochs);
  let lastAt = 0;
  let skipped: ScanFault | null = null;
  segment.resetIndexes();
  let unflushedFrom = 0;
  let nextOffset = segment.baseOffset;
  let isDense = true;
  let hasMarkers = false;
  let corruption: string | null = null;
  const misplaced = new MisplacedBatches();
  const noteGap = (to: number) => {
    if (!misplaced.mayFill({ from: nextOffset, to })) return;
    corruption ??= `expected offset ${nextOffset}, but found a batch with another offset`;
  };
  const { end, fault } = yield* scanBatches(segment, {
    endOffset,
    checkCrc,
    headersOnly: !checkCrc,
    mayBeTorn: endOffset === Infinity,
    onFault: (fault) => {
      skipped = fault;
      return checkCrc && nextOffset < options.corruptionBelow;
    },
    onBatch: (batch, position, wholeBatch) => {
      const { baseOffset, lastOffset, partitionLeaderEpoch: epoch } = batch;
      const firstOffset = firstOffsetOf(batch, nextOffset);
      noteGap(firstOffset);
      if (skipped !== null) corruption ??= `${skipped} after offset ${nextOffset}`;
      if (lastOffset < recoveryPoint) unflushedFrom = position + batch.sizeBytes;
      else {
        if (epoch >= 0 && epoch < epochs.lastEpoch) {
          corruption ??= `leader epoch ${epoch} follows ${epochs.lastEpoch} at offset ${baseOffset}`;
        }
        epochs.add(epoch, baseOffset);
      }
      if (batch.isControl && batch.producerId >= 0) hasMarkers = true;
      // Verifies the checksums of transactional and control batches even in a header-only scan. A corrupt producer id
      // in them would open a transaction that never ends.
      const isOfTransaction = batch.isControl || batch.isTransactional && wholeBatch;
      if (isOfTransaction && !checkCrc && verifyBatch(batch.bytes, batch.at) === "crc mismatch") {
        const kind = batch.isControl ? "control" : "transactional";
        corruption ??= `the ${kind} batch at offset ${baseOffset} is corrupt`;
      }
      segment.indexBatch(batch, position, config.indexIntervalBytes);
      if (firstOffset > nextOffset || batch.recordsCount <= batch.lastOffsetDelta) isDense = false;
      nextOffset = batch.nextOffset;
      lastAt = position;
    },
    onMisplaced: (batch, position) => {
      const isTorn = !options.shutdown.isCacheIntact && hasTornOffset(batch, position, nextOffset);
      if (!isTorn) {
        misplaced.add(batch);
        isDense = false;
      }
      return !isTorn;
    },
  });
  assert(
    segment.baseOffset <= nextOffset && nextOffset <= endOffset,
    "a scan accepts only batches within the offsets of their segment",
  );
  epochs.finish();
  noteGap(fault === null ? endOffset : Infinity);
  // If the segment has transaction markers, its index of aborted transactions is built later, from the producer state.
  // Only the producer state has the first offset of each transaction, which the index needs.
  segment.abortedTxns = hasMarkers ? null : new TxnIndex();
  return { nextOffset, end, unflushedFrom, isDense, fault, corruption, lastAt };
}

/**
 * Returns true if a power cut explains the batch's wrong base offset. `expected` is the correct offset.
 *
 * A batch may start in the last few bytes of a disk sector. If a power cut loses only that sector, the first bytes of
 * the batch become 0.
 *
 * The batch can still pass verification. The checksum does not cover the base offset, and the first bytes of the length
 * field are usually 0 anyway.
 */
function hasTornOffset({ baseOffset }: BatchView, position: number, expected: number): boolean {
  const lostBytes = SECTOR_BYTES - position % SECTOR_BYTES;
  const leftBytes = Math.max(0, OFFSET_BYTES - lostBytes);
  return lostBytes < LOG_OVERHEAD_BYTES && baseOffset === expected % 2 ** (8 * leftBytes);
}

/**
 * Truncates a segment after its last valid batch. Then syncs the segment, so that the recovery point can advance past
 * it. The active segment is synced only if `isDurable` is set; otherwise the next flush syncs it.
 */
function* finishSegment(
  segment: Segment,
  found: RecoveredSegment,
  { isSealed, isDurable }: { readonly isSealed: boolean; readonly isDurable: boolean },
): Steps<void> {
  const { end, unflushedFrom } = found;
  assert(unflushedFrom <= end, "recovery keeps each valid batch that it has found below the recovery point");
  if (end < segment.sizeBytes) {
    segment.truncate(end);
    yield* resumeSegment(segment);
  }
  segment.pins++;
  try {
    if (isDurable) yield* rewrite(segment, { from: unflushedFrom, to: end });
    if (isDurable && !isSealed) renewSize(segment.file(), end);
    if (isSealed || isDurable) yield segment.file().sync();
    if (!isSealed) return;
    segment.seal();
    yield segment.saveIndexes({ sync: true });
  } finally {
    segment.pins--;
  }
}

/**
 * Reads a range of a file and writes it back unchanged, so that the next sync writes it to disk.
 *
 * This guards against a sync that failed in an earlier process. After such a failure, the operating system may mark the
 * cached bytes as written although they are not on disk. Later syncs would skip them, and a power cut would lose them.
 */
function* rewrite(
  segment: Segment,
  { from, to }: { readonly from: number; readonly to: number },
): Steps<void> {
  const [file, path] = [segment.file(), segment.path(LOG_SUFFIX)];
  const buffer = new Uint8Array(Math.min(to - from, REWRITE_BYTES));
  for (let position = from; position < to; position += buffer.length) {
    const part = buffer.subarray(0, Math.min(buffer.length, to - position));
    const length = yield* waitFor(file.read(part, position));
    if (length < part.length) {
      throw new DiskError("io", path, `cannot recover ${path}: it has become shorter since it was verified`);
    }
    file.write(part, position);
    if ((position - from) % UNSYNCED_BYTES === UNSYNCED_BYTES - REWRITE_BYTES) yield file.sync();
    yield;
  }
}

/**
 * Forces the next sync to write the file's size to disk, by growing the file by one byte and shrinking it again.
 *
 * This is needed because an earlier process may have truncated the file without a sync. A power cut could then bring
 * the truncated bytes back.
 */
function renewSize(file: DiskFile, size: number): void {
  file.truncate(size + 1);
  file.truncate(size);
}

// Finds the end of a log's valid batches when the log is opened. After a clean shutdown, it reads only the end of the
// active segment. If that is inconsistent, or the shutdown was unclean, it runs the recovery scan, which may truncate
// the log.

export interface OpenedSegments {
  /** The remaining segments, ascending; may be empty. */
  readonly list: Segment[];
  readonly nextOffset: number;
  /**
   * - "whole": as a clean stop has left it, so no recovery scan was needed.
   * - "scanned": as a crash has left it. Recovery has checked the unsynced batches, and cut off an incomplete one.
   * - "records missing": recovery has cut off a batch that was once written whole, so records are missing.
   */
  readonly end: "whole" | "scanned" | "records missing";
  /**
   * The segments with corrupt bytes, or with a wrong offset or leader epoch. They were not truncated and need a repair.
   */
  readonly suspects: readonly { readonly baseOffset: number; readonly reason: string }[];
  /** The end of the last compacted batch, if recovery has met one; otherwise 0. */
  readonly sparseTo: number;
}

/** Throws DiskError. */
export function* openSegments(found: Segment[], options: RecoveryOptions): Steps<OpenedSegments> {
  const { context, directory, config, shutdown, expected, recoveryPoint, isRepairable } = options;
  const active = found.at(-1);
  if (active === undefined) return yield* recoverSegments(found, options);
  const nextOffset = shutdown.isClean ? yield* resumeCleanly(active, config) : null;
  const action = decide(END_CASES, {
    isClean: shutdown.isClean,
    isReadable: nextOffset !== null,
    // A clean shutdown saves the log end offset as the recovery point.
    hasOtherEnd: isRepairable && recoveryPoint > active.baseOffset && nextOffset !== recoveryPoint,
    isDense: expected.denseFrom <= active.baseOffset,
  });
  if (action === "scan") return yield* recoverSegments(found, options);
  if (action === "resume") {
    assert(
      nextOffset !== null,
      "a log opens without a scan only after a clean shutdown, with a readable end",
    );
    return { list: found, nextOffset, end: "whole", suspects: [], sparseTo: 0 };
  }
  const message = `${active.path(LOG_SUFFIX)} or ${OFFSET_INDEX_SUFFIX} is not in the state expected ` +
    "after a clean shutdown";
  const log = baseName(directory);
  context.report({ kind: "rebuilt", log, message });
  const corrected = action === "correct and scan last"
    ? yield* correctLastOffset(active, recoveryPoint)
    : null;
  if (corrected !== null) context.report({ kind: "repaired", log, message: corrected });
  return yield* recoverSegments(found, {
    ...options,
    recoveryPoint: Math.min(recoveryPoint, active.baseOffset),
  });
}

/** The offset after the last batch of the active segment, or null when its files are inconsistent. */
function* resumeCleanly(active: Segment, config: LogConfig): Steps<number | null> {
  active.sealed = false;
  if (active.sizeBytes === 0) {
    active.resetIndexes();
    return active.baseOffset;
  }
  if (!active.loadIndexes()) yield* rebuildIndexes(active, config.indexIntervalBytes);
  const resumed = yield* resumeSegment(active);
  const isWhole = resumed.fault === null && resumed.end === active.sizeBytes;
  return isWhole && resumed.nextOffset > active.baseOffset ? resumed.nextOffset : null;
}

/**
 * Lowers the base offset of the last batch in the file of `active` if an offset gap precedes it, and if without that
 * gap the log ends exactly at `endOffset`, where it was closed. An offset that is too high would make consumers and
 * followers get the batch twice. The segment must have no compacted batches. Returns a description of the change, or
 * null. Throws DiskError.
 *
 * No checksum covers that offset, and no later batch contradicts it.
 */
function* correctLastOffset(active: Segment, endOffset: number): Steps<string | null> {
  let last = { position: 0, expected: 0, found: 0, nextOffset: active.baseOffset, endPosition: 0 };
  const { fault } = yield* scanBatches(active, {
    checkCrc: true,
    onBatch({ baseOffset: found, nextOffset, sizeBytes, isMessage }, position) {
      // A message of the old formats has the offset of its last record instead.
      const expected = isMessage ? found : last.nextOffset;
      last = { position, expected, found, nextOffset, endPosition: position + sizeBytes };
    },
  });
  const { position, expected, found, nextOffset, endPosition } = last;
  if (fault !== null || endPosition < active.sizeBytes) return null;
  if (found <= expected || nextOffset - (found - expected) !== endOffset) return null;
  const bytes = new Uint8Array(OFFSET_BYTES);
  setBaseOffset(bytes, 0, expected);
  active.file().write(bytes, position);
  return `corrected the offset of the last batch from ${found} to ${expected}`;
}
