/** The progress of one partition that this broker leads and copies from another cluster, the source. */

import type { Partition } from "../../../engine/broker/replica/partition.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import { InvariantError } from "../../../common/core/assert.ts";
import { isWallClockTime } from "../../../common/core/lag.ts";
import { type PartitionProgress, UNCOMPARED_GAP, withCause } from "../../../common/protocol/own/mirrors.ts";
import type { MirrorContext } from "../context.ts";
import { mirrorEntryOf } from "../plugin.ts";
import { MirroredLog } from "./mirrored_log.ts";

export class MirroredPartition {
  readonly topic: string;
  readonly partition: number;
  /** The result of `keyOf`. */
  readonly key: string;
  readonly log: MirroredLog;
  /** An "idle" partition is started at the next check of the source. A "busy" one has a task that must not overlap. */
  phase: "idle" | "busy" | "fetching" = "idle";
  /** The newest leader epoch of the source that was known when the last local batch was compared. */
  comparedEpoch = -1;
  /** Why the last attempt to copy has failed. */
  copyProblem: string | null = null;
  /** Why the source does not deliver the batch at an offset. It applies while that offset is the next one to copy. */
  blockage: { readonly offset: number; readonly reason: string } | null = null;
  /** Why the last check of the source has failed. */
  sourceProblem: string | null = null;
  /** Why the last comparison has not found the partition's gaps harmless. */
  finding: string | null = null;
  /** The position at the last check if the source had more records then; otherwise -1. */
  #waitingAt = -1;
  /** When the source was last asked why this partition gets no records, on the monotonic clock. */
  probedMs = -1;
  /** The offset for which a probe has last received records. */
  readableOffset = -1;
  #sourceEndOffset = -1;
  /** The last time at which the source had no further records, in Unix milliseconds. */
  #caughtUpMs = -1;

  constructor(replica: Partition, mirror: MirrorContext) {
    this.topic = replica.topic;
    this.partition = replica.index;
    this.key = keyOf(this);
    this.log = new MirroredLog(replica, mirror);
  }

  /** Whether the partition should get records from the source. */
  get isMirroring(): boolean {
    return mirrorEntryOf(this.log.replica)?.state === "mirroring" && this.log.entry.stopReason === undefined;
  }

  onSourceEnd(offset: number, nowMs: number): void {
    this.#sourceEndOffset = offset;
    if (this.log.position < offset) return;
    this.#caughtUpMs = nowMs;
    if (this.blockage !== null && this.blockage.offset < offset) this.blockage = null;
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

  /** Whether this leader has had all records of the source at some time. */
  get hasCaughtUp(): boolean {
    return this.#caughtUpMs >= 0;
  }

  get state(): "mirroring" | "stopped" | "promoting" | "sealed" {
    if (mirrorEntryOf(this.log.replica)?.state !== "promoting") {
      return this.isMirroring ? "mirroring" : "stopped";
    }
    return this.log.isSealed ? "sealed" : "promoting";
  }

  /** Advances the promotion of a promoting partition. */
  seal(): void {
    try {
      this.copyProblem = null;
      this.log.seal();
    } catch (error) {
      if (error instanceof InvariantError) throw error;
      this.copyProblem = withCause("cannot prepare it for producers", error);
    }
  }

  /** Reports the progress, with -1 for unknown values. `isCurrent` says whether the source has just been checked. */
  describe({ nowMs, isCurrent }: { readonly nowMs: number; readonly isCurrent: boolean }): PartitionProgress {
    const { replica, position, lastTimestampMs, entry: { startOffset, missed = [] } } = this.log;
    const { state } = this;
    const endOffset = Math.max(replica.highWatermark, startOffset);
    const sourceEndOffset = this.sourceProblem === null ? this.#sourceEndOffset : -1;
    const lag = sourceEndOffset < 0 ? -1 : Math.max(0, sourceEndOffset - endOffset);
    const copiedUntilMs = Math.max(this.#caughtUpMs, isWallClockTime(lastTimestampMs) ? lastTimestampMs : -1);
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
      problem: this.#problemIn(state),
      // An earlier release of the controller stores a report that it does not know as an empty range.
      missed: missed.filter(({ from, to }) => from < to && !this.log.followsTrims),
      doubt: this.log.uncomparedTo === null ? null : this.finding ?? UNCOMPARED_GAP,
      firstOffset: startOffset,
    };
  }

  #problemIn(state: MirroredPartition["state"]): string | null {
    if (state === "stopped") return this.log.entry.stopReason ?? null;
    if (state !== "mirroring") return state === "sealed" ? null : this.copyProblem;
    const blockage = this.blockage?.offset === this.log.position ? this.blockage.reason : null;
    return this.sourceProblem ?? blockage ?? this.copyProblem;
  }
}
