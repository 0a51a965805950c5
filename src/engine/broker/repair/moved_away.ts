/**
 * Keeps the log of a replica that a reassignment has removed, until an in-sync replica has checked its files and lacks
 * nothing. A replica in the ISR may have lost a file without knowing it, and this log may be the only other copy. This
 * file only polls the other replicas; the replica manager deletes the log afterwards.
 */

import type { Logger } from "../../../common/core/logger.ts";
import { WarningLimiter } from "../../../common/core/warning_limiter.ts";
import type { Clock, Random, Timers } from "../../../common/platform/platform.ts";
import { Retries } from "../../../common/platform/time/retries.ts";
import type { MetadataCache } from "../metadata/metadata_cache.ts";
import type { Partition } from "../replica/partition.ts";
import { commonEnd, historyOf, type ReplicaResponse } from "./log_comparison.ts";
import type { OtherReplicas } from "./other_replicas.ts";
import { findOwnRecords } from "./restored_records.ts";

export interface MovedAwayParts {
  readonly others: Pick<OtherReplicas, "ask">;
  readonly metadata: Pick<MetadataCache, "topicById">;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
}

const RETRIES = { backoffMs: 40, maxBackoffMs: 2_000 };
/** The operator is told when the log is still needed after this time. */
const WARN_AFTER_MS = 10_000;

/** Resolves when no other replica needs the log of `partition`, or when `isLeaving` returns false. */
export async function untilUnneeded(
  parts: MovedAwayParts,
  partition: Partition,
  isLeaving: () => boolean,
): Promise<void> {
  const warnings = new WarningLimiter(parts, { afterMs: WARN_AFTER_MS });
  const retries = new Retries(parts, RETRIES);
  while (isLeaving() && await isNeeded(parts, partition)) {
    warnings.warn("keeping the log of a replica that was moved away, until an in-sync replica is complete", {
      partition: partition.log.name,
      help: 'run "sluice doctor"',
    });
    await retries.next();
  }
  warnings.clear();
}

async function isNeeded({ others, metadata }: MovedAwayParts, partition: Partition): Promise<boolean> {
  const { logStartOffset, logEndOffset } = partition.log;
  if (logStartOffset === logEndOffset) return false;
  // The partition's own state is not updated any more.
  for (const id of metadata.topicById(partition.topicId)?.partitions[partition.index]?.isr ?? []) {
    if (id === partition.localId) continue;
    const response = await others.ask(partition, id, { offset: logStartOffset, maxBytes: 0 });
    if (response?.lacksRecords === false && !await hasGivenUpRecords(partition, response)) return false;
  }
  return true;
}

/**
 * Whether this log has records whose loss another replica has accepted. That replica looks for them, and copies them.
 */
async function hasGivenUpRecords(partition: Partition, other: ReplicaResponse): Promise<boolean> {
  const sameUpTo = commonEnd(historyOf(partition), other);
  for (const { from, to } of other.acceptedLosses ?? []) {
    const range = { from: Math.max(from, other.logStartOffset), to: Math.min(to, sameUpTo) };
    if (await findOwnRecords(partition.log, range) !== null) return true;
  }
  return false;
}
