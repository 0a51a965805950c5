/** Chooses the next closed segment of a leader's log, and uploads it to remote storage when it is due. */

import type { NodeId } from "../../common/core/ids.ts";
import { sum } from "../../common/core/collections/lists.ts";
import type { PartitionLog } from "../log/partition_log.ts";
import { writtenMs } from "../log/retention/retention.ts";
import type { Segment } from "../log/segments/segment.ts";
import type { Platform } from "../../common/platform/platform.ts";
import type { TieredPartition } from "./catalogue/object_keys.ts";
import { isLocalError, type ObjectStore, StoreError } from "./store/object_store.ts";
import { type RemovalParts, removeSegments } from "./catalogue/removal.ts";
import { copySegment } from "./segment_copy.ts";
import type { TieredSegment } from "./catalogue/segment_manifest.ts";
import type { StoredSegments } from "./catalogue/stored_segments.ts";

export interface CopierParts extends RemovalParts {
  readonly partition: TieredPartition;
  readonly stored: StoredSegments;
  readonly platform: Pick<Platform, "applyInThread">;
  readonly brokerId: NodeId;
  readonly isEncoding: boolean;
  /** Throttles uploads: resolves when `bytes` more bytes may be uploaded. */
  readonly throttleUpload: (bytes: number) => Promise<void>;
  /** Whether this broker still leads the partition. */
  readonly isLeader: () => boolean;
  /** Returns a promise to wait for if it is uncertain whether this broker still leads the partition. */
  readonly doubt: () => Promise<void> | null;
}

/** Returns the closed segments that have not been uploaded yet; none if the topic has disabled uploads. */
export function uncopiedSegments(log: PartitionLog): Segment[] {
  if (log.config.tier?.isCopyDisabled === true) return [];
  return log.segments.list.filter((one) => one !== log.active && log.endOf(one) > log.copiedTo);
}

/**
 * Uploads the next closed segment that ends below the last stable offset. Returns null if no segment is due, if the
 * segment turns out to be corrupt, or if the upload is abandoned. Throws StoreError and DiskError.
 */
export async function copyNextSegment(log: PartitionLog, parts: CopierParts): Promise<TieredSegment | null> {
  const { store, partition, stored, brokerId, clock, permissions } = parts;
  const { truncations } = log;
  if (log.config.tier?.isCopyDisabled === true) return null;
  const segment = log.segments.list[log.segments.indexOf(log.copiedTo)]!;
  if (log.isBusy || segment === log.active || log.endOf(segment) > log.lastStableOffset) return null;
  if (!await isDue(log, segment, parts)) return null;
  await parts.throttleUpload(segment.sizeBytes);
  await parts.doubt();
  if (!parts.isLeader() || log.truncations !== truncations) return null;
  if (log.repair.damage !== null) {
    throw new StoreError(
      `the log is corrupt: ${log.repair.damage}; uploads resume after the log is repaired`,
    );
  }
  let untilMs = Infinity;
  /** Waits while the leadership is in doubt, because giving up would throw away what is uploaded. */
  const isWanted = async () => {
    while (clock.monotonicMs() < untilMs) {
      const doubt = parts.doubt();
      if (doubt === null) return parts.isLeader();
      await doubt;
    }
    if (!parts.isLeader()) return false;
    throw new StoreError(
      `the upload of the indexes of ${log.name} took longer than ${parts.times.copyMs / 1000} s; ` +
        "check the connection to remote storage",
      { isTransient: true },
    );
  };
  // The store, too, refuses a write while this broker is in doubt.
  const put: ObjectStore["put"] = (key, content) =>
    store.put(key, content).catch(async (error) => {
      if (!isLocalError(error) || parts.doubt() === null || !await isWanted()) throw error;
      return await put(key, content);
    });
  return await copySegment({ put }, {
    log,
    segment,
    platform: parts.platform,
    brokerId,
    partition,
    isEncoded: parts.isEncoding,
    newId: (lastCrc) => stored.newId(lastCrc),
    onBatchesStored: () => untilMs = clock.monotonicMs() + parts.times.copyMs,
    isWanted,
    // Removes the objects of an abandoned upload. If this node may not remove objects right now, they stay until a
    // later cleanup.
    remove: async (key, reason) => {
      if (permissions.mayRemove(key)) await removeSegments(parts, [key], reason);
    },
  });
}

async function isDue(log: PartitionLog, segment: Segment, { clock }: CopierParts): Promise<boolean> {
  const { copyLagMs, copyLagBytes } = log.config.tier ?? { copyLagMs: Infinity, copyLagBytes: Infinity };
  const later = log.segments.list.filter(({ baseOffset }) => baseOffset > segment.baseOffset);
  if (sum(later.map(({ sizeBytes }) => sizeBytes)) >= copyLagBytes) return true;
  return copyLagMs === 0 || clock.wallMs() - await writtenMs(log, segment) >= copyLagMs;
}
