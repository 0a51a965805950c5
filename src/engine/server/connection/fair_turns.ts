/**
 * Shares the event loop fairly between connections, so that hundreds of large requests cannot delay one small request.
 *
 * When one iteration of the loop (a "turn") takes too long, the remaining connections wait in two queues:
 * - High priority: single small requests from clients that have read all their responses.
 * - Low priority: large requests, pipelined requests and slow readers.
 *
 * In each queue the users take turns, and the first requests of all new connections count as one more user. While
 * compaction is behind, the users who write the most to compacted topics get only a part of the turn, or none. Their
 * requests then wait in a third queue.
 */

import { FairQueue } from "../../../common/core/collections/fair_queue.ts";
import type { Clock, Timers } from "../../../common/platform/platform.ts";

/** The time budget for serving connections in one iteration of the event loop, in milliseconds. */
const MAX_TURN_MS = 12;
/**
 * How long connections are served between two measurements of an event loop iteration, in milliseconds. A measurement
 * costs one more iteration, which is too expensive for a few small requests.
 */
const CHECK_INTERVAL_MS = 3;
/** The minimum number of connections served per iteration of the event loop, even if that exceeds the time budget. */
const MIN_CONNECTIONS_PER_TURN = 8;
/**
 * Limits how many queued connections are woken per event loop iteration. The limit is the number of connections that an
 * iteration served before it ran out of time, divided by this value. For example, if it served 100, each following
 * iteration wakes 25.
 */
const TURN_FRACTION = 4;
/** The part of the woken connections that is reserved for the low-priority queue, so that it does not starve. */
const LOW_PRIORITY_SHARE = 1 / 4;
/** The smallest bulk request. A smaller request costs more than the compaction that it causes. */
const BULK_BYTES = 4096;
const NEW_CONNECTIONS = Symbol();

interface Parts {
  readonly clock: Clock;
  readonly timers: Pick<Timers, "yield" | "turns">;
}

export interface WaitingRequest {
  readonly user: string;
  /** Set for the first request of a connection. */
  readonly isFirst: boolean;
  /** Set for a single small request from a client that has read all its responses. */
  readonly isHighPriority: boolean;
  /** The size of the request if its connection writes to compacted topics, otherwise 0. */
  readonly compactedBytes: number;
}

export class FairTurns {
  readonly #parts: Parts;
  readonly #lowPriority = new FairQueue<() => void>();
  readonly #highPriority = new FairQueue<() => void>();
  readonly #bulk = new FairQueue<() => void>();
  /** The bytes of bulk requests since compaction fell behind, by user and in total. */
  readonly #bulkBytes = new Map<string, number>();
  #allBulkBytes = 0;
  /** The start time of the current event loop iteration, and the number of connections served in it. */
  #startMs = -Infinity;
  #served = 0;
  /** The time spent on connections since the last measurement. */
  #unmeasuredMs = 0;
  /** Whether {@link #wakeQueued} is currently running. */
  #isWaking = false;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Whether every request that writes to no compacted topic may be served now. */
  get isCalm(): boolean {
    return !this.#isWaking && this.#unmeasuredMs < CHECK_INTERVAL_MS;
  }

  onServed(tookMs: number): void {
    this.#unmeasuredMs += tookMs;
  }

  /** Returns true if a connection may be served now. Otherwise queues the connection, and calls `wake` later. */
  mayServe(nowMs: number, request: WaitingRequest, wake: () => void): boolean {
    const limitMs = request.compactedBytes < BULK_BYTES ? Infinity : this.#limitMsOf(request);
    if (!this.#isWaking) {
      const isLimited = limitMs < Infinity;
      if (isLimited ? nowMs - this.#startMs < Math.min(CHECK_INTERVAL_MS, limitMs) : this.isCalm) return true;
      // The unmeasured work may have been done in this iteration.
      this.#startMs = isLimited ? nowMs : nowMs - CHECK_INTERVAL_MS;
      void this.#wakeQueued();
    }
    if (limitMs === 0 || nowMs - this.#startMs > limitMs) {
      this.#bulk.push(request.user, wake);
      return false;
    }
    if (nowMs - this.#startMs < MAX_TURN_MS || this.#served < MIN_CONNECTIONS_PER_TURN) {
      this.#served++;
      return true;
    }
    const queue = request.isHighPriority ? this.#highPriority : this.#lowPriority;
    queue.push(request.isFirst ? NEW_CONNECTIONS : request.user, wake);
    return false;
  }

  /** Counts a bulk request, and returns the limit for its user. There is none below half of an equal share. */
  #limitMsOf({ user, compactedBytes }: WaitingRequest): number {
    const limitMs = this.#bulkLimitMs;
    if (limitMs === Infinity) {
      this.#bulkBytes.clear();
      this.#allBulkBytes = 0;
      return Infinity;
    }
    const own = (this.#bulkBytes.get(user) ?? 0) + compactedBytes;
    this.#bulkBytes.set(user, own);
    this.#allBulkBytes += compactedBytes;
    return own < this.#allBulkBytes / this.#bulkBytes.size / 2 ? Infinity : limitMs;
  }

  get #bulkLimitMs(): number {
    return this.#parts.timers.turns?.bulkLimitMs ?? Infinity;
  }

  /**
   * Wakes a limited number of queued connections in each iteration of the event loop, until no connection is queued.
   */
  async #wakeQueued(): Promise<void> {
    this.#isWaking = true;
    let share = 0;
    do {
      this.#served = 0;
      await this.#parts.timers.yield(true);
      this.#startMs = this.#parts.clock.monotonicMs();
      share = Math.max(share, Math.ceil(this.#served / TURN_FRACTION));
      for (let left = Math.max(1, share); left > 0; left--) {
        const isLowTurn = left <= Math.ceil(share * LOW_PRIORITY_SHARE);
        ((isLowTurn ? this.#lowPriority.take() : undefined) ?? this.#highPriority.take() ??
          this.#lowPriority.take())?.();
      }
      if (this.#bulkLimitMs > 0) {
        for (let left = Math.max(1, share); left > 0; left--) this.#bulk.take()?.();
      }
    } while (this.#highPriority.size + this.#lowPriority.size + this.#bulk.size > 0);
    this.#isWaking = false;
    this.#unmeasuredMs = 0;
  }
}
