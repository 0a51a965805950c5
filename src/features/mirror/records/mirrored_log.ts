/**
 * Writes to the log of one mirrored partition, for as long as this broker leads it in one leader epoch.
 *
 * Records keep the offsets that they have in the source cluster. The class also detects a diverged source, skips
 * offsets that the source no longer has, and prepares the log for promotion, after which local producers may write.
 */

import type { Partition } from "../../../engine/broker/replica/partition.ts";
import { isUncleanMark } from "../../../engine/broker/replica/unclean_election.ts";
import type { FetchedRecords } from "../../../client/consumer/fetched.ts";
import { BRIEF_RETRY_MS, RangeReader } from "../../../client/consumer/range_reader.ts";
import { BrokerError } from "../../../client/errors.ts";
import { assert } from "../../../common/core/assert.ts";
import { ZERO_UUID } from "../../../common/core/bytes/uuid.ts";
import { runSteps } from "../../../common/core/work/runner.ts";
import {
  followsTrims,
  mirroredPartition,
  type MirroredPartitionImage,
  type Mirrors,
  mirrorsOf,
  PRODUCER_IDS,
} from "../../../common/metadata/mirrors.ts";
import { within } from "../../../common/platform/time/within.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { BatchView } from "../../../common/records/batch.ts";
import type { MirrorContext } from "../context.ts";
import { type Abort, abortsOf, gapBatch, markerBatches, resetsOf } from "../../importing/local_batches.ts";
import { appendableRanges, compareBatch, coverageOf } from "../../importing/source_batches.ts";
import { mirrorEntryOf } from "../plugin.ts";

/** How long all partitions of a mirror wait for the followers of one. After that, only this one backs off. */
const FOLLOWER_WAIT_MS = 2_000;
/** A partition waits for its followers after it has appended this many bytes. */
const MAX_UNREPLICATED_BYTES = 4 * 1024 * 1024;

type Incident = { stopReason: string } | { missedFrom: number; missedTo: number } | { lateTo: number } | {
  comparedTo: number;
};

/** Thrown when the local log can no longer be continued from the source. */
export class DivergenceError extends Error {}

export class MirroredLog {
  readonly replica: Partition;
  readonly leaderEpoch: number;
  /**
   * The source has been read up to this offset. It is below the log end offset until the last batch is compared, and -1
   * until {@link rewind} has finished.
   */
  position = -1;
  /** The timestamp of the last copied batch; -1 if it is unknown. */
  lastTimestampMs = -1;
  readonly #mirror: MirrorContext;
  /** The last local batch, until it has been compared with the source. */
  #uncompared: BatchView | null = null;
  #unreplicatedBytes = 0;
  #rewinds = 0;
  /** Caches {@link entry}, which each check of the source reads several times. */
  #stored: { readonly mirrors: Mirrors; readonly entry: MirroredPartitionImage } | null = null;

  constructor(replica: Partition, mirror: MirrorContext) {
    this.replica = replica;
    this.leaderEpoch = replica.leaderEpoch;
    this.#mirror = mirror;
  }

  get entry(): MirroredPartitionImage {
    const { image } = this.#mirror;
    const mirrors = mirrorsOf(image);
    if (this.#stored?.mirrors !== mirrors) {
      this.#stored = { mirrors, entry: mirroredPartition(image, this.replica.topicId, this.replica.index) };
    }
    return this.#stored.entry;
  }

