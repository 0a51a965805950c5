/**
 * Runs the active leader's appends to the metadata log, one at a time. Each append is built from the metadata image
 * that includes all earlier appends. The next append starts when the previous one is in the local log, without waiting
 * for its commit.
 *
 * Building a large append is spread over several event loop iterations. Later appends wait for it, but other Raft work
 * continues.
 */

import { Deque } from "../../common/core/collections/deque.ts";
import type { LeaderEpoch, Offset } from "../../common/core/ids.ts";
import { type Loop, runSteps } from "../../common/core/work/runner.ts";
import { type MetadataImage, metadataVersionOf } from "../../common/metadata/image.ts";
import {
  decodeMetadataRecord,
  encodeMetadataRecord,
  type MetadataRecord,
  type MetadataRecordDraft,
} from "../../common/metadata/record_codec.ts";
import { MetadataDelta } from "../../common/metadata/replay/delta.ts";
import type { ImageUpdate, MetadataBatch } from "../../common/metadata/replay/image_loader.ts";
import type { Platform } from "../../common/platform/platform.ts";
import { BatchBuilder } from "../../common/records/batch_builder.ts";
import type { LogPosition, Proposal } from "./driver.ts";

/** The log position and the metadata image from which the records of an append are built. */
export interface AppendPoint {
  /** The metadata image that includes all records in the log, even uncommitted ones. */
  readonly image: MetadataImage;
  /** The offset of the first new record. */
  readonly baseOffset: Offset;
}

/**
 * Builds the records to append at the log position `at`. If there are none, the append only waits until the existing
 * records are committed.
 *
 * The function may be asynchronous. If the log grows or the epoch changes while it runs, which is rare, it is called
 * again with the new position.
 */
export type MakeRecords = (
  at: AppendPoint,
) => readonly MetadataRecordDraft[] | Promise<readonly MetadataRecordDraft[]>;

/** Why records were not appended: this node is not the leader, or its disk is full. */
export type AppendRefusal = "not-active" | "storage";

export interface AppendsOptions {
  readonly platform: Pick<Platform, "clock" | "timers">;
  readonly propose: (proposal: Proposal) => void;
  /** Whether this node is the active leader of an epoch. */
  readonly isActive: (leaderEpoch: LeaderEpoch) => boolean;
  readonly image: MetadataImage;
}

interface Append {
  readonly make: MakeRecords;
  /**
   * Called when the records are in the log. `written` is null for an append without records, which only waits for
   * earlier appends.
   */
  appended(lastOffset: Offset, written: PreparedBatch | null): void;
  refused(reason: AppendRefusal): void;
  failed(error: unknown): void;
}

export class Appends {
  /**
   * The latest metadata image, including appended records that are not committed yet. Valid only while this node is the
   * active leader.
   */
  latest: MetadataImage;
  readonly #options: AppendsOptions;
  readonly #waiting = new Deque<Append>();
  /** True while an append is being built or written. */
  #isBusy = false;
  #isInRunLoop = false;

  constructor(options: AppendsOptions) {
    this.#options = options;
    this.latest = options.image;
  }

  add(append: Append): void {
    this.#waiting.pushLast(append);
    this.#run();
  }

  #run(): void {
    if (this.#isInRunLoop) return;
    this.#isInRunLoop = true;
    while (!this.#isBusy && this.#waiting.size > 0) {
      this.#isBusy = true;
      this.#propose(this.#waiting.takeFirst()!, null);
    }
    this.#isInRunLoop = false;
  }

