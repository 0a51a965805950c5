/**
 * Delivers the committed batches of the metadata log to `onBatch` in order, once each, except for those that an
 * installed snapshot replaces. It stores nothing on disk. The leader caches its new metadata batches in memory. All
 * others, including its control batches, are read from the log and applied to the metadata image, in steps, so that a
 * long replay does not block the event loop.
 */

import { assert } from "../../common/core/assert.ts";
import { Deque } from "../../common/core/collections/deque.ts";
import { DecodeError } from "../../common/core/errors.ts";
import type { LeaderEpoch, Offset } from "../../common/core/ids.ts";
import { runSteps } from "../../common/core/work/runner.ts";
import { type Steps, waitFor } from "../../common/core/work/steps.ts";
import type { MetadataImage } from "../../common/metadata/image.ts";
import { decodeMetadataRecord, type MetadataRecord } from "../../common/metadata/record_codec.ts";
import {
  ImageLoader,
  type ImageUpdate,
  type MetadataBatch,
} from "../../common/metadata/replay/image_loader.ts";
import type { Platform } from "../../common/platform/platform.ts";
import { batches, type BatchView } from "../../common/records/batch.ts";
import { recordsOf } from "../../common/records/record.ts";
import type { PreparedBatch } from "./appends.ts";
import { type ControlSummary, emptyControlSummary, summarizeControlBatch } from "./files/control_records.ts";
import type { MetadataLog } from "./files/metadata_log.ts";

export interface CommittedBatch extends MetadataBatch {
  /** The batch that {@link CommitLog.appended} cached. Null for a batch that was read from the log. */
  readonly own: PreparedBatch | null;
  /** The content of the batch if it is a control batch. Null for any other batch. */
  readonly control: ControlSummary | null;
  readonly sizeBytes: number;
}

interface CommitLogOptions {
  readonly log: Pick<MetadataLog, "read">;
  readonly platform: Pick<Platform, "clock" | "timers">;
  readonly startOffset: Offset;
  /** Applies batches to the metadata image. It is not used for cached batches. */
  readonly loader: ImageLoader;
  /**
   * Receives a committed batch and its changes. `updates` is null for a cached batch, which the receiver must apply
   * itself.
   */
  readonly onBatch: (batch: CommittedBatch, updates: readonly ImageUpdate[] | null) => void;
  readonly onFailure: (error: unknown) => void;
}

const READ_BYTES = 256 * 1024;

export class CommitLog {
  readonly #options: CommitLogOptions;
  readonly #own = new Deque<PreparedBatch>();
  /** The first offset that has not been delivered to `onBatch` yet. */
  #next: Offset;
  #committed: Offset;
  #isRunning = false;
  /** Counts restarts, so that a read in progress can detect a restart. */
  #generation = 0;
  #isClosed = false;

  constructor(options: CommitLogOptions) {
    this.#options = options;
    this.#next = options.startOffset;
    this.#committed = options.startOffset;
  }

  /** The first offset that has not been delivered to `onBatch` yet. */
  get nextOffset(): Offset {
    return this.#next;
  }

  /**
   * Caches a batch that this node has just appended. When the batch is committed, it then need not be read from the
   * log.
   */
  appended(batch: PreparedBatch): void {
    this.#own.pushLast(batch);
  }

  /** Marks all records below `offset` as committed, and starts delivering them. */
  commit(offset: Offset): void {
    this.#committed = offset;
    void this.#run();
  }

