/**
 * Reads mirrored partitions with the client's fetcher, and appends the batches to the local logs.
 *
 * Local batches carry this cluster's leader epochs, so epochs cannot show that the source has lost records. Instead, a
 * partition restarts after each leader change on either side, and each start compares the last local batch.
 */

import type { Cluster } from "../../../client/cluster.ts";
import { fetchOnce } from "../../../client/consumer/fetch_once.ts";
import type { FetchedRecords } from "../../../client/consumer/fetched.ts";
import { Fetcher } from "../../../client/consumer/fetcher.ts";
import { defaultFetcherOptions } from "../../../client/consumer/options.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import { findOffsets, LATEST } from "../../../client/offsets.ts";
import { assert, InvariantError } from "../../../common/core/assert.ts";
import { ByteQuota } from "../../../common/core/work/byte_quota.ts";
import { withCause } from "../../../common/protocol/own/mirrors.ts";
import { isRecreated, type MirrorContext } from "../context.ts";
import { mirrorEntryOf } from "../plugin.ts";
import { DivergenceError } from "./mirrored_log.ts";
import type { MirroredPartition } from "./mirrored_partition.ts";

/** Small enough for the append of one response not to delay the broker's clients. */
const MAX_RESPONSE_BYTES = 4 * 1024 * 1024;
const RETRY_MS = 1_000;
const COPY_FAILED = "cannot copy its records";

export interface CopierEvents {
  /** This broker's part of the mirror's rate limit, in bytes per second. */
  rate(): number;
  /** Called when a partition has become idle, and should be started again after `delayMs`. */
  onIdle(delayMs: number): void;
  onCopied(bytes: number): void;
}

export class RecordCopier {
  readonly #mirror: MirrorContext;
  readonly #events: CopierEvents;
  readonly #quota: ByteQuota;
  readonly #fetching = new Map<string, MirroredPartition>();
  #fetcher: Fetcher | null = null;

  constructor(mirror: MirrorContext, events: CopierEvents) {
    this.#mirror = mirror;
    this.#events = events;
    this.#quota = new ByteQuota(mirror.broker.platform.clock, events.rate);
  }

