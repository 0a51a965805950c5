/**
 * DescribeLogDirs (35): returns each log directory with its disk space (v4+, KIP-827) and the sizes of its replicas.
 *
 * Sluice extends the response:
 * - It always says which disks are slow or saturated.
 * - On request (a tagged field), it includes the broker's time and build, the segments, corruption, throughput and
 *   remote size of each replica, and the logs that cannot be opened. Other fields request the stray directories,
 *   the node's findings for `sluice doctor`, and what a planned deletion would free.
 */

import { addTo } from "../../../common/core/collections/lists.ts";
import { BUILD } from "../../../common/core/version.ts";
import { mapSteps, outcomeOf, type Steps, waitFor } from "../../../common/core/work/steps.ts";
import { isMarked } from "../../log/files/directory_entries.ts";
import { STRAY_DIRECTORY_SUFFIX } from "../../log/files/file_names.ts";
import { type DeletionExtent, deletionExtent } from "../../log/retention/deletion_extent.ts";
import { absolutePathOn, DiskError } from "../../../common/platform/disk.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  describeLogDirs,
  type DescribeLogDirsRequest,
} from "../../../common/protocol/messages/35_describe_log_dirs.ts";
import {
  ClusterPermission,
  GroupPermission,
  TopicPermission,
} from "../../../common/security/acl/permissions.ts";
import type { RequestContext } from "../../server/handlers.ts";
import type { BrokerContext } from "../context.ts";
import type { FutureReplica } from "../disks/log_moves.ts";
import { reportedMissing } from "../repair/corrupt_replicas.ts";
import { isCordoned } from "../replica/log_configs.ts";
import type { Partition } from "../replica/partition.ts";
import { type Hold, reportRetention } from "../replica/retention_report.ts";
import { brokerApi } from "./declaration.ts";

const PERMISSIONS = { cluster: ClusterPermission.DESCRIBE };

export const describeLogDirsApi = brokerApi(describeLogDirs, {
  permissions: PERMISSIONS,
  serve: (broker) =>
    function* (request, context) {
      if (!broker.access[request.isOptional ? "has" : "allows"](context, PERMISSIONS.cluster)) {
        return { errorCode: ErrorCode.CLUSTER_AUTHORIZATION_FAILED, results: [] };
      }
      const findings = request.wantsFindings ? yield* outcomeOf(visibleFindings(broker, context)) : [];
      const byDirectory = new Map(
        broker.replicas.directories.map((path) => [path, new Map<string, Described[]>()]),
      );
      const note = (directory: string, { topic }: Partition, one: Described) => {
        const topics = byDirectory.get(directory);
        if (topics !== undefined) addTo(topics, topic, one);
      };
      const futures = new Map(broker.logMoves.futures().map((future) => [future.log.name, future]));
      // Looks up the log directory of every replica first, because a replica may be removed from this broker while the
      // response is being built.
      const places = wantedPartitions(broker, request)
        .map((partition) => ({ partition, directory: broker.replicas.directoryOf(partition) }));
      const deletionOf = plannedDeletions(broker, request, context);
      for (const { partition, directory } of places) {
        const deletion = yield* deletionOf(partition);
        const one = request.storage
          ? {
            ...describe(partition),
            ...storageOf(partition),
            ...remoteOf(partition),
            bytesPerSecond: broker.rates.of(partition),
          }
          : describe(partition);
        note(directory, partition, deletion === null ? one : { ...one, deletion });
        const future = futures.get(partition.log.name);
        if (future !== undefined) note(future.directory, partition, describeFuture(partition.index, future));
        yield;
      }
      const unopened = unopenedByDirectory(broker, request);
      // Listing a directory for its strays may take a whole time slice.
      if (request.strays) yield broker.platform.timers.yield();
      const slow = broker.slowDirectories();
      return {
        errorCode: ErrorCode.NONE,
        results: yield* mapSteps([...byDirectory], ([directory, topics]) => {
          const { disk } = broker.platform;
          const logDir = absolutePathOn(disk, directory);
          if (broker.replicas.logs.failedDirectories.includes(directory)) {
            return { errorCode: ErrorCode.KAFKA_STORAGE_ERROR, logDir, topics: [] };
          }
          const space = disk.space(directory);
          return {
            errorCode: ErrorCode.NONE,
            logDir,
            topics: [...topics].map(([name, partitions]) => ({ name, partitions })),
            totalBytes: space.totalBytes,
            usableBytes: space.freeBytes,
            isCordoned: isCordoned(broker.config, directory, disk),
            isSlow: slow.includes(directory),
            isSaturated: broker.replicas.logs.directories.some(({ path, writeBack }) =>
              path === directory && writeBack.isSaturated
            ),
            unopened: unopened.get(directory) ?? [],
            ...(request.strays && { strays: straysIn(broker, directory) }),
          };
        }),
        clockMs: request.storage ? Math.round(broker.platform.clock.wallMs()) : 0,
        build: request.storage ? BUILD : "",
        findings,
      };
    },
});

/** The records that a preview may read in search of delayed jobs. Retention itself reads all that it deletes. */
const PREVIEW_BYTES = 256 * 1024 * 1024;

type Deletion = DeletionExtent & {
  readonly offset: number;
  readonly isUnsearched: boolean;
  readonly held: Hold | null;
};

