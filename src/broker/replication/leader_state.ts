/**
 * The state of a leader with followers: the progress of each follower, the committed ISR, the requested ISR, and the
 * resulting high watermark. While an ISR change is in progress, it is unknown which ISR applies (KIP-497). So the high
 * watermark waits for the members of both ISRs. A replica that is being added may already be electable, and a replica
 * that is being removed may still be electable.
 */

import type { NodeId, Uuid } from "../../core/ids.ts";
import { directoryOf } from "../../metadata/directories.ts";
import type { PartitionImage } from "../../metadata/image.ts";
import { type FollowerFetch, FollowerProgress } from "./follower_progress.ts";

/** The cluster state that the leader needs. */
export interface LeaderContext {
  readonly nodeId: NodeId;
  /** `replica.lag.time.max.ms`. */
  readonly maxLagMs: number;
  /**
   * Whether a replica's broker may be in an ISR: it is alive, is not about to stop, is the same process that fetched
   * (KIP-841, KIP-903), and has room in the replica's directory.
   */
  readonly isEligible: (id: NodeId, brokerEpoch: number, directory: Uuid) => boolean;
  /** Whether a replica's broker is registered and not fenced; it may be about to stop. */
  readonly isAlive: (id: NodeId) => boolean;
  /** The epoch of a broker in the metadata; -1 when it is not registered. */
  readonly brokerEpochOf: (id: NodeId) => number;
  /**
   * When a follower last fetched anything from this broker, in monotonic milliseconds; -Infinity if never. A fetch that
   * omits a partition means that this partition has not changed.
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
  readonly highWatermark: number;
  readonly endOffset: number;
  readonly nowMs: number;
}

const RECOVERING = 1;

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

  /** The pending request to the controller. */
  get proposed(): readonly IsrMember[] | null {
    return this.#proposed;
  }

  follower(id: NodeId): FollowerProgress | undefined {
    return this.#followers.find((one) => one.id === id);
  }

  /**
   * Applies a state from the controller. Remaining followers keep their progress unless the leader epoch changes. In
   * that case they may have truncated their logs in an intermediate epoch that this leader missed. A state may arrive
   * twice, first in the controller's response and then in the metadata. The repeated state does not settle newer ISR
   * requests.
   */
  update(state: PartitionImage, options: { readonly endOffset: number; readonly nowMs: number }): void {
    if (state.leaderEpoch !== this.#state.leaderEpoch) {
      this.epochStartOffset = options.endOffset;
      this.#followers = [];
    }
    if (state.partitionEpoch !== this.#state.partitionEpoch) this.#proposed = null;
    for (const follower of this.#followers) {
      // When a follower leaves the ISR, for example because its broker stops, the high watermark does not wait for it
      // until it has caught up again.
      const left = this.#state.isr.includes(follower.id) && !state.isr.includes(follower.id);
      if (left) follower.onLeft();
    }
    this.#state = state;
    this.#takeReplicas(options.nowMs);
  }

  /** The controller has definitely rejected the proposal: the committed ISR stays in effect. */
  withdraw(): void {
    this.#proposed = null;
    this.#recount();
  }

  /** Whether the high watermark waits for a follower, because it is in sync or about to be. */
  isWaitedFor(id: NodeId, leaderEndOffset: number, nowMs: number): boolean {
    const follower = this.follower(id);
    return follower !== undefined && (follower.counts || this.#isJoining(follower, leaderEndOffset, nowMs));
  }

  /** The offset that all replicas that count have reached, at most `localEndOffset`. */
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

  /** The lowest log start offset of all replicas that are alive, given the leader's own (KIP-107). */
  lowWatermark(logStartOffset: number): number {
    let lowest = logStartOffset;
    for (const follower of this.#followers) {
      if (follower.logStartOffset < lowest && this.#context.isAlive(follower.id)) {
        lowest = follower.logStartOffset;
      }
    }
    return lowest;
  }

  /** The leader is about to append after `endOffset`. */
  onAppend(endOffset: number): void {
    for (const follower of this.#followers) follower.onAppend(endOffset, this.#context.heardMs(follower.id));
  }

  /**
   * Updates a follower from its fetch. False when the fetch is invalid: the sender is not a replica, or its broker has
   * restarted since the fetch (KIP-903).
   */
  onFetch(fetch: FollowerFetch, leaderEndOffset: number, nowMs: number): boolean {
    const follower = this.follower(fetch.replicaId);
    if (follower === undefined) return false;
    const newest = Math.max(follower.brokerEpoch, this.#context.brokerEpochOf(follower.id));
    if (fetch.brokerEpoch >= 0 && fetch.brokerEpoch < newest) return false;
    follower.onFetch(fetch, leaderEndOffset, nowMs);
    return true;
  }

  /** Whether this follower's progress requires another ISR. */
  mayExpand(id: NodeId, at: LeaderPoint): boolean {
    if (this.#proposed !== null) return false;
    const follower = this.follower(id);
    return follower !== undefined && !follower.counts && this.#mayJoin(follower, at);
  }

  /** Whether the progress of any follower requires another ISR. */
  mayExpandToAny(at: LeaderPoint): boolean {
    return this.#followers.some(({ id }) => this.mayExpand(id, at));
  }

  /** Whether a member of the ISR has fallen behind. */
  mayShrink({ endOffset, nowMs }: LeaderPoint): boolean {
    if (this.#proposed !== null) return false;
    return this.#followers.some((one) => this.#hasFallenBehind(one, endOffset, nowMs));
  }

  /**
   * Returns the ISR to request, and records it as requested. A request is needed if this ISR differs from the committed
   * ISR, or if the controller must still learn that this leader's log is complete (KIP-704). Otherwise returns null.
   */
  propose(at: LeaderPoint, brokerEpoch: number): readonly IsrMember[] | null {
    if (this.#proposed !== null) return null;
    const { isr, replicas, leaderRecoveryState } = this.#state;
    const members: IsrMember[] = [];
    for (const id of replicas) {
      const follower = this.follower(id);
      if (follower === undefined) members.push({ brokerId: id, brokerEpoch });
      else if (this.#belongs(follower, at)) members.push({ brokerId: id, brokerEpoch: follower.brokerEpoch });
    }
    const isSame = members.length === isr.length && members.every(({ brokerId }) => isr.includes(brokerId));
    if (isSame && leaderRecoveryState !== RECOVERING) return null;
    this.#proposed = members;
    this.#recount();
    return members;
  }

  #belongs(follower: FollowerProgress, at: LeaderPoint): boolean {
    return this.#state.isr.includes(follower.id)
      ? !this.#hasFallenBehind(follower, at.endOffset, at.nowMs)
      : this.#mayJoin(follower, at);
  }

  /**
   * Whether a follower may join the ISR. Having all committed records is not enough, because commits stop while the ISR
   * is below min.insync.replicas (KIP-966). A slow replica would then join and leave again as fast as the controller
   * responds.
   */
  #mayJoin(follower: FollowerProgress, { highWatermark, endOffset, nowMs }: LeaderPoint): boolean {
    return follower.endOffset >= Math.max(highWatermark, this.epochStartOffset) &&
      this.#isJoining(follower, endOffset, nowMs);
  }

  #hasFallenBehind(follower: FollowerProgress, leaderEndOffset: number, nowMs: number): boolean {
    return this.#state.isr.includes(follower.id) &&
      !follower.isCaughtUp(leaderEndOffset, nowMs, this.#context.maxLagMs);
  }

  /**
   * Whether a follower is about to join the ISR. The high watermark waits for such a follower; otherwise it would keep
   * moving ahead of the follower.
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
