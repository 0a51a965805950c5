/**
 * Writes the records of a coordinator's shard to its partition, and reports the result to the shard. Each append is
 * atomic, because all its records are in one batch. A record that is too large or cannot be encoded fails only its own
 * append. A batch that the log rejects fails all appends that share it.
 */

import { messageOf } from "../../../common/core/errors.ts";
import type { Logger } from "../../../common/core/logger.ts";
import { runSteps } from "../../../common/core/work/runner.ts";
import type { PlainSteps } from "../../../common/core/work/steps.ts";
import { appendErrorToResponse } from "../../coordinator/in_flight.ts";
import type { ShardAppend, ShardMarker, ShardNotice, ShardTransaction } from "../../coordinator/shard.ts";
import type { AppendResult } from "../../log/append/append_result.ts";
import type { VerificationGuard } from "../../log/producers/producer_state.ts";
import type { Clock, Timers } from "../../../common/platform/platform.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { BatchBuilder, type BatchOptions } from "../../../common/records/batch_builder.ts";
import { txnMarkerBatch } from "../../../common/records/txn_marker.ts";
import { appendErrorCode } from "../produce/append_errors.ts";
import type { Partition } from "../replica/partition.ts";
import { assert } from "../../../common/core/assert.ts";
import { BATCH_HEADER_BYTES } from "../../../common/records/batch.ts";

/** The services that every shard uses. */
export interface RunnerParts {
  readonly partition: Partition;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** A key and value to append. The bytes are valid until the next record is encoded. A null value is a tombstone. */
export interface KeyValue {
  readonly key: Uint8Array;
  readonly value: Uint8Array | null;
}

/** The callbacks that connect a {@link ShardWriter} to its shard. */
export interface WrittenShard<Record> {
  isUnloaded(): boolean;
  encode(record: Record): KeyValue;
  /** The group or transactional id that a record belongs to. */
  ownerOf(record: Record): string | undefined;
  /** Called when these appends are in the log; they are not replicated yet. */
  onWritten(appends: readonly ShardAppend<Record>[]): void;
  notice(event: ShardNotice): void;
}

/** The maximum size of a batch that several appends share. A lower `max.message.bytes` takes precedence. */
const MAX_BATCH_BYTES = 512 * 1024;
/**
 * How long a write waits while too few replicas are in sync, before it is refused if they still are. Some clients retry
 * at once, and each refused assignment rebalances its group.
 */
const REFUSAL_DELAY_MS = 1_000;

export class ShardWriter<Record> {
  /** The end of the last append that the shard has been told is committed. */
  committedOffset = 0;
  readonly #parts: RunnerParts;
  readonly #shard: WrittenShard<Record>;
  readonly #builder = new BatchBuilder();
  /**
   * The appends that wait to be written. Writing starts after the current event loop iteration, or when the previous
   * write is done.
   */
  #queued: ShardAppend<Record>[] = [];
  #isWriting = false;

  constructor(parts: RunnerParts, shard: WrittenShard<Record>) {
    this.#parts = parts;
    this.#shard = shard;
  }

  /**
   * Queues appends for writing. All records of one event loop iteration are written together, because each write has a
   * high fixed cost.
   */
  write(appends: readonly ShardAppend<Record>[]): void {
    for (const append of appends) this.#queued.push(append);
    if (!this.#isWriting) void this.#writeQueued();
  }

  /**
   * Writes the queue in steps, so that other requests are served during a long write. Records that are queued meanwhile
   * are written afterwards.
   */
  async #writeQueued(): Promise<void> {
    const { partition, timers } = this.#parts;
    const what = `${partition.topic}: append`;
    this.#isWriting = true;
    try {
      while (this.#queued.length > 0) {
        await (partition.isLeader && !partition.hasEnoughInSync
          ? timers.sleep(REFUSAL_DELAY_MS)
          : timers.yield(true));
        // Skips the write if the shard was unloaded. Its pending requests have already received an error.
        if (this.#shard.isUnloaded()) return;
        const queued = this.#queued;
        this.#queued = [];
        await runSteps(this.#append(queued), { loop: this.#parts, what });
      }
    } finally {
      this.#isWriting = false;
    }
  }

  /**
   * Writes the records of `appends` to the log, in order.
   * - Small appends share a batch. A large append gets a batch of its own, which may exceed `max.message.bytes`.
   * - A transaction's records get their own batches, which carry its producer id.
   *
   * Each record is encoded just before it is written. Encoding all records first would be slow, because it would
   * allocate hundreds of thousands of small buffers.
   */
  *#append(appends: readonly ShardAppend<Record>[]): PlainSteps<void> {
    const timestamp = this.#parts.clock.wallMs();
    let whole: ShardAppend<Record>[] = [];
    let transaction: ShardAppend<Record>["transaction"];
    for (const append of appends) {
      if (append.marker !== undefined) {
        if (whole.length > 0) this.#flush(whole, transaction);
        whole = [];
        this.#appendMarker(append, append.marker);
        continue;
      }
      if (append.transaction !== transaction) {
        if (whole.length > 0) this.#flush(whole, transaction);
        whole = [];
        transaction = append.transaction;
        this.#builder.reset(optionsOf(transaction));
      }
      let errorCode = yield* this.#add(append, { timestamp, isShared: whole.length > 0 });
      if (errorCode === null) {
        this.#flush(whole, transaction);
        whole = [];
        errorCode = yield* this.#add(append, { timestamp, isShared: false });
      }
      if (this.#shard.isUnloaded()) return;
      if (errorCode === ErrorCode.NONE) whole.push(append);
      else this.#failAll([append], errorCode!);
    }
    if (whole.length > 0) this.#flush(whole, transaction);
    if (transaction !== undefined) this.#builder.reset({});
  }

  /**
   * Adds all records of `append` to the current batch, or none. Returns the error code, or null if the batch `isShared`
   * with earlier appends and lacks the space.
   */
  *#add(
    append: ShardAppend<Record>,
    { timestamp, isShared }: { readonly timestamp: number; readonly isShared: boolean },
  ): PlainSteps<number | null> {
    const builder = this.#builder;
    const { maxMessageBytes } = this.#parts.partition.log.config;
    const before = builder.mark();
    const undo = (result: number | null) => (builder.rewind(before), result);
    for (const each of append.records) {
      const record = this.#encode(each);
      if (record === null) return undo(ErrorCode.UNKNOWN_SERVER_ERROR);
      const bytesBefore = builder.uncompressedBytes;
      builder.append({ timestamp, ...record });
      const aloneBytes = BATCH_HEADER_BYTES + builder.uncompressedBytes - bytesBefore;
      if (aloneBytes > maxMessageBytes) {
        this.#warnOfRefusal(
          `a record needs ${aloneBytes} bytes, but max.message.bytes is ${maxMessageBytes}`,
        );
        return undo(appendErrorToResponse(ErrorCode.MESSAGE_TOO_LARGE));
      }
      if (isShared && builder.uncompressedBytes > Math.min(MAX_BATCH_BYTES, maxMessageBytes)) {
        return undo(null);
      }
      yield;
      if (this.#shard.isUnloaded()) return undo(ErrorCode.NOT_COORDINATOR);
    }
    return ErrorCode.NONE;
  }

  /**
   * Encodes a record. Logs an error and returns null if encoding fails, as it does when a value is too large for its
   * field.
   */
  #encode(record: Record): KeyValue | null {
    try {
      return this.#shard.encode(record);
    } catch (error) {
      const { partition: { topic, index }, logger } = this.#parts;
      logger.error("failed to write a coordinator record", {
        topic,
        partition: index,
        of: this.#shard.ownerOf(record),
        reason: messageOf(error),
      });
      return null;
    }
  }

