/**
 * How long a follower waits for its leader. A silent connection is replaced early, because a firewall or a NAT may have
 * forgotten it. The wait doubles each time, up to `replica.socket.timeout.ms`, so that a slow leader or a congested link
 * still gets the time that it needs.
 */

import { messageOf } from "../../../common/core/errors.ts";
import { isTimeout } from "../../../common/platform/network/network.ts";
import type { Clock } from "../../../common/platform/platform.ts";
import type { PausedMs } from "../../../common/platform/time/pauses.ts";

export interface LeaderContactParts {
  readonly clock: Clock;
  readonly pausedMs: PausedMs;
  /** The initial and the maximum timeout for a leader that does not respond. */
  readonly patienceMs: number;
  readonly maxWaitMs: number;
  /** Called for each failed attempt to connect, once they have failed for a while. */
  readonly onUnreachable: (reason: string) => void;
  /** Called when a connection is open. `silentSinceMs` is set if it replaces a connection that was silent since then. */
  readonly onReached: (silentSinceMs: number | null) => void;
}

export class LeaderContact {
  readonly #parts: LeaderContactParts;
  /** The number of connections that have timed out, and the time at which the last one did. */
  #silences = 0;
  #lastSilenceMs = -Infinity;
  /** Since when the last connection was silent; null once another one is open. */
  #silentSinceMs: number | null = null;
  #connectTimeouts = 0;
  /** The running time of the first attempt to connect; null once one has succeeded. */
  #firstAttemptMs: number | null = null;

  constructor(parts: LeaderContactParts) {
    this.#parts = parts;
  }

  /** How long a response may be overdue. It returns to the first wait after a time without silent connections. */
  get responseWaitMs(): number {
    const { clock, patienceMs, maxWaitMs } = this.#parts;
    if (clock.monotonicMs() - this.#lastSilenceMs > 2 * maxWaitMs) this.#silences = 0;
    return Math.min(maxWaitMs, patienceMs * 2 ** this.#silences);
  }

  /** Called when an open connection has failed. */
  onLost(error: unknown): void {
    if (!isTimeout(error)) return;
    this.#silentSinceMs = this.#parts.clock.monotonicMs() - this.responseWaitMs;
    this.waitLonger();
  }

  /** Doubles {@link responseWaitMs}. */
  waitLonger(): void {
    this.#silences++;
    this.#lastSilenceMs = this.#parts.clock.monotonicMs();
  }

  /**
   * Opens a connection with `open`, which gets the timeout for each of its steps. The first attempt after a silence is
   * short, because the leader has already had its time.
   */
  async connect<T>(open: (timeoutMs: number) => Promise<T>): Promise<T> {
    const { patienceMs, maxWaitMs, onUnreachable, onReached } = this.#parts;
    const firstMs = this.#silentSinceMs === null ? patienceMs : patienceMs / 2;
    const firstAttemptMs = this.#firstAttemptMs ??= this.#runningMs;
    try {
      const connection = await open(Math.ceil(Math.min(maxWaitMs, firstMs * 2 ** this.#connectTimeouts)));
      onReached(this.#silentSinceMs);
      this.#silentSinceMs = this.#firstAttemptMs = null;
      this.#connectTimeouts = 0;
      return connection;
    } catch (error) {
      if (isTimeout(error)) this.#connectTimeouts++;
      // A leader that restarts or binds its listener again refuses connections for a moment.
      if (this.#runningMs - firstAttemptMs >= patienceMs / 3) onUnreachable(messageOf(error));
      throw error;
    }
  }

  get #runningMs(): number {
    return this.#parts.clock.monotonicMs() - this.#parts.pausedMs();
  }
}