  /** Starts an idle partition. `sourceEpoch` is the current leader epoch at the source. */
  start(partition: MirroredPartition, sourceEpoch: number): Promise<void> {
    return this.#runTask(partition, async () => {
      const source = await this.#mirror.source("records");
      partition.comparedEpoch = Math.max(partition.comparedEpoch, sourceEpoch);
      await partition.log.rewind();
      // The cached metadata may name a former leader, whose records would prove nothing.
      source.forget(partition.topic);
      this.#fetch(partition, source);
    });
  }

  /** Stops a partition permanently. */
  stop(partition: MirroredPartition, reason: string): Promise<void> {
    return this.#runTask(partition, () => partition.log.stop(reason));
  }

  /** Checks that the source still has a partition's last batch. If that cannot be read, the partition restarts. */
  async confirm(partition: MirroredPartition): Promise<void> {
    try {
      await partition.log.confirmLastBatch();
    } catch (error) {
      // In the other phases, the partition is about to compare its last batch anyway.
      if (partition.phase === "fetching") await this.#runTask(partition, () => Promise.reject(error));
    }
  }

  remove(partition: MirroredPartition): void {
    if (this.#fetching.get(partition.key) !== partition) return;
    this.#fetching.delete(partition.key);
    this.#fetcher?.remove(partition);
    partition.phase = "idle";
  }

  /**
   * Finds out why a partition gets no records, because the fetcher retries errors silently. An empty response
   * proves nothing, so only a later batch or a higher start offset at the source lets a partition skip offsets.
   */
  async probe(partition: MirroredPartition, source: Cluster): Promise<void> {
    // A probe downloads a whole batch. On a busy link, the partition is more likely waiting for its turn.
    if (this.#quota.isExceeded || this.#fetcher?.isLinkBusy(partition)) return;
    const { log, log: { position: offset } } = partition;
    // A large fetch passes a low quota only if nothing else uses it, so repeated probes would starve the fetcher.
    if (partition.readableOffset === offset && this.#fetcher?.isThrottled(partition)) return;
    try {
      const records = await fetchOnce(source, partition, {
        offset,
        maxBytes: 1,
        maxWaitMs: defaultFetcherOptions.maxWaitMs,
        emptyRetryMs: 0,
        isolation: "read_uncommitted",
      });
      this.#quota.record(records.sizeBytes);
      if (partition.phase !== "fetching" || log.position !== offset) return;
      if (!records.isWithheld) {
        partition.readableOffset = offset;
        return;
      }
      const advice = log.replica.log.config.cleanupCompact
        ? "; if compaction has removed them all, write one record to this partition at the source"
        : "";
      const reason =
        `the source returns no records from offset ${offset} on, although it ends at ${records.highWatermark}${advice}`;
      partition.blockage = { offset, reason };
    } catch (error) {
      if (log.position === offset) partition.copyProblem = withCause(COPY_FAILED, error);
    }
  }

  /** Counts bytes that were read from the source, and waits until the rate limit allows more. */
  async pace(bytes: number): Promise<void> {
    const { timers } = this.#mirror.broker.platform;
    this.#quota.record(bytes);
    while (this.#quota.isExceeded && this.#mirror.isRunning) await timers.sleep(this.#quota.waitMs);
  }

  close(): void {
    for (const partition of this.#fetching.values()) partition.phase = "idle";
    this.#fetching.clear();
    this.#fetcher?.close();
    this.#fetcher = null;
  }

  #fetch(partition: MirroredPartition, source: Cluster): void {
    const { replica, leaderEpoch, position } = partition.log;
    if (!this.#mirror.isRunning || !replica.isLeader || replica.leaderEpoch !== leaderEpoch) return;
    partition.phase = "fetching";
    this.#fetching.set(partition.key, partition);
    this.#fetcher ??= this.#newFetcher(source);
    this.#fetcher.add(partition, position);
  }

  #newFetcher(source: Cluster): Fetcher {
    // With a rate limit, the fetcher must not read much further ahead than one second.
    const maxBytes = Math.ceil(Math.min(MAX_RESPONSE_BYTES, this.#events.rate() / 2));
    const fetcher: Fetcher = new Fetcher(source, {
      maxBytes,
      partitionMaxBytes: Math.min(defaultFetcherOptions.partitionMaxBytes, maxBytes),
      maxBufferedBytes: 2 * maxBytes,
      outageTimeoutMs: Infinity,
      mayVanish: () => true,
      onCorrupt: (place, offset, error) => {
        const partition = this.#fetching.get(keyOf(place));
        const reason = withCause(`the source returns a corrupt batch at offset ${offset}`, error);
        if (partition !== undefined) partition.blockage = { offset, reason };
      },
      onReset: (place, from, to) => this.#onReset(place, { from, to }, source),
    });
    void this.#copyFrom(fetcher, source);
    return fetcher;
  }

  async #copyFrom(fetcher: Fetcher, source: Cluster): Promise<void> {
    try {
      for (let records = await fetcher.next(); records !== null; records = await fetcher.next()) {
        this.#mirror.mustBeSource(source);
        await this.#copy(records);
        await this.pace(records.sizeBytes);
      }
    } catch (error) {
      if (error instanceof InvariantError) throw error;
      for (const partition of this.#fetching.values()) partition.copyProblem = withCause(COPY_FAILED, error);
      this.close();
      this.#events.onIdle(RETRY_MS);
    }
  }

  async #copy(records: FetchedRecords): Promise<void> {
    const partition = this.#find(records);
    if (partition === undefined) return;
    assert(partition.phase === "fetching", "an idle or busy partition gets no records");
    if (records.leaderEpoch > partition.comparedEpoch) {
      partition.comparedEpoch = records.leaderEpoch;
      this.remove(partition);
      return this.#events.onIdle(0);
    }
    try {
      this.#events.onCopied(await partition.log.copy(records));
      partition.copyProblem = null;
      partition.onSourceEnd(records.highWatermark, this.#mirror.broker.platform.clock.wallMs());
    } catch (error) {
      void this.#runTask(partition, () => Promise.reject(error));
    }
  }

  /**
   * Returns the partition that a result of the fetcher is for, unless the result comes from a recreated topic. In that
   * case, stops fetching the partition.
   */
  #find(place: TopicPartition): MirroredPartition | undefined {
    const partition = this.#fetching.get(keyOf(place));
    const entry = partition && mirrorEntryOf(partition.log.replica);
    if (entry === undefined || !isRecreated(entry, this.#fetcher!.topicIdOf(place))) return partition;
    this.remove(partition!);
    this.#events.onIdle(RETRY_MS);
    return undefined;
  }

  /**
   * Called when the source does not have the requested offset `from`. Skips deleted records if the fetcher has reset
   * forward, and stops the partition if the source now ends before the local log.
   */
  #onReset(place: TopicPartition, { from, to }: { from: number; to: number }, source: Cluster): void {
    const partition = this.#find(place);
    if (partition === undefined) return;
    const { log } = partition;
    void this.#runTask(partition, async () => {
      this.#mirror.mustBeSource(source);
      if (to > from) {
        await log.skipDeleted(to);
        return this.#fetch(partition, source);
      }
      const [end] = await findOffsets(source, [place], { timestamp: LATEST });
      if (end! >= log.endOffset) return;
      throw new DivergenceError(
        `the source has lost records: it ends at offset ${end}, the mirror at ${log.endOffset}`,
      );
    });
  }

  /**
   * Runs a task while the partition is not fetched. The partition is idle afterwards, unless the task has resumed it. A
   * `DivergenceError` stops the partition permanently; other failures are recorded and retried.
   */
  async #runTask(partition: MirroredPartition, task: () => Promise<void>): Promise<void> {
    this.remove(partition);
    partition.phase = "busy";
    try {
      await task().catch((error) =>
        error instanceof DivergenceError ? partition.log.stop(error.message) : Promise.reject(error)
      );
    } catch (error) {
      if (error instanceof InvariantError) throw error;
      partition.copyProblem = withCause(COPY_FAILED, error);
    }
    if (partition.phase !== "busy") return;
    partition.phase = "idle";
    this.#events.onIdle(RETRY_MS);
  }
}
