/**
 * Lets a newly elected leader copy records that are missing at the end of its log from the other replicas, before it
 * starts to lead. Otherwise the followers would truncate their logs to match the leader, and the last copies of these
 * records would be lost.
 *
 * This is the unclean recovery of KIP-966, but the elected replica performs it. The repair loop in corrupt_replicas.ts
 * repeats the check until the replica leads. If another log has a later leader epoch, its records also replace
 * diverging local ones. A planned leader change uses {@link copyEnds} too.
 *
 * A "restored replica" is the log of the last leader that has come back in an earlier state, for example from a backup.
 */

import type { NodeId } from "../../../common/core/ids.ts";
import { rangeText } from "../../log/offset_range.ts";
import { keepRecords } from "../../log/recovery/cut_records.ts";
import { batches as batchesIn, BatchView } from "../../../common/records/batch.ts";
import type { Partition } from "../replica/partition.ts";
import { findFork } from "./fork.ts";
import { withinFormerHistory } from "./former_history.ts";
import {
  commonEnd,
  historyOf,
  lastEpochOf,
  type OtherReplicas,
  type ReplicaResponse,
  sourceOf,
} from "./other_replicas.ts";
import { REPAIR_BYTES } from "./repair_reads.ts";
import { RECOVERING } from "../replication/leader_state.ts";

type Others = Pick<OtherReplicas, "of" | "ask">;

/**
 * Asks every live replica for its log end offset, and copies the records that the local log lacks. Returns the replicas
 * that responded and from which nothing is left to copy. Throws DiskError.
 *
 * If the local log is known to have lost its last records, two more rules apply:
 * - The check completes only after all replicas have responded, or after an operator has accepted the loss.
 * - If no replica has the lost records, their offsets are marked for repair, so that new records do not reuse them.
 */
export async function checkEnd(others: Others, partition: Partition): Promise<readonly NodeId[]> {
  const ids = others.of(partition);
  const { responses, compared, isInterrupted } = await copyEnds(others, partition, ids);
  if (partition.role.checksRestoredReplica) await takeStart(partition, responses);
  const { log, log: { integrity } } = partition;
  if (!partition.role.awaitsEndCheck || isInterrupted && !integrity.isLossAccepted) return compared;
  if (log.isShort && (compared.length === ids.length || integrity.isLossAccepted)) {
    await partition.role.pause(() => log.repair.skipTo(integrity.expectedEnd, integrity.formerEpochs));
  }
  partition.onEndChecked(compared);
  return compared;
}

/**
 * Asks the replicas `ids` for their log end offsets, and copies the records that the local log lacks. `compared` lists
 * the replicas that responded and from which nothing is left to copy. Throws DiskError.
 */
export async function copyEnds(
  others: Pick<Others, "ask">,
  partition: Partition,
  ids: readonly NodeId[],
): Promise<{
  readonly responses: readonly ReplicaResponse[];
  readonly compared: readonly NodeId[];
  readonly isInterrupted: boolean;
}> {
  const probe = { offset: partition.log.logEndOffset, maxBytes: 0 };
  const responses = (await Promise.all(ids.map((id) => others.ask(partition, id, probe)))).filter((one) =>
    one !== null
  ).map((one) => withinFormerHistory(partition.log, one));
  responses.sort((a, b) => lastEpochOf(b) - lastEpochOf(a) || b.logEndOffset - a.logEndOffset);
  const compared: NodeId[] = [];
  for (const response of responses) {
    let isDone = continuationOf(partition, response) === null;
    if (!isDone) {
      await partition.role.pause(async () => void (isDone = await takeEnd(others, partition, response)));
    }
    if (isDone) compared.push(response.id);
  }
  return { responses, compared, isInterrupted: compared.length < responses.length };
}

/**
 * Deletes the records that the other replicas have deleted since the backup of this replica was made. Only a restored
 * replica adopts their log start offset: any other leader may hold the last replica of those records. With remote
 * storage, the store knows the start of the log.
 */
