/**
 * Collects the metrics of a broker as plain values. They are computed only when they are read, so they add no cost to
 * client requests.
 */

import {
  isWallClockTime,
  lacksOffsets,
  lagAt,
  timeLagMs,
  uncommittedAmong,
  unlistedPartitions,
} from "../../../common/core/lag.ts";
import type { GroupSummary } from "../../coordinator/group/group_shard.ts";
import type { ProducerEntry } from "../../log/producers/producer_entry.ts";
import type { NodeId } from "../../../common/core/ids.ts";
import { THRESHOLDS } from "../../../common/metrics/thresholds.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import type { ClientQuotas } from "../../server/limits/client_quotas.ts";
import type { Plugins } from "../plugins.ts";
import type { ReplicaManager } from "../replica/replica_manager.ts";
import type { DiskGuard } from "../disks/disk_guard.ts";
import type { GroupCoordinator } from "../groups/group_coordinator.ts";
import type { Shares } from "../shares/shares.ts";
import type { TransactionCoordinator } from "../transactions/transaction_coordinator.ts";
import type { Partition } from "../replica/partition.ts";
import { reportedMissing } from "../repair/corrupt_replicas.ts";
import { EndOffsetHistory } from "./end_offset_history.ts";
import type { CoordinatedGroup, ReplicaSample } from "./partition_catalog.ts";
import type { DiskSample, GroupPartitionSample, PartitionSample } from "../../../common/metrics/samples.ts";
import type { PartitionTotals } from "../../../common/metrics/partition_totals.ts";
import type { BrokerCounters } from "../../../common/metrics/traffic.ts";
import type { FetchSessions } from "../fetch/session.ts";
import type { MetadataCache } from "../metadata/metadata_cache.ts";
import type { Telemetry } from "../telemetry/telemetry.ts";
import type { FetchStall } from "../replication/leader_fetcher.ts";
import type { Long } from "../../../common/core/bytes/long.ts";
import { partitionPoint } from "../../../common/core/collections/lists.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import type { Segment } from "../../log/segments/segment.ts";

export interface MeasuredParts {
  readonly nodeId: NodeId;
  readonly platform: Platform;
  readonly config: BrokerConfig;
  readonly quotas: ClientQuotas;
  readonly replicas: ReplicaManager;
  readonly diskGuard: DiskGuard;
  readonly metadata: MetadataCache;
  readonly fetchSessions: FetchSessions;
  readonly groups: GroupCoordinator;
  readonly shares: Shares;
  readonly telemetry: Telemetry;
  readonly plugins: Plugins;
  readonly transactions: TransactionCoordinator;
}

/** The lag of a group is computed for this many partitions at a time. Other requests run in between. */
const PARTITIONS_AT_ONCE = 32;

/** A lag in time up to this is estimated. Above it, the timestamp of the next record is read. */
const ESTIMATED_UP_TO_MS = 5_000;

/** The start and end offsets of a partition, as reported by its leader. */
export interface RemoteEnd {
  readonly startOffset: number;
  readonly highWatermark: number;
  /**
   * The time when the record at `offset` became readable, in Unix milliseconds. If the record already existed when this
   * broker first queried the leader, returns the time of that query.
   */
  readableSince(offset: number): number | null;
  /** Whether the record at `offset` already existed at that first query, so that it may have any age. */
  predatesHistory(offset: number): boolean;
}

/** The records of a partition that a group has not consumed. */
export interface UnreadRange {
  readonly groupId: string;
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly endOffset: number;
  /** Whether a local replica gives an estimate of the first record's timestamp. */
  readonly hasEstimate: boolean;
}

