/**
 * Compares the local log with that of another replica, and plans what to do where they diverge. The code is pure: the
 * end check and the fetcher send the requests, and carry out the plans.
 *
 * Two logs with the same leader epoch at an offset are identical up to there (KIP-101), unless an epoch was used twice.
 * A controller that is restored from a disk snapshot uses epochs again, and so does a copy of the cluster. Such a
 * "fork" shows in the batches: two logs that have the same batch at an offset are the same up to there, so one batch is
 * compared.
 *
 * | local replica         | decision                | what it may give up                                          |
 * | --------------------- | ----------------------- | ------------------------------------------------------------ |
 * | elected, checking-end | {@link planEndCopy}     | Records that a log with a later leader epoch has replaced.   |
 * | follower, out of sync | {@link planFollowing}   | Its whole log after a fork; its stale segments.              |
 * | follower, fetching    | {@link cutOffset}       | The records after the last epoch that the leader shares.     |
 */

import { assert } from "../../../common/core/assert.ts";
import type { NodeId } from "../../../common/core/ids.ts";
import type { SavedBounds } from "../../log/compaction/compaction_bounds.ts";
import {
  type EpochEnd,
  type EpochEntry,
  type KnownEpochs,
  LeaderEpochCache,
} from "../../log/files/leader_epoch_cache.ts";
import type { LogConfig } from "../../log/log_config.ts";
import type { OffsetRange } from "../../log/offset_range.ts";
import type { PartitionImage } from "../../../common/metadata/image.ts";
import { BatchCursor, BatchView } from "../../../common/records/batch.ts";
import { RECOVERING } from "../replication/leader_state.ts";

/** The leader epoch history of a replica's log, and the log end offset. */
interface History {
  readonly epochs: readonly EpochEntry[];
  readonly logEndOffset: number;
}

/** Another replica's response to a repair fetch. */
export interface ReplicaResponse extends History {
  readonly id: NodeId;
  readonly logStartOffset: number;
  readonly highWatermark: number;
  /**
   * The end of the offset range that the replica lacks, starting at the requested offset. -1 if the replica has the
   * requested offset.
   */
  readonly missingTo: number;
  /** Compaction may have removed tombstones and transaction markers below this offset; 0 by default. */
  readonly deletionsEnd?: number;
  /** The offset up to which the log is compacted. Kafka and earlier releases do not report it. */
  readonly compactedTo?: number | undefined;
  /** Whether an operator has accepted the loss of the requested offset; false by default. */
  readonly isLossAccepted?: boolean;
  /** Whether the replica lacks records whose loss nobody has accepted; false by default. */
  readonly lacksRecords?: boolean;
  /** For a replica that a reassignment has removed: the offsets whose loss was accepted; none by default. */
  readonly acceptedLosses?: readonly OffsetRange[];
  /** Whole batches with valid checksums. */
  readonly batches: Uint8Array;
}

/** The facts about the local log. `PartitionLog` documents each. */
interface LocalLog {
  readonly epochs: KnownEpochs;
  readonly logStartOffset: number;
  readonly logEndOffset: number;
  readonly highWatermark: number;
  readonly isShort: boolean;
  readonly compaction: SavedBounds;
  readonly integrity: { readonly expectedEnd: number; readonly formerEpochs: readonly EpochEntry[] };
}

/** The facts about an elected replica. `Partition` and `RoleDriver` document each. */
export interface LocalReplica {
  readonly log: LocalLog;
  readonly leaderEpoch: number;
  readonly state: Pick<
    PartitionImage,
    "leaderEpoch" | "leaderRecoveryState" | "isr" | "elr" | "lastKnownElr"
  >;
  readonly role: {
    readonly predecessor: { readonly id: NodeId } | null;
    readonly checksRestoredReplica: boolean;
    readonly repeatsEndCheck: boolean;
  };
}

/** The epoch of the last record; -1 when unknown. */
export function lastEpochOf({ epochs, logEndOffset }: History): number {
  return epochs.findLast(({ startOffset }) => startOffset < logEndOffset)?.epoch ?? -1;
}

/**
 * Returns the offset up to which two logs are identical, or 0 if they share no record. The rule is from KIP-101: two
 * logs that have the same leader epoch at an offset are identical up to and including that offset.
 */
export function commonEnd(one: History, other: History): number {
  const spans = ({ epochs, logEndOffset }: History) =>
    epochs.map(({ epoch, startOffset }, index) => ({
      epoch,
      from: startOffset,
      to: Math.min(epochs[index + 1]?.startOffset ?? Infinity, logEndOffset),
    }));
  const others = new Map(spans(other).map((span) => [span.epoch, span]));
  for (const { epoch, from, to } of spans(one).toReversed()) {
    const same = others.get(epoch);
    if (same !== undefined && Math.max(from, same.from) < Math.min(to, same.to)) return Math.min(to, same.to);
  }
  return 0;
}