  /** If so, offsets that the source has deleted are not missed, because the mirror would delete them too. */
  get followsTrims(): boolean {
    return followsTrims(this.#mirror.settings, this.replica.topic);
  }

  get endOffset(): number {
    return this.replica.log.logEndOffset;
  }

  /**
   * Sets {@link position} to the last local batch, so that the source must show that it still has the same one. A new
   * log is first moved to the mirror's start offset.
   */
  async rewind(): Promise<void> {
    this.#rewinds++;
    this.position = -1;
    await this.#moveToStart();
    await this.#untilReplicated();
    const last = await this.#readLastBatch();
    if (last !== null) this.lastTimestampMs = Number(last.maxTimestamp);
    // An empty batch has nothing to compare, and the source may have no batch at its offsets.
    this.#uncompared = last?.recordsCount === 0 && !isUncleanMark(last) ? null : last;
    this.position = this.#uncompared?.baseOffset ?? this.endOffset;
  }

  async #moveToStart(): Promise<void> {
    const { replica, entry: { startOffset } } = this;
    if (this.endOffset > 0 || startOffset === 0) return;
    this.#mustBeWritable("mirroring");
    await replica.role.pause(() => replica.log.truncateFullyAndStartAt(startOffset));
    replica.fetches.finish();
  }