async function takeStart(partition: Partition, responses: readonly ReplicaResponse[]): Promise<void> {
  const { log, role } = partition;
  const own = historyOf(partition);
  // A replica that has missed an unclean election has deleted other records at these offsets. An empty log may have no
  // epochs to show that.
  const isSameHistory = (other: ReplicaResponse) =>
    (other.epochs.at(-1)?.epoch ?? Infinity) >= lastEpochOf(own) || commonEnd(own, other) > 0;
  const start = Math.max(...responses.filter(isSameHistory).map(({ logStartOffset }) => logStartOffset));
  if (start <= log.logStartOffset || log.config.tier !== null) return;
  await role.pause(async () => {
    if (!role.checksRestoredReplica || log.isBusy) return;
    const deleted = rangeText({ from: log.logStartOffset, to: start });
    if (start <= log.logEndOffset) log.raiseLogStartOffset(start);
    else await log.truncateFullyAndStartAt(start, log.producers.encodeBefore(start));
    const message = `deleted ${deleted} from an older copy of the log, as another replica has done`;
    log.context.report({ kind: "repaired", log: log.name, message });
  });
}

/**
 * Returns the offset from which the local replica must copy records from the replica `other`, or null if there is
 * nothing to copy.
 */
function continuationOf(partition: Partition, other: ReplicaResponse): number | null {
  const own = historyOf(partition);
  const { logStartOffset, logEndOffset } = partition.log;
  const ownEpoch = lastEpochOf(own);
  const otherEpoch = lastEpochOf(other);
  if (otherEpoch < Math.max(ownEpoch, deletedEpochOf(partition)) || otherEpoch > partition.leaderEpoch) {
    return null;
  }
  const later = laterHistoryStart(partition, other);
  if (later < logStartOffset && !partition.role.repeatsEndCheck) return later;
  const common = commonEnd(own, other);
  const isComparable = ownEpoch >= 0 && logStartOffset < logEndOffset && other.logStartOffset < logEndOffset;
  if (!isComparable || common >= logEndOffset) return other.logEndOffset > logEndOffset ? logEndOffset : null;
  // When this check runs a second time, the local replica is already the leader. Clients may have read its committed
  // records, so these records must not be replaced.
  if (partition.role.repeatsEndCheck && common < partition.log.highWatermark) return null;
  // If the other replica has a later leader epoch, its records replace the local records from the offset where the logs
  // diverge, unless the local ones may have been committed after that epoch.
  if (otherEpoch === ownEpoch || wasLeftBehind(partition, other, common)) return null;
  if (common > 0) return common;
  // Logs that share no record have diverged at or before the later of their starts.
  const start = Math.max(logStartOffset, other.logStartOffset);
  return start < other.logEndOffset ? start : null;
}

/**
 * Whether the partition has continued without the other replica, whose records from `offset` on were not committed. A
 * leader can commit inherited records without writing one of its own, so the epochs of the records do not show that.
 */
