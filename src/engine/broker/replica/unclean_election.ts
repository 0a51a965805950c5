/**
 * Makes the replicas of a compacted log agree after an unclean election.
 *
 * A replica that is copying a compacted log lacks the earlier values of keys before it has their later ones. If it wins
 * the election, the later ones are gone for good. Two logs then differ even where their epochs agree, so all followers
 * must copy the new leader's log again. The new leader forces this by appending an empty batch, the mark. If its log is
 * "whole", which means that it was not in the middle of such a copy, followers only truncate theirs where it diverges.
 */

import { TRANSACTIONS_TOPIC } from "../../../common/core/topic_names.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import type { PartitionImage } from "../../../common/metadata/image.ts";
import type { BatchView } from "../../../common/records/batch.ts";
import { markedEmptyBatch } from "../../../common/records/batch_builder.ts";
import { isUncleanElection } from "./role.ts";

/** The base timestamp of the batch that marks an unclean election: "UNCL" in ASCII. */
const MARK = 0x554e434c;

export function uncleanMark(
  { timestamp, ...place }: Record<"baseOffset" | "partitionLeaderEpoch" | "timestamp", number>,
): Uint8Array {
  return markedEmptyBatch({ ...place, lastOffset: place.baseOffset, mark: MARK, timestamp });
}

export function isUncleanMark(batch: BatchView): boolean {
  return batch.recordsCount === 0 && batch.baseTimestamp === MARK;
}

/** Whether this election is unclean, or follows one whose winner never led, for example because it had crashed. */
export function needsMark(before: PartitionImage, state: PartitionImage): boolean {
  const isUnfinished = before.leaderRecoveryState !== 0 && state.leaderRecoveryState !== 0;
  return state.replicas.length > 1 && (isUncleanElection(before, state) || isUnfinished);
}

/**
 * Warns of the election, and marks it in a log that is not whole. `__transaction_state` is marked even if it is whole,
 * so that its coordinator learns of the loss. An empty log is never marked. Call it before the new leader appends.
 */
export function markUncleanElection(
  { log, topic, leaderEpoch }: {
    readonly log: PartitionLog;
    readonly topic: string;
    readonly leaderEpoch: number;
  },
): void {
  const { logStartOffset, logEndOffset, compaction, integrity } = log;
  const isWhole = compaction.replacementsEnd <= logEndOffset && integrity.stale === null;
  let message = `an unclean election discarded any records from offset ${logEndOffset} on`;
  if (integrity.stale !== null) message += ", and deleted keys may come back";
  else if (!isWhole) message += ", and compaction may have removed the earlier values of their keys";
  log.cleaning.onUncleanElection();
  if (logStartOffset < logEndOffset && (!isWhole || topic === TRANSACTIONS_TOPIC)) {
    const failure = appendMark(log, { partitionLeaderEpoch: leaderEpoch, isWhole });
    if (failure !== null) {
      message += `; other replicas may keep other values, because a write failed: ${failure}`;
    }
  }
  log.context.report({ kind: "shortened", log: log.name, message });
}

/**
 * Appends an empty batch, like one that compaction has emptied. Unless the log is whole, it counts as a removed
 * tombstone, so every replica that ends before it copies the log again. Returns the reason for a failure, or null.
 */
function appendMark(
  log: PartitionLog,
  { partitionLeaderEpoch, isWhole }: { readonly partitionLeaderEpoch: number; readonly isWhole: boolean },
): string | null {
  const timestamp = log.context.clock.wallMs();
  const bytes = uncleanMark({ baseOffset: log.logEndOffset, partitionLeaderEpoch, timestamp });
  const result = log.appendAsFollower(
    bytes,
    isWhole ? { highWatermark: 0, leaderEpoch: -1, bounds: log.compaction } : null,
  );
  return result.error === null ? null : result.message;
}
