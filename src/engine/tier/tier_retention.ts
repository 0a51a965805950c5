/**
 * Computes the retention limit of a partition with tiered storage, counting remote and local segments together. The
 * caller deletes the records. `log.copiedTo` is the offset up to which the local log has been uploaded.
 */

import { sum } from "../../common/core/collections/lists.ts";
import type { PartitionLog } from "../log/partition_log.ts";
import type { ReadBudget } from "../log/retention/held_jobs.ts";
import {
  jobBefore,
  limitsInForce,
  lowestLimits,
  newestMs,
  type RetentionLimit,
  type RetentionLimits,
  type RetentionPlan,
} from "../log/retention/retention.ts";
import type { RetentionClock } from "../log/retention/retention_clock.ts";
import type { SegmentInForce } from "./catalogue/segments_in_force.ts";

/** What a preview changes about {@link retainedFrom}: the limits that it lowers, and how much it may read. */
export interface TierPreview {
  readonly lowered?: RetentionLimits;
  readonly budget?: ReadBudget | undefined;
}

/** Decides which records go now. Throws DiskError. */
export async function retainedFrom(
  log: PartitionLog,
  stored: readonly SegmentInForce[],
  { clock, lowered = {}, budget }: TierPreview & { readonly clock: RetentionClock },
): Promise<RetentionPlan> {
  const { tier, retainedFromMs } = log.config;
  const limits = lowestLimits(tier ?? {}, lowered);
  const { retentionMs, retentionBytes } = limitsInForce(limits, { retainedFromMs, clock });
  const limitMs = retentionMs < 0 ? -Infinity : clock.limitMs(retentionMs);
  const pieces = [...segmentsOf(log, stored)];
  let surplusBytes = retentionBytes < 0 ? -1 : sum(pieces.map((one) => one.sizeBytes)) - retentionBytes;
  let offset = 0;
  let limit: RetentionLimit = { retentionMs };
  for (const { to, sizeBytes, newestMs, isDeletable } of pieces) {
    surplusBytes -= sizeBytes;
    if (!isDeletable || (surplusBytes < 0 && await newestMs() >= limitMs)) break;
    offset = to;
    limit = surplusBytes < 0 ? { retentionMs } : { retentionBytes };
  }
  const job = offset > 0 ? await jobBefore(log, clock, { end: offset, limit, budget }) : null;
  return { offset: job?.offset ?? offset, limit, held: job && { ...job, limit } };
}

/** The partition's segments: those in the object store, then those that are only on the disk. */
function* segmentsOf(log: PartitionLog, stored: readonly SegmentInForce[]) {
  for (const part of stored) {
    // Skips a remote segment that lies after a gap in tiered storage. The gap begins at `copiedTo`. All records after
    // that offset are still on the local disk, and the next loop counts them.
    if (part.from > log.copiedTo) continue;
    const newest = part.segment.maxTimestampMs;
    yield {
      to: part.to,
      sizeBytes: sizeOf(part),
      isDeletable: true,
      newestMs: () => Promise.resolve(newest),
    };
  }
  for (const segment of log.segments.list) {
    const to = log.endOf(segment);
    if (to <= log.copiedTo || segment.sizeBytes === 0) continue;
    const { sizeBytes } = segment;
    yield { to, sizeBytes, isDeletable: to <= log.highWatermark, newestMs: () => newestMs(log, segment) };
  }
}

/**
 * Estimates how many bytes the records from offset `from` to offset `to` use in a segment. Assumes that every offset of
 * the segment uses the same number of bytes.
 */
export function sizeOf({ segment, from, to }: SegmentInForce): number {
  return segment.sizeBytes * (to - from) / (segment.endOffset - segment.baseOffset);
}