function wasLeftBehind({ log, role, state }: Partition, other: ReplicaResponse, offset: number): boolean {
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
function laterHistoryStart({ log, role }: Partition, other: ReplicaResponse): number {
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
function deletedEpochOf({ log: { logStartOffset, logEndOffset, epochs }, leaderEpoch }: Partition): number {
  const isEmptied = logStartOffset > 0 && logStartOffset === logEndOffset;
  return isEmptied && epochs.latestEpoch < leaderEpoch ? epochs.latestEpoch : -1;
}

/**
 * Truncates this log where it diverges from another replica's, and copies that replica's records from there on. Returns
 * false if the copy was interrupted. Throws DiskError.
 */
async function takeEnd(
  others: Pick<Others, "ask">,
  partition: Partition,
  first: ReplicaResponse,
): Promise<boolean> {
  const { log } = partition;
  const isWanted = () => partition.role.awaitsEndCheck && !log.isBusy;
  const from = continuationOf(partition, first);
  if (from === null || !isWanted()) return from === null;
  const isRepair = partition.role.predecessor === null || from < log.logEndOffset;
  // After a stop of the whole cluster, the last leader often has records that it had not yet replicated.
  const wasWhole = from === log.logEndOffset && !log.isShort && !partition.role.checksRestoredReplica;
  if (isRepair) {
    if (from > log.logStartOffset && from > first.logStartOffset) {
      const found = await findFork(others, partition, { id: first.id, endOffset: from });
      if (found === null || !isWanted()) return false;
      // The other replica's records continue another log. It gives them up when it follows.
      if (found.isForked) return true;
    }
    log.repair.onEndReplaced();
  }
  const kept = await keepRecords(log, { from, to: log.highWatermark });
  if (kept !== null) {
    const message = `broker ${first.id} has other records in place of the committed ${kept}`;
    log.context.report({ kind: "damaged", log: log.name, message });
  }
  if (!isWanted()) return false;
  const isDeletedThere = from < log.logEndOffset && from === first.logStartOffset &&
    from > log.logStartOffset;
  if (isDeletedThere || from < log.logStartOffset) {
    // One of the replicas has deleted the records before `from`. Local ones may be uncommitted, so none is kept.
    log.repair.onEndReplaced({ isGivenUp: true });
    await log.truncateFullyAndStartAt(from, log.producers.encodeBefore(from));
  } else if (
    Math.max(from, log.compaction.compactedTo) < (first.deletionsEnd ?? 0) && from > log.logStartOffset
  ) {
    // Tombstones or markers after `from` are gone, so the whole log is copied. It must not lead before that is done.
    // The local log may have the last copy of some records, so the other replica must first repair its gaps from it.
    const isCovered = await coversLocalRecords(others, partition, { other: first, to: from });
    if (!isCovered || !isWanted()) return false;
    const expectedEnd = Math.max(log.integrity.expectedEnd, from);
    await log.truncateTo(log.logStartOffset);
    log.repair.onEndLost(expectedEnd);
  } else await log.truncateTo(from);
  for (let response: ReplicaResponse | null = first; log.logEndOffset < response.logEndOffset;) {
    const offset: number = Math.max(log.logEndOffset, response.logStartOffset);
    response = await others.ask(partition, first.id, { offset, maxBytes: REPAIR_BYTES });
    response &&= withinFormerHistory(log, response);
    if (response === null || !isWanted() || continuationOf(partition, response) !== log.logEndOffset) {
      return false;
    }
    if (!await takeResponse(partition, response, offset)) return false;
    // While this replica led without these records, followers may have joined the ISR. They must fetch them first.
    if (!partition.role.repeatsEndCheck) {
      log.highWatermark = Math.max(log.highWatermark, response.highWatermark);
    }
  }
  if (!isRepair) return true;
  const message = `copied ${rangeText({ from, to: log.logEndOffset })} from broker ${first.id}`;
  log.context.report({ kind: wasWhole ? "extended" : "repaired", log: log.name, message });
  return await log.flush();
}

/**
 * Reads the log of `other` up to the offset `to`, which also makes that replica notice any corruption there. Returns
 * false if it has a gap where the local log may have records, or if it does not respond.
 */
async function coversLocalRecords(
  others: Pick<Others, "ask">,
  partition: Partition,
  { other, to }: { readonly other: ReplicaResponse; readonly to: number },
): Promise<boolean> {
  const { log } = partition;
  for (let offset = Math.max(log.logStartOffset, other.logStartOffset); offset < to;) {
    const response = await others.ask(partition, other.id, { offset, maxBytes: REPAIR_BYTES });
    if (response === null) return false;
    if (response.batches.length > 0) {
      for (const batch of batchesIn(response.batches)) offset = batch.nextOffset;
      continue;
    }
    const [localGap] = log.integrity.within({ from: offset, to: offset + 1 }, "missing");
    if (localGap === undefined) return false;
    offset = localGap.to;
  }
  return true;
}

/**
 * Appends the data that another replica returned for `offset` to the local log. Returns false if the log rejects the
 * data.
 */
async function takeResponse(
  partition: Partition,
  response: ReplicaResponse,
  offset: number,
): Promise<boolean> {
  const { log } = partition;
  const { batches, missingTo } = response;
  const baseOffset = batches.length === 0 ? offset : new BatchView(batches).baseOffset;
  const logStartOffset = Math.max(response.logStartOffset, log.logStartOffset);
  // Retention or DeleteRecords may have moved the other replica's log start offset up to or past the local log end
  // offset. The local log is then emptied, and restarts at the base offset of the other replica's first batch. That
  // batch may begin below the log start offset.
  if (logStartOffset >= log.logEndOffset && Math.min(baseOffset, offset) !== log.logEndOffset) {
    const start = Math.min(baseOffset, offset);
    await log.truncateFullyAndStartAt(start, log.producers.encodeBefore(start));
  }
  if (log.isBusy) return false;
  if (batches.length > 0) {
    if (log.appendAsFollower(batches, sourceOf(partition, response)).error !== null) return false;
  } else if (missingTo > offset) await log.repair.skipTo(missingTo, response.epochs);
  else if (offset < response.logEndOffset) return false;
  log.raiseLogStartOffset(logStartOffset);
  return true;
}
