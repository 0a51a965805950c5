/**
 * Appends record batches to the end of a log, on a leader or a follower, and rolls the log's segments. An append either
 * writes all its batches with one write, or writes nothing.
 *
 * A leader can also stage batches: `stage` checks a batch and assigns its offsets, and `writeStaged` later writes all
 * staged batches together. Nothing here waits for a sync or advances the high watermark.
 *
 * {@link PartitionLog} documents the public methods.
 */

import { assert } from "../../../common/core/assert.ts";
import type { Long } from "../../../common/core/bytes/long.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import {
  BatchCursor,
  type BatchFault,
  type BatchView,
  NO_TIMESTAMP,
  setBaseOffset,
  setMaxTimestamp,
  setPartitionLeaderEpoch,
  verifyBatch,
} from "../../../common/records/batch.ts";
import { joinBatches } from "../../../common/records/join_batches.ts";
import type { BatchSource } from "../compaction/compaction_bounds.ts";
import { isPlaceholder } from "../corruption/placeholder.ts";
import type { LogConfig } from "../log_config.ts";
import type { LogContext } from "../log_context.ts";
import type { LogParts } from "../log_parts.ts";
import type { OffsetRange } from "../offset_range.ts";
import type { PartitionLog } from "../partition_log.ts";
import { type ProducerEntry, sequenceAfter, type WrittenBatch } from "../producers/producer_entry.ts";
import {
  checkBatch,
  type KnownProducers,
  type ProducerFault,
  type ProducerState,
} from "../producers/producer_state.ts";
import { MAX_RELATIVE_OFFSET } from "../segments/offset_index.ts";
import type { AppendError, AppendOptions, AppendRefused, AppendResult } from "./append_result.ts";
import { mustRoll, RollClock } from "./roll_policy.ts";
import { SentRecords } from "./sent_records.ts";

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
    if (check.mayBeDelayed) this.#parts.state.onPossibleDelayedJobs(offset);
    cursor.restart();
    return this.#write(cursor) ??
      this.#appended({ baseOffset, lastOffset, appendedAtMs: nowMs, duplicate: false });
  }

  refusalOf(sent: Uint8Array, options: AppendOptions): AppendRefused | null {
    const { offline } = this.#log;
    if (offline !== null) return this.#refuseOffline(offline);
    return this.#check.run(new BatchCursor(sent), options, this.#context.clock.wallMs()) ??
      this.#refuseTooLarge(sent.length);
  }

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
    if (check.mayBeDelayed) state.onPossibleDelayedJobs(lastOffset + 1);
    staged.add(batch);
    return this.#appended({ baseOffset, lastOffset, appendedAtMs: nowMs, duplicate: false });
  }

  get stagedBytes(): number {
    return this.#staged.sizeBytes;
  }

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
    if (source?.isUndelayed !== true) state.onPossibleDelayedJobs(lastOffset + 1);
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
    if (checked.sparseTo > 0 && this.#log.isRepairable) this.#rollIf(this.#hasOneSegment);
    return this.#appended({ baseOffset, lastOffset, appendedAtMs: nowMs, duplicate: false });
  }

  readonly #hasOneSegment = (): boolean => this.#parts.segments.count === 1;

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
      this.#rollClock.isDue(active, maxTimestamp, this.#parts.segments.count);
  }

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
    flusher.onAppended(records, position);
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

// Checks the batches of one append before anything is written: either all of them may be appended or none is.
// - {@link AppendCheck} is for a leader, and checks the format, the records and the producer state. A log reuses one
//   instance, to avoid allocations, so the result fields are valid only until the next check.
// - {@link checkFollowerBatches} is for a follower, and checks only the format, the checksums and the offsets.

/** A coordinator limits the size of each record itself, because it must write a whole operation as one batch. */
const OF_COORDINATOR = { maxBytes: Infinity, fromProducer: true };

