/**
 * Appends record batches to the end of a log, on a leader or a follower, and rolls the log's segments. An append either
 * writes all its batches with one write, or writes nothing.
 *
 * A leader can also stage batches: `stage` checks a batch and assigns its offsets, and `writeStaged` later writes all
 * staged batches together. Nothing here waits for a sync or advances the high watermark.
 */

import { assert } from "../../../common/core/assert.ts";
import type { Long } from "../../../common/core/bytes/long.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import {
  BatchCursor,
  type BatchView,
  NO_TIMESTAMP,
  setBaseOffset,
  setMaxTimestamp,
  setPartitionLeaderEpoch,
} from "../../../common/records/batch.ts";
import { joinBatches } from "../../../common/records/join_batches.ts";
import { AppendCheck, checkFollowerBatches, refused } from "./append_check.ts";
import type { AppendOptions, AppendRefused, AppendResult } from "./append_result.ts";
import type { LogConfig } from "../log_config.ts";
import type { LogContext } from "../log_context.ts";
import type { LogParts } from "../log_parts.ts";
import type { BatchSource } from "../compaction/compaction_bounds.ts";
import { MAX_RELATIVE_OFFSET } from "../segments/offset_index.ts";
import type { PartitionLog } from "../partition_log.ts";
import { mustRoll, RollClock } from "./roll_policy.ts";
import { StagedBatches } from "./staged_batches.ts";

export class LogAppender {
  readonly #context: LogContext;
  readonly #log: PartitionLog;
  readonly #parts: LogParts;
  readonly #check: AppendCheck;
  readonly #rollClock: RollClock;
  readonly #staged = new StagedBatches();

  constructor(log: PartitionLog, parts: LogParts) {
    this.#context = log.context;
    this.#log = log;
    this.#parts = parts;
    this.#check = new AppendCheck(parts.producers, log.config);
    this.#rollClock = new RollClock(log.context, log.config);
  }

  /** To be called when the configuration of the log has changed. */
  useConfig(config: LogConfig): void {
    this.#check.useConfig(config);
    this.#rollClock.useConfig(config);
  }

  /** See {@link PartitionLog.append}. */
  append(sent: Uint8Array, options: AppendOptions): AppendResult {
    this.#noteActivity();
    const { offline } = this.#log;
    if (offline !== null) return this.#refuseOffline(offline);
    const check = this.#check;
    const nowMs = this.#context.clock.wallMs();
    let cursor = new BatchCursor(sent);
    const problem = check.run(cursor, options, nowMs);
    if (problem !== null) return problem;
    if (check.rewritten !== null) cursor = new BatchCursor(check.rewritten);
    const records = cursor.bytes;
    const { duplicate } = check;
    if (duplicate !== null) {
      const { lastOffset, offsetDelta, timestampMs } = duplicate;
      const baseOffset = lastOffset - offsetDelta;
      return this.#appended({ baseOffset, lastOffset, appendedAtMs: timestampMs, duplicate: true });
    }
    const baseOffset = this.#parts.state.logEndOffset;
    const lastOffset = baseOffset + check.offsetsTaken - 1;
    const refusal = this.#refuseTooLarge(records.length) ??
      this.#rollIfNeeded(records.length, lastOffset, this.#usesAppendTime ? nowMs : check.maxTimestamp);
    if (refusal !== null) return refusal;
    cursor.restart();
    let offset = baseOffset;
    while (cursor.next()) {
      this.#stamp(cursor, offset, options, nowMs);
      offset += cursor.lastOffsetDelta + 1;
    }
    assert(offset === lastOffset + 1, "the batches take the offsets that the producer is told");
    cursor.restart();
    return this.#write(cursor) ??
      this.#appended({ baseOffset, lastOffset, appendedAtMs: nowMs, duplicate: false });
  }

  /** See {@link PartitionLog.refusalOf}. */
  refusalOf(sent: Uint8Array, options: AppendOptions): AppendRefused | null {
    const { offline } = this.#log;
    if (offline !== null) return this.#refuseOffline(offline);
    return this.#check.run(new BatchCursor(sent), options, this.#context.clock.wallMs()) ??
      this.#refuseTooLarge(sent.length);
  }

