/**
 * A follower's fetch state for one partition in one leader epoch: it tracks the requested offset and applies the
 * responses. Each leader epoch gets a new object, so that late responses from an older epoch are ignored.
 */

import { assert } from "../../../common/core/assert.ts";
import type { ByteQuota } from "../../../common/core/work/byte_quota.ts";
import type { AppendResult } from "../../log/append/append_result.ts";
import { isPlaceholder, placeholderFor } from "../../log/corruption/placeholder.ts";
import type { fetch } from "../../../common/protocol/messages/01_fetch.ts";
import type { Decoded } from "../../../common/protocol/schema.ts";
import { BatchView } from "../../../common/records/batch.ts";
import { hasUnprovenStart } from "../repair/log_comparison.ts";
import type { Partition } from "../replica/partition.ts";
import type { ReplicationQuotas } from "./replication_quota.ts";
import type { WarningLimiter } from "../../../common/core/warning_limiter.ts";

/** A partition in a Fetch response. */
export type FetchedData = Decoded<typeof fetch["response"]>["responses"][number]["partitions"][number];

/** The part of a partition's data that a Fetch response and a push from the leader (forwarding) have in common. */
type ReplicatedData =
  & Pick<FetchedData, "records" | "highWatermark" | "logStartOffset" | "isUndelayed">
  & Partial<Pick<FetchedData, "compaction">>;

/** The outcome of applying a Fetch response to one partition. It determines what the fetcher does next. */
export type Taken =
  /** The log has grown, or there are changes to report to the leader: fetch again. */
  | "grown"
  /** Nothing has changed, so there is nothing to report to the leader. */
  | "idle"
  /** The log cannot accept the response now: retry after a delay. */
  | "retry"
  /** The log is offline. */
  | "failed";

export class FollowedPartition {
  readonly partition: Partition;
  readonly leaderEpoch: number;
  /** The partition's fetch offset in the fetch session. It is -1 while the partition is not part of that session. */
  sentOffset = -1;
  /** False once the partition has another leader or epoch. */
  isActive = true;
  /**
   * Whether the partition may be fetched: its log is not being truncated, flushed or compared, and it is not throttled,
   * forwarded, or in back-off after a failure.
   */
  isReady = true;
  /** Whether the disk was full at the last check. The follower then requests as few records as possible. */
  isFull = false;
  /** Whether the next fetch has had to wait for the disk. */
  isDiskBehind = false;
  /** Whether the log ended before the leader's high watermark at the last response, or may do so before the first. */
  isBehind: boolean;
  /** How many more fetches must bring records before the leader is asked to push them instead (forwarding). */
  fetchesToWait = 1;
  /** Created at the first error of a request for this partition. */
  warnings: WarningLimiter | null = null;
  /** Failures since the last success. */
  failures = 0;
  /** The reason why the log last rejected fetched records; empty if it never has. */
  refusal = "";
  /** Whether the last rejected records began at an offset below the local log end offset. */
  isMisplaced = false;
  /** Whether the log is known to have the leader's batches, and not only its epochs. */
  isCompared: boolean;
  failedComparisons = 0;

  constructor(partition: Partition) {
    this.partition = partition;
    this.leaderEpoch = partition.leaderEpoch;
    this.isCompared = partition.state.isr.includes(partition.localId);
    this.isBehind = !this.isCompared;
  }

  /**
   * Whether the log must be compared with the leader's before it takes records. An empty log has nothing to compare.
   */
  get needsComparison(): boolean {
    const { log } = this.partition;
    return !this.isCompared && log.logEndOffset > log.logStartOffset;
  }

  get name(): string {
    return `${this.partition.topic}-${this.partition.index}`;
  }

  /** Whether the request in flight starts at the current log end offset. */
  get isAskedFor(): boolean {
    return this.sentOffset === this.partition.log.logEndOffset;
  }

  /** Returns the replication quotas that apply to this replica while it is catching up (KIP-73). */
  quotas({ follower, rebalance }: ReplicationQuotas): readonly ByteQuota[] {
    const { settings, state, localId } = this.partition;
    if (state.isr.includes(localId)) return [];
    const isNew = state.addingReplicas.includes(localId);
    if (settings.throttled.follower) return isNew ? [follower, rebalance] : [follower];
    return isNew ? [rebalance] : [];
  }

  /**
   * How long the next fetch must wait for a throttle; call it again after that time. A replica that has caught up does
   * not wait, because the leader is about to add it to the ISR.
   */
  throttleMs(quotas: ReplicationQuotas): number {
    return this.isBehind ? Math.max(0, ...this.quotas(quotas).map(({ waitMs }) => waitMs)) : 0;
  }