export class BrokerMetrics {
  readonly broker: MeasuredParts;
  readonly #history: EndOffsetHistory;
  /** Finds the offsets of a partition whose leader is another broker. */
  remoteEnd: (topic: string, partition: number) => RemoteEnd | undefined = () => undefined;
  /** Finds the timestamp of the first record between two offsets; null until it has been read. */
  nextTimestamp: (next: UnreadRange) => number | null = () => null;
  /** The count of log changes at the last sample. A new partition counts too, because it configures its log. */
  #sampledChanges = -1;
  readonly fetchStalls: () => readonly FetchStall[];

  constructor(broker: MeasuredParts, fetchStalls: () => readonly FetchStall[] = () => []) {
    this.fetchStalls = fetchStalls;
    this.broker = broker;
    this.#history = new EndOffsetHistory(broker.platform.clock.wallMs());
  }

  uncleanableLogs() {
    return this.broker.replicas.logs.compaction.stalled;
  }

  /** Samples the progress of the partitions; call it about once a second. */
  look(): void {
    const { replicas, platform } = this.broker;
    const { highWatermarkChanges, configChanges } = replicas.logs.context.activity;
    const changes = highWatermarkChanges + configChanges;
    this.#history.look(
      changes === this.#sampledChanges ? [] : replicas.partitions(),
      platform.clock.wallMs(),
    );
    this.#sampledChanges = changes;
  }

  get counters(): BrokerCounters {
    return this.broker.replicas.counters;
  }

  *partitions(): Generator<ReplicaSample> {
    const { platform, config, replicas } = this.broker;
    const lateMs = platform.clock.wallMs() - config.get("transaction.max.timeout.ms") - TIMEOUT_MARGIN_MS;
    for (const partition of replicas.partitions()) yield this.#sample(partition, lateMs);
  }

  /** Returns the throttling counters of each quota: the replication quotas (KIP-73) and the client quotas. */
  throttles() {
    const { produced, consumed, requestTime, connections } = this.broker.quotas;
    const { leader, follower, rebalance } = this.broker.replicas.quotas;
    const named = { leader_replication: leader, follower_replication: follower, rebalance };
    return new Map([
      ...Object.entries(named).map(([name, { heldBack, countedBytes }]) =>
        [name, { heldBack, bytes: countedBytes }] as const
      ),
      ["produce", { heldBack: produced.heldBack, bytes: produced.counted }] as const,
      ["fetch", { heldBack: consumed.heldBack, bytes: consumed.counted }] as const,
      ["request_time", { heldBack: requestTime.heldBack, bytes: 0 }] as const,
      ["connection", { heldBack: connections.heldBack, bytes: 0 }] as const,
    ]);
  }

  /**
   * Yields a sample of each group that this broker coordinates. Also yields null regularly, so that the caller can
   * pause while a large group is being sampled.
   */
  *groups(): Generator<CoordinatedGroup | null> {
    const nowMs = this.broker.platform.clock.wallMs();
    // Iterates over a copy, because shards may be added or removed meanwhile.
    for (const runner of [...this.broker.groups.shards]) {
      if (!runner.isLoaded) continue;
      for (const summary of runner.shard.summaries()) {
        const { group } = summary;
        // A group of protected offsets has no consumers, so its lag means nothing.
        if (!group.protocolType && this.broker.plugins.protectedTopicOf(group.groupId) !== undefined) {
          continue;
        }
        const partitions: GroupPartitionSample[] = [];
        for (const one of this.#lags(summary, nowMs)) {
          if (partitions.push(one) % PARTITIONS_AT_ONCE === 0) yield null;
        }
        yield this.#groupSample(group, partitions);
      }
    }
  }

  #groupSample(group: GroupSummary["group"], partitions: readonly GroupPartitionSample[]): CoordinatedGroup {
    const { groupId, state, members } = group;
    const listed = {
      state,
      protocolType: group.protocolType ?? "",
      partitions: partitions.map(({ topic, partition, committedOffset, lag }) => ({
        topic,
        partition,
        committedOffset: committedOffset < 0 ? null : committedOffset,
        lag: lag < 0 ? null : lag,
      })),
    };
    const unlisted = unlistedPartitions(
      listed,
      (topic) => this.broker.metadata.topic(topic)?.partitions.length ?? 0,
    );
    const uncommitted = uncommittedAmong(
      listed,
      unlisted.map(({ topic, partition }) => {
        const bounds = this.informedReplica(topic, partition) ?? this.remoteEnd(topic, partition);
        return {
          topic,
          partition,
          lag: bounds ? lagAt(null, bounds.startOffset, bounds.highWatermark) : null,
        };
      }),
    );
    const lags = listed.partitions.map(({ lag }) => lag);
    return {
      group,
      groupId,
      state,
      members: members.size,
      partitions,
      lags,
      lacksOffsets: lacksOffsets(listed, uncommitted),
      unknownPartitions: uncommitted.length + lags.filter((lag) => lag === null).length,
    };
  }

  /** The local replica of a partition, if it knows the start and the end. */
  informedReplica(topic: string, index: number): Partition | undefined {
    const partition = this.broker.replicas.find(topic, index);
    return partition !== undefined && this.knowsOffsets(partition, -1) ? partition : undefined;
  }

  /** Returns each log directory with its disk, and the space that the partitions use there. */
  disks({ logBytes }: PartitionTotals): DiskSample[] {
    return this.directories().map((one) => ({ ...one, logBytes: logBytes.get(one.path) ?? 0 }));
  }

  /** Returns the state of each log directory. If the disk's space cannot be read, the directory's sizes are 0. */
  directories(): Omit<DiskSample, "logBytes">[] {
    const { replicas, diskGuard, platform } = this.broker;
    const offline = replicas.logs.directoriesWithFailures;
    return replicas.logs.directories.map(({ path, writeBack: { backlogBytes, isSaturated } }) => {
      const space = spaceOf(() => platform.disk.space(path));
      // Without a reserve, the guard lets producers fill the disk completely.
      const isFull = diskGuard.isFull(path) || (space.totalBytes > 0 && space.freeBytes === 0);
      const uncheckedLogs = replicas.logs.unchecked.countIn(path);
      const isOnline = !offline.has(path) && space.totalBytes > 0;
      return { path, ...space, isFull, isOnline, uncheckedLogs, backlogBytes, isSaturated };
    });
  }

  *#lags(
    { group: { groupId }, offsets, assigned }: GroupSummary,
    nowMs: number,
  ): Generator<GroupPartitionSample> {
    for (const [topic, byIndex] of offsets) {
      for (const [partition, { offset }] of byIndex) {
        const committedOffset = Number(offset);
        const { lag, lagSeconds } = this.#lag({ groupId, topic, partition }, committedOffset, nowMs);
        yield { topic, partition, committedOffset, lag, lagSeconds };
      }
    }
    const seen = new Set<string>();
    for (const { topic, partitions } of assigned) {
      for (const partition of partitions) {
        if (offsets.get(topic)?.has(partition) || seen.has(`${topic}/${partition}`)) continue;
        seen.add(`${topic}/${partition}`);
        yield {
          topic,
          partition,
          committedOffset: -1,
          ...this.#lag({ groupId, topic, partition }, null, nowMs),
        };
      }
    }
  }

  /** Returns a group's lag in one partition; -1 means unknown. `committed` is null without a committed offset. */
  #lag(
    { groupId, topic, partition: index }: Pick<UnreadRange, "groupId" | "topic" | "partition">,
    committed: number | null,
    nowMs: number,
  ): { lag: number; lagSeconds: number } {
    const partition = this.broker.replicas.find(topic, index);
    const isLocal = partition !== undefined && this.knowsOffsets(partition, committed ?? -1);
    const remote = isLocal ? undefined : this.remoteEnd(topic, index);
    const bounds = isLocal ? partition : remote;
    if (bounds === undefined) return { lag: -1, lagSeconds: -1 };
    const lag = lagAt(committed, bounds.startOffset, bounds.highWatermark);
    if (lag === 0) return { lag, lagSeconds: 0 };
    const from = bounds.highWatermark - lag;
    const latestMs = (partition && timestampAfter(partition.log, from)) ?? null;
    // Each source knows a time at which the record already existed, so the earlier time is closer to the truth.
    const estimatedMs = Math.min(
      remote?.readableSince(from) ?? Infinity,
      (partition && this.#readableSince(partition, from)) ?? Infinity,
      latestMs ?? Infinity,
    );
    const next = { groupId, topic, partition: index, offset: from, endOffset: bounds.highWatermark };
    // Only the index of the local log makes an estimate good enough to stand in for a timestamp that cannot be read.
    const isInLog = isLocal && from >= partition.log.logStartOffset;
    // A future timestamp differs from the arrival time, and hides the timestamps of later records from the index.
    const mayBeFuture = latestMs !== null && latestMs > nowMs;
    const isRecent = !mayBeFuture && nowMs - estimatedMs <= ESTIMATED_UP_TO_MS &&
      (isInLog || remote?.predatesHistory(from) === false);
    const timestamp = isRecent
      ? estimatedMs
      : this.nextTimestamp({ ...next, hasEstimate: isInLog && !mayBeFuture });
    if (timestamp === null && !isInLog) return { lag, lagSeconds: -1 };
    const lagMs = timeLagMs(timestamp, nowMs) ?? nowMs - estimatedMs;
    return { lag, lagSeconds: lagMs < 0 ? -1 : lagMs / 1000 };
  }

  /** Estimates when a record of a local replica became readable, in Unix milliseconds; null when unknown. */
  #readableSince(partition: Partition, offset: number): number | null {
    const { log } = partition;
    return this.#history.readableSince(partition, offset) ??
      timestampBefore(log, Math.max(offset, log.logStartOffset)) ?? this.#history.startMs(partition);
  }

  /**
   * Whether a local replica knows which records exist from `offset` on. A follower that is out of sync has an old end
   * offset. A replica of a tiered topic knows only its local log, unless it leads and has reached tiered storage.
   */
  knowsOffsets(
    { reportedStartOffset, log, tier, state: { leader, isr } }: Partition,
    offset: number,
  ): boolean {
    const knowsStart = reportedStartOffset >= 0 || offset >= log.logStartOffset;
    return knowsStart && tier?.isEndUnknown !== true && leader >= 0 && isr.includes(this.broker.nodeId);
  }

  /** Returns the age in seconds of the open transaction that blocks read_committed consumers, or 0 if there is none. */
  oldestTransactionSeconds(partition: Partition): number {
    const producer = partition.log.producers.firstUndecided;
    if (producer === undefined) return 0;
    return Math.max(0, this.broker.platform.clock.wallMs() - this.#openSince(partition, producer)) / 1000;
  }

  /**
   * Returns the time at which a producer's transaction began in a partition. This is the time when the transaction's
   * first record became readable. If that time is unknown, the timestamp of the producer's last record is used as an
   * estimate.
   */
  #openSince(partition: Partition, { currentTxnFirstOffset, lastTimestampMs }: ProducerEntry): number {
    return this.#history.readableSince(partition, currentTxnFirstOffset) ??
      (isWallClockTime(lastTimestampMs) ? lastTimestampMs : this.#history.startMs(partition) ?? Infinity);
  }

  #hasLateTransaction(partition: Partition, lateMs: number): boolean {
    if (partition.lastStableOffset === partition.highWatermark) return false;
    for (const entry of partition.log.producers.entries()) {
      if (entry.currentTxnFirstOffset >= 0 && this.#openSince(partition, entry) < lateMs) return true;
    }
    return false;
  }

  #sample(partition: Partition, lateMs: number): ReplicaSample {
    const { log, state, isLeader, leading } = partition;
    const { logEndOffset } = log;
    const minInSync = this.broker.replicas.configOf(partition.topic)?.["min.insync.replicas"] ?? 1;
    const inSync = state.isr.length;
    const remote = partition.tier?.sample ?? null;
    return {
      replica: partition,
      metrics: this,
      topic: partition.topic,
      partition: partition.index,
      isLeader,
      isUnderReplicated: isLeader && inSync < state.replicas.length - state.addingReplicas.length,
      isUnderMinIsr: isLeader && inSync < Math.min(minInSync, state.replicas.length),
      isAtMinIsr: isLeader && inSync === minInSync && state.replicas.length > minInSync,
      isReassigning: isLeader && state.addingReplicas.length + state.removingReplicas.length > 0,
      isOffline: log.offline !== null,
      damage: reportedMissing(partition),
      logStartOffset: partition.startOffset,
      highWatermark: partition.highWatermark,
      hasLateTransaction: isLeader && this.#hasLateTransaction(partition, lateMs),
      logEndOffset,
      sizeBytes: log.sizeBytes,
      remote,
      isAlerting: (remote !== null && remote.failure !== null) ||
        (isLeader && this.oldestTransactionSeconds(partition) > THRESHOLDS.openTransactionSeconds),
      traffic: { ...partition.traffic },
      followerLags: leading === null ? NO_FOLLOWERS : leading.followers.map(({ id, endOffset }) => ({
        brokerId: id,
        lag: Math.max(0, logEndOffset - Math.max(endOffset, log.logStartOffset)),
      })),
      waitingFetches: partition.fetches.size,
      directory: this.broker.replicas.directoryOf(partition),
    };
  }
}