  /** Drops the cached batches that a truncation of the log to `endOffset` removes. */
  truncated(endOffset: Offset): void {
    while ((this.#own.last()?.lastOffset ?? -1) >= endOffset) this.#own.takeLast();
  }

  /** Restarts delivery at `offset`, the end offset of a snapshot. */
  restartAt(offset: Offset): void {
    this.#own.clear();
    this.#generation++;
    this.#next = offset;
    this.#committed = offset;
  }

  close(): void {
    this.#isClosed = true;
    this.#generation++;
  }

  async #run(): Promise<void> {
    if (this.#isRunning) return;
    this.#isRunning = true;
    try {
      await runSteps(this.#deliverCommitted(), { loop: this.#options.platform, what: "metadata log" });
    } catch (error) {
      this.close();
      this.#options.onFailure(error);
    }
  }

  *#deliverCommitted(): Steps<void> {
    while (!this.#isClosed && this.#next < this.#committed) {
      const own = this.#own.first();
      if (own !== undefined && own.baseOffset <= this.#next) {
        this.#own.takeFirst();
        if (own.baseOffset === this.#next) {
          this.#deliver({ ...own, own, control: null, sizeBytes: own.bytes.length }, null);
        }
        continue;
      }
      yield* this.#replayFromLog(Math.min(this.#committed, own?.baseOffset ?? Infinity) as Offset);
    }
    this.#isRunning = false;
  }

  *#replayFromLog(upTo: Offset): Steps<void> {
    const generation = this.#generation;
    let bytes: Uint8Array;
    try {
      bytes = yield* waitFor(this.#options.log.read(this.#next, { upTo, maxBytes: READ_BYTES }));
    } catch (error) {
      if (generation === this.#generation) throw error;
      return;
    }
    // If a snapshot replaced the log during the read, skip these records: the snapshot already contains them.
    if (generation !== this.#generation) return;
    assert(bytes.length > 0, `committed batches are in the log, from ${this.#next} on`);
    for (const batch of batches(bytes)) {
      if (batch.lastOffset < this.#next) continue;
      const steps = replay(batch, this.#options.loader);
      let step = steps.next();
      while (step.done !== true) {
        yield;
        if (generation !== this.#generation) return;
        step = steps.next();
      }
      this.#deliver(...step.value);
      if (generation !== this.#generation) return;
    }
  }

  #deliver(batch: CommittedBatch, updates: readonly ImageUpdate[] | null): void {
    this.#next = (batch.lastOffset + 1) as Offset;
    this.#options.onBatch(batch, updates);
  }
}

/** Decodes a batch and applies it to the metadata image. Yields after each record. */
function* replay(
  batch: BatchView,
  loader: ImageLoader,
): Generator<void, [CommittedBatch, readonly ImageUpdate[]]> {
  const control = batch.isControl ? emptyControlSummary() : null;
  if (control !== null) summarizeControlBatch(batch, control);
  const records: MetadataRecord[] = [];
  for (const { value } of batch.isControl ? [] : recordsOf(batch)) {
    records.push(decodeMetadataRecord(value));
    yield;
  }
  const committed = {
    baseOffset: batch.baseOffset as Offset,
    lastOffset: batch.lastOffset as Offset,
    epoch: batch.partitionLeaderEpoch as LeaderEpoch,
    timestampMs: Number(batch.maxTimestamp),
    records,
    own: null,
    control,
    sizeBytes: batch.sizeBytes,
  };
  return [committed, yield* loader.steps(committed)];
}

/**
 * Builds a metadata image from the whole metadata log, including records that may not be committed yet. It serves
 * callers that cannot wait for a quorum: a node that is starting, and tools that read a stopped node's directory.
 *
 * Returns the image that results from applying all log records after the image `from`. Rejects if the log cannot be
 * read.
 */
export function imageOfLog(
  log: MetadataLog,
  from: MetadataImage,
  platform: Pick<Platform, "clock" | "timers">,
): Promise<MetadataImage> {
  const startOffset = from.offset + 1 as Offset;
  const endOffset = log.endOffset;
  if (endOffset <= startOffset) return Promise.resolve(from);
  const loader = new ImageLoader(from);
  const read: MetadataLog["read"] = async (offset, options) => {
    const bytes = await log.read(offset, options);
    // An empty read means that the log was truncated meanwhile. This can happen because uncommitted records are read
    // too.
    if (bytes.length === 0) {
      throw new DecodeError(`cannot read metadata log at ${offset}: it was truncated during the read`);
    }
    return bytes;
  };
  return new Promise((resolve, reject) => {
    const reader = new CommitLog({
      log: { read },
      platform,
      startOffset,
      loader,
      onBatch: (batch) => {
        if (batch.lastOffset < endOffset - 1) return;
        reader.close();
        resolve(loader.image);
      },
      onFailure: reject,
    });
    reader.commit(endOffset);
  });
}
