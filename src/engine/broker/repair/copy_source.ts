/**
 * Finds copies of a replica's missing batches on the other replicas, or decides that the batches are lost. Only the
 * leader declares a loss, after every replica has responded and tiered storage was checked, or after an operator has
 * accepted the loss. Followers adopt the leader's decision.
 */

import type { NodeId } from "../../../common/core/ids.ts";
import { mayLose } from "../../log/corruption/health.ts";
import type { RepairBatches } from "../../log/corruption/log_repair.ts";
import type { OffsetRange } from "../../log/offset_range.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import { BatchCursor, type BatchView } from "../../../common/records/batch.ts";
import { StoreError } from "../../tier/store/object_store.ts";
import type { Partition } from "../replica/partition.ts";
import { commonEnd, historyOf, type ReplicaResponse } from "./log_comparison.ts";
import { type OtherReplicas, showsLoss, sourceOf } from "./other_replicas.ts";
import { REPAIR_BYTES } from "./repair_reads.ts";

const STORE = "remote storage";

/**
 * The data that another replica has for an offset range that is missing locally. The data may cover only the first part
 * of the range; it ends at the offset `to`.
 */
type Holding =
  | { readonly kind: "batches"; readonly to: number; readonly batches: Uint8Array }
  /** The replica's log has no batch at these offsets, and the replica knows of no corruption. */
  | { readonly kind: "gap"; readonly to: number }
  /** The replica has an empty batch that stands for records that were declared lost. */
  | { readonly kind: "placeholder"; readonly to: number }
  /**
   * The replica has no usable data: it is corrupt too, its history differs, or its log does not cover these offsets.
   */
  | { readonly kind: "nothing"; readonly to: number };

/** The other replicas, and then those that a reassignment has removed and that may still have their logs. */
export function holdersOf(others: Pick<OtherReplicas, "of">, partition: Partition): Set<NodeId> {
  return new Set([...others.of(partition), ...partition.formerReplicas]);
}

/**
 * Searches the other replicas and tiered storage for a copy of the first offsets of `range`. `response` is the reply
 * of the replica that has the copy.
 */
export async function findCopy(
  others: Pick<OtherReplicas, "of" | "ask">,
  partition: Partition,
  range: OffsetRange,
): Promise<RepairBatches & { readonly response?: ReplicaResponse }> {
  let { to } = range;
  let haveAllResponded = true;
  let isDeposed = false;
  let ofLeader: (RepairBatches & { readonly response: ReplicaResponse }) | undefined;
  for (const id of holdersOf(others, partition)) {
    const response = await others.ask(partition, id, { offset: range.from, maxBytes: REPAIR_BYTES });
    if (response === null) {
      // A former replica has usually deleted its log.
      if (partition.state.replicas.includes(id)) haveAllResponded = false;
      continue;
    }
    const copy = { ...copyIn(partition, response, range), response };
    // A gap in a log that is not compacted counts only if the leader has it, and nobody has the records.
    if (copy.kind === "found" && (copy.batches.length > 0 || partition.log.config.cleanupCompact)) {
      return copy;
    }
    // A node that was frozen may still think that it leads. Its successor may have trimmed or uploaded these records.
    isDeposed ||= response.epochs.some(({ epoch }) => epoch > partition.leaderEpoch);
    if (id === partition.state.leader) ofLeader = copy;
    to = Math.min(to, copy.to);
  }
  if (ofLeader !== undefined && ofLeader.kind !== "unknown") return { ...ofLeader, to };
  const { log, tier, isLeader } = partition;
  if (!isLeader) return { kind: "unknown", to };
  if (log.config.tier !== null && range.from < log.copiedTo) {
    return await fromStore(partition, { ...range, to });
  }
  const isRemoteChecked = log.config.tier === null || tier?.isReconciled === true;
  const isLost = haveAllResponded && isRemoteChecked && !isDeposed ||
    mayLose(log.integrity.health, { ...range, to });
  return { kind: isLost ? "lost" : "unknown", to };
}

/** Returns the first part of a lost range that another replica has again, because an operator has put a file back. */
export async function findRestored(
  others: Pick<OtherReplicas, "of" | "ask">,
  partition: Partition,
  lost: OffsetRange,
): Promise<OffsetRange | null> {
  for (const id of holdersOf(others, partition)) {
    for (let from = Math.max(lost.from, partition.log.logStartOffset); from < lost.to;) {
      const response = await others.ask(partition, id, { offset: from, maxBytes: 1 });
      if (response === null) break;
      const held = holdingOf(partition, response, { from, to: lost.to });
      if (held.kind === "batches") return { from, to: lost.to };
      from = held.to;
    }
  }
  return null;
}

/**
 * Looks in tiered storage for a copy of the missing offset range. If the whole local segment is missing, nothing is
 * downloaded, because consumers can read that segment directly from tiered storage.
 */
async function fromStore(partition: Partition, range: OffsetRange): Promise<RepairBatches> {
  const { log, tier } = partition;
  const { segments, logStartOffset, copiedTo } = log;
  const to = Math.min(range.to, copiedTo);
  if (tier === null || segments.list[segments.indexOf(range.from)]!.sizeBytes === 0) {
    return { kind: "unknown", to };
  }
  try {
    const batches = await tier.batchesFrom(range.from);
    const stored = {
      ...historyOf(partition),
      batches,
      logStartOffset,
      highWatermark: copiedTo,
      missingTo: -1,
    };
    const held = holdingOf(partition, stored, { ...range, to });
    if (held.kind === "batches") return { ...held, kind: "found", origin: STORE };
    if (held.kind === "gap") return noRecords(held.to, STORE);
    if (held.kind === "placeholder") return { kind: "lost", to: held.to };
  } catch (error) {
    // Ignores errors of tiered storage. The tiered storage code already reports a corrupt object, and the next repair
    // attempt reads the object again.
    if (!(error instanceof StoreError)) throw error;
  }
  return { kind: mayLose(log.integrity.health, { ...range, to }) ? "lost" : "unknown", to };
}