const NO_FOLLOWERS: PartitionSample["followerLags"] = [];

function spaceOf(ask: () => { totalBytes: number; freeBytes: number }) {
  try {
    const { totalBytes, freeBytes } = ask();
    return { totalBytes, freeBytes };
  } catch {
    return { totalBytes: 0, freeBytes: 0 };
  }
}

/** As in Kafka, a transaction counts as late once it has exceeded its allowed duration by this margin. */
const TIMEOUT_MARGIN_MS = 300_000;

// Estimates the age of a record from data in memory, because metrics must not read the disk.

/**
 * Estimates, from the sparse time index or the segment's bounds, the newest timestamp among the records up to and
 * including `offset`, in Unix milliseconds. Returns null if no timestamp is known.
 */
export function timestampBefore(log: PartitionLog, offset: number): number | null {
  const { segments } = log;
  const at = segments.indexOf(offset);
  const segment = segments.list[at];
  if (segment === undefined) return null;
  return indexedBefore(segment, offset) ?? known(segments.list[at - 1]?.maxTimestamp) ??
    known(segment.firstTimestamp) ?? known(segment.maxTimestamp);
}

/** Returns a timestamp that the record at `offset` does not exceed; null if none is known. */
function timestampAfter({ segments }: PartitionLog, offset: number): number | null {
  const segment = segments.list[segments.indexOf(offset)];
  if (segment === undefined) return null;
  const times = segment.indexes?.times;
  if (times === undefined) return known(segment.maxTimestamp);
  const entry = partitionPoint(times.count, (one) => times.offsetAt(one) < offset);
  return known(entry < times.count ? times.timestampAt(entry) : segment.maxTimestamp);
}

function indexedBefore({ indexes }: Segment, offset: number): number | null {
  if (indexes === null) return null;
  const { times } = indexes;
  const before = partitionPoint(times.count, (entry) => times.offsetAt(entry) <= offset);
  return before === 0 ? null : known(times.timestampAt(before - 1));
}

/**
 * Returns the timestamp as a number, or null if it tells no time. Segments represent an unknown timestamp as a negative
 * number or NaN.
 */
function known(timestamp: Long | undefined): number | null {
  return timestamp !== undefined && isWallClockTime(Number(timestamp)) ? Number(timestamp) : null;
}
