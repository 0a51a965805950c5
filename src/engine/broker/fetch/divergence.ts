/**
 * Finds where the log of a Fetch's sender diverges from the local log (KIP-595).
 *
 * Leader epochs can decrease: when a controller is restored, or when a log comes from another cluster. The leader epoch
 * cache then starts at the offset of the decrease. The earlier, "unlisted" records may have any epoch.
 */

import type { EpochEnd } from "../../log/files/leader_epoch_cache.ts";
import type { Partition } from "../replica/partition.ts";
import type { FetchReader } from "./readers.ts";
import type { FetchedPartition } from "./session.ts";

/** Returns the diverging epoch for the response, or undefined if the sender may read on. */
export function divergence(
  partition: Partition,
  { lastFetchedEpoch, fetchOffset }: FetchedPartition,
  reader: Pick<FetchReader, "isReplica" | "hasMatched">,
): EpochEnd | undefined {
  if (lastFetchedEpoch < 0) return undefined;
  const end = partition.endOfEpoch(lastFetchedEpoch);
  if (end.epoch === lastFetchedEpoch && end.endOffset >= fetchOffset) return undefined;
  const { log, leading } = partition;
  const listedFrom = log.epochs.entries[0]?.startOffset ?? Infinity;
  const hasUnlisted = listedFrom > log.logStartOffset;
  if (end.epoch >= 0) {
    // A follower that is copying the unlisted records would otherwise be told to truncate after each fetch.
    const isCopying = hasUnlisted && fetchOffset <= listedFrom && reader.hasMatched?.(partition) === true;
    return isCopying ? undefined : end;
  }
  // The sender's last epoch is later than every listed one, so it is from before the epochs decreased.
  if (!reader.isReplica || leading === null || fetchOffset <= listedFrom) return undefined;
  if (hasUnlisted) return { epoch: lastFetchedEpoch, endOffset: listedFrom };
  // The follower has none of the records that this leader has appended, even if it has some with the same epoch.
  return { epoch: log.epochs.latestEpoch, endOffset: leading.epochStartOffset };
}
