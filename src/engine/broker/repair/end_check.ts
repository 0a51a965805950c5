/**
 * Lets a newly elected leader copy records that are missing at the end of its log from the other replicas, before it
 * starts to lead. Otherwise the followers would truncate their logs to match the leader, and the last copies of these
 * records would be lost.
 *
 * This is the unclean recovery of KIP-966, but the elected replica performs it. The repair loop in corrupt_replicas.ts
 * repeats the check until the replica leads. If another log has a later leader epoch, its records also replace
 * diverging local ones. A planned leader change uses {@link copyEnds} too.
 *
 * A "restored replica" is the log of the last leader that has come back in an earlier state, for example from a disk
 * snapshot.
 */

import type { NodeId } from "../../../common/core/ids.ts";
import type { Logger } from "../../../common/core/logger.ts";
import { rangeText } from "../../log/offset_range.ts";
import { keepRecords } from "../../log/recovery/cut_records.ts";
import type { Clock } from "../../../common/platform/platform.ts";
import { batches as batchesIn, BatchView } from "../../../common/records/batch.ts";
import type { Partition } from "../replica/partition.ts";
import {
  commonEnd,
  historyOf,
  lastEpochOf,
  planEndCopy,
  planEndCut,
  type ReplicaResponse,
  sharedStart,
  withinFormerHistory,
} from "./log_comparison.ts";
import { findFork, type OtherReplicas, sourceOf } from "./other_replicas.ts";
import { REPAIR_BYTES } from "./repair_reads.ts";

type Others = Pick<OtherReplicas, "of" | "ask">;

/**
 * Queries the log end offset of every live replica, and copies the records that the local log lacks. Returns the
 * replicas that responded and from which nothing is left to copy. Throws DiskError.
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
 * Queries the log end offsets of the replicas `ids`, and copies the records that the local log lacks. `compared` lists
 * the replicas that responded and from which nothing is left to copy. Throws DiskError.
 */
async function copyEnds(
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
    let isDone = planEndCopy(partition, response).action === "keep";
    if (!isDone) {
      await partition.role.pause(async () => void (isDone = await takeEnd(others, partition, response)));
    }
    if (isDone) compared.push(response.id);
  }
  return { responses, compared, isInterrupted: compared.length < responses.length };
}

/**
 * Deletes the records that the other replicas have deleted since the snapshot of this replica was taken. Only a
 * restored replica adopts their log start offset: any other leader may hold the last replica of those records. With
 * tiered storage, the object store knows the start of the log.
 */
async function takeStart(partition: Partition, responses: readonly ReplicaResponse[]): Promise<void> {
  const { log, role } = partition;
  const start = sharedStart(historyOf(partition), responses);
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
  const plan = planEndCopy(partition, first);
  if (plan.action === "keep") return true;
  if (!isWanted()) return false;
  const { from, kind } = plan;
  if (plan.mayBeForked) {
    const found = await findFork(others, partition, { id: first.id, endOffset: from });
    if (found === null || !isWanted()) return false;
    // The other replica's records continue another log. It gives them up when it follows.
    if (found.isForked) return true;
  }
  if (kind !== "handover") log.repair.onEndReplaced();
  const kept = await keepRecords(log, { from, to: log.highWatermark });
  if (kept !== null) {
    const message = `broker ${first.id} has other records in place of the committed ${kept}`;
    log.context.report({ kind: "damaged", log: log.name, message });
  }
  if (!isWanted()) return false;
  const cut = planEndCut(log, { other: first, from });
  if (cut === "restart") {
    log.repair.onEndReplaced({ isGivenUp: true });
    await log.truncateFullyAndStartAt(from, log.producers.encodeBefore(from));
  } else if (cut === "copy all") {
    // The local log may have the last copy of some records, so the other replica must first repair its gaps from it.
    // The replica must not lead before the copy is complete.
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
    if (response === null || !isWanted()) return false;
    const next = planEndCopy(partition, response);
    if (next.action === "keep" || next.from !== log.logEndOffset) return false;
    if (!await takeResponse(partition, response, offset)) return false;
    // While this replica led without these records, followers may have joined the ISR. They must fetch them first.
    if (!partition.role.repeatsEndCheck) {
      log.highWatermark = Math.max(log.highWatermark, response.highWatermark);
    }
  }
  if (kind === "handover") return true;
  const message = `copied ${rangeText({ from, to: log.logEndOffset })} from broker ${first.id}`;
  log.context.report({ kind, log: log.name, message });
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

// The new leader's half of a planned change of leader: it copies the records that the old leader acknowledged with
// acks=1 and that no follower had fetched yet. Kafka loses these records. The repair loop in corrupt_replicas.ts calls
// {@link takeOver} until the handover ends.

/**
 * Makes one attempt to copy the end of the predecessor's log. The partition begins to lead when that has succeeded,
 * when the predecessor is gone, or when the time for a handover is over. Throws DiskError.
 */
export async function takeOver(
  { others, isAlive, clock, logger }: {
    readonly others: Pick<Others, "ask">;
    readonly isAlive: (id: NodeId) => boolean;
    readonly clock: Clock;
    readonly logger: Logger;
  },
  partition: Partition,
): Promise<void> {
  const { role: { predecessor }, state, localId, log } = partition;
  if (predecessor === null) return;
  const { id, untilMs } = predecessor;
  const endBefore = log.logEndOffset;
  // A stopping leader is fenced during the handover, and still responds. So it is queried once more after that.
  const wasAlive = isAlive(id);
  const { responses: [response], compared } = await copyEnds(others, partition, [id]);
  if (compared.length === 0 && wasAlive && clock.monotonicMs() < untilMs) return;
  // A predecessor that never began its epoch may lack the last records of the leader before it.
  if (response?.epochs.at(-1)?.epoch !== state.leaderEpoch - 1) {
    await copyEnds(others, partition, state.isr.filter((one) => one !== id && one !== localId));
  }
  if (partition.role.predecessor !== predecessor) return;
  if (compared.length === 0) {
    // As after a failover, only the predecessor knows whether it had any. After a clean stop, it warns and keeps them.
    logger.info("began to lead without the last records of the previous leader, if it had any", {
      partition: log.name,
      previous: id,
      offset: log.logEndOffset,
    });
  } else if (log.logEndOffset !== endBefore) {
    // Tells the predecessor that it may stop, or delete its log.
    void others.ask(partition, id, { offset: log.logEndOffset, maxBytes: 0 });
  }
  if (response !== undefined && !log.isBusy) {
    // If the predecessor stops, too few replicas may remain in sync to commit its last records again.
    const committed = Math.min(
      response.highWatermark,
      commonEnd(historyOf(partition), response),
      partition.localEndOffset,
    );
    partition.onLeaderHighWatermark(committed);
  }
  partition.role.onTookOver();
}
