/**
 * Reads one partition for a Fetch or a share group, from the local log or from tiered storage, after checking the
 * client's epochs and offset. A follower's first read also updates its replication progress.
 */

import type { Long } from "../../../common/core/bytes/long.ts";
import type { EpochEnd } from "../../log/files/leader_epoch_cache.ts";
import { abortedTransactions } from "../../log/producers/aborted_transactions.ts";
import {
  BorrowedBytes,
  type ColdRead,
  type LogRead,
  type ReadRecords,
  type ReadRefused,
  type RecordsSource,
} from "../../log/read/log_read.ts";
import type { BatchSource } from "../../log/compaction/compaction_bounds.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { batches } from "../../../common/records/batch.ts";
import { NO_NODE } from "../../../common/core/ids.ts";
import type { ReplicaManager } from "../replica/replica_manager.ts";
import type { Partition } from "../replica/partition.ts";
import type { FetchReader, WantedPartition } from "./readers.ts";

export interface ReadParts {
  readonly replicas: ReplicaManager;
  readonly hasLease: () => boolean;
}

type Reader = Pick<
  FetchReader,
  | "connectionId"
  | "user"
  | "isReplica"
  | "mayReadFollowers"
  | "readCommitted"
  | "endOf"
  | "onFetch"
  | "onAhead"
  | "hasMatched"
  | "mustCopyAgain"
  | "detour"
>;

/** The options for reading one partition: who reads, from which replica, and how many bytes. */
export interface PartitionReadOptions {
  readonly reader: Reader;
  /** The local replica, leader or follower. */
  readonly replica: Partition | undefined;
  readonly maxBytes: number;
  /** If true, the read returns the first batch even if it is larger than `maxBytes`. */
  readonly minOneBatch: boolean;
  readonly byTopicId: boolean;
  /**
   * True for the first read of a fetch request; false when the request is read again after waiting. Only the first read
   * updates the follower's progress, because the request's offsets may be out of date after the wait.
   */
  readonly isFirst: boolean;
}

/** The response for one partition. Offsets are -1 if it has an error. */
export interface PartitionRead {
  /** This broker's replica of the partition. It may be set even if no records were read. */
  readonly replica: Partition | undefined;
  readonly errorCode: number;
  /** The offset up to which this reader may read. For a follower, this is the log end offset. */
  readonly readableTo: number;
  readonly highWatermark: number;
  readonly lastStableOffset: number;
  readonly logStartOffset: number;
  /** The point where the client's log diverges from this log (KIP-595). */
  readonly divergingEpoch: { readonly epoch: number; readonly endOffset: number } | undefined;
  readonly abortedTransactions:
    | readonly { readonly producerId: Long; readonly firstOffset: number }[]
    | null;
  /** The broker to read from instead (KIP-392); -1 for none. */
  readonly preferredReadReplica: number;
  /** Whether the requested records are only in tiered storage. They may still be loading. */
  readonly isStored: boolean;
  /** Null when there is nothing to return. */
  readonly records: RecordsSource | null;
  /** Set if the error comes from tiered storage, and not from the disk. */
  readonly isRemoteFailure?: true;
  /** How far the log is compacted. Only a follower that reads compacted records is told. */
  readonly compaction?: BatchSource["bounds"];
  /** Whether the records are known to have no delayed job. Only a follower is told. */
  readonly isUndelayed: boolean;
}

const NONE_ABORTED: PartitionRead["abortedTransactions"] = [];

