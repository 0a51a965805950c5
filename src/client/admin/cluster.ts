/** The brokers of a cluster and their disks. */

import { messageOf } from "../../core/errors.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { describeLogDirs as describeLogDirsApi } from "../../protocol/messages/35_describe_log_dirs.ts";
import { describeCluster as describeClusterApi } from "../../protocol/messages/60_describe_cluster.ts";
import type { Decoded, Encodable } from "../../protocol/schema.ts";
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
  /** The machine of the broker, the same for all brokers on it. */
  readonly machine: string;
}

export interface ClusterDescription {
  readonly clusterId: string;
  readonly controllerId: number;
  readonly brokers: readonly BrokerDescription[];
}

/** The brokers of a cluster, by id; fenced brokers are included only on request. */
export async function describeCluster(
  cluster: Cluster,
  options: { readonly fenced?: boolean } = {},
): Promise<ClusterDescription> {
  const response = await cluster.sendToAny(describeClusterApi, {
    includeClusterAuthorizedOperations: false,
    includeFencedBrokers: options.fenced ?? false,
    machines: true,
  });
  mustSucceed("describe the cluster", response);
  const brokers = response.brokers
    .map(({ brokerId: id, host, port, rack, isFenced, machine }) => ({
      ...{ id, host, port, rack, isFenced },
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
  /** How many records a follower lacks. */
  readonly offsetLag: number;
  /** The files of the replica; null when not requested, or when the broker does not support this, as with Kafka. */
  readonly storage: ReplicaStorage | null;
  /** From the leader of a partition with remote storage; otherwise null. */
  readonly remote: RemoteStorageState | null;
}

/** The state of a partition in remote storage. */
export interface RemoteStorageState {
  readonly sizeBytes: number;
  /** Closed segments on the disk that are not copied yet. */
  readonly copyLagBytes: number;
  /** Why the last request to the store failed; null when it did not. */
  readonly failure: string | null;
}

/** The files of a replica. */
export interface ReplicaStorage {
  readonly segments: number;
  readonly startOffset: number;
  readonly endOffset: number;
  /** Its recent traffic; null when the broker does not report it. */
  readonly bytesPerSecond: number | null;
  /** The bytes that are compacted, and those that are not yet; null for topics without compaction. */
  readonly cleanBytes: number | null;
  readonly dirtyBytes: number | null;
  /**
   * The offset ranges that the replica lacks, with `endOffset` exclusive. A range is lost when no copy exists;
   * otherwise it waits for a repair.
   */
  readonly damage: readonly {
    readonly startOffset: number;
    readonly endOffset: number;
    readonly isLost: boolean;
  }[];
}

/** A directory of a broker. */
export interface LogDirDescription {
  readonly brokerId: number;
  readonly path: string;
  /** -1 when the broker does not report it. */
  readonly totalBytes: number;
  readonly usableBytes: number;
  /** Whether its disk has failed. The broker then reports nothing else about the directory. */
  readonly isOffline: boolean;
  /** Whether its disk is slow to sync; false when the broker does not report this, as with Kafka. */
  readonly isSlow: boolean;
  /** Whether it is cordoned (KIP-1066). */
  readonly isCordoned: boolean;
  /** On request: the folders with logs that no partition uses. */
  readonly strays?: readonly string[];
  readonly replicas: readonly ReplicaSize[];
  /** Replicas that are being copied here from other directories of the broker (KIP-113). */
  readonly futures: readonly ReplicaSize[];
}

/**
 * The directories of the brokers that the cluster knows, with the replicas of some or all partitions. Brokers that do
 * not respond are omitted.
 */
export async function describeLogDirs(
  cluster: Cluster,
  places: readonly TopicPartition[] | null = null,
  options: { readonly storage?: boolean; readonly strays?: boolean } = {},
): Promise<LogDirDescription[]> {
  const brokerIds = [...cluster.brokers.keys()].sort((a, b) => a - b);
  const topics = places && partitionsByTopic(places);
  const perBroker = await Promise.all(brokerIds.map(async (brokerId) => {
    try {
      return await logDirsOf(cluster, brokerId, {
        topics,
        storage: options.storage ?? false,
        strays: options.strays ?? false,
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

/** The replicas of each broker that has answered. */
export function replicasByBroker(dirs: readonly LogDirDescription[]): Map<number, ReplicaSize[]> {
  const ofBroker = Map.groupBy(dirs, ({ brokerId }) => brokerId);
  return new Map([...ofBroker].map(([id, group]) => [id, group.flatMap(({ replicas }) => replicas)]));
}

/**
 * A lower bound, in milliseconds, on how far a broker's clock is ahead of the local clock. Null if the broker does not
 * respond or, like Kafka, does not report its time.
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

async function logDirsOf(
  cluster: Cluster,
  brokerId: number,
  request: Encodable<typeof describeLogDirsApi.request>,
): Promise<LogDirDescription[]> {
  const response = await cluster.send(brokerId, describeLogDirsApi, request);
  mustSucceed(`log directories of broker ${brokerId}`, response);
  return response.results.map((result): LogDirDescription => {
    const { logDir, totalBytes, usableBytes, isSlow, isCordoned, topics } = result;
    const found = topics.flatMap(({ name, partitions }) =>
      partitions.map((one) => ({
        isFuture: one.isFutureKey,
        replica: {
          topic: name,
          partition: one.partitionIndex,
          brokerId,
          logDir,
          sizeBytes: one.partitionSize,
          offsetLag: one.offsetLag,
          storage: storageOf(one),
          remote: remoteOf(one),
        },
      }))
    );
    return {
      brokerId,
      path: logDir,
      totalBytes,
      usableBytes,
      isOffline: result.errorCode === ErrorCode.KAFKA_STORAGE_ERROR,
      isSlow,
      isCordoned,
      ...(request.strays && { strays: result.strays ?? [] }),
      replicas: found.filter(({ isFuture }) => !isFuture).map(({ replica }) => replica),
      futures: found.filter(({ isFuture }) => isFuture).map(({ replica }) => replica),
    };
  });
}

type DescribedPartition = Decoded<
  typeof describeLogDirsApi.response
>["results"][number]["topics"][number]["partitions"][number];

function remoteOf(one: DescribedPartition): RemoteStorageState | null {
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
  };
}
