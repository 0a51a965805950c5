/**
 * The replication state of a partition leader: each follower's progress, the committed ISR, and the requested ISR. From
 * these it computes ISR proposals, and how far `Partition` may advance the high watermark.
 *
 * While an ISR change is pending, the controller may have the old or the new ISR (KIP-497), and could elect a member of
 * either. So the high watermark waits for the members of both.
 */

import type { NodeId, Uuid } from "../../../common/core/ids.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import { directoryOf } from "../../../common/metadata/directories.ts";
import type { PartitionImage } from "../../../common/metadata/image.ts";
import { type FollowerFetch, FollowerProgress } from "./follower_progress.ts";
import { assert } from "../../../common/core/assert.ts";

/** The cluster state that the leader needs. */
export interface LeaderContext {
  readonly nodeId: NodeId;
  /** `replica.lag.time.max.ms`. */
  readonly maxLagMs: number;
  /**
   * Returns whether a replica may be in an ISR. Its broker must be alive, must not be about to stop, and must not have
   * restarted since the fetch (KIP-841, KIP-903). The replica's directory must also have free space.
   */
  readonly isEligible: (id: NodeId, brokerEpoch: number, directory: Uuid) => boolean;
  /** Whether a replica's broker is registered and not fenced; it may be about to stop. */
  readonly isAlive: (id: NodeId) => boolean;
  /** The epoch of a broker in the metadata; -1 when it is not registered. */
  readonly brokerEpochOf: (id: NodeId) => number;
  /**
   * Returns when a follower last fetched from this broker, in monotonic milliseconds; -Infinity if it never did. The
   * time applies to every partition in the follower's fetch session, including partitions that the last request did not
   * list.
   */
  readonly heardMs: (id: NodeId) => number;
}

/** A replica in a proposed ISR, with its broker epoch as known to the leader. The epoch is -1 if unknown. */
export interface IsrMember {
  readonly brokerId: NodeId;
  readonly brokerEpoch: number;
}

/** The leader's offsets and monotonic time, in milliseconds, at the moment when it checks its followers. */
export interface LeaderPoint {
  /** 0 by default. */
  readonly logStartOffset?: number;
  readonly highWatermark: number;
  readonly endOffset: number;
  readonly nowMs: number;
}

export const RECOVERING = 1;

export class LeaderState {
  /** The log end offset at the start of this leader epoch: a replica below this offset cannot be in sync. */
  epochStartOffset: number;
  readonly #context: LeaderContext;
  #state: PartitionImage;
  #followers: FollowerProgress[] = [];
  #proposed: readonly IsrMember[] | null = null;

  constructor(context: LeaderContext, state: PartitionImage, options: { endOffset: number; nowMs: number }) {
    this.#context = context;
    this.#state = state;
    this.epochStartOffset = options.endOffset;
    this.#takeReplicas(options.nowMs);
  }

  get followers(): readonly FollowerProgress[] {
    return this.#followers;
  }

  /** The ISR that was requested from the controller and is not yet confirmed; null if there is none. */
  get proposed(): readonly IsrMember[] | null {
    return this.#proposed;
  }

  follower(id: NodeId): FollowerProgress | undefined {
    const followers = this.#followers;
    for (let index = 0; index < followers.length; index++) {
      if (followers[index]!.id === id) return followers[index];
    }
    return undefined;
  }