  /** See {@link PartitionLog.stage}. */
  stage(sent: Uint8Array, options: AppendOptions): AppendResult | null {
    const { producers, segments, state } = this.#parts;
    const staged = this.#staged;
    // The first batch of a segment decides when the segment rolls, so later batches can be checked only after it.
    if (this.#log.isBusy || segments.active.sizeBytes === 0) return null;
    const batch = new BatchCursor(sent);
    if (!batch.next() || batch.nextAt < sent.length || !staged.continuesProducer(batch, producers)) {
      return null;
    }
    this.#noteActivity();
    const check = this.#check;
    const nowMs = this.#context.clock.wallMs();
    const problem = check.runOnContent(batch, options, nowMs);
    if (problem !== null) return problem;
    if (check.rewritten !== null) return null;
    const baseOffset = state.logEndOffset + staged.offsetsTaken;
    const lastOffset = baseOffset + batch.lastOffsetDelta;
    try {
      if (this.#needsRoll(sent.length, lastOffset, this.#usesAppendTime ? nowMs : check.maxTimestamp)) {
        return null;
      }
    } catch (error) {
      return refuseFailure(this.#log, error);
    }
    this.#stamp(batch, baseOffset, options, nowMs);
    staged.add(batch);
    return this.#appended({ baseOffset, lastOffset, appendedAtMs: nowMs, duplicate: false });
  }

  get stagedBytes(): number {
    return this.#staged.sizeBytes;
  }

  /** See {@link PartitionLog.writeStaged}. */
  writeStaged(): AppendRefused | null {
    const batches = new BatchCursor(joinBatches(this.#staged.take()));
    const { offline } = this.#log;
    if (offline !== null) return this.#refuseOffline(offline);
    assert(
      !this.#log.isBusy && batches.baseOffset === this.#parts.state.logEndOffset,
      "a log does not change while it has staged batches",
    );
    return this.#write(batches);
  }

  discardStaged(): void {
    this.#staged.take();
  }

  get #usesAppendTime(): boolean {
    return this.#log.config.messageTimestampType === "LogAppendTime";
  }

  /** Sets the fields of a batch that the leader assigns. */
  #stamp(batch: BatchView, baseOffset: number, { leaderEpoch }: AppendOptions, nowMs: number): void {
    const isFenced = batch.producerId >= 0 && this.#parts.producers.isStaleEpoch(batch);
    assert(!isFenced, "a leader appends no batch of a fenced producer");
    const { bytes, at } = batch;
    setBaseOffset(bytes, at, baseOffset);
    setPartitionLeaderEpoch(bytes, at, leaderEpoch);
    if (this.#usesAppendTime) setMaxTimestamp(bytes, at, { type: "LogAppendTime", maxTimestampMs: nowMs });
  }

  /** See {@link PartitionLog.appendAsFollower}. */
  appendAsFollower(records: Uint8Array, source: BatchSource | null): AppendResult {
    this.#noteActivity();
    const { offline } = this.#log;
    if (offline !== null) return this.#refuseOffline(offline);
    const nowMs = this.#context.clock.wallMs();
    const { state } = this.#parts;
    const { logEndOffset } = state;
    if (records.length === 0) {
      return this.#appended({
        baseOffset: logEndOffset,
        lastOffset: logEndOffset - 1,
        appendedAtMs: nowMs,
        duplicate: false,
      });
    }
    const checked = checkFollowerBatches(records, logEndOffset, { isCompacted: this.#log.mayBeCompacted });
    if ("error" in checked) return checked;
    const { baseOffset, lastOffset, maxTimestamp } = checked;
    // A segment stores offsets as 32-bit distances from its base offset. Compaction on the leader can leave an offset
    // gap that does not fit in 32 bits. In that case the log end offset is moved to the end of the gap, so that the
    // next segment starts there.
    if (lastOffset - logEndOffset > MAX_RELATIVE_OFFSET) state.logEndOffset = baseOffset;
    const refusal = this.#rollIfNeeded(records.length, lastOffset, maxTimestamp);
    if (refusal !== null) return refusal;
    const failure = this.#write(new BatchCursor(records));
    if (failure !== null) return failure;
    state.compaction.onCopied(source, { from: logEndOffset, isFirst: logEndOffset <= state.logStartOffset });
    // The leader's compaction has removed some of these records, and they may have been tombstones or markers. The
    // topic may have another cleanup policy by now.
    if (checked.sparseTo > 0) state.compaction.onSparse(source, checked.sparseTo);
    // Reads from the tail cache do not skip empty batches, which some consumers cannot handle.
    if (checked.sparseTo > 0 || checked.lost !== null) this.#parts.tail.clear();
    // The leader sent placeholders, which are empty batches in place of lost records. This replica records the loss
    // too, so that it reports the loss and looks for the records on other replicas.
    if (checked.lost !== null && this.#log.isRepairable) {
      for (const { from, to } of checked.lost) {
        this.#parts.integrity.add({ kind: "lost", from: Math.max(from, state.logStartOffset), to });
      }
    }
    // Only the inventory file records that the log has compacted batches. Recovery notices the loss of that file only
    // if the log has at least two segments.
    if (checked.sparseTo > 0 && this.#log.isRepairable) this.#rollIf(() => this.#parts.segments.count === 1);
    return this.#appended({ baseOffset, lastOffset, appendedAtMs: nowMs, duplicate: false });
  }

  #refuseOffline(cause: DiskError): AppendRefused {
    return refused("storage-error", `append to ${this.#log.name}: ${cause.message}`);
  }

  #appended(
    of: { baseOffset: number; lastOffset: number; appendedAtMs: number; duplicate: boolean },
  ): AppendResult {
    const { baseOffset, lastOffset, appendedAtMs, duplicate } = of;
    const logAppendTimeMs = this.#usesAppendTime ? appendedAtMs : NO_TIMESTAMP;
    return {
      error: null,
      baseOffset,
      lastOffset,
      logAppendTimeMs,
      logStartOffset: this.#parts.state.logStartOffset,
      duplicate,
    };
  }

  #refuseTooLarge(bytes: number): AppendRefused | null {
    const { segmentBytes } = this.#log.config;
    if (bytes <= segmentBytes) return null;
    return refused(
      "record-list-too-large",
      `append: the batch of ${bytes} bytes exceeds segment.bytes (${segmentBytes})`,
    );
  }

  /** Rolls the active segment if it cannot take these batches. */
  #rollIfNeeded(bytes: number, lastOffset: number, maxTimestamp: Long): AppendRefused | null {
    assert(!this.#log.isBusy, "nothing is appended to a log that is closed or being cut");
    assert(this.stagedBytes === 0, "staged batches are written before later ones");
    try {
      if (this.#needsRoll(bytes, lastOffset, maxTimestamp)) this.roll();
      return null;
    } catch (error) {
      return refuseFailure(this.#log, error);
    }
  }

  /** Whether the active segment cannot take these batches after the staged ones. Throws DiskError. */
  #needsRoll(addedBytes: number, lastOffset: number, maxTimestamp: Long): boolean {
    const { active } = this.#parts.segments;
    const { config, earlyRollBytes } = this.#log;
    const bytes = this.#staged.sizeBytes + addedBytes;
    const indexEntries = this.#staged.parts.length + 1;
    if (active.sizeBytes > 0 && active.sizeBytes + bytes > earlyRollBytes) return true;
    return mustRoll(active, config, { bytes, lastOffset, indexEntries }) ||
      this.#rollClock.isDue(active, maxTimestamp);
  }

  /** See {@link PartitionLog.rollIfOld}. */
  rollIfOld(): void {
    if (!this.#log.isBusy) this.#rollIf(() => this.#rollClock.isOld(this.#parts.segments.active));
  }

  #noteActivity(): void {
    this.#context.activity.busyLogs.add(this.#log.name);
  }

  #rollIf(isDue: () => boolean): void {
    try {
      if (isDue()) this.roll();
    } catch (error) {
      refuseFailure(this.#log, error);
    }
  }

  /** See {@link PartitionLog.roll}. */
  roll(): void {
    const { segments, flusher, producers, state: { logEndOffset } } = this.#parts;
    const old = segments.active;
    // Does not roll if the new segment would have the same base offset as the active segment. This happens if the
    // active segment is empty, or if all its batches have corrupt offsets.
    if (logEndOffset === old.baseOffset) return;
    segments.begin(logEndOffset);
    old.seal();
    this.#rollClock.restart();
    flusher.onFileCreated({ newDirectory: false });
    flusher.onSealed(old, logEndOffset, producers.encode());
  }

  /**
   * Writes batches whose offsets are already assigned. Then updates the indexes, the producer state, the leader epochs
   * and the log end offset.
   */
  #write(cursor: BatchCursor): AppendRefused | null {
    const { segments, tail, producers, epochs, state, flusher } = this.#parts;
    const records = cursor.bytes;
    const segment = segments.active;
    let position = segment.sizeBytes;
    try {
      segment.write(records);
    } catch (error) {
      return refuseFailure(this.#log, error);
    }
    state.clean = false;
    segments.onWritten(records.length);
    if (this.#log.config.cleanupCompact) this.#context.activity.compactableBytes += records.length;
    const isCached = tail.append(records, segment, { position, baseOffset: cursor.baseOffset });
    while (cursor.next()) {
      const { baseOffset, lastOffset, partitionLeaderEpoch } = cursor;
      assert(lastOffset >= state.logEndOffset, "each batch moves the log end offset forward");
      segment.indexBatch(cursor, position, this.#log.config.indexIntervalBytes);
      if (isCached) tail.noteBatch(position, lastOffset);
      if (cursor.producerId >= 0) {
        const ended = producers.apply(cursor, baseOffset, lastOffset);
        if (ended?.aborted === true) segment.abortedTxns!.append(producers.toIndexEntry(ended));
      }
      if (partitionLeaderEpoch !== epochs.latestEpoch) epochs.learn(partitionLeaderEpoch, baseOffset);
      position += cursor.sizeBytes;
      state.logEndOffset = lastOffset + 1;
    }
    assert(position === segment.sizeBytes, "each written byte belongs to a batch");
    state.assertOrder();
    const { flushMessages } = this.#log.config;
    if (flushMessages > 1 && state.logEndOffset - flusher.flushedOffset >= flushMessages) {
      void this.#log.flush();
    }
    return null;
  }
}

/** Refuses an append after a disk error, and takes the log offline unless the error is temporary. */
export function refuseFailure(log: PartitionLog, error: unknown): AppendRefused {
  if (!(error instanceof DiskError)) throw error;
  // A full disk and a lack of file descriptors are temporary errors, so the log stays online. Appends work again when
  // the shortage ends.
  if (error.isTransient) {
    return refused("no-space", error.message);
  }
  log.fail(error);
  return refused("storage-error", error.message);
}
