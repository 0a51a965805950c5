/**
 * Polls the cluster for watermarks while any task waits for one. A watermark guarantees that no earlier record can
 * still arrive on an input, so that a task which merges its inputs by time can continue.
 */

import type { Timer } from "../../../common/platform/platform.ts";
import { logFailure } from "../background.ts";
import type { Merge } from "./merge.ts";
import type { ProgressParts } from "./progress.ts";
import { Watermarks } from "./watermarks.ts";

/**
 * The pause after a poll, in milliseconds: for end offsets alone, for the commits of other tasks, and after an error.
 */
const PAUSE_MS = { ends: 5, commits: 50, error: 1_000 };

interface WaitingParts extends ProgressParts {
  /** The merges of the tasks that run. */
  readonly merges: () => readonly Merge[];
  /** Runs the tasks, because they have new watermarks. */
  readonly onWatermarks: () => void;
}

export class WaitingTasks {
  readonly #parts: WaitingParts;
  readonly #watermarks: Watermarks;
  /** Whether a poll, or the pause after it, is in progress. */
  #isBusy = false;
  #pause: Timer | null = null;
  #isClosed = false;

  constructor(parts: WaitingParts) {
    this.#parts = parts;
    this.#watermarks = new Watermarks(parts);
  }

  /** Starts a poll if a task waits, unless one is in progress. */
  attend(): void {
    if (this.#isBusy || this.#isClosed) return;
    const waiting = this.#parts.merges().filter(({ isWaiting }) => isWaiting);
    if (waiting.length === 0) return;
    this.#isBusy = true;
    void this.#poll(waiting).then((pauseMs) => {
      if (this.#isClosed) return;
      this.#parts.onWatermarks();
      this.#pause = this.#parts.cluster.options.timers.after(pauseMs, () => {
        this.#isBusy = false;
        this.attend();
      });
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#pause?.cancel();
  }

  /** Resolves with the length of the pause before the next poll. */
  async #poll(waiting: readonly Merge[]): Promise<number> {
    try {
      await this.#watermarks.look(waiting);
    } catch (error) {
      if (!this.#isClosed) {
        logFailure(this.#parts.cluster.options.logger, "put waiting records in order", error);
      }
      return PAUSE_MS.error;
    }
    const hasUpstream = waiting.some(({ queues }) => queues.some(({ plan }) => plan.upstream.length > 0));
    return hasUpstream ? PAUSE_MS.commits : PAUSE_MS.ends;
  }
}