  /**
   * Applies a partition state from the controller.
   *
   * A new leader epoch resets the progress of all followers, because they may have truncated their logs during an epoch
   * that this broker missed.
   *
   * The same state may arrive twice: first in the controller's response, and then in the metadata. The duplicate does
   * not cancel a pending ISR change request.
   */
  update(state: PartitionImage, options: { readonly endOffset: number; readonly nowMs: number }): void {
    assert(state.partitionEpoch >= this.#state.partitionEpoch, "a leader never returns to an older ISR");
    if (state.leaderEpoch !== this.#state.leaderEpoch) {
      this.epochStartOffset = options.endOffset;
      this.#followers = [];
    }
    if (state.partitionEpoch !== this.#state.partitionEpoch) this.#proposed = null;
    for (const follower of this.#followers) {
      // The controller may have removed a follower from the ISR, for example because its broker is stopping. The high
      // watermark must not wait for that follower until it has caught up again.
      const left = this.#state.isr.includes(follower.id) && !state.isr.includes(follower.id);
      if (left) follower.onLeft();
    }
    this.#state = state;
    this.#takeReplicas(options.nowMs);
  }

  /** Drops the pending ISR proposal if it has changed nothing. The committed ISR stays in effect. */
  withdraw(): void {
    this.#proposed = null;
    this.#recount();
  }

  /** Whether the high watermark waits for a follower, because it is in sync or about to be. */
  isWaitedFor(id: NodeId, leaderEndOffset: number, nowMs: number): boolean {
    const follower = this.follower(id);
    return follower !== undefined && (follower.counts || this.#isJoining(follower, leaderEndOffset, nowMs));
  }

  /**
   * Returns the lowest end offset among the followers that are in the ISR or about to join it. The result is at most
   * `localEndOffset`.
   */
  replicatedOffset(localEndOffset: number, leaderEndOffset: number, nowMs: number): number {
    let offset = localEndOffset;
    for (const follower of this.#followers) {
      if (
        follower.endOffset < offset && (follower.counts || this.#isJoining(follower, leaderEndOffset, nowMs))
      ) {
        offset = follower.endOffset;
      }
    }
    return offset;
  }

  /** Returns the lowest log start offset among the live replicas (KIP-107). `logStartOffset` is the leader's own. */
  lowWatermark(logStartOffset: number): number {
    let lowest = logStartOffset;
    for (const follower of this.#followers) {
      if (follower.logStartOffset < lowest && this.#context.isAlive(follower.id)) {
        lowest = follower.logStartOffset;
      }
    }
    return lowest;
  }

  /** Whether every follower, alive or not, has deleted the records below `offset`. */
  hasAllDeleted(offset: number): boolean {
    return this.#followers.every(({ logStartOffset }) => logStartOffset >= offset);
  }

  /** See {@link FollowerProgress.producerDelayMs}. */
  producerDelayMs(nowMs: number): number {
    let delayMs = 0;
    for (const one of this.#followers) {
      delayMs = Math.max(delayMs, one.producerDelayMs(nowMs, this.#context.maxLagMs));
    }
    return delayMs;
  }

  /** Called before the leader appends at `endOffset`, to note which followers were caught up until then. */
  onAppend(endOffset: number): void {
    for (const follower of this.#followers) follower.onAppend(endOffset, this.#context.heardMs(follower.id));
  }

  /**
   * Updates a follower's progress from its fetch. Returns false if the fetch is invalid, because the sender is not a
   * replica or has restarted since it sent the fetch (KIP-903).
   */
  onFetch(fetch: FollowerFetch, leaderEndOffset: number, nowMs: number): boolean {
    const follower = this.follower(fetch.replicaId);
    if (follower === undefined) return false;
    const newest = Math.max(follower.brokerEpoch, this.#context.brokerEpochOf(follower.id));
    if (fetch.brokerEpoch >= 0 && fetch.brokerEpoch < newest) return false;
    follower.onFetch(fetch, leaderEndOffset, nowMs);
    return true;
  }

  /**
   * Returns whether compaction may remove a tombstone or marker that ends at `endOffset`. It waits for the followers
   * that are catching up, but not for those that have stopped fetching. A true result clears their `isCopyingWhole`, so
   * they copy the log again when they return.
   */
  mayRemoveDeletions(endOffset: number, nowMs: number): boolean {
    const behind = this.#followers.filter((one) => !one.counts && one.endOffset < endOffset);
    if (behind.some((one) => one.isFetching(nowMs, this.#context.maxLagMs))) return false;
    for (const follower of behind) follower.isCopyingWhole = false;
    return true;
  }

  /**
   * Returns whether a follower may have missed a tombstone or marker, so that it must copy the log again. Also updates
   * the follower's `isCopyingWhole`.
   */
  mustCopyAgain(
    id: NodeId,
    { fetchOffset, logStartOffset, compactedTo }: Record<
      "fetchOffset" | "logStartOffset" | "compactedTo",
      number
    >,
    log: Pick<PartitionLog, "logStartOffset" | "compaction">,
  ): boolean {
    const follower = this.follower(id);
    if (follower === undefined) return false;
    const isBehind = Math.max(fetchOffset, compactedTo) < log.compaction.deletionsEnd;
    const isEmpty = fetchOffset <= Math.max(logStartOffset, log.logStartOffset);
    follower.isCopyingWhole = isBehind && (isEmpty || follower.isCopyingWhole);
    return isBehind && !follower.isCopyingWhole && !follower.counts;
  }

  /** Returns whether this follower has caught up, so that the ISR should be expanded. */
  mayExpand(id: NodeId, at: LeaderPoint): boolean {
    if (this.#proposed !== null) return false;
    const follower = this.follower(id);
    return follower !== undefined && !follower.counts && this.#mayJoin(follower, at);
  }

  /** Returns whether any follower has caught up, so that the ISR should be expanded. */
  mayExpandToAny(at: LeaderPoint): boolean {
    return this.#followers.some(({ id }) => this.mayExpand(id, at));
  }

  /** Whether a member of the ISR has not fetched for `behindMs` although it lacks records, or for `idleMs`. */
  hasSilentFollower(
    { endOffset, nowMs }: Pick<LeaderPoint, "endOffset" | "nowMs">,
    { behindMs, idleMs }: Readonly<Record<"behindMs" | "idleMs", number>>,
  ): boolean {
    return this.#followers.some((one) =>
      one.counts && nowMs - this.#context.heardMs(one.id) > (one.endOffset < endOffset ? behindMs : idleMs)
    );
  }

  /** Whether a member of the ISR has fallen behind. */
  mayShrink({ endOffset, nowMs }: LeaderPoint): boolean {
    if (this.#proposed !== null) return false;
    return this.#followers.some((one) => this.#hasFallenBehind(one, endOffset, nowMs));
  }

  /**
   * Computes the ISR to request from the controller, and stores it as the pending proposal. Returns null if no request
   * is needed. A request is needed if the ISR has changed, if the leader must report its recovery from an unclean
   * election (KIP-704), or if it has a log start offset to record (`hasNews`).
   */
  propose(at: LeaderPoint, brokerEpoch: number, { hasNews = false } = {}): readonly IsrMember[] | null {
    if (this.#proposed !== null) return null;
    const { isr, replicas, leaderRecoveryState } = this.#state;
    const members: IsrMember[] = [];
    for (const id of replicas) {
      const follower = this.follower(id);
      if (follower === undefined) members.push({ brokerId: id, brokerEpoch });
      else if (this.#belongs(follower, at)) members.push({ brokerId: id, brokerEpoch: follower.brokerEpoch });
    }
    const isSame = members.length === isr.length && members.every(({ brokerId }) => isr.includes(brokerId));
    if (isSame && leaderRecoveryState !== RECOVERING && !hasNews) return null;
    this.#proposed = members;
    this.#recount();
    this.#assertProposal(members, isr, at);
    return members;
  }

  /** `isr` is the ISR that the controller had committed when the proposal was made. */
  #assertProposal(
    members: readonly IsrMember[],
    isr: readonly NodeId[],
    { highWatermark }: LeaderPoint,
  ): void {
    const isMember = (id: NodeId) => members.some(({ brokerId }) => brokerId === id);
    assert(isMember(this.#context.nodeId), "a leader stays in the ISR that it proposes");
    for (const { id, counts, endOffset } of this.#followers) {
      const isInSync = isr.includes(id);
      assert(
        isInSync || !isMember(id) || endOffset >= highWatermark,
        "a replica joins the ISR with all committed records",
      );
      assert(
        counts === (isInSync || isMember(id)),
        "the high watermark waits for both the current and the proposed ISR",
      );
    }
  }

  #belongs(follower: FollowerProgress, at: LeaderPoint): boolean {
    return this.#state.isr.includes(follower.id)
      ? !this.#hasFallenBehind(follower, at.endOffset, at.nowMs)
      : this.#mayJoin(follower, at);
  }

  /**
   * Returns whether a follower may join the ISR. The follower must have all committed records, and must be caught up
   * with the leader's log end.
   *
   * Having all committed records is not enough. The high watermark does not advance while the ISR is smaller than
   * min.insync.replicas (KIP-966), so even a slow follower can reach it. A slow follower would then join and leave the
   * ISR again and again.
   *
   * It must also have deleted what the leader has deleted. Otherwise it could be elected, and serve those records
   * again.
   */
  #mayJoin(follower: FollowerProgress, at: LeaderPoint): boolean {
    const { logStartOffset = 0, highWatermark, endOffset, nowMs } = at;
    // A fetch before version 5 does not tell the follower's start.
    const keepsDeleted = follower.logStartOffset >= 0 && follower.logStartOffset < logStartOffset;
    return follower.endOffset >= Math.max(highWatermark, this.epochStartOffset) && !keepsDeleted &&
      this.#isJoining(follower, endOffset, nowMs);
  }

  #hasFallenBehind(follower: FollowerProgress, leaderEndOffset: number, nowMs: number): boolean {
    return this.#state.isr.includes(follower.id) &&
      !follower.isCaughtUp(leaderEndOffset, nowMs, this.#context.maxLagMs);
  }

  /**
   * Whether a follower is about to join the ISR. The high watermark waits for such a follower. Otherwise the high
   * watermark could keep moving ahead, and the follower could never join.
   */
  #isJoining(follower: FollowerProgress, leaderEndOffset: number, nowMs: number): boolean {
    return follower.isCaughtUp(leaderEndOffset, nowMs, this.#context.maxLagMs) &&
      this.#context.isEligible(follower.id, follower.brokerEpoch, directoryOf(this.#state, follower.id));
  }

  #takeReplicas(nowMs: number): void {
    const { replicas, isr } = this.#state;
    this.#followers = replicas.filter((id) => id !== this.#context.nodeId).map((id) =>
      this.follower(id) ?? new FollowerProgress(id, isr.includes(id) ? nowMs : -Infinity)
    );
    this.#recount();
  }

  #recount(): void {
    for (const follower of this.#followers) {
      follower.counts = this.#state.isr.includes(follower.id) ||
        this.#proposed?.some(({ brokerId }) => brokerId === follower.id) === true;
    }
  }
}
