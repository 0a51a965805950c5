/**
 * Detects a fork: two replicas that have different records at the same offset, although their leader epochs agree. An
 * out-of-sync follower checks this before it appends, and a new leader before it copies missing records.
 *
 * Leader epochs tell where two logs diverge only while no epoch is used twice (KIP-101). A controller that is restored
 * from a backup uses them again, and so does a copy of the cluster. Two logs that have the same batch at an offset are
 * the same up to there, so one batch is compared.
 */

import type { NodeId } from "../../../common/core/ids.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import { BatchView } from "../../../common/records/batch.ts";
import type { Partition } from "../replica/partition.ts";
import type { OtherReplicas, ReplicaResponse } from "./other_replicas.ts";

export interface Comparison {
  /** Whether the other replica has other records in the place of the last local batch. */
  readonly isForked: boolean;
  /** The other replica's response. */
  readonly other: ReplicaResponse;
}

/** Compares the local log below `endOffset` with that of broker `id`. Returns null if that broker does not respond. */
export async function findFork(
  others: Pick<OtherReplicas, "ask">,
  partition: Partition,
  { id, endOffset }: { readonly id: NodeId; readonly endOffset: number },
): Promise<Comparison | null> {
  const other = await others.ask(partition, id, { offset: endOffset - 1, maxBytes: 1 });
  if (other === null) return null;
  const last = await batchAt(partition.log, endOffset - 1);
  return { isForked: last !== null && hasOtherRecords(other, last), other };
}

/** Reads the batch at `offset`, or the first one after it. Returns null if there is none, or if it is corrupt. */
export async function batchAt(log: PartitionLog, offset: number): Promise<BatchView | null> {
  if (log.isBusy) return null;
  const first = log.read(offset, 1, { upTo: log.logEndOffset, minOneBatch: true });
  const read = first.kind === "cold" ? await first.load() : first;
  // The read itself reports corruption and disk errors.
  if (read.kind !== "records" || read.records.byteLength === 0) return null;
  const bytes = new Uint8Array(read.records.byteLength);
  read.records.writeTo(bytes);
  return new BatchView(bytes);
}

/** Whether a response has other records in the place of `own`. A difference that compaction can make is no proof. */
function hasOtherRecords({ batches }: ReplicaResponse, own: BatchView): boolean {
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