const errorOfFault: Readonly<Partial<Record<BatchFault, AppendError>>> = {
  "too large": "message-too-large",
  "old magic": "invalid-record",
  "value out of range": "invalid-record",
  "counts differ": "invalid-record",
  "unknown compression": "invalid-record",
};

/** Builds the result of a refused append. */
export function refused(error: AppendError, message: string): AppendRefused {
  return { error, message };
}

class AppendCheck {
  /**
   * If the append is a duplicate, the batch that was written the first time. The other result fields are then unused.
   */
  duplicate: WrittenBatch | null = null;
  /** The number of offsets that the checked batches occupy. */
  offsetsTaken = 0;
  /** The largest timestamp in the checked batches. */
  maxTimestamp: Long = -1;
  /**
   * A corrected copy of the client's batch, which is appended instead of the original. Null if the original needs no
   * correction, or was corrected in place.
   */
  rewritten: Uint8Array | null = null;
  /** Whether the batches may have a delayed job. Only the records of clients are inspected. */
  mayBeDelayed = false;

  readonly #producers: ProducerState;
  readonly #sent = new SentRecords();
  #config: LogConfig;
  #verify: { readonly maxBytes: number; readonly fromProducer: boolean };
  /** The producer states after the batches checked so far; used only when there are several batches. */
  readonly #staged = new Map<Long, ProducerEntry>();

  constructor(producers: ProducerState, config: LogConfig) {
    this.#producers = producers;
    this.#config = config;
    this.#verify = { maxBytes: config.maxMessageBytes, fromProducer: true };
  }

  useConfig(config: LogConfig): void {
    this.#config = config;
    this.#verify = { maxBytes: config.maxMessageBytes, fromProducer: true };
  }