/** Reads one partition for a Fetch. Returns a promise if the records must first be loaded from a file. */
export function readPartition(
  broker: ReadParts,
  wanted: WantedPartition,
  options: PartitionReadOptions,
): PartitionRead | Promise<PartitionRead> {
  const { reader, replica, isFirst } = options;
  const found = servingReplica(broker, wanted, options);
  if (typeof found === "number") return refusedRead(found, replica);
  const epochError = found.checkEpoch(wanted.currentLeaderEpoch);
  if (epochError !== ErrorCode.NONE) return refusedRead(epochError, replica);
  const isEndUnknown = found.tier?.isEndUnknown === true;
  if (isEndUnknown && wanted.fetchOffset > 0) return refusedRead(ErrorCode.OFFSET_NOT_AVAILABLE, replica);
  let { fetchOffset } = wanted;
  if (isStored(found, wanted, reader)) {
    const read = readStored(found, wanted, options);
    if (read !== null) return read;
    fetchOffset = found.log.logStartOffset;
  }
  // If the offset is in the deleted part of the log, reports it as out of range, not as a divergence (KAFKA-12996).
  if (fetchOffset < found.log.logStartOffset) return refusedRead(ErrorCode.OFFSET_OUT_OF_RANGE, replica);
  const diverging = divergence(found, wanted, reader);
  if ((diverging !== undefined || fetchOffset > found.log.logEndOffset) && reader.onAhead(found)) {
    return refusedRead(ErrorCode.NOT_LEADER_OR_FOLLOWER, replica);
  }
  if (diverging !== undefined) return { ...describe(found, reader), divergingEpoch: diverging };
  if (reader.mustCopyAgain(found, wanted)) {
    // The follower keeps its log while this one is corrupt, because the repair may need it.
    if (found.log.integrity.needsRepair) return refusedRead(ErrorCode.NOT_LEADER_OR_FOLLOWER, replica);
    // A divergence without an epoch makes the follower copy the log again.
    return { ...describe(found, reader), divergingEpoch: { epoch: -1, endOffset: found.log.logStartOffset } };
  }
  const refusal = isFirst ? reader.onFetch(found, wanted) : ErrorCode.NONE;
  if (refusal !== ErrorCode.NONE) return refusedRead(refusal, replica);
  const detour = reader.detour(found, wanted, isFirst);
  if (detour !== null) return { ...describe(found, reader), ...detour };
  const read = found.log.read(fetchOffset, options.maxBytes, {
    upTo: reader.endOf(found),
    minOneBatch: options.minOneBatch,
    skipEmptyBatches: !reader.isReplica,
    checkEpochs: reader.isReplica,
  });
  if (reader.isReplica && fetchOffset < found.log.compaction.replacementsEnd) {
    return finishCompacted(found, reader, read, wanted);
  }
  if (read.kind === "cold") return finishCold(found, reader, read, wanted);
  // Returns NOT_LEADER_OR_FOLLOWER instead of OFFSET_OUT_OF_RANGE if this broker may have lost leadership. The new
  // leader may have the records, and OFFSET_OUT_OF_RANGE would make the consumer reset its offset.
  const mayBeStale = read.kind === "offset-out-of-range" && !broker.hasLease();
  return mayBeStale
    ? refusedRead(ErrorCode.NOT_LEADER_OR_FOLLOWER, replica)
    : finish(found, reader, read, wanted);
}

/**
 * Finds where the sender's log diverges from the local log (KIP-595). Returns undefined if the sender may read on.
 *
 * Leader epochs can decrease: when a controller is restored, or when a log comes from another cluster. The leader epoch
 * cache then starts at the offset of the decrease. The earlier, "unlisted" records may have any epoch.
 */
function divergence(
  partition: Partition,
  { lastFetchedEpoch, fetchOffset }: WantedPartition,
  reader: Reader,
): EpochEnd | undefined {
  if (lastFetchedEpoch < 0) return undefined;
  const end = partition.endOfEpoch(lastFetchedEpoch);
  if (end.epoch === lastFetchedEpoch && end.endOffset >= fetchOffset) return undefined;
  const { log, leading } = partition;
  const listedFrom = log.epochs.entries[0]?.startOffset ?? Infinity;
  const hasUnlisted = listedFrom > log.logStartOffset;
  if (end.epoch >= 0) {
    // A follower that is copying the unlisted records would otherwise be told to truncate after each fetch.
    const isCopying = hasUnlisted && fetchOffset <= listedFrom && reader.hasMatched?.(partition) === true;
    return isCopying ? undefined : end;
  }
  // The sender's last epoch is later than every listed one, so it is from before the epochs decreased.
  if (!reader.isReplica || leading === null || fetchOffset <= listedFrom) return undefined;
  if (hasUnlisted) return { epoch: lastFetchedEpoch, endOffset: listedFrom };
  // The follower has none of the records that this leader has appended, even if it has some with the same epoch.
  return { epoch: log.epochs.latestEpoch, endOffset: leading.epochStartOffset };
}