  /** The current append is done: starts the next one. */
  #next(): void {
    this.#isBusy = false;
    this.#run();
  }

  /**
   * Proposes an append. `made` holds the records if they were already built, and is null otherwise. They are built
   * again if the log end offset or the leader epoch has changed since then.
   */
  #propose(append: Append, made: PreparedBatch | null): void {
    let written = made;
    const refuse = (reason: AppendRefusal) => {
      append.refused(reason);
      this.#next();
    };
    this.#options.propose({
      prepare: (at) => {
        if (!this.#options.isActive(at.leaderEpoch)) {
          refuse("not-active");
          return null;
        }
        // Rebuilds the records if the log end has moved, for example because a control record was appended meanwhile.
        // This is needed because a record may contain its own offset.
        if (written === null || !isBuiltFor(written, at)) written = this.#build(append, at);
        if (written === null) return null;
        if (written.records.length > 0) return written;
        append.appended((at.baseOffset - 1) as Offset, null);
        this.#next();
        return null;
      },
      appended: () => {
        const batch = written!;
        this.latest = batch.update.image;
        append.appended(batch.lastOffset, batch);
        this.#next();
      },
      refused: (reason) => refuse(reason === "storage" ? reason : "not-active"),
    });
  }

  /** Builds the records of an append. Returns null if building failed, or if it continues asynchronously. */
  #build(append: Append, at: LogPosition): PreparedBatch | null {
    const { clock } = this.#options.platform;
    const base = this.latest;
    const fail = (error: unknown) => {
      append.failed(error);
      this.#next();
    };
    const prepare = (drafts: readonly MetadataRecordDraft[]) =>
      prepareRecords(base, drafts, {
        at: { baseOffset: at.baseOffset, epoch: at.leaderEpoch, timestampMs: clock.wallMs() },
        loop: this.#options.platform,
      });
    try {
      const drafts = append.make({ image: base, baseOffset: at.baseOffset });
      const prepared = drafts instanceof Promise ? drafts.then(prepare) : prepare(drafts);
      if (!(prepared instanceof Promise)) return prepared;
      prepared.then((made) => this.#propose(append, made), fail);
    } catch (error) {
      fail(error);
    }
    return null;
  }
}

function isBuiltFor(made: PreparedBatch, { baseOffset, leaderEpoch }: LogPosition): boolean {
  return made.baseOffset === baseOffset && made.epoch === leaderEpoch;
}

// Encodes records for an append, and applies them to the image.

/** A batch that this node appends, together with the image that results from applying the batch to `base`. */
export interface PreparedBatch extends MetadataBatch {
  readonly base: MetadataImage;
  readonly update: ImageUpdate;
  /** The encoded batch. Its records reach the log atomically. */
  readonly bytes: Uint8Array;
}

type BatchPosition = Pick<MetadataBatch, "baseOffset" | "epoch" | "timestampMs">;

/**
 * Encodes records and applies them to `base`. If that takes long, returns a promise, so that other work can continue
 * meanwhile. Throws `InvariantError` if the records contradict the image.
 */
export function prepareRecords(
  base: MetadataImage,
  drafts: readonly MetadataRecordDraft[],
  { at, loop }: { readonly at: BatchPosition; readonly loop: Loop },
): PreparedBatch | Promise<PreparedBatch> {
  return runSteps(prepare(base, drafts, at), { loop, what: "metadata log" });
}

/** Encodes `drafts` into a batch and applies them to `base`. Yields after each record. */
function* prepare(
  base: MetadataImage,
  drafts: readonly MetadataRecordDraft[],
  at: BatchPosition,
): Generator<void, PreparedBatch> {
  const metadataVersion = metadataVersionOf(base);
  const delta = new MetadataDelta(base);
  const builder = new BatchBuilder({ partitionLeaderEpoch: at.epoch });
  // Decodes the records that were just encoded, to get exactly what a replay of the log would read. The image must not
  // depend on data that the encoding leaves out.
  const records: MetadataRecord[] = [];
  for (const draft of drafts) {
    const value = encodeMetadataRecord(draft, metadataVersion);
    const record = decodeMetadataRecord(value);
    delta.replay(record);
    builder.append({ timestamp: at.timestampMs, key: null, value });
    records.push(record);
    yield;
  }
  const lastOffset = (at.baseOffset + drafts.length - 1) as Offset;
  const update = delta.apply({ ...at, offset: lastOffset });
  return { ...at, lastOffset, records, base, update, bytes: builder.build() };
}
