/**
 * One partition in the fetcher of its leader, for one leader epoch: the requested offset, and the handling of
 * responses. A new epoch gets a new object, so that late responses for the old one are ignored.
 */

import type { ByteQuota } from "../../core/work/byte_quota.ts";
import type { AppendResult } from "../../log/append/append_result.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import type { fetch } from "../../protocol/messages/01_fetch.ts";
import type { Decoded } from "../../protocol/schema.ts";
import { BatchView } from "../../records/batch.ts";
import type { Partition } from "../replica/partition.ts";
import type { ReplicationQuotas } from "./replication_quota.ts";

/** A partition in a Fetch response. */
export type FetchedData = Decoded<typeof fetch["response"]>["responses"][number]["partitions"][number];

/** The next step of the fetcher. */
export type Taken =
  /** The log has grown, or there are changes to report to the leader: fetch again. */
  | "grown"
  /** Nothing to send. */
  | "idle"
  /** The log cannot accept the response now: retry after a delay. */
  | "retry"
  /** The log is offline. */
  | "failed";

export class FollowedPartition {
  readonly partition: Partition;
  readonly leaderEpoch: number;
  /** The partition's fetch offset in the session; -1 while the partition is not in the session. */
  sentOffset = -1;
  sentLogStartOffset = -1;
  /** The number of the request that set `sentOffset`. */
  sentIn = 0;
  /** False once the partition has another leader or epoch. */
  isActive = true;
  /**
   * Whether the partition may be fetched: its log is not being truncated or flushed, and it is not in back-off after a
   * failure.
   */
  isReady = true;
  /** Failures since the last success. */
  failures = 0;
  /** Why the log refused the last fetched records; empty when it did not. */
  refusal = "";
  /** Whether the last fetched records begin before the log's end. */
  isMisplaced = false;
  /**
   * Whether this leader has compared the local log with its own log and found no divergence. Until then, the leader's
   * offsets do not apply to the local log.
   */
  #isMatched = false;

  constructor(partition: Partition) {
    this.partition = partition;
    this.leaderEpoch = partition.leaderEpoch;
  }

  get name(): string {
    return `${this.partition.topic}-${this.partition.index}`;
  }

  /**
   * Whether the response to this request can still be applied to the log. With two requests in progress, both responses
   * may contain the same records.
   */
  awaits(requestNumber: number): boolean {
    return this.isActive && this.isReady && this.sentIn <= requestNumber &&
      this.sentOffset === this.partition.log.logEndOffset;
  }

  /** The quotas of this replica while it has not caught up (KIP-73). */
  quotas({ follower, rebalance }: ReplicationQuotas): readonly ByteQuota[] {
    const { settings, state, localId } = this.partition;
    const isNew = state.addingReplicas.includes(localId) && !state.isr.includes(localId);
    if (settings.throttled.follower) return isNew ? [follower, rebalance] : [follower];
    return isNew ? [rebalance] : [];
  }

  /** The epoch of the last record, by which the leader sees whether the logs differ. */
  get lastFetchedEpoch(): number {
    return this.partition.log.epochs.latestEpoch;
  }

  /** Appends the received records and applies the leader's high watermark and log start offset. Synchronous. */
  take(data: FetchedData): Taken {
    const { partition } = this;
    const { log } = partition;
    const { records } = data;
    if (records !== null && records.length > 0) {
      const result = log.appendAsFollower(records);
      if (result.error !== null) return this.#refused(result);
      partition.onReplicated(records.length);
    }
    this.#isMatched = true;
    const isShortened = this.#takeBounds(data);
    return log.logEndOffset !== this.sentOffset || isShortened ? "grown" : "idle";
  }

  /**
   * Applies the leader's offsets even if the rest of the response is not used. They are still valid, and the session
   * does not repeat them. Returns whether the leader needs this follower's new offsets.
   */
  takeProgress(data: FetchedData): boolean {
    const isTrue = this.isActive && this.isReady && this.#isMatched && data.errorCode === ErrorCode.NONE;
    return isTrue && this.#takeBounds(data);
  }

  /** Applies the leader's high watermark and log start offset. Returns whether the log start offset has advanced. */
  #takeBounds({ highWatermark, logStartOffset }: FetchedData): boolean {
    const { partition, partition: { log } } = this;
    partition.onLeaderHighWatermark(highWatermark);
    const before = log.logStartOffset;
    if (logStartOffset > before) log.raiseLogStartOffset(logStartOffset);
    return log.logStartOffset !== before;
  }

  /**
   * If the leader has deleted all records of this log (DeleteRecords) and a received batch spans the end of this log,
   * returns the batch's start offset. Otherwise returns -1.
   */
  startOfSplitBatch({ records, logStartOffset }: FetchedData): number {
    const { log } = this.partition;
    // Records that the leader has deleted need not match the local records.
    const isEmpty = log.logEndOffset <= Math.max(log.logStartOffset, logStartOffset);
    if (records === null || records.length === 0 || !isEmpty) return -1;
    const batch = new BatchView(records);
    const isSplit = batch.baseOffset < log.logEndOffset && batch.lastOffset >= log.logEndOffset;
    return isSplit ? batch.baseOffset : -1;
  }

  /**
   * Starts a new log with the received records. Their first batch begins at `offset`, before the leader's log start
   * offset. The records must be used now, because fetching them again would fail as out of range.
   */
  async startWith(offset: number, data: FetchedData): Promise<Taken> {
    const { log } = this.partition;
    const kept = { ...data, records: data.records?.slice() ?? null };
    let taken: Taken = "retry";
    await this.partition.cut(async () => {
      await log.truncateFullyAndStartAt(offset, log.producers.encodeBefore(offset));
      if (this.isActive && log.offline === null) taken = this.take(kept);
    });
    return taken;
  }

  #refused(result: Extract<AppendResult, { readonly message: string }>): Taken {
    this.refusal = result.message;
    this.isMisplaced = result.error === "unexpected-offset";
    return result.error === "storage-error" ? "failed" : "retry";
  }
}
