/**
 * Schedules the background work of a log manager. A task runs once after a delay, or repeatedly until the manager is
 * closed.
 */

import { DiskError } from "../../../common/platform/disk.ts";
import type { Timer } from "../../../common/platform/platform.ts";
import { every } from "../../../common/platform/time/repeater.ts";
import type { LogContext } from "../log_context.ts";
import type { PartitionLog } from "../partition_log.ts";

/** The retry delay for work that found the disk full. */
const RETRY_MS = 1000;

export class LogScheduler {
  readonly #context: LogContext;
  readonly #timers = new Set<Timer>();
  #stopped = false;

  constructor(context: LogContext) {
    this.#context = context;
  }

  get stopped(): boolean {
    return this.#stopped;
  }

  /** Calls `task` once after `delayMs`, unless the log manager is closed before. */
  after(delayMs: number, task: () => void): void {
    const timer = this.#context.timers.after(delayMs, () => {
      this.#timers.delete(timer);
      task();
    });
    this.#timers.add(timer);
  }

  /** Runs `task` repeatedly: first after `firstMs`, then `intervalMs` after each run has ended. */
  every(intervalMs: number | (() => number), task: () => Promise<void>, firstMs?: number): void {
    if (this.#stopped) return;
    const interval = { intervalMs: typeof intervalMs === "number" ? () => intervalMs : intervalMs, firstMs };
    this.#timers.add(every(this.#context, interval, () => task().catch(this.#report)));
  }

  /** Lets `work` run in the background, and reports a DiskError from it to the operator. */
  inBackground(work: Promise<void>): void {
    work.catch(this.#report);
  }

  readonly #report = (error: unknown): void => {
    if (!(error instanceof DiskError)) throw error;
    if (!this.#stopped) this.#context.report({ kind: "failed", log: error.path, message: error.message });
  };

  /**
   * Runs `task` for one log, and retries later after a temporary error such as a full disk. Any other disk error takes
   * the log offline. Resolves after the first attempt.
   */
  async forLog(log: PartitionLog, task: () => Promise<void>): Promise<void> {
    try {
      if (!log.closed) await task();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      if (!error.isTransient) log.fail(error);
      else if (!this.#stopped) this.after(RETRY_MS, () => void this.forLog(log, task));
    }
  }

  /** Cancels everything that has not begun. */
  stop(): void {
    this.#stopped = true;
    for (const timer of this.#timers) timer.cancel();
    this.#timers.clear();
  }
}
