/** Admin queries about the brokers: their addresses, log directories, replica sizes, clock skew and versions. */

import { messageOf } from "../../common/core/errors.ts";
import { runSteps } from "../../common/core/work/runner.ts";
import { mapSteps } from "../../common/core/work/steps.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { describeLogDirs as describeLogDirsApi } from "../../common/protocol/messages/35_describe_log_dirs.ts";
import { describeCluster as describeClusterApi } from "../../common/protocol/messages/60_describe_cluster.ts";
import type { Decoded, Encodable } from "../../common/protocol/schema.ts";
import type { Cluster } from "../cluster.ts";
import { isConnectionError, mustSucceed } from "../errors.ts";
import { partitionsByTopic, type TopicPartition } from "../leaders.ts";

export interface BrokerDescription {
  readonly id: number;
  readonly host: string;
  readonly port: number;
  readonly rack: string | null;
  /** A fenced broker is registered but leads nothing: it is down, or the controller gets no heartbeats from it. */
  readonly isFenced: boolean;
  /** Identifies the machine that the broker runs on. All brokers on one machine have the same value. */
  readonly machine: string;
}

export interface ClusterDescription {
  readonly clusterId: string;
  readonly controllerId: number;
  readonly brokers: readonly BrokerDescription[];
}

/** Returns the brokers of a cluster, sorted by id. Fenced brokers are included only with the option `fenced`. */
export async function describeCluster(
  cluster: Cluster,
  options: { readonly fenced?: boolean } = {},
): Promise<ClusterDescription> {
  const response = await cluster.sendToAny(describeClusterApi, {
    includeClusterAuthorizedOperations: false,
    includeFencedBrokers: options.fenced ?? false,
    machines: true,
  });
  mustSucceed("cannot describe the cluster", response);
  const brokers = response.brokers
    .map(({ brokerId: id, host, port, rack, isFenced, machine }) => ({
      id,
      host,
      port,
      rack,
      isFenced,
      // Falls back to the host, because Kafka's brokers do not report their machine.
      machine: machine || host,
    }))
    .sort((a, b) => a.id - b.id);
  return { clusterId: response.clusterId, controllerId: response.controllerId, brokers };
}

/** One replica of a partition on a broker's disk. */
export interface ReplicaSize extends TopicPartition {
  readonly brokerId: number;
  readonly logDir: string;
  readonly sizeBytes: number;
  /** How many records this replica is behind, if it is a follower. */
  readonly offsetLag: number;
  /**
   * Details of the replica's log. Null if they were not requested, or if the broker (such as Apache Kafka) does not
   * report them.
   */
  readonly storage: ReplicaStorage | null;
  /**
   * The partition's state in tiered storage. Only the leader of a partition with tiered storage reports it; otherwise
   * null.
   */
  readonly remote: TieredStorageState | null;
}

/** The state of a partition in tiered storage. */
export interface TieredStorageState {
  readonly sizeBytes: number;
  /** The size of the closed local segments that are not uploaded yet. */
  readonly copyLagBytes: number;
  /** The error of the last request to tiered storage; null if that request succeeded. */
  readonly failure: string | null;
}

/** Details of a replica's log on disk: segments, offsets, compaction and corruption. */
export interface ReplicaStorage {
  readonly segments: number;
  readonly startOffset: number;
  readonly endOffset: number;
  /** The replica's recent traffic; null if the broker does not report it. */
  readonly bytesPerSecond: number | null;
  /** The sizes of the compacted (clean) and not yet compacted (dirty) parts of the log; null without compaction. */
  readonly cleanBytes: number | null;
  readonly dirtyBytes: number | null;
  /** Present if the replica began to lead from an older copy of its log: the offset at which it went on. */
  readonly restoredAt?: number;
  /** Present if the log is offline: the reason. */
  readonly logFailure?: string;
  /**
   * The offset ranges that are missing from the replica; `endOffset` is exclusive. `isLost` is true if the records
   * exist nowhere else, and false while a repair may still be possible.
   */
  readonly damage: readonly {
    readonly startOffset: number;
    readonly endOffset: number;
    readonly isLost: boolean;
  }[];
}

/** A log directory of a broker. */
export interface LogDirDescription {
  readonly brokerId: number;
  readonly path: string;
  /** The size of the directory's disk; -1 if the broker does not report it. */
  readonly totalBytes: number;
  readonly usableBytes: number;
  /** Whether the directory's disk has failed. The broker then reports nothing else about the directory. */
  readonly isOffline: boolean;
  /** Whether fsync on the directory's disk is slow. Always false for Apache Kafka, which does not report this. */
  readonly isSlow: boolean;
  /** Set if producers or followers have recently had to wait for the disk. */
  readonly isSaturated?: true;
  /** Whether the directory is cordoned, so that it gets no new replicas (KIP-1066). */
  readonly isCordoned: boolean;
  /** The directories with logs that no partition uses. Set only if the option `strays` was given. */
  readonly strays?: readonly string[];
  /** Present if logs cannot be opened, and the option `storage` was given for all partitions. */
  readonly unopened?: readonly (TopicPartition & { readonly reason: string })[];
  readonly replicas: readonly ReplicaSize[];
  /** Replicas that are being copied here from other directories of the broker (KIP-113). */
  readonly futures: readonly ReplicaSize[];
}