  /** The leader epoch of the last local record. The leader uses it to detect diverging logs. */
  get lastFetchedEpoch(): number {
    return this.partition.log.epochs.latestEpoch;
  }

  hasUnprovenStart(leader: FetchedData): boolean {
    const { logStartOffset, logEndOffset: fetchOffset, config } = this.partition.log;
    const position = { logStartOffset, fetchOffset, lastFetchedEpoch: this.lastFetchedEpoch };
    return hasUnprovenStart(position, { logStartOffset: leader.logStartOffset, config });
  }

  /** Whether the fetched records come from the compacted part of the leader's log, and the log does not expect that yet. */
  entersCompacted({ compaction, highWatermark }: FetchedData): boolean {
    if (!compaction) return false;
    const { logEndOffset, compaction: { replacementsEnd } } = this.partition.log;
    return replacementsEnd <= logEndOffset && logEndOffset < highWatermark;
  }

  /** Appends the received records and applies the leader's high watermark and log start offset. Synchronous. */
  take(data: ReplicatedData): Taken {
    const { records, highWatermark, logStartOffset, isUndelayed, compaction: bounds = null } = data;
    const { partition } = this;
    const { log } = partition;
    assert(this.isActive, "a follower takes nothing from the leader of an earlier epoch");
    this.isCompared = true;
    this.warnings?.clear();
    if (records !== null && records.length > 0) {
      const source = { highWatermark, leaderEpoch: this.leaderEpoch, bounds, isUndelayed };
      let result = log.appendAsFollower(records, source);
      if (result.error === "unexpected-offset") result = this.#appendRestOfLoss(records) ?? result;
      if (result.error !== null) return this.#refused(result);
      partition.onReplicated(records.length);
    }
    partition.onLeaderHighWatermark(highWatermark);
    this.isBehind = log.logEndOffset < highWatermark;
    // With a record of this epoch, the log has all that earlier leaders have committed.
    if (!log.integrity.isEndProven && log.epochs.latestEpoch === this.leaderEpoch) {
      if (log.logEndOffset >= highWatermark && !log.isShort) log.repair.onEndProven();
    }
    if (logStartOffset >= 0) partition.leaderStartOffset = logStartOffset;
    const before = log.logStartOffset;
    if (logStartOffset > before) log.raiseLogStartOffset(logStartOffset);
    return this.isAskedFor && log.logStartOffset === before ? "idle" : "grown";
  }

  /**
   * Returns the base offset of the first fetched batch if the local log end offset lies inside that batch. Otherwise
   * returns -1.
   *
   * This case is expected only after DeleteRecords has moved the leader's log start offset past all records of the
   * local log.
   */
  startOfSplitBatch({ records, logStartOffset }: FetchedData): number {
    const { log } = this.partition;
    // Treats the local log as empty if all its records are deleted: they are below the local log start offset or below
    // the leader's log start offset. Deleted records need not match the leader's batches.
    const isEmpty = log.logEndOffset <= Math.max(log.logStartOffset, logStartOffset);
    if (records === null || records.length === 0 || !isEmpty) return -1;
    const batch = new BatchView(records);
    const isSplit = batch.baseOffset < log.logEndOffset && batch.lastOffset >= log.logEndOffset;
    return isSplit ? batch.baseOffset : -1;
  }

  /**
   * Replaces the local log with the records in `data`, whose first batch begins at `offset`.
   *
   * The follower cannot simply truncate its log and fetch from `offset`. That fetch would fail, because `offset` is
   * below the leader's log start offset.
   */
  async startWith(offset: number, data: FetchedData): Promise<Taken> {
    const { log } = this.partition;
    const kept = { ...data, records: data.records?.slice() ?? null };
    let taken: Taken = "retry";
    await this.partition.role.cut(async () => {
      await log.truncateFullyAndStartAt(offset, log.producers.encodeBefore(offset));
      if (this.isActive && log.offline === null) taken = this.take(kept);
    });
    return taken;
  }

  /**
   * If the log ends within records that the leader has lost, appends a placeholder for the rest of them. The log keeps
   * its own records, which the other replicas then copy. Returns null in any other case.
   */
  #appendRestOfLoss(records: Uint8Array): AppendResult | null {
    const { log, log: { logEndOffset: from } } = this.partition;
    const first = new BatchView(records);
    if (!isPlaceholder(first, { needsMark: log.mayBeCompacted })) return null;
    if (first.baseOffset >= from || first.nextOffset <= from) return null;
    return log.appendAsFollower(placeholderFor({ from, to: first.nextOffset }, first.partitionLeaderEpoch));
  }

  #refused(result: Extract<AppendResult, { readonly message: string }>): Taken {
    this.refusal = result.message;
    this.isMisplaced = result.error === "unexpected-offset";
    return result.error === "storage-error" ? "failed" : "retry";
  }
}
