/**
 * The repair of a compacted log from a replica that is compacted further, or less far. Either may bring deleted keys
 * back, so the whole log is then copied again:
 * - The damaged part held tombstones or markers, and the other replica has dropped them already.
 * - The other replica still has records whose tombstones or markers this one has dropped.
 */

import type { NodeId } from "../../core/ids.ts";
import type { OffsetRange } from "../../log/damage/integrity.ts";
import { batches } from "../../records/batch.ts";
import type { Partition } from "../replica/partition.ts";
import type { OtherReplicas, ReplicaAnswer } from "./other_replicas.ts";
import { REPAIR_BYTES } from "./repair_reads.ts";

/**
 * Whether a replica that lacks `range` must give up its log. That needs an in-sync replica that can read all of its
 * own, because the local log may be the only other copy.
 */
export async function hasMissedDeletions(
  others: Pick<OtherReplicas, "of" | "ask">,
  partition: Partition,
  range: OffsetRange,
): Promise<boolean> {
  const { log, state } = partition;
  const isApplied = range.to <= log.firstDirtyOffset || range.from <= log.logStartOffset;
  const id = others.of(partition).find((one) => state.isr.includes(one));
  if (!log.mayLackDeletions || id === undefined) return false;
  const probeOf = (one: NodeId) => others.ask(partition, one, { offset: range.from, maxBytes: 0 });
  const probe = await probeOf(id);
  if (probe === null) return false;
  const lacksDeletions = !isApplied && (probe.deletionsEnd ?? 0) > range.from;
  const isLessCompacted = (other: ReplicaAnswer | null) =>
    other !== null && (other.deletionsEnd ?? 0) < log.deletionsEnd;
  const isRevived = async () =>
    range.from < log.deletionsEnd &&
    (await Promise.all(others.of(partition).map(probeOf))).some(isLessCompacted);
  if (!lacksDeletions && !await isRevived()) return false;
  for (let offset = probe.logStartOffset; offset < Math.min(log.logEndOffset, probe.logEndOffset);) {
    const answer = await others.ask(partition, id, { offset, maxBytes: REPAIR_BYTES });
    if (answer === null || answer.batches.length === 0) return false;
    for (const { nextOffset } of batches(answer.batches)) offset = nextOffset;
  }
  return true;
}