/**
 * Returns the copy of the first offsets of `range` in another replica's response; "lost" if that replica has lost them.
 */
function copyIn(partition: Partition, response: ReplicaResponse, range: OffsetRange): RepairBatches {
  const held = holdingOf(partition, response, range);
  const origin = `broker ${response.id}`;
  const source = sourceOf(partition, response);
  if (held.kind === "batches") return { ...held, kind: "found", origin, source };
  if (held.kind === "gap") return { ...noRecords(held.to, origin), source };
  return { kind: held.kind === "placeholder" ? "lost" : "unknown", to: held.to };
}

function noRecords(to: number, origin: string): RepairBatches & { readonly kind: "found" } {
  return { kind: "found", to, batches: new Uint8Array(0), origin };
}

function holdingOf(
  partition: Partition,
  response: Omit<ReplicaResponse, "id">,
  { from, to }: OffsetRange,
): Holding {
  const { log } = partition;
  const upTo = (offset: number) => offset > from ? Math.min(offset, to) : to;
  if (from < response.logStartOffset) return { kind: "nothing", to: upTo(response.logStartOffset) };
  const cursor = new BatchCursor(response.batches);
  if (!cursor.next()) return { kind: "nothing", to: upTo(response.missingTo) };
  const sameUpTo = commonEnd(historyOf(partition), response);
  const isOurs = ({ lastOffset, partitionLeaderEpoch }: BatchView) => {
    const epoch = log.epochs.epochAt(lastOffset);
    return lastOffset < sameUpTo ||
      (epoch < 0 ? lastOffset < response.highWatermark : epoch === partitionLeaderEpoch);
  };
  if (cursor.baseOffset > from && !cursor.isWrapper) {
    const end = Math.min(cursor.baseOffset, to);
    return { kind: end <= sameUpTo || isOurs(cursor) ? "gap" : "nothing", to: end };
  }
  if (showsLoss(cursor, response, log)) return { kind: "placeholder", to: upTo(cursor.nextOffset) };
  // The log start offset may lie inside a batch. So if `from` is the log start offset, the first batch may begin before
  // `from`.
  let end = from === log.logStartOffset ? Math.min(from, cursor.baseOffset) : from;
  let bytes = 0;
  do {
    const follows = cursor.baseOffset === end ||
      cursor.baseOffset > end && (log.config.cleanupCompact || cursor.isWrapper);
    if (!follows || cursor.nextOffset > to || showsLoss(cursor, response, log) || !isOurs(cursor)) break;
    end = cursor.nextOffset;
    bytes = cursor.nextAt;
  } while (cursor.next());
  return end > from
    ? { kind: "batches", to: end, batches: response.batches.subarray(0, bytes) }
    : { kind: "nothing", to };
}

// Copies a compacted log again, if it may hold keys that the leader has deleted or lack values that the leader has.
// This is the last resort: compaction waits for all replicas, so that they can continue each other's logs.
//
// The replica gives up no record before it has the leader's. It first fetches the leader's newer records as usual, and
// then replaces its old segments one by one, oldest first. The progress is saved on disk. The repair loop in
// corrupt_replicas.ts calls this module.

/**
 * Whether a copy of `range` from another replica may bring deleted keys back:
 * - The corrupt part held tombstones or markers, and the other replica has dropped them already.
 * - The other replica still has records whose tombstones or markers this one has dropped.
 */
export function mayReviveKeys(log: PartitionLog, range: OffsetRange, other: ReplicaResponse): boolean {
  const { deletionsEnd: theirs = 0, compactedTo: cleanTo = theirs } = other;
  const { deletionsEnd, compactedTo } = log.compaction;
  const isApplied = range.to <= log.firstDirtyOffset || range.from <= log.logStartOffset;
  const lacksDeletions = !isApplied && theirs > Math.max(range.from, compactedTo);
  const hasDeletedRecords = Math.max(range.from, cleanTo) < deletionsEnd;
  return log.mayBeCompacted && (lacksDeletions || hasDeletedRecords);
}

/**
 * Replaces stale segments as far as the leader can supply them now. Returns false if the leader has lost records that
 * these segments hold. True does not mean that all are replaced.
 */
export async function copyStaleSegments(
  others: Pick<OtherReplicas, "ask">,
  partition: Partition,
): Promise<boolean> {
  const { log } = partition;
  let hasOnlyCopy = false;
  await log.repair.replaceStale(async (range) => {
    const { leader } = partition.state;
    const unknown = { kind: "unknown", to: range.to } as const;
    if (leader === partition.localId) return unknown;
    const response = await others.ask(partition, leader, { offset: range.from, maxBytes: REPAIR_BYTES });
    if (response === null) return unknown;
    // The records that have replaced the old ones must be here first.
    if (log.logEndOffset < Math.max(response.compactedTo ?? 0, response.deletionsEnd ?? 0)) return unknown;
    const copy = copyIn(partition, response, range);
    hasOnlyCopy = copy.kind === "lost" && !log.integrity.hasGivenUp({ from: range.from, to: copy.to });
    return hasOnlyCopy ? unknown : copy;
  });
  return !hasOnlyCopy;
}