  /** Builds the current batch, which has the records of `appends`, and writes it to the log. */
  #flush(appends: readonly ShardAppend<Record>[], transaction: ShardTransaction | undefined): void {
    const count = appends.reduce((sum, { records }) => sum + records.length, 0);
    assert(this.#builder.count === count, "a batch has all records of its appends, and no others");
    const batch = this.#builder.build();
    this.#builder.reset();
    // The cast is safe: the guard was created by the partition's log, and the shard only passed it through.
    const guard = transaction?.guard as VerificationGuard | null | undefined;
    this.#write(appends, (partition) => partition.append(batch, { origin: "coordinator", guard }));
  }

  #appendMarker(append: ShardAppend<Record>, marker: ShardMarker): void {
    const { transactionVersion } = marker;
    const batch = txnMarkerBatch({ ...marker, timestamp: this.#parts.clock.wallMs() });
    this.#write([append], (partition) => partition.appendMarker(batch, { transactionVersion }));
  }

  /**
   * Calls `append` to write to the partition, and reports the result to the shard for each entry of `appends`.
   */
  #write(appends: readonly ShardAppend<Record>[], append: (partition: Partition) => AppendResult): void {
    const { partition } = this.#parts;
    let errorCode: number = ErrorCode.NOT_COORDINATOR;
    if (partition.isLeader && !partition.hasEnoughInSync) {
      // Rejects the write if too few replicas are in sync, as for a producer with acks=all. The client will retry.
      errorCode = appendErrorToResponse(ErrorCode.NOT_ENOUGH_REPLICAS);
    } else if (partition.isLeader) {
      const result = append(partition);
      if (result.error === null) {
        const last = appends.at(-1);
        this.#shard.onWritten(appends);
        if (last !== undefined) this.#awaitCommitted(last.appendId, result.lastOffset + 1);
        return;
      }
      this.#warnOfRefusal(result.message);
      errorCode = appendErrorToResponse(appendErrorCode[result.error]);
    }
    this.#failAll(appends, errorCode);
  }

  #warnOfRefusal(reason: string): void {
    const { partition: { topic, index }, logger } = this.#parts;
    logger.warn("could not append to a coordinator's log", { topic, partition: index, reason });
  }

  #awaitCommitted(appendId: number, endOffset: number): void {
    const replicated = this.#parts.partition.replicated(endOffset);
    if (replicated === true) this.#onCommitted(appendId, endOffset);
    else {
      void replicated.then((reached) => {
        // `reached` is false if it is unknown whether the records were committed. The shard is then not notified, and
        // its own timeout ends the wait.
        if (reached) this.#onCommitted(appendId, endOffset);
      });
    }
  }

  #onCommitted(appendId: number, endOffset: number): void {
    this.committedOffset = Math.max(this.committedOffset, endOffset);
    this.#shard.notice({ type: "appended", appendId });
  }

  #failAll(appends: readonly ShardAppend<Record>[], errorCode: number): void {
    for (const { appendId } of appends) this.#shard.notice({ type: "appendFailed", appendId, errorCode });
  }
}

function optionsOf(transaction: ShardTransaction | undefined): BatchOptions {
  if (transaction === undefined) return {};
  const { producerId, producerEpoch } = transaction;
  return { producerId, producerEpoch, isTransactional: true };
}
