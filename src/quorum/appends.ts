/**
 * Runs the appends of the active leader one at a time. Each append is built against the image that results from the
 * earlier appends. A large append is built in steps. Meanwhile the driver continues with everything else, and later
 * appends wait.
 */

import { Deque } from "../core/collections/deque.ts";
import type { LeaderEpoch, Offset } from "../core/ids.ts";
import type { MetadataImage } from "../metadata/image.ts";
import type { MetadataRecordDraft } from "../metadata/record_codec.ts";
import type { Platform } from "../platform/platform.ts";
import type { LogPosition, Proposal } from "./driver.ts";
import { type PreparedBatch, prepareRecords } from "./prepared_records.ts";

/** The position and the image for which records are made. */
export interface AppendPoint {
  /** The metadata with everything in the log, committed or not. */
  readonly image: MetadataImage;
  /** The offset of the first new record. */
  readonly baseOffset: Offset;
}

/**
 * Builds the records for a position in the log. If it returns an empty list, nothing is appended, and the append only
 * waits until the existing records are committed. The function may take several turns, during which `at` does not
 * change. It is called again in the rare case that the log has grown meanwhile.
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
   * Called when the records are in the log. `written` is null if the append had no records and only waits for earlier
   * ones.
   */
  appended(lastOffset: Offset, written: PreparedBatch | null): void;
  refused(reason: AppendRefusal): void;
  failed(error: unknown): void;
}

export class Appends {
  /** The image with the appended records that are not committed yet. Only valid while active. */
  latest: MetadataImage;
  readonly #options: AppendsOptions;
  readonly #waiting = new Deque<Append>();
  /** Whether an append is being made or written, or the next ones are being taken from the queue. */
  #isBusy = false;
  #isRunning = false;

  constructor(options: AppendsOptions) {
    this.#options = options;
    this.latest = options.image;
  }

  add(append: Append): void {
    this.#waiting.pushLast(append);
    this.#run();
  }

  #run(): void {
    if (this.#isRunning) return;
    this.#isRunning = true;
    while (!this.#isBusy && this.#waiting.size > 0) {
      this.#isBusy = true;
      this.#propose(this.#waiting.takeFirst()!, null);
    }
    this.#isRunning = false;
  }

  /** The current append is done: starts the next one. */
  #next(): void {
    this.#isBusy = false;
    this.#run();
  }

  /**
   * Proposes an append. If its records were already built in steps, `made` holds them. They were built for the log end
   * offset at that time.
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
        // Rebuilds the records if the log end has moved, because records may contain their own offset. A control record
        // may have been appended meanwhile.
        if (written === null || !isMadeFor(written, at)) written = this.#make(append, at);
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

  /** Builds the records of an append. Returns null if there are none, or if they are still being built. */
  #make(append: Append, at: LogPosition): PreparedBatch | null {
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

function isMadeFor(made: PreparedBatch, { baseOffset, leaderEpoch }: LogPosition): boolean {
  return made.baseOffset === baseOffset && made.epoch === leaderEpoch;
}