  /**
   * Checks all batches of `cursor`. Returns null if they may be appended. Also returns null for a duplicate, and then
   * sets {@link duplicate}.
   */
  run(cursor: BatchCursor, options: AppendOptions, nowMs: number): AppendRefused | null {
    const { origin = "client", checked } = options;
    const sent = checked ?? this.#sent;
    this.duplicate = null;
    this.offsetsTaken = 0;
    this.maxTimestamp = -1;
    this.rewritten = null;
    this.mayBeDelayed = false;
    if (this.#staged.size > 0) this.#staged.clear();
    const records = cursor.bytes;
    let several = false;
    while (cursor.next()) {
      const fault = verifyBatch(records, cursor.at, origin === "coordinator" ? OF_COORDINATOR : this.#verify);
      if (fault !== null) return this.#refuseFault(fault, cursor);
      if (cursor.nextAt < records.length) several = true;
      const problem = this.#checkBatch(cursor, options, nowMs) ??
        this.#checkProducer(cursor, options, several);
      if (problem !== null || this.duplicate !== null) return problem;
      if (origin === "client" && sent.rewritten !== null) {
        if (several) {
          return refused("invalid-record", "append: the records of a batch have gaps in their offsets");
        }
        this.rewritten = sent.rewritten;
      }
      if (origin === "client" ? sent.hasDueTime : !cursor.isControl) this.mayBeDelayed = true;
      this.offsetsTaken += cursor.lastOffsetDelta + 1;
      const { maxTimestamp } = origin === "client" ? sent : cursor;
      if (maxTimestamp > this.maxTimestamp) this.maxTimestamp = maxTimestamp;
    }
    if (cursor.fault !== null) return this.#refuseFault(cursor.fault, cursor);
    return records.length === 0 ? refused("invalid-record", "append: missing record batch") : null;
  }

  /**
   * Checks one batch of a client, but not against the state of its producer. Sets {@link maxTimestamp},
   * {@link rewritten} and {@link mayBeDelayed}.
   */
  runOnContent(batch: BatchView, options: AppendOptions, nowMs: number): AppendRefused | null {
    const fault = verifyBatch(batch.bytes, batch.at, this.#verify);
    const problem = fault === null
      ? this.#checkBatch(batch, options, nowMs)
      : this.#refuseFault(fault, batch);
    const sent = options.checked ?? this.#sent;
    this.rewritten = sent.rewritten;
    this.maxTimestamp = sent.maxTimestamp;
    this.mayBeDelayed = sent.hasDueTime;
    return problem;
  }

  #refuseFault(fault: BatchFault, cursor: BatchView): AppendRefused {
    const error = errorOfFault[fault] ?? "corrupt-message";
    return refused(
      error,
      fault === "too large"
        ? `the record batch has ${cursor.sizeBytes} bytes; expected at most ${this.#config.maxMessageBytes} (max.message.bytes)`
        : `append record batch: ${fault} at ${cursor.at}`,
    );
  }

  #checkBatch(batch: BatchView, options: AppendOptions, nowMs: number): AppendRefused | null {
    const { origin = "client", checked } = options;
    if (origin !== "client") return null;
    if (batch.isControl) return refused("invalid-record", "append: a client may not write control records");
    if (batch.producerId >= 0 && (batch.baseSequence < 0 || batch.producerEpoch < 0)) {
      return refused("invalid-record", `append: missing sequence number from producer ${batch.producerId}`);
    }
    if (batch.isTransactional && batch.producerId < 0) {
      return refused("invalid-record", "append: missing producer id in a transactional batch");
    }
    // The base offset must be 0, because a producer cannot know its batch's offset in the log.
    if (batch.baseOffset !== 0) {
      return refused("invalid-record", `append: invalid base offset ${batch.baseOffset}, expected 0`);
    }
    return checked !== undefined ? null : this.#sent.check(batch, this.#config, nowMs);
  }

  #checkProducer(batch: BatchView, options: AppendOptions, several: boolean): AppendRefused | null {
    const { producerId } = batch;
    if (producerId < 0) return null;
    const { origin = "client", guard } = options;
    if (batch.isControl) {
      const fault = this.#producers.checkMarker(batch, options.marker);
      return fault === null ? null : refuseProducer(fault, batch);
    }
    const isClient = origin === "client";
    this.duplicate = isClient ? this.#producers.findDuplicate(batch) : null;
    if (this.duplicate !== null) return null;
    if (guard !== undefined && batch.isTransactional) {
      const fault = this.#producers.checkVerified(batch, guard);
      if (fault !== null) return refuseProducer(fault, batch);
    }
    if (!isClient) {
      // Checks only the epoch, because a coordinator writes offset commits on behalf of producers, without sequence
      // numbers.
      const stale = this.#producers.isStaleEpoch(batch);
      return stale ? refuseProducer("invalid-producer-epoch", batch) : null;
    }
    if (!several) {
      const fault = this.#producers.check(batch);
      return fault === null ? null : refuseProducer(fault, batch);
    }
    let entry = this.#staged.get(producerId);
    if (entry === undefined) {
      entry = this.#producers.stage(producerId);
      this.#staged.set(producerId, entry);
    }
    const fault = checkBatch(entry, batch);
    if (fault !== null) return refuseProducer(fault, batch);
    entry.addBatch(batch, 0);
    return null;
  }
}

/** The offset range and largest timestamp of the batches that a follower has received. */
interface FollowerBatches {
  /**
   * The end of the last batch that has fewer records than offsets, or that follows a gap; 0 if there is none. Such a
   * batch shows compaction. A placeholder (an empty batch that occupies the offsets of lost records) does not count.
   */
  readonly sparseTo: number;
  /** The offsets of the placeholders of lost records; null if there are none. */
  readonly lost: readonly OffsetRange[] | null;
  readonly baseOffset: number;
  readonly lastOffset: number;
  readonly maxTimestamp: Long;
}

/**
 * Checks that the batches from a leader are complete and valid, and that none starts below `logEndOffset`. `records`
 * must contain at least one batch.
 */
