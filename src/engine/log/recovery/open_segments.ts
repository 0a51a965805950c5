/**
 * Finds the end of a log's valid batches when the log is opened. After a clean shutdown, it reads only the end of the
 * active segment. If that is inconsistent, or the shutdown was unclean, it runs the recovery scan, which may truncate
 * the log.
 */

import type { Steps } from "../../../common/core/work/steps.ts";
import { setBaseOffset } from "../../../common/records/batch.ts";
import { LOG_SUFFIX, OFFSET_INDEX_SUFFIX } from "../files/file_names.ts";
import { baseName } from "../files/paths.ts";
import type { LogConfig } from "../log_config.ts";
import { rebuildIndexes, resumeSegment } from "../segments/index_rebuild.ts";
import type { Segment } from "../segments/segment.ts";
import { scanBatches } from "../segments/segment_scan.ts";
import { recoverSegments, type RecoveryOptions } from "./recovery.ts";
import { decide, END_CASES } from "./recovery_table.ts";

const OFFSET_BYTES = 8;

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
    return { list: found, nextOffset: nextOffset!, end: "whole", suspects: [], sparseTo: 0 };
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
  return resumed.fault === null && resumed.end === active.sizeBytes ? resumed.nextOffset : null;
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