export function historyOf({ log: { epochs, logEndOffset } }: Pick<LocalReplica, "log">): History {
  return { epochs: epochs.entries, logEndOffset };
}

/**
 * Whether a response has other records in the place of the local batch `own`: a fork. A difference that compaction can
 * make is no proof.
 */
export function hasOtherRecords({ batches }: ReplicaResponse, own: BatchView): boolean {
  if (batches.length === 0) return false;
  const theirs = new BatchView(batches);
  if (theirs.crc === own.crc || [own, theirs].some((one) => one.isMessage || one.recordsCount === 0)) {
    return false;
  }
  if (theirs.baseOffset > own.lastOffset || own.baseOffset > theirs.lastOffset) return false;
  const isSameOrigin = theirs.baseOffset === own.baseOffset && theirs.lastOffset === own.lastOffset &&
    theirs.producerId === own.producerId;
  return !isSameOrigin || !isCompacted(own) && !isCompacted(theirs);
}

function isCompacted({ hasDeleteHorizon, recordsCount, lastOffsetDelta }: BatchView): boolean {
  return hasDeleteHorizon || recordsCount <= lastOffsetDelta;
}

// An elected replica, before it leads.

type EndPlan =
  /** The other replica has nothing that the local log needs. */
  | { readonly action: "keep" }
  | {
    readonly action: "copy";
    /** The other replica's records replace or continue the local ones from this offset on. */
    readonly from: number;
    /** Whether the batches before `from` must first be checked for a fork. */
    readonly mayBeForked: boolean;
    /**
     * - "handover": a planned change of leader, which is not reported.
     * - "extended": the log was intact. After a stop of the whole cluster, the last leader often has records that it
     *   had not yet replicated.
     * - "repaired": the log lacked records, or had diverged.
     */
    readonly kind: "handover" | "extended" | "repaired";
  };

export function planEndCopy(local: LocalReplica, other: ReplicaResponse): EndPlan {
  const { log, role } = local;
  const from = continuationOf(local, other);
  if (from === null) return { action: "keep" };
  // During a full truncation, the log start offset may be above the log end offset.
  assert(
    from <= Math.max(log.logStartOffset, log.logEndOffset),
    "fetched records continue the log without a gap",
  );
  assert(
    !role.repeatsEndCheck || from >= log.highWatermark,
    "a serving leader never replaces its committed records",
  );
  if (role.predecessor !== null && from >= log.logEndOffset) {
    return { action: "copy", from, mayBeForked: false, kind: "handover" };
  }
  const wasWhole = from === log.logEndOffset && !log.isShort && !role.checksRestoredReplica;
  const mayBeForked = from > log.logStartOffset && from > other.logStartOffset;
  return { action: "copy", from, mayBeForked, kind: wasWhole ? "extended" : "repaired" };
}

/**
 * Decides what happens to the local records before a copy that begins at `from`. It is a separate step, because the log
 * start offset may advance during the requests between the plan and the truncation.
 */
export function planEndCut(
  log: LocalLog,
  { other, from }: { readonly other: ReplicaResponse; readonly from: number },
): "truncate" | "restart" | "copy all" {
  const isDeletedThere = from < log.logEndOffset && from === other.logStartOffset &&
    from > log.logStartOffset;
  // One of the replicas has deleted the records before `from`. Local ones may be uncommitted, so none is kept.
  if (isDeletedThere || from < log.logStartOffset) return "restart";
  // The other replica has removed tombstones or markers after `from`, which the local records may need.
  const lacksDeletions = Math.max(from, log.compaction.compactedTo) < (other.deletionsEnd ?? 0);
  return lacksDeletions && from > log.logStartOffset ? "copy all" : "truncate";
}

/**
 * Returns the offset from which the local replica must copy records from the replica `other`, or null if there is
 * nothing to copy.
 */