/** Returns a function that measures what the request's `trims`, or retention, would delete from a replica. */
function plannedDeletions(
  broker: BrokerContext,
  { trims, limits, diskLimit }: DescribeLogDirsRequest,
  context: RequestContext,
) {
  const trimmedTo = new Map(trims.map(({ topic, partition, offset }) => [`${topic}-${partition}`, offset]));
  const byTopic = new Map(limits?.map((one) => [one.topic, one]));
  const shares = limits && broker.replicas.logs.retention.plannedShares(diskLimit);
  const budget = { bytes: PREVIEW_BYTES, shortfalls: 0 };
  return function* (partition: Partition): Steps<Deletion | null> {
    const { topic, log } = partition;
    const offset = trimmedTo.get(log.name);
    if (offset === undefined && shares === null || log.isBusy) return null;
    const { shortfalls } = budget;
    try {
      const lowered = { ...byTopic.get(topic), maxBytes: shares?.get(log) ?? -1 };
      const report = offset === undefined
        ? yield* waitFor(reportRetention(broker, partition, { context, lowered, budget }))
        : { offset, held: null };
      if (report === null) return null;
      const isUnsearched = budget.shortfalls > shortfalls;
      return { ...report, ...yield* deletionExtent(log, report.offset), isUnsearched };
    } catch (error) {
      // The extent is unknown if a segment was removed meanwhile, or cannot be read.
      if (error instanceof DiskError) return null;
      throw error;
    }
  };
}

async function visibleFindings({ access, nodeFindings }: BrokerContext, context: RequestContext) {
  return (await nodeFindings()).filter(({ topic, group }) =>
    (topic === undefined || access.has(context, TopicPermission.DESCRIBE, topic)) &&
    (group === undefined || access.has(context, GroupPermission.DESCRIBE, group))
  );
}

/** A log that was never created has no directory, so it is listed under the first one that works. */
function unopenedByDirectory({ replicas }: BrokerContext, { storage, topics }: DescribeLogDirsRequest) {
  const working = replicas.directories.filter((path) => !replicas.logs.failedDirectories.includes(path));
  const found = new Map<string | undefined, { topic: string; partition: number; reason: string }[]>();
  for (const { topic, partition, error } of storage && topics === null ? replicas.unopened() : []) {
    if (error === null) continue;
    const directory = working.find((path) => error.path.startsWith(`${path}/`)) ?? working[0];
    addTo(found, directory, { topic, partition, reason: error.message });
  }
  return found;
}

function straysIn({ platform: { disk } }: BrokerContext, directory: string): string[] {
  return disk.list(directory).map(({ name }) => name).filter((name) =>
    isMarked(name, STRAY_DIRECTORY_SUFFIX)
  );
}

type Described = ReturnType<typeof describe> & { readonly deletion?: Deletion };

function wantedPartitions(broker: BrokerContext, request: DescribeLogDirsRequest): Partition[] {
  if (request.topics === null) return [...broker.replicas.partitions()];
  return request.topics.flatMap(({ topic, partitions }) =>
    partitions.map((index) => broker.replicas.find(topic, index)).filter((one) => one !== undefined)
  );
}

function describe(partition: Partition) {
  const { log } = partition;
  return {
    partitionIndex: partition.index,
    partitionSize: log.sizeBytes,
    offsetLag: partition.isLeader ? 0 : Math.max(0, partition.highWatermark - log.logEndOffset),
    isFutureKey: false,
  };
}

/** Describes a future replica: the copy of a replica that is moving to another log directory (KIP-113). */
function describeFuture(partitionIndex: number, { log, offsetLag }: FutureReplica): Described {
  return { partitionIndex, partitionSize: log.sizeBytes, offsetLag, isFutureKey: true };
}

/**
 * Returns the tiered storage fields of a partition. They are empty on a follower, because only the leader knows them.
 */
function remoteOf({ tier }: Partition) {
  if (tier === null) return {};
  const { sizeBytes, copyLagBytes, failure } = tier.sample;
  return { remoteSize: sizeBytes, remoteCopyLag: copyLagBytes, remoteFailure: failure ?? "" };
}

/**
 * Returns the storage details of a replica: segments, offsets, corruption, and compacted (clean) and uncompacted
 * (dirty) bytes. The active segment counts as neither clean nor dirty.
 */
function storageOf(partition: Partition) {
  const { log } = partition;
  const storage = {
    segmentCount: log.segments.list.length,
    logStartOffset: log.logStartOffset,
    logEndOffset: log.logEndOffset,
    restoredAt: log.integrity.restoredAt,
    logFailure: log.offline?.message ?? "",
    damage: reportedMissing(partition).map(({ from, to, isLost }) => ({
      startOffset: from,
      endOffset: to,
      isLost,
    })),
  };
  if (!log.config.cleanupCompact) return storage;
  let cleanBytes = 0;
  let dirtyBytes = 0;
  for (const segment of log.segments.list) {
    if (segment === log.active) break;
    if (segment.baseOffset < log.firstDirtyOffset) cleanBytes += segment.sizeBytes;
    else dirtyBytes += segment.sizeBytes;
  }
  return { ...storage, cleanBytes, dirtyBytes };
}