/**
 * Describes the log directories of all known brokers, with the replicas of the partitions in `places` (null for all).
 * Brokers that do not respond are omitted.
 */
export async function describeLogDirs(
  cluster: Cluster,
  places: readonly TopicPartition[] | null = null,
  options: { readonly storage?: boolean; readonly strays?: boolean; readonly isOptional?: boolean } = {},
): Promise<LogDirDescription[]> {
  const brokerIds = [...cluster.brokers.keys()].sort((a, b) => a - b);
  const topics = places && partitionsByTopic(places);
  const perBroker = await Promise.all(brokerIds.map(async (brokerId) => {
    try {
      return await logDirsOf(cluster, brokerId, {
        topics,
        storage: options.storage ?? false,
        strays: options.strays ?? false,
        isOptional: options.isOptional ?? false,
      });
    } catch (error) {
      if (!isConnectionError(error)) throw error;
      cluster.options.logger.debug("a broker did not respond", {
        broker: brokerId,
        reason: messageOf(error),
      });
      return [];
    }
  }));
  return perBroker.flat();
}

/** Groups the replicas in `dirs` by broker id. */
export function replicasByBroker(dirs: readonly LogDirDescription[]): Map<number, ReplicaSize[]> {
  const ofBroker = Map.groupBy(dirs, ({ brokerId }) => brokerId);
  return new Map([...ofBroker].map(([id, group]) => [id, group.flatMap(({ replicas }) => replicas)]));
}

/**
 * Returns how far a broker's clock is ahead of the local clock, in milliseconds; negative if it is behind. The
 * measurement may underestimate the difference by up to one round trip.
 *
 * Returns null if the broker does not respond or, like Apache Kafka, does not report its time.
 */
export async function clockAheadMs(cluster: Cluster, brokerId: number): Promise<number | null> {
  const { clock } = cluster.options;
  try {
    const sentMs = clock.wallMs();
    const { clockMs } = await cluster.send(brokerId, describeLogDirsApi, { topics: [], storage: true });
    const receivedMs = clock.wallMs();
    if (clockMs === 0) return null;
    return Math.round(clockMs > receivedMs ? clockMs - receivedMs : Math.min(0, clockMs - sentMs));
  } catch (error) {
    if (isConnectionError(error)) return null;
    throw error;
  }
}

/** Returns a broker's version and commit; null if it does not respond or, like Apache Kafka, does not report them. */
export async function buildOf(cluster: Cluster, brokerId: number): Promise<string | null> {
  try {
    return (await cluster.send(brokerId, describeLogDirsApi, { topics: [], storage: true })).build || null;
  } catch (error) {
    if (isConnectionError(error)) return null;
    throw error;
  }
}

/** Describes the log directories of one broker. */
export async function logDirsOf(
  cluster: Cluster,
  brokerId: number,
  request: Encodable<typeof describeLogDirsApi.request>,
): Promise<LogDirDescription[]> {
  const response = await cluster.send(brokerId, describeLogDirsApi, request);
  mustSucceed(`cannot describe the log directories of broker ${brokerId}`, response);
  const work = { loop: cluster.options, what: "describing log directories" };
  return await Promise.all(response.results.map(async (result): Promise<LogDirDescription> => {
    const { logDir, totalBytes, usableBytes, isSlow, isCordoned, topics } = result;
    const replicas: ReplicaSize[] = [];
    const futures: ReplicaSize[] = [];
    const steps = mapSteps(topics, ({ name, partitions }) => {
      for (const one of partitions) {
        (one.isFutureKey ? futures : replicas).push({
          topic: name,
          partition: one.partitionIndex,
          brokerId,
          logDir,
          sizeBytes: one.partitionSize,
          offsetLag: one.offsetLag,
          storage: storageOf(one),
          remote: remoteOf(one),
        });
      }
    });
    await runSteps(steps, work);
    return {
      brokerId,
      path: logDir,
      totalBytes,
      usableBytes,
      isOffline: result.errorCode === ErrorCode.KAFKA_STORAGE_ERROR,
      isSlow,
      ...(result.isSaturated && { isSaturated: true }),
      isCordoned,
      ...(result.unopened?.length ? { unopened: result.unopened } : {}),
      ...(request.strays && { strays: result.strays ?? [] }),
      replicas,
      futures,
    };
  }));
}

type DescribedPartition = Decoded<
  typeof describeLogDirsApi.response
>["results"][number]["topics"][number]["partitions"][number];

function remoteOf(one: DescribedPartition): TieredStorageState | null {
  if (one.remoteSize < 0) return null;
  const failure = one.remoteFailure === "" ? null : one.remoteFailure;
  return { sizeBytes: one.remoteSize, copyLagBytes: one.remoteCopyLag, failure };
}

function storageOf(one: DescribedPartition): ReplicaStorage | null {
  if (one.segmentCount < 0) return null;
  return {
    segments: one.segmentCount,
    startOffset: one.logStartOffset,
    endOffset: one.logEndOffset,
    bytesPerSecond: one.bytesPerSecond < 0 ? null : one.bytesPerSecond,
    cleanBytes: one.cleanBytes < 0 ? null : one.cleanBytes,
    dirtyBytes: one.dirtyBytes < 0 ? null : one.dirtyBytes,
    damage: one.damage,
    ...one.restoredAt < 0 ? {} : { restoredAt: one.restoredAt },
    ...one.logFailure ? { logFailure: one.logFailure } : {},
  };
}
