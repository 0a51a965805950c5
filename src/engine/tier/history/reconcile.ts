/**
 * A new leader compares its log with tiered storage and resolves the differences, before it uploads or deletes
 * anything. Normally the log wins, and differing remote records are marked as discarded. If the local log was lost, it
 * restarts at the end of tiered storage instead.
 */

import type { Logger } from "../../../common/core/logger.ts";
import { baseOffsetOf, LOG, stemOf } from "../catalogue/object_keys.ts";
import { CorruptObjectError, StoreError } from "../store/object_store.ts";
import { BatchSurvey } from "../repair/batch_survey.ts";
import type { SegmentEntry } from "../catalogue/segment_manifest.ts";
import { ANY_LINEAGE, segmentsInForce } from "../catalogue/segments_in_force.ts";
import type { StoredSegments } from "../catalogue/stored_segments.ts";
import { type Comparison, divergingSegments } from "./log_comparison.ts";
import type { StorePermissions } from "./store_permissions.ts";

export interface Reconciliation extends Comparison {
  readonly stored: StoredSegments;
  readonly permissions: StorePermissions;
  readonly logger: Logger;
  readonly isLeader: () => boolean;
}

/** Marks the stored records that differ from the leader's log as discarded. Throws StoreError. */
export async function discardDiverging(parts: Reconciliation): Promise<void> {
  const { stored, permissions, log, logger } = parts;
  const isCut = (segment: SegmentEntry) => stored.get(stored.keyOf(segment)) !== segment;
  const diverging = await divergingSegments(stored.all, parts, {
    currentTerm: permissions.history.current,
    isCut,
  });
  if (diverging.length === 0) return;
  if (log.repair.corruption !== null || !parts.isLeader()) {
    const why = log.repair.corruption === null
      ? "this broker may no longer be the leader"
      : `the log is corrupt: ${log.repair.corruption}`;
    throw new StoreError(
      `the local log ${log.name} differs from its segments in remote storage, and the broker cannot ` +
        `correct the difference now: ${why}`,
      { isLocal: log.repair.corruption === null },
    );
  }
  await stored.discard(
    new Map(diverging.map(({ segment, offset }) => [stemOf(stored.keyOf(segment)), offset])),
  );
  logger.warn(
    "remote storage had records that are not in the leader's log, so the broker discarded them; the " +
      "cause is a restore or an unclean election",
    {
      partition: log.name,
      from: diverging.reduce((lowest, { offset }) => Math.min(lowest, offset), Infinity),
      segments: diverging.length,
    },
  );
}

/**
 * Returns the end offset of the partition's records in tiered storage. Also scans the newest uploaded segments, which
 * may have no manifest yet.
 */
async function storedEnd({ store, stored, log }: Reconciliation): Promise<number> {
  let end = Math.max(stored.start, segmentsInForce(stored.all, ANY_LINEAGE).at(-1)?.to ?? 0);
  for (const [key, { objects: { [LOG]: batches }, isRepairable }] of stored.incomplete) {
    if (!isRepairable || batches === undefined || baseOffsetOf(key) < end || stored.isDiscarded(key)) {
      continue;
    }
    try {
      const surveyed = { key, sizeBytes: batches.sizeBytes, hasManifest: false };
      end = Math.max(end, (await BatchSurvey.of(store, surveyed, log.context)).segment.endOffset);
    } catch (error) {
      if (!(error instanceof CorruptObjectError)) throw error;
      // The object is corrupt, so its end offset is unknown. The object is kept, and is assumed to hold one record. The
      // new log starts after that record, and the record is later reported as lost.
      end = baseOffsetOf(key) + 1;
    }
  }
  return end;
}

/**
 * Restarts a partition after a disk failure has destroyed its local log. The new log starts at the end offset of tiered
 * storage, so that new records do not reuse the offsets of uploaded records.
 */
export async function restartAtRemoteEnd(parts: Reconciliation): Promise<void> {
  const { log, logger } = parts;
  const endOffset = await storedEnd(parts);
  const { latestEpoch } = log.epochs;
  if (endOffset <= log.logEndOffset) return;
  if (!parts.isLeader() || log.isBusy) {
    throw new StoreError(`this broker may no longer be the leader of ${log.name}`, { isLocal: true });
  }
  await log.truncateFullyAndStartAt(endOffset);
  log.beginEpoch(latestEpoch);
  logger.warn(
    "the local log was lost, including all records that were not uploaded; the new log starts after the " +
      "last record in remote storage",
    {
      partition: log.name,
      offset: endOffset,
    },
  );
}
