/** Raises the log start offset of a partition on all its replicas. */

import type { Timers } from "../../../common/platform/platform.ts";
import { within } from "../../../common/platform/time/within.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { requestSplit } from "../../log/retention/segment_split.ts";
import type { PartitionTier } from "../../tier/partition_tier.ts";
import { StoreError } from "../../tier/store/object_store.ts";
import type { Partition } from "./partition.ts";

/** How long a deletion that has reached every replica waits for the controller, so that it also works without one. */
const CONTROLLER_WAIT_MS = 2000;

interface Trim {
  readonly offset: number;
  readonly timeoutMs: number;
  readonly timers: Timers;
}

/** Deletes the records below an offset that the high watermark of a leader has reached. Resolves with an error code. */
export async function trimPartition(partition: Partition, trim: Trim): Promise<number> {
  const { offset } = trim;
  const { tier } = partition;
  if (tier !== null && !await raiseRemoteStart(tier, offset)) return ErrorCode.KAFKA_STORAGE_ERROR;
  const from = partition.log.logStartOffset;
  partition.raiseLogStart(offset);
  if (offset >= from) requestSplit(partition.log);
  // If the log start offset is still below the target, a disk error occurred while segments were being removed.
  if (partition.log.logStartOffset < offset) return ErrorCode.KAFKA_STORAGE_ERROR;
  const outcome = await whenDeleted(partition, trim);
  if (outcome === null) return ErrorCode.REQUEST_TIMED_OUT;
  if (!outcome) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
  return ErrorCode.NONE;
}

/** Waits for the replicas and the controller. Returns null at the timeout, and false if the leadership is lost. */
async function whenDeleted(
  partition: Partition,
  { offset, timeoutMs, timers }: Trim,
): Promise<boolean | null> {
  const deleted = partition.deleted(offset);
  if (deleted === true) return true;
  const firstMs = Math.min(timeoutMs, CONTROLLER_WAIT_MS);
  const outcome = await within(timers, firstMs, deleted);
  if (outcome !== null) return outcome;
  if (partition.leading?.hasAllDeleted(offset) === true) return true;
  return await within(timers, timeoutMs - firstMs, deleted);
}

/**
 * Raises the start offset in tiered storage, and returns false if that fails. This is done before the local deletion,
 * because future leaders of the partition read the start offset from tiered storage.
 */
async function raiseRemoteStart(tier: PartitionTier, offset: number): Promise<boolean> {
  try {
    await tier.whenLoaded();
    await tier.raiseStart(offset);
    return true;
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    return false;
  }
}