function continuationOf(local: LocalReplica, other: ReplicaResponse): number | null {
  const own = historyOf(local);
  const { logStartOffset, logEndOffset } = local.log;
  const ownEpoch = lastEpochOf(own);
  const otherEpoch = lastEpochOf(other);
  if (otherEpoch < Math.max(ownEpoch, deletedEpochOf(local)) || otherEpoch > local.leaderEpoch) {
    return null;
  }
  const later = laterHistoryStart(local, other);
  if (later < logStartOffset && !local.role.repeatsEndCheck) return later;
  const common = commonEnd(own, other);
  const isComparable = ownEpoch >= 0 && logStartOffset < logEndOffset && other.logStartOffset < logEndOffset;
  if (!isComparable || common >= logEndOffset) return other.logEndOffset > logEndOffset ? logEndOffset : null;
  // When this check runs a second time, the local replica is already the leader. Clients may have read its committed
  // records, so these records must not be replaced.
  if (local.role.repeatsEndCheck && common < local.log.highWatermark) return null;
  // If the other replica has a later leader epoch, its records replace the local records from the offset where the logs
  // diverge, unless the local ones may have been committed after that epoch.
  if (otherEpoch === ownEpoch || wasLeftBehind(local, other, common)) return null;
  if (common > 0) return common;
  // Logs that share no record have diverged at or before the later of their starts.
  const start = Math.max(logStartOffset, other.logStartOffset);
  return start < other.logEndOffset ? start : null;
}

/**
 * Whether the partition has continued without the other replica, whose records from `offset` on were not committed. A
 * leader can commit inherited records without writing one of its own, so the epochs of the records do not show that.
 */
function wasLeftBehind({ log, role, state }: LocalReplica, other: ReplicaResponse, offset: number): boolean {
  // No leader has come between the other replica's records and this one.
  if (lastEpochOf(other) >= state.leaderEpoch - 1) return false;
  const mayLackRecords = state.leaderRecoveryState === RECOVERING || role.checksRestoredReplica ||
    log.isShort;
  const wasInSync = [...state.isr, ...state.elr, ...state.lastKnownElr, role.predecessor?.id].includes(
    other.id,
  );
  return !mayLackRecords && !wasInSync && other.highWatermark <= offset;
}

/**
 * Returns the offset of the other replica's first record that is newer than all records that the local log has deleted,
 * or Infinity. If it is below the local log start offset, that start belongs to a history that was given up.
 */
function laterHistoryStart({ log, role }: LocalReplica, other: ReplicaResponse): number {
  const { epochs, logStartOffset, logEndOffset } = log;
  // An empty restored replica without epochs cannot show which records it has deleted, so all of the other replica's
  // count.
  if (epochs.earliestEpoch < 0 && !(role.checksRestoredReplica && logStartOffset === logEndOffset)) {
    return Infinity;
  }
  const first = other.epochs.find(({ epoch }) => epoch > epochs.earliestEpoch);
  const offset = Math.max(first?.startOffset ?? Infinity, other.logStartOffset);
  return offset < other.logEndOffset ? offset : Infinity;
}

/**
 * Returns the leader epoch of the last deleted records, if deletion has emptied the log. Otherwise, or if that epoch is
 * unknown, returns -1.
 */
function deletedEpochOf(
  { log: { logStartOffset, logEndOffset, epochs }, leaderEpoch }: LocalReplica,
): number {
  const isEmptied = logStartOffset > 0 && logStartOffset === logEndOffset;
  return isEmptied && epochs.latestEpoch < leaderEpoch ? epochs.latestEpoch : -1;
}

/**
 * Cuts another replica's response at the offset where its log diverges from the records that a short log has lost. The
 * log still knows their leader epochs, and must not accept different records in their place. A replica that was offline
 * may have uncommitted records of an older epoch at the same offsets.
 */