  async #readLastBatch(): Promise<BatchView | null> {
    const { log } = this.replica;
    if (log.logEndOffset === log.logStartOffset) return null;
    const begun = log.read(log.logEndOffset - 1, 1, { upTo: log.logEndOffset, minOneBatch: true });
    const read = begun.kind === "cold" ? await begun.load() : begun;
    if (read.kind !== "records") throw new Error(`cannot read the last local batch: ${read.kind}`);
    const bytes = new Uint8Array(read.records.byteLength);
    read.records.writeTo(bytes);
    return bytes.length === 0 ? null : new BatchView(bytes);
  }

  /** Without topic ids, only the records can show that the source's topic was deleted and recreated. */
  get lacksSourceId(): boolean {
    return mirrorEntryOf(this.replica)?.sourceTopicId === ZERO_UUID;
  }

  /**
   * The end of the last gap, unless a comparison has found it harmless. Missed offsets are reported as lost records.
   * They count as a gap too where they can hide a tombstone, or that the topic was recreated.
   */
  get uncomparedTo(): number | null {
    const { lateTo = 0, comparedTo = 0, missed } = this.entry;
    const countsMissed = missed !== undefined &&
      (this.lacksSourceId || this.replica.log.config.cleanupCompact);
    const gapEnd = Math.max(lateTo, countsMissed ? missed.at(-1)!.to : 0);
    return gapEnd > comparedTo ? gapEnd : null;
  }

  /**
   * Throws {@link DivergenceError} if the source now has other records in the place of the last local batch. If it has
   * the same records, all that was fetched before this call belongs to the same topic. If compaction has removed them,
   * the offsets below `fetchedTo` count as a gap, so that their keys are compared.
   */
  async confirmLastBatch(fetchedTo = this.endOffset): Promise<void> {
    const last = await this.#readLastBatch();
    if (last === null) return;
    const isCompacted = last.recordsCount === 0
      ? this.replica.log.config.cleanupCompact
      : await this.#compareWithSource(last) === "absent";
    if (isCompacted && fetchedTo > (this.entry.lateTo ?? 0)) await this.report({ lateTo: fetchedTo });
  }

  /** Returns null if the source's log does not reach the batch. */
  async #compareWithSource(last: BatchView): Promise<"same" | "absent" | null> {
    const place = { topic: this.replica.topic, partition: this.replica.index };
    const reader = new RangeReader(await this.#mirror.source("probes"), place, {
      from: last.lastOffset,
      maxBytes: 1,
      isolation: "read_uncommitted",
      emptyRetryMs: BRIEF_RETRY_MS,
      errorRetryMs: BRIEF_RETRY_MS,
    });
    const piece = await reader.next().catch((error) => {
      // Retention has deleted the batch, or the source is shorter, which the next fetch reports.
      if (error instanceof BrokerError && error.code === ErrorCode.OFFSET_OUT_OF_RANGE) return null;
      throw error;
    });
    if (piece === null) return null;
    const work = { loop: this.#mirror.broker.platform, what: "mirror" };
    const result = await runSteps(compareBatch(last, piece.storedBatches, work), work);
    if (typeof result !== "number") return result;
    throw new DivergenceError(
      `the source has a different record at offset ${result}, so its topic was recreated or has lost records`,
    );
  }

  /** Appends the batches that the source has from {@link position} on. Resolves with the number of appended bytes. */
  async copy({ storedBatches: batches, nextOffset, highWatermark }: FetchedRecords): Promise<number> {
    const rewinds = this.#rewinds;
    const { platform } = this.#mirror.broker;
    const work = { loop: platform, what: "mirror" };
    const last = this.#uncompared;
    const result = last && await runSteps(compareBatch(last, batches, work), work);
    if (typeof result === "number") {
      throw new DivergenceError(
        isUncleanMark(last!)
          ? `an unclean election in this cluster has used offset ${result}, which belongs to a record of the source`
          : `the source has a different record at offset ${result}`,
      );
    }
    if (this.lacksSourceId && result !== "same") {
      await this.confirmLastBatch(Math.max(nextOffset, highWatermark));
    }
    if (this.#unreplicatedBytes >= MAX_UNREPLICATED_BYTES) await this.#untilReplicated();
    const delayMs = this.replica.producerDelayMs;
    if (delayMs > 0) await platform.timers.sleep(delayMs);
    const from = this.endOffset;
    const ranges = await runSteps(appendableRanges(batches, from, work), work);
    const { batchCount, gapEnd } = coverageOf(ranges, from);
    assert(
      batchCount === batches.filter(({ nextOffset }) => nextOffset > from).length,
      "a mirror appends every fetched batch beyond its end",
    );
    // One report also covers the further gaps of the source's current log.
    if (gapEnd > (this.entry.lateTo ?? 0)) await this.report({ lateTo: Math.max(gapEnd, highWatermark) });
    // The partition has restarted meanwhile, and fetches these batches again.
    if (this.#rewinds !== rewinds) return 0;
    if (this.endOffset !== from) throw new Error("the local log has lost its last records");
    let bytes = 0;
    this.#mustBeContinuous();
    for (const range of ranges) {
      this.#append(range, "mirroring");
      bytes += range.length;
    }
    this.lastTimestampMs = Number(batches.at(-1)!.maxTimestamp);
    this.#moveTo(nextOffset);
    return bytes;
  }

  /**
   * Continues at `to`, the source's log start offset, and records which offsets were missed. The markers of open
   * transactions may be among them, so those transactions are aborted. A later commit marker of the same producer would
   * otherwise expose records that the source had aborted.
   */
  async skipDeleted(to: number): Promise<void> {
    if (to <= this.endOffset) return this.#moveTo(to);
    const { producers } = this.replica.log;
    const aborts = abortsOf(producers.entries());
    if (this.endOffset + aborts.length > to) {
      throw new DivergenceError(
        `the source has deleted offset ${this.endOffset}, inside an open transaction`,
      );
    }
    const from = producers.firstUndecided?.currentTxnFirstOffset ?? this.endOffset;
    if (!this.followsTrims) await this.report({ missedFrom: from, missedTo: to });
    this.#mustBeContinuous();
    this.#appendMarkers(aborts, "mirroring");
    assert(producers.ongoingTxns === 0, "no transaction of a mirror stays open across missed offsets");
    if (to > this.endOffset) this.#append(gapBatch({ from: this.endOffset, to }, this.#nowMs), "mirroring");
    this.#moveTo(to);
    if (this.followsTrims) return;
    const fields = { partition: this.replica.log.name, firstOffset: from, lastOffset: to - 1 };
    this.#mirror.logger.warn("the source of a mirror deleted records before they were copied", fields);
  }

  /** Stops the partition permanently, also for later leaders. */
  async stop(stopReason: string): Promise<void> {
    await this.report({ stopReason });
    const fields = { partition: this.replica.log.name, reason: stopReason };
    this.#mirror.logger.warn("a mirrored partition has stopped, and keeps its records", fields);
  }

  /** Prepares the log for local producers: aborts open transactions and resets producer state. It can be repeated. */
  seal(): void {
    const { log } = this.replica;
    this.#appendMarkers(abortsOf(log.producers.entries()), "promoting");
    this.#appendMarkers(this.#pendingResets(), "promoting");
    assert(log.producers.ongoingTxns === 0, "a sealed partition has no open transaction");
    if (log.flushedOffset < log.logEndOffset) void log.flush();
  }

  /** Whether {@link seal} has nothing left to append, and the log is flushed and on all in-sync replicas. */
  get isSealed(): boolean {
    const { log, isLeader } = this.replica;
    return isLeader && Math.min(log.highWatermark, log.flushedOffset) >= log.logEndOffset &&
      abortsOf(log.producers.entries()).length === 0 && this.#pendingResets().length === 0;
  }

  #pendingResets(): Abort[] {
    const reserved = mirrorsOf(this.#mirror.image).reserved.get(PRODUCER_IDS);
    return resetsOf(this.replica.log.producers.entries(), reserved);
  }

  get #nowMs(): number {
    return this.#mirror.broker.platform.clock.wallMs();
  }

  #moveTo(position: number): void {
    assert(position >= this.position, "the position of a mirror moves back only when the partition restarts");
    assert(position <= this.endOffset, "the position of a mirror is never beyond its log");
    this.position = position;
    if (position >= this.endOffset) this.#uncompared = null;
  }

  /** Has the controller store a fact about this partition, for later leaders too. */
  async report(incident: Incident): Promise<void> {
    const { leaderEpoch, replica: { topicId, index: partition } } = this;
    await this.#mirror.update({ partitions: [{ topicId, partition, leaderEpoch, ...incident }] });
  }

  async #untilReplicated(): Promise<void> {
    this.#mustBeWritable("mirroring");
    const replicated = this.replica.replicated(this.endOffset);
    if (
      replicated !== true && !await within(this.#mirror.broker.platform.timers, FOLLOWER_WAIT_MS, replicated)
    ) {
      throw new Error("the local followers are behind");
    }
    this.#unreplicatedBytes = 0;
  }

  #appendMarkers(aborts: readonly Abort[], state: "mirroring" | "promoting"): void {
    if (aborts.length > 0) this.#append(markerBatches(aborts, this.endOffset, this.#nowMs), state);
  }

  #append(batches: Uint8Array, state: "mirroring" | "promoting"): void {
    const { diskGuard, replicas } = this.#mirror.broker;
    this.#mustBeWritable(state);
    if (!diskGuard.admits(replicas.directoryOf(this.replica), batches.length)) {
      throw new Error("the local disk is nearly full");
    }
    const from = this.endOffset;
    const result = this.replica.appendImported(batches);
    if (result.error !== null) throw new Error(result.message);
    assert(this.endOffset > from, "each append of a mirror advances its log");
    this.#unreplicatedBytes += batches.length;
  }

  /** A log that was reopened after a disk error may be shorter. Appending then would leave a gap. */
  #mustBeContinuous(): void {
    if (this.position > this.endOffset) throw new Error("the local log has lost its last records");
  }

  #mustBeWritable(state: "mirroring" | "promoting"): void {
    const { replica } = this;
    const isWanted = mirrorEntryOf(replica)?.state === state &&
      (state === "promoting" || this.#mirror.isRunning);
    if (!isWanted) throw new Error("the state of the mirror has changed");
    if (!replica.isLeader || replica.leaderEpoch !== this.leaderEpoch) {
      throw new Error("the local leader is changing");
    }
    if (replica.log.isBusy || replica.tier?.isEndUnknown === true) {
      throw new Error("the local log is not available");
    }
    if (!replica.hasEnoughInSync) {
      throw new Error("fewer local replicas than min.insync.replicas are in sync");
    }
  }
}
