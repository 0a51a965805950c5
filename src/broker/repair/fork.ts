/**
 * Compares two replicas by their batches.
 *
 * Leader epochs tell where two logs diverge only while no epoch is used twice (KIP-101). A controller that is restored
 * from a backup uses them again, and so does a copy of the cluster. Two logs that have the same batch at an offset are
 * the same up to there, so one batch is compared, and the first difference is found by bisection.
 */

import type { NodeId } from "../../core/ids.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import { BatchView } from "../../records/batch.ts";
import type { Partition } from "../replica/partition.ts";
import type { OtherReplicas, ReplicaAnswer } from "./other_replicas.ts";

export interface Comparison {
  /** The offset of the first local batch in whose place the other replica has other records; Infinity for none. */
  readonly forkOffset: number;
  /** The other replica's first response. */
  readonly other: ReplicaAnswer;
}

/** Compares the local log below `endOffset` with that of broker `id`. Returns null if that broker does not respond. */
export async function findFork(
  others: Pick<OtherReplicas, "ask">,
  partition: Partition,
  { id, endOffset }: { readonly id: NodeId; readonly endOffset: number },
): Promise<Comparison | null> {
  const { log } = partition;
  const ask = (offset: number) => others.ask(partition, id, { offset, maxBytes: 1 });
  const other = await ask(endOffset - 1);
  if (other === null) return null;
  const last = await batchAt(log, endOffset - 1);
  if (last === null || !hasOtherRecords(other, last)) return { forkOffset: Infinity, other };
  let forkOffset = last.baseOffset;
  for (let low = Math.max(log.logStartOffset, other.logStartOffset), high = forkOffset; low < high;) {
    const middle = Math.floor((low + high) / 2);
    const own = await batchAt(log, middle);
    if (own === null) low = middle + 1;
    else if (own.baseOffset >= high) high = middle;
    else {
      const answer = await ask(own.lastOffset);
      if (answer === null) return null;
      if (hasOtherRecords(answer, own)) forkOffset = high = own.baseOffset;
      else low = Math.max(own.nextOffset, middle + 1);
    }
  }
  return { forkOffset, other };
}

/** Reads the batch at `offset`, or the first one after it. Returns null if there is none, or if it is damaged. */
export async function batchAt(log: PartitionLog, offset: number): Promise<BatchView | null> {
  if (log.isBusy) return null;
  const first = log.read(offset, 1, { upTo: log.logEndOffset, minOneBatch: true });
  const read = first.kind === "cold" ? await first.load() : first;
  // The read itself reports damage and disk errors.
  if (read.kind !== "records" || read.records.byteLength === 0) return null;
  const bytes = new Uint8Array(read.records.byteLength);
  read.records.writeTo(bytes);
  return new BatchView(bytes);
}

/** Whether a response has other records in the place of `own`. A difference that compaction can make is no proof. */
function hasOtherRecords({ batches }: ReplicaAnswer, own: BatchView): boolean {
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