/**
 * Returns whether the fetch offset must be read from tiered storage. Always false for followers, which read only the
 * local log.
 */
function isStored(
  { tier }: Partition,
  { fetchOffset }: WantedPartition,
  { isReplica }: Reader,
): boolean {
  return !isReplica && tier?.mayHold(fetchOffset) === true;
}

/**
 * Serves a fetch from tiered storage without waiting. Returns null if the fetch offset is on the local disk.
 *
 * If the records are still loading, the result is empty. The fetch request then waits, as it would for new records.
 */
function readStored(
  partition: Partition,
  wanted: WantedPartition,
  options: PartitionReadOptions,
): PartitionRead | null {
  const { reader } = options;
  const { connectionId, user } = reader;
  const read = partition.tier!.reads.read(wanted.fetchOffset, options, { connectionId, user });
  if (read === "on-disk") return null;
  if (read === "failed") {
    return { ...refusedRead(ErrorCode.KAFKA_STORAGE_ERROR, partition), isRemoteFailure: true };
  }
  const described = { ...describe(partition, reader), isStored: true };
  if (read === "coming") return described;
  if (read.bytes.length === 0) {
    read.release();
    return described;
  }
  const records = new BorrowedBytes(read.bytes, read.release);
  if (!reader.readCommitted) return { ...described, records };
  return {
    ...described,
    records,
    abortedTransactions: read.abortedBetween(firstServedOffset(wanted, records), records.endOffset),
  };
}

/**
 * Returns the local replica if it may serve the request, as the leader or as a follower. Otherwise returns an error
 * code.
 */
function servingReplica(
  { replicas }: ReadParts,
  { topicId, topic, index }: WantedPartition,
  { byTopicId, reader, replica }: PartitionReadOptions,
): Partition | number {
  if (replica?.isLeader === true) return replica;
  const found = byTopicId ? replicas.leaderById(topicId, index) : replicas.leaderOf(topic, index);
  if (typeof found !== "number" || !reader.mayReadFollowers) return found;
  // This replica may serve the read as a follower only if another broker is the leader. An elected leader that has not
  // started to lead must not serve it, because its log may lack the last records. It would return OFFSET_OUT_OF_RANGE,
  // and consumers would reset their offsets.
  const isFollower = replica?.log.offline === null && replica.state.leader >= 0 &&
    replica.state.leader !== replica.localId;
  return isFollower ? replica : found;
}

/**
 * Like {@link finish}, but adds the log's compaction bounds for a follower. `compactedTo` is taken before the load and
 * `deletionsEnd` after it, so both are valid even if a compaction ends in between.
 */
function finishCompacted(
  partition: Partition,
  reader: Reader,
  read: LogRead,
  wanted: WantedPartition,
): PartitionRead | Promise<PartitionRead> {
  const { log, log: { compaction: { compactedTo } } } = partition;
  const withBounds = (loaded: ReadRecords | ReadRefused) => ({
    ...finish(partition, reader, loaded, wanted),
    compaction: { compactedTo, deletionsEnd: log.compaction.deletionsEnd },
  });
  return read.kind === "cold" ? read.load().then(withBounds) : withBounds(read);
}

async function finishCold(
  partition: Partition,
  reader: Reader,
  read: ColdRead,
  wanted: WantedPartition,
): Promise<PartitionRead> {
  return finish(partition, reader, await read.load(), wanted);
}

