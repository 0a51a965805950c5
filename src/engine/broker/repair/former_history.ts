/**
 * Limits what a new leader copies after its log has lost its last records (`isShort`). The log still knows their leader
 * epochs (`formerEpochs`), and must not accept different records in their place. A replica that was offline may have
 * uncommitted records of an older epoch at the same offsets.
 */

import { LeaderEpochCache } from "../../log/files/leader_epoch_cache.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import { BatchCursor } from "../../../common/records/batch.ts";
import { lastEpochOf, type ReplicaResponse } from "./other_replicas.ts";

/** Cuts another replica's response at the offset where its log diverges from the records that `log` has lost. */
export function withinFormerHistory(log: PartitionLog, response: ReplicaResponse): ReplicaResponse {
  const end = divergenceFromFormer(log, response);
  if (end >= response.logEndOffset) return response;
  const cursor = new BatchCursor(response.batches);
  let bytes = 0;
  while (cursor.next() && cursor.nextOffset <= end) bytes = cursor.nextAt;
  return {
    ...response,
    logEndOffset: end > response.logStartOffset ? end : 0,
    highWatermark: Math.min(response.highWatermark, end),
    missingTo: bytes === 0 && response.batches.length > 0 ? end : Math.min(response.missingTo, end),
    batches: response.batches.subarray(0, bytes),
  };
}

/** The first offset at which the epochs differ; Infinity if there is none, or if the other replica's log is newer. */
function divergenceFromFormer({ isShort, integrity }: PartitionLog, other: ReplicaResponse): number {
  const former = { epochs: integrity.formerEpochs, logEndOffset: integrity.expectedEnd };
  if (!isShort || lastEpochOf(other) >= lastEpochOf(former)) return Infinity;
  const ours = new LeaderEpochCache(former.epochs);
  const theirs = new LeaderEpochCache(other.epochs);
  const differs = (offset: number) => {
    const own = ours.epochAt(offset);
    const their = theirs.epochAt(offset);
    return own >= 0 && their >= 0 && own !== their;
  };
  return Math.min(
    ...[...former.epochs, ...other.epochs].map(({ startOffset }) => startOffset).filter(differs),
  );
}
