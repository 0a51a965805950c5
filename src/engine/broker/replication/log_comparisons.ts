/**
 * Compares the last batch of a follower that is out of sync with the leader's, before it appends any or joins the ISR.
 * Leader epochs alone can miss a divergence, because a restored controller reuses them. If the batches differ, the
 * follower's log is emptied and replicated again.
 *
 * The comparison comes before the first fetch, because a fetch can make the leader add the follower to the ISR. If the
 * epochs of the two logs differ, the fetch goes first: the leader may want this follower's records or its log start
 * offset.
 */

import type { NodeId } from "../../../common/core/ids.ts";
import type { Logger } from "../../../common/core/logger.ts";
import { LimitedRuns } from "../../../common/core/work/limited_runs.ts";
import type { SavedBounds } from "../../log/compaction/compaction_bounds.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import { LeaderEpochCache } from "../../log/files/leader_epoch_cache.ts";
import { findFork } from "../repair/fork.ts";
import type { History, OtherReplicas } from "../repair/other_replicas.ts";
import type { FollowedPartition } from "./followed_partition.ts";
import { type LogRepairs, REPLACEMENTS_LOST } from "./log_repairs.ts";

export interface LogComparisonsParts {
  readonly leaderId: NodeId;
  readonly logger: Logger;
  readonly others: Pick<OtherReplicas, "ask">;
  readonly repairs: Pick<LogRepairs, "cutFork">;
  readonly hold: (followed: FollowedPartition) => void;
  /** Fetches a partition, whether or not it has been compared. */
  readonly fetch: (followed: FollowedPartition) => void;
}

/** Each response has a whole batch, and the repairs of other partitions share the connection. */
const CONCURRENT_COMPARISONS = 64;
/** How often a leader may accept a fetch and not respond to the comparison, before the follower goes on without it. */
const MAX_FAILURES = 3;

const REPLACEMENTS_UNKNOWN = "a crash left it unknown how far the fetched records were compacted";

export class LogComparisons {
  readonly #parts: LogComparisonsParts;
  readonly #runs = new LimitedRuns(CONCURRENT_COMPARISONS);

  constructor(parts: LogComparisonsParts) {
    this.#parts = parts;
  }

  /** `isAccepted` is true if the leader has just found no divergence in a fetch. */
  async compare(
    followed: FollowedPartition,
    { isAccepted }: { readonly isAccepted: boolean },
  ): Promise<void> {
    const { leaderId, logger, others, repairs, hold, fetch } = this.#parts;
    const { partition, partition: { log, log: { truncations, logEndOffset: endOffset } } } = followed;
    // A repair may raise these bounds meanwhile, beyond the end that the leader has reported.
    const { compaction } = log;
    hold(followed);
    const found = await this.#runs.run(async () =>
      followed.isActive ? await findFork(others, partition, { id: leaderId, endOffset }) : null
    );
    if (!followed.isActive || partition.log !== log || log.truncations !== truncations) {
      return fetch(followed);
    }
    if (found === null) {
      if (isAccepted && ++followed.failedComparisons === MAX_FAILURES) {
        logger.warn(
          "failed to compare the last batch with the leader's; only their leader epochs are compared",
          {
            partition: followed.name,
            leader: leaderId,
          },
        );
        followed.isCompared = true;
      }
    } else if (isAccepted || !epochsDiverge(followed, found.other)) {
      if (found.isForked) return repairs.cutFork(followed, found);
      if (lacksReplacements(found.other, log, compaction)) {
        log.repair.markStale(compaction.replacementsEpoch < 0 ? REPLACEMENTS_UNKNOWN : REPLACEMENTS_LOST);
      }
      followed.isCompared = true;
    }
    fetch(followed);
  }
}

/**
 * Whether the leader will respond to a fetch with a divergence. Offsets before its first cached epoch cannot be
 * compared.
 */
function epochsDiverge(
  { partition: { log }, lastFetchedEpoch }: FollowedPartition,
  leader: History,
): boolean {
  if (log.logEndOffset > leader.logEndOffset) return true;
  if (log.logEndOffset <= (leader.epochs[0]?.startOffset ?? Infinity)) return false;
  const end = new LeaderEpochCache(leader.epochs).endOffsetFor(lastFetchedEpoch, leader.logEndOffset);
  return end.epoch !== lastFetchedEpoch || end.endOffset < log.logEndOffset;
}

/** Whether the leader lacks records that an unfinished copy of a compacted log still counts on. */
function lacksReplacements(
  leader: History,
  log: PartitionLog,
  { replacementsEnd, replacementsEpoch }: SavedBounds,
): boolean {
  // A copy that crashed before it saved its inventory does not know whose records it counts on.
  if (replacementsEpoch < 0) return replacementsEnd > log.logEndOffset && !log.isShort;
  const { endOffset } = new LeaderEpochCache(leader.epochs).endOffsetFor(
    replacementsEpoch,
    leader.logEndOffset,
  );
  return endOffset >= 0 && endOffset < replacementsEnd;
}
