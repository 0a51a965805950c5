/** Tells previews, `topic clean` and `doctor` what retention does to a replica now, and which job stops it. */

import type { HeldJob } from "../../log/log_context.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import { heldFromCompaction, type ReadBudget } from "../../log/retention/held_jobs.ts";
import {
  limitsOf,
  limitText,
  newestMs,
  planRetention,
  type RetentionLimits,
} from "../../log/retention/retention.ts";
import { GroupPermission } from "../../../common/security/acl/permissions.ts";
import type { RequestContext } from "../../server/handlers.ts";
import type { LogManager } from "../../log/log_manager.ts";
import type { Access } from "../../server/access/access.ts";
import type { Partition } from "./partition.ts";

/** A job that keeps records which the config `limit` would delete. The group is empty if the user may not describe it. */
export interface Hold extends HeldJob {
  readonly limit: string;
  readonly isUnknown: boolean;
}

interface RetentionReport {
  /** The records before this offset go now. */
  readonly offset: number;
  readonly held: Hold | null;
}

interface ReportParts {
  readonly replicas: { readonly logs: LogManager };
  readonly access: Pick<Access, "has">;
}

interface ReportOptions {
  readonly context: RequestContext;
  /** The limits that a planned config change lowers, and the log's share of the disk. */
  readonly lowered?: RetentionLimits;
  readonly budget?: ReadBudget | undefined;
}

/** Returns null for a follower with tiered storage, because only the leader knows the remote segments. Throws DiskError. */
export async function reportRetention(
  { replicas: { logs }, access }: ReportParts,
  { log, tier }: Partition,
  { context, lowered = {}, budget }: ReportOptions,
): Promise<RetentionReport | null> {
  const { clock } = logs.retention;
  const limits = { ...limitsOf(log, clock, lowered), maxBytes: lowered.maxBytes ?? -1 };
  const plan = log.config.tier === null
    ? await planRetention(log, clock, { limits, budget })
    : await tier?.planRetention({ lowered, budget });
  if (plan === undefined) return null;
  const held = plan.held === null
    ? await compactionHold(log, budget)
    : { ...plan.held, limit: limitText(plan.held.limit) };
  if (held === null) return { offset: plan.offset, held };
  const isHidden = held.groupId !== null && !access.has(context, GroupPermission.DESCRIBE, held.groupId);
  return {
    offset: plan.offset,
    held: {
      offset: Math.max(held.offset, log.logStartOffset),
      groupId: isHidden ? "" : held.groupId,
      limit: held.limit,
      isUnknown: held.isUnknown === true,
    },
  };
}

/** Returns the job at which compaction stops, if its segment has been closed for longer than a busy queue explains. */
async function compactionHold(log: PartitionLog, budget: ReadBudget | undefined) {
  const { config: { cleanupCompact, segmentMs }, segments, context: { clock } } = log;
  if (!cleanupCompact || log.isBusy || log.firstDirtyOffset >= log.active.baseOffset) return null;
  const job = await heldFromCompaction(log, budget);
  if (job === null || log.isBusy || job.offset >= log.active.baseOffset) return null;
  const isOld =
    await newestMs(log, segments.list[segments.indexOf(job.offset)]!) < clock.wallMs() - segmentMs;
  return isOld ? { ...job, limit: `segment.ms=${segmentMs}` } : null;
}
