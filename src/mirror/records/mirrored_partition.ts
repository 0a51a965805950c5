/**
 * The progress of one partition that this broker leads and copies from another cluster, the source.
 *
 * `describe` also advances a promotion (the cutover to local producers): it seals the log, which appends abort markers
 * for the source's producers and flushes them.
 */

import type { Partition } from "../../broker/replica/partition.ts";
import { messageOf } from "../../core/errors.ts";
import type { PartitionProgress } from "../../protocol/own/mirrors.ts";
import type { MirrorContext } from "../context.ts";
import { MirroredLog } from "./mirrored_log.ts";

export class MirroredPartition {
  readonly topic: string;
  readonly partition: number;
  readonly log: MirroredLog;
  /** An "idle" partition is started at the next check of the source. A "busy" one has a task that must not overlap. */
  phase: "idle" | "busy" | "fetching" = "idle";
  /** The newest leader epoch of the source that was known when the last local batch was compared. */
  comparedEpoch = -1;
  /** Why the last attempt to copy has failed. */
  copyProblem: string | null = null;
  /** Why the last check of the source has failed. */
  sourceProblem: string | null = null;
  /** The position at the last check if the source had more records then; otherwise -1. */
  #waitingAt = -1;
  /** When the source was last asked why this partition gets no records, on the monotonic clock. */
  probedMs = -1;
  #sourceEndOffset = -1;
  /** The last time at which the source had no further records, in Unix milliseconds. */
  #caughtUpMs = -1;

  constructor(replica: Partition, mirror: MirrorContext) {
    this.topic = replica.topic;
    this.partition = replica.index;
    this.log = new MirroredLog(replica, mirror);
  }

  /** Whether the partition should get records from the source. */
  get isMirroring(): boolean {
    return this.log.replica.settings.mirror?.state === "mirroring" && this.log.entry.stopReason === undefined;
  }

  onSourceEnd(offset: number, nowMs: number): void {
    this.#sourceEndOffset = offset;
    if (this.log.position < offset) return;
    this.#caughtUpMs = nowMs;
    if (this.phase === "fetching") this.copyProblem = null;
  }

  /** Call it at each check. Returns whether the source had more records at the last one, and none has arrived. */
  hasWaited(): boolean {
    const before = this.#waitingAt;
    const { position } = this.log;
    const isBehind = this.phase === "fetching" && this.sourceProblem === null &&
      position < this.#sourceEndOffset;
    this.#waitingAt = isBehind ? position : -1;
    return isBehind && position === before;
  }

  /** Advances the promotion of a promoting partition, and returns whether it is sealed. */
  #seal(): boolean {
    try {
      this.copyProblem = null;
      return this.log.seal();
    } catch (error) {
      this.copyProblem = messageOf(error);
      return false;
    }
  }

  /**
   * Reports the progress, with -1 for unknown values, and seals a promoting partition. `isCurrent` says whether the
   * source has just been checked.
   */
  describe({ nowMs, isCurrent }: { readonly nowMs: number; readonly isCurrent: boolean }): PartitionProgress {
    const { replica, position, lastTimestampMs, entry: { startOffset, stopReason, missed = [] } } = this.log;
    const state = this.#advanceState();
    const endOffset = Math.max(replica.highWatermark, startOffset);
    const sourceEndOffset = this.sourceProblem === null ? this.#sourceEndOffset : -1;
    const lag = sourceEndOffset < 0 ? -1 : Math.max(0, sourceEndOffset - endOffset);
    const copiedUntilMs = Math.max(this.#caughtUpMs, lastTimestampMs);
    const ends = [position, replica.highWatermark, this.log.endOffset];
    return {
      topic: this.topic,
      partition: this.partition,
      state,
      endOffset,
      sourceEndOffset,
      lag,
      lagMs: lag === 0 ? 0 : copiedUntilMs < 0 ? -1 : Math.max(0, Math.round(nowMs - copiedUntilMs)),
      isCaughtUp: isCurrent && this.phase === "fetching" && ends.every((end) => end === sourceEndOffset),
      openTransactions: replica.log.producers.ongoingTxns,
      problem: state === "stopped"
        ? stopReason!
        : (this.isMirroring ? this.sourceProblem : null) ?? this.copyProblem,
      missed: [...missed],
    };
  }

  #advanceState(): string {
    if (this.log.replica.settings.mirror?.state !== "promoting") {
      return this.isMirroring ? "mirroring" : "stopped";
    }
    return this.#seal() ? "sealed" : "promoting";
  }
}
