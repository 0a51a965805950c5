/**
 * CleanLogs (1033, Sluice's own): applies retention and compaction to this broker's replicas of a topic now. Followers
 * are cleaned too, so that a consumer sees the same records after a leader change.
 */

import { DiskError } from "../../../common/platform/disk.ts";
import { Retries } from "../../../common/platform/time/retries.ts";
import { ErrorCode, type RequestError } from "../../../common/protocol/error_codes.ts";
import { cleanLogs } from "../../../common/protocol/own/clean_logs.ts";
import { TopicPermission } from "../../../common/security/acl/permissions.ts";
import { heldFromCompaction } from "../../log/retention/held_jobs.ts";
import { succeeded } from "../../server/access/audit_log.ts";
import type { RequestContext } from "../../server/handlers.ts";
import type { BrokerContext } from "../context.ts";
import type { Partition } from "../replica/partition.ts";
import { reportRetention } from "../replica/retention_report.ts";
import { brokerApi } from "./declaration.ts";

/** How long to wait until the records of a replica are below its high watermark. Followers learn it with a delay. */
const REPLICATION_WAIT_MS = 2_000;

export const cleanLogsApi = brokerApi(cleanLogs, {
  isOwn: true,
  audit: { resources: ({ topic }, response) => succeeded([response], () => topic) },
  serve: (broker) => async ({ topic, validateOnly }, context) => {
    if (!broker.access.allows(context, TopicPermission.ALTER, topic)) {
      return { errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED };
    }
    const image = broker.metadata.topic(topic);
    if (image === undefined) return { errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION };
    const replicas = image.partitions.flatMap((_, index) => broker.replicas.find(topic, index) ?? []);
    const refusal = refusalFor(broker, replicas);
    if (refusal !== null || validateOnly) return refusal ?? { errorCode: ErrorCode.NONE };
    try {
      const results = await Promise.all(replicas.map((replica) => clean(broker, replica, context)));
      return {
        errorCode: ErrorCode.NONE,
        partitions: results.filter((_, index) => replicas[index]!.isLeader),
      };
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      return { errorCode: ErrorCode.KAFKA_STORAGE_ERROR, errorMessage: error.message };
    }
  },
});

function refusalFor({ config }: BrokerContext, replicas: readonly Partition[]): RequestError | null {
  const refusal = (errorMessage: string) => ({ errorCode: ErrorCode.POLICY_VIOLATION, errorMessage });
  if (replicas.some(({ log }) => log.config.tier !== null)) {
    return refusal("the retention of a topic with tiered storage cannot be applied on request");
  }
  if (!config.get("log.cleaner.enable") && replicas.some(({ log }) => log.config.cleanupCompact)) {
    return refusal("compaction is turned off by log.cleaner.enable=false");
  }
  return null;
}

/** Throws DiskError. */
async function clean(broker: BrokerContext, replica: Partition, context: RequestContext) {
  const { replicas, platform } = broker;
  const { log, index: partitionIndex } = replica;
  const endOffset = log.logEndOffset;
  const retries = new Retries(platform, { timeoutMs: REPLICATION_WAIT_MS, backoffMs: 2, maxBackoffMs: 50 });
  while (log.highWatermark < endOffset && await retries.next());
  if (!log.closed && log.offline === null) await replicas.logs.clean(log);
  if (log.offline !== null) throw log.offline;
  const { logStartOffset: startOffset, config: { cleanupCompact } } = log;
  const compactedOffset = cleanupCompact ? Math.max(log.firstDirtyOffset, startOffset) : -1;
  const obstacle = cleanupCompact && compactedOffset < endOffset
    ? await obstacleOf(replica, endOffset)
    : null;
  const report = replica.isLeader && !log.isBusy ? await reportRetention(broker, replica, { context }) : null;
  return { partitionIndex, startOffset, endOffset, compactedOffset, obstacle, held: report?.held ?? null };
}

async function obstacleOf({ log }: Partition, endOffset: number): Promise<string> {
  if (log.highWatermark < endOffset) return "its newest records are not replicated yet";
  if (log.lastStableOffset < endOffset) return `a transaction is open from offset ${log.lastStableOffset}`;
  const job = await heldFromCompaction(log);
  if (job !== null && job.offset < endOffset) return `the job at offset ${job.offset} is not finished`;
  const { minCompactionLagMs } = log.config;
  return minCompactionLagMs > 0
    ? `later records are newer than min.compaction.lag.ms=${minCompactionLagMs}`
    : "compaction was interrupted or has failed; the broker's log has the cause";
}
