/**
 * The repair of a compacted log whose damaged part may have held tombstones or markers. If the other replicas have
 * dropped them already, their copy of that part would bring deleted keys back. The whole log is then copied again.
 */

import type { OffsetRange } from "../../log/damage/integrity.ts";
import { batches } from "../../records/batch.ts";
import type { Partition } from "../replica/partition.ts";
import type { OtherReplicas } from "./other_replicas.ts";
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
  if (!log.mayLackDeletions || isApplied || id === undefined) return false;
  const probe = await others.ask(partition, id, { offset: range.from, maxBytes: 0 });
  if (probe === null || (probe.deletionsEnd ?? 0) <= range.from) return false;
  for (let offset = probe.logStartOffset; offset < Math.min(log.logEndOffset, probe.logEndOffset);) {
    const answer = await others.ask(partition, id, { offset, maxBytes: REPAIR_BYTES });
    if (answer === null || answer.batches.length === 0) return false;
    for (const { nextOffset } of batches(answer.batches)) offset = nextOffset;
  }
  return true;
}