function finish(
  partition: Partition,
  reader: Reader,
  read: ReadRecords | ReadRefused,
  wanted: WantedPartition,
): PartitionRead {
  // Reports a storage error or corrupt data as KAFKA_STORAGE_ERROR. Clients retry on this error until another replica
  // leads or the log is repaired.
  if (read.kind === "storage-error" || read.kind === "corrupt-message") {
    return refusedRead(ErrorCode.KAFKA_STORAGE_ERROR, partition);
  }
  // The local records may have been deleted during the read. If tiered storage has them, the result is empty instead of
  // an error.
  if (read.kind !== "records" && isStored(partition, wanted, reader)) return describe(partition, reader);
  if (read.kind !== "records") return refusedRead(outOfRange(partition, wanted), partition);
  const { records } = read;
  if (records.byteLength === 0) return describe(partition, reader);
  const described = describe(partition, reader, records);
  if (!reader.readCommitted) return described;
  if (partition.log.integrity.needsRepair) return refuseIfTransactional(described, records);
  const aborted = abortedTransactions(partition.log, firstServedOffset(wanted, records), records);
  return aborted.length === 0 ? described : {
    ...described,
    abortedTransactions: aborted.map(({ producerId, firstOffset }) => ({ producerId, firstOffset })),
  };
}

/**
 * Returns the offset from which a response lists aborted transactions. A transaction that ends in a gap before the first
 * batch must not be listed: the consumer would get no marker for it, and so discard the producer's later transactions.
 * A flipped bit in a marker's offset, which no checksum covers, can leave such a gap in a compacted log.
 */
function firstServedOffset({ fetchOffset }: WantedPartition, { baseOffset }: RecordsSource): number {
  return Math.max(fetchOffset, baseOffset);
}

/**
 * Serves a read_committed fetch from a corrupt log. Returns a storage error if any batch is transactional. The log may
 * have lost abort markers, so aborted records could look committed.
 */
function refuseIfTransactional(described: PartitionRead, records: RecordsSource): PartitionRead {
  const bytes = new Uint8Array(records.byteLength);
  records.writeTo(bytes);
  return [...batches(bytes)].some((batch) => batch.isTransactional)
    ? refusedRead(ErrorCode.KAFKA_STORAGE_ERROR, described.replica)
    : { ...described, records: new BorrowedBytes(bytes, () => {}) };
}

/**
 * Chooses the error code for an offset outside the log. A follower can return the retriable OFFSET_NOT_AVAILABLE,
 * because the records may simply not have reached it yet.
 */
function outOfRange(partition: Partition, { currentLeaderEpoch, fetchOffset }: WantedPartition): number {
  return !partition.isLeader && currentLeaderEpoch < 0 && fetchOffset > partition.log.logEndOffset
    ? ErrorCode.OFFSET_NOT_AVAILABLE
    : ErrorCode.OFFSET_OUT_OF_RANGE;
}

function describe(
  partition: Partition,
  reader: Reader,
  records: RecordsSource | null = null,
): PartitionRead {
  return {
    replica: partition,
    errorCode: ErrorCode.NONE,
    readableTo: reader.endOf(partition),
    isUndelayed: reader.isReplica && records !== null && records.baseOffset >= partition.log.undelayedFrom,
    highWatermark: partition.highWatermark,
    lastStableOffset: partition.lastStableOffset,
    logStartOffset: reader.isReplica ? partition.log.logStartOffset : partition.reportedStartOffset,
    divergingEpoch: undefined,
    preferredReadReplica: NO_NODE,
    isStored: false,
    abortedTransactions: reader.readCommitted ? NONE_ABORTED : null,
    records,
  };
}

export function refusedRead(errorCode: number, replica: Partition | undefined): PartitionRead {
  return {
    replica,
    errorCode,
    readableTo: -1,
    highWatermark: -1,
    lastStableOffset: -1,
    logStartOffset: -1,
    divergingEpoch: undefined,
    preferredReadReplica: NO_NODE,
    isStored: false,
    isUndelayed: false,
    abortedTransactions: null,
    records: null,
  };
}
