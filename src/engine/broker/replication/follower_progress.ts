/** Tracks the replication progress of one follower, as the leader learns it from that follower's fetches. */

import type { NodeId } from "../../../common/core/ids.ts";

/** The part of a follower's fetch that describes its log. */
export interface FollowerFetch {
  readonly replicaId: NodeId;
  /** The epoch of the follower's broker; -1 when unknown (KIP-903). */
  readonly brokerEpoch: number;
  /** Where the follower's log ends. */
  readonly fetchOffset: number;
  readonly logStartOffset: number;
  /** Whether the follower has waited for its disk before this fetch. */
  readonly isDiskBehind?: boolean;
}

/** The share of the allowed lag at which a follower's disk begins to slow the producers. */
const SLOWING_LAG = 1 / 8;

export class FollowerProgress {
  readonly id: NodeId;
  /** The follower's log end offset; -1 until it has fetched from this leader. */
  endOffset = -1;
  logStartOffset = -1;
  /** The broker epoch in the follower's last fetch; -1 if it is unknown. */
  brokerEpoch = -1;
  /** The time at which the follower was last caught up, in monotonic milliseconds; -Infinity if it never was. */
  caughtUpMs: number;
  /** Whether the high watermark waits for this follower: it is in the ISR, or about to join it. */
  counts = false;
  /**
   * Whether the follower began with an empty log under this leader, and has missed no tombstone or marker since. It may
   * then read on through the compacted part of the log.
   */
  isCopyingWhole = false;
  /** The log end offset that the leader had at the time `#targetMs`, and that the follower must reach next. */
  #targetOffset = -1;
  #targetMs = -Infinity;
  #fetchMs = -Infinity;
  #diskBehindMs = -Infinity;

  constructor(id: NodeId, caughtUpMs: number) {
    this.id = id;
    this.caughtUpMs = caughtUpMs;
  }

  /**
   * Updates the follower's progress from a fetch.
   *
   * On a busy partition, a follower may never reach the leader's current log end offset (KAFKA-1546). So the leader
   * remembers its log end offset at each fetch. If the next fetch reaches the remembered offset, the follower counts as
   * caught up at the time of the earlier fetch.
   *
   * That rule assumes one fetch in flight. A follower in sync may have many forwarded writes in flight, so it keeps its
   * target until it reaches it.
   */
  onFetch(fetch: FollowerFetch, leaderEndOffset: number, nowMs: number): void {
    const { fetchOffset } = fetch;
    const hasReached = fetchOffset >= this.#targetOffset;
    if (fetchOffset >= leaderEndOffset) this.caughtUpMs = nowMs;
    else if (hasReached) this.caughtUpMs = Math.max(this.caughtUpMs, this.#targetMs);
    if (hasReached || !this.counts) {
      this.#targetOffset = leaderEndOffset;
      this.#targetMs = nowMs;
    }
    this.endOffset = fetchOffset;
    this.logStartOffset = fetch.logStartOffset;
    this.brokerEpoch = fetch.brokerEpoch;
    this.#fetchMs = nowMs;
    if (fetch.isDiskBehind === true) this.#diskBehindMs = nowMs;
  }

  /**
   * Returns how long a producer must wait, so that a saturated disk does not cost this follower its place in the ISR.
   * Producers with acks=1 would outrun it. A follower that lags for another reason slows nobody, as in Kafka.
   */
  producerDelayMs(nowMs: number, maxLagMs: number): number {
    if (!this.counts || nowMs - this.#diskBehindMs > maxLagMs / 2) return 0;
    const slowingMs = SLOWING_LAG * maxLagMs;
    return Math.ceil(Math.min(Math.max(nowMs - this.caughtUpMs - slowingMs, 0), slowingMs));
  }

  /**
   * Called before the leader appends records. If the follower has the leader's whole log at this point, it counts as
   * caught up at `heardMs`, the time of its last fetch.
   */
  onAppend(leaderEndOffset: number, heardMs: number): void {
    // Ignores a follower that has not fetched since it left the ISR, because its recorded progress is out of date.
    if (this.#fetchMs === -Infinity) return;
    if (this.endOffset === leaderEndOffset && heardMs > this.caughtUpMs) this.caughtUpMs = heardMs;
  }

  /** Resets the follower's catch-up times when it leaves the ISR, so that it has to catch up anew. */
  onLeft(): void {
    this.caughtUpMs = -Infinity;
    this.#targetMs = -Infinity;
    this.#fetchMs = -Infinity;
  }

  /** Whether the follower has fetched this partition within the last `maxLagMs`. */
  isFetching(nowMs: number, maxLagMs: number): boolean {
    return nowMs - this.#fetchMs <= maxLagMs;
  }

  /** Whether the follower is caught up, or was caught up within the last `maxLagMs`. */
  isCaughtUp(leaderEndOffset: number, nowMs: number, maxLagMs: number): boolean {
    return this.endOffset === leaderEndOffset || nowMs - this.caughtUpMs <= maxLagMs;
  }
}