export function withinFormerHistory(log: LocalLog, response: ReplicaResponse): ReplicaResponse {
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
function divergenceFromFormer({ isShort, integrity }: LocalLog, other: ReplicaResponse): number {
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

/** Returns the highest log start offset of the replicas that share the local history; -Infinity if none does. */
export function sharedStart(own: History, others: readonly ReplicaResponse[]): number {
  // A replica that has missed an unclean election has deleted other records at these offsets. An empty log may have no
  // epochs to show that.
  const isSameHistory = (other: ReplicaResponse) =>
    (other.epochs.at(-1)?.epoch ?? Infinity) >= lastEpochOf(own) || commonEnd(own, other) > 0;
  return Math.max(...others.filter(isSameHistory).map(({ logStartOffset }) => logStartOffset));
}

// A follower.

export const REPLACEMENTS_LOST =
  "an unclean election discarded records whose earlier values were compacted away";

const REPLACEMENTS_UNKNOWN = "a crash left it unknown how far the fetched records were compacted";

type FollowerPlan =
  /** The epochs differ, so a fetch goes first: the leader may want this follower's records or its log start offset. */
  | { readonly action: "fetch first" }
  /** The logs have forked. The local one is emptied and replicated again. */
  | { readonly action: "restart" }
  /** The logs match. If `staleReason` is set, the local segments must still be replaced with the leader's. */
  | { readonly action: "follow"; readonly staleReason: string | null };

interface FollowerFacts {
  readonly leader: History;
  /** The result of {@link hasOtherRecords} for the last local batch. */
  readonly isForked: boolean;
  /** True if the leader has just found no divergence in a fetch. */
  readonly isAccepted: boolean;
  readonly lastFetchedEpoch: number;
  /** The local bounds from before the request. A repair may since have raised them beyond the leader's reported end. */
  readonly compaction: SavedBounds;
}

/** Decides how a follower that is out of sync goes on, before it appends a batch or joins the ISR. */
export function planFollowing(log: LocalLog, facts: FollowerFacts): FollowerPlan {
  const { leader, compaction } = facts;
  if (!facts.isAccepted && epochsDiverge(log, leader, facts.lastFetchedEpoch)) {
    return { action: "fetch first" };
  }
  if (facts.isForked) return { action: "restart" };
  const reason = compaction.replacementsEpoch < 0 ? REPLACEMENTS_UNKNOWN : REPLACEMENTS_LOST;
  return { action: "follow", staleReason: lacksReplacements(leader, log, compaction) ? reason : null };
}

/**
 * Whether the leader will respond to a fetch with a divergence. Offsets before its first cached epoch cannot be
 * compared.
 */
function epochsDiverge(
  log: LocalLog,
  leader: History,
  lastFetchedEpoch: number,
): boolean {
  if (log.logEndOffset > leader.logEndOffset) return true;
  if (log.logEndOffset <= (leader.epochs[0]?.startOffset ?? Infinity)) return false;
  const end = new LeaderEpochCache(leader.epochs).endOffsetFor(lastFetchedEpoch, leader.logEndOffset);
  return end.epoch !== lastFetchedEpoch || end.endOffset < log.logEndOffset;
}

/** Whether the leader lacks records that an unfinished copy of a compacted log still counts on. */
function lacksReplacements(
  leader: History,
  log: LocalLog,
  { replacementsEnd, replacementsEpoch }: SavedBounds,
): boolean {
  // A follower that crashed before it saved its inventory does not know in which leader epoch it fetched the batches.
  if (replacementsEpoch < 0) return replacementsEnd > log.logEndOffset && !log.isShort;
  const { endOffset } = new LeaderEpochCache(leader.epochs).endOffsetFor(
    replacementsEpoch,
    leader.logEndOffset,
  );
  return endOffset >= 0 && endOffset < replacementsEnd;
}

/**
 * Returns the offset to which a follower must truncate its log (KIP-279, KIP-595).
 *
 * The follower has sent its last epoch to the leader, and `leader` is the response. `leader.epoch` is the leader's
 * newest epoch that is not above the follower's epoch. `leader.endOffset` is where `leader.epoch` ends in the leader's
 * log.
 *
 * If the follower's log lacks `leader.epoch`, the follower keeps only the records of older epochs, and fetches again
 * from there.
 */
export function cutOffset(
  leader: EpochEnd,
  epochs: KnownEpochs,
  logEndOffset: number,
): number {
  if (leader.epoch < 0) return Math.min(leader.endOffset, logEndOffset);
  const own = epochs.endOffsetFor(leader.epoch, logEndOffset);
  // A follower without epochs of its own truncates to the leader's end offset.
  if (own.epoch < 0) return Math.min(leader.endOffset, logEndOffset);
  if (own.epoch !== leader.epoch) return Math.min(own.endOffset, logEndOffset);
  return Math.min(own.endOffset, leader.endOffset, logEndOffset);
}

interface FollowerPosition {
  readonly logStartOffset: number;
  readonly fetchOffset: number;
  readonly lastFetchedEpoch: number;
}

/**
 * Whether a follower's log is empty, starts after the leader's, and has no epoch with which the leader could detect a
 * divergence. Its start may then belong to a history that an unclean election gave up. The follower begins again at the
 * leader's start, so the leader must not count it as further on. Both sides evaluate this for a Fetch, and must agree.
 */
export function hasUnprovenStart(
  { logStartOffset, fetchOffset, lastFetchedEpoch }: FollowerPosition,
  leader: { readonly logStartOffset: number; readonly config: Pick<LogConfig, "tier"> },
): boolean {
  return lastFetchedEpoch < 0 && logStartOffset === fetchOffset && leader.config.tier === null &&
    leader.logStartOffset >= 0 && leader.logStartOffset < logStartOffset;
}