function checkFollowerBatches(
  records: Uint8Array,
  logEndOffset: number,
  { isCompacted }: { readonly isCompacted: boolean },
): FollowerBatches | AppendRefused {
  const cursor = new BatchCursor(records);
  let nextOffset = logEndOffset;
  let baseOffset = -1;
  let maxTimestamp: Long = -1;
  let sparseTo = 0;
  let lost: OffsetRange[] | null = null;
  while (cursor.next()) {
    const fault = verifyBatch(records, cursor.at);
    if (fault !== null) return refused("corrupt-message", `append as follower: ${fault} at ${cursor.at}`);
    if (cursor.baseOffset < nextOffset) {
      return refused(
        "unexpected-offset",
        `append as follower: unexpected base offset ${cursor.baseOffset}; expected ${nextOffset} or higher`,
      );
    }
    if (baseOffset < 0) baseOffset = cursor.baseOffset;
    if (cursor.recordsCount < cursor.nextOffset - nextOffset) {
      if (isPlaceholder(cursor, { needsMark: isCompacted || sparseTo > 0 })) {
        (lost ??= []).push({ from: cursor.baseOffset, to: cursor.nextOffset });
      } else sparseTo = cursor.nextOffset;
    }
    nextOffset = cursor.nextOffset;
    if (cursor.maxTimestamp > maxTimestamp) maxTimestamp = cursor.maxTimestamp;
  }
  if (cursor.fault !== null) {
    return refused("corrupt-message", `append as follower: ${cursor.fault} at ${cursor.nextAt}`);
  }
  return { baseOffset, lastOffset: nextOffset - 1, maxTimestamp, sparseTo, lost };
}

function refuseProducer(fault: ProducerFault, batch: BatchView): AppendRefused {
  const { producerId, producerEpoch, baseSequence } = batch;
  return refused(
    fault,
    `append: rejected a batch of producer ${producerId} with epoch ${producerEpoch} and sequence ` +
      `${baseSequence}: ${fault}`,
  );
}

/**
 * Batches that are checked and have their offsets, and wait to be written together. Nothing else in the log knows them
 * yet. So no reader can see them, and a failed write has nothing to undo.
 */
class StagedBatches {
  /** The batches in offset order. They are not copies. */
  parts: Uint8Array[] = [];
  sizeBytes = 0;
  offsetsTaken = 0;
  /** The idempotent producer of the batches, or -1. A connection normally has only one. */
  #producerId: Long = -1;
  #lastSequence = -1;

  /**
   * Whether `batch` changes nothing about its producer except the sequence, which it continues. That is false for a
   * retry, and for the first batch of a producer, an epoch or a transaction. It is also false while batches of another
   * idempotent producer are staged. It is always true for a batch without a producer id.
   */
  continuesProducer(batch: BatchView, producers: KnownProducers): boolean {
    const { producerId } = batch;
    if (producerId < 0) return true;
    const isStaged = this.#producerId >= 0;
    if (isStaged && this.#producerId !== producerId) return false;
    const entry = producers.find(producerId);
    if (entry?.producerEpoch !== batch.producerEpoch || entry.lastSequence < 0) return false;
    const hasTransaction = entry.currentTxnFirstOffset >= 0;
    return hasTransaction === batch.isTransactional &&
      batch.baseSequence === sequenceAfter(isStaged ? this.#lastSequence : entry.lastSequence);
  }

  /** Adds a batch that fills its whole buffer. */
  add(batch: BatchView): void {
    this.parts.push(batch.bytes);
    this.sizeBytes += batch.bytes.length;
    this.offsetsTaken += batch.lastOffsetDelta + 1;
    const { producerId } = batch;
    if (producerId < 0) return;
    this.#producerId = producerId;
    this.#lastSequence = batch.lastSequence;
  }

  /** Removes all batches and returns them. */
  take(): readonly Uint8Array[] {
    const { parts } = this;
    this.parts = [];
    this.sizeBytes = 0;
    this.offsetsTaken = 0;
    this.#producerId = -1;
    return parts;
  }
}
