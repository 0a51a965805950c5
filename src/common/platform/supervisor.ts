/**
 * Supervises a child process. The supervisor starts the process, and when it exits, `onEnded` decides whether to
 * restart it at once, after a back-off, or never. To stop the process, it sends SIGTERM, and SIGKILL after a timeout.
 * Each broker of `--cores`, each deployed stream application and each demo node has its own supervisor.
 */

import { backoffMs, type BackoffOptions } from "./time/backoff.ts";
import { followLines } from "./lines.ts";
import type { Platform } from "./platform.ts";
import type { ChildProcess, ChildSignal } from "./process.ts";
import { within } from "./time/within.ts";

/** The restart back-off is reset after a process has run for this long. */
const STABLE_MS = 60_000;

/** A running child process, as the supervisor sees it. */
export type SupervisedChild = Pick<ChildProcess, "ended" | "signal">;

/** An unrequested exit of a process. */
export interface ChildEnd {
  /** The exit code; null if the process failed to start. */
  readonly code: number | null;
  /** The error, if the process failed to start. */
  readonly error: unknown;
  /**
   * The number of consecutive exits, starting at 1. The count restarts after the process has run for {@link STABLE_MS}.
   */
  readonly attempt: number;
  /** The delay before the restart if `onEnded` returns "later". */
  readonly pauseMs: number;
}

export interface SupervisorOptions {
  readonly platform: Pick<Platform, "clock" | "timers" | "random">;
  /**
   * The back-off between restarts. If it is absent, the process restarts at once, even when `onEnded` returns "later".
   */
  readonly backoff?: BackoffOptions;
  /** The time between SIGTERM and SIGKILL. */
  readonly stopTimeoutMs: number;
  start(): SupervisedChild | Promise<SupervisedChild>;
  /** Called after an unrequested exit. The result says when to restart the process. */
  onEnded(end: ChildEnd): "now" | "later" | "never";
  /** Called just before SIGKILL is sent to a process that did not exit within `stopTimeoutMs`. */
  onKill?(): void;
}

export class Supervisor {
  /** Resolves when the child process has exited and will not be restarted. */
  readonly ended: Promise<void>;
  readonly #options: SupervisorOptions;
  readonly #retired = Promise.withResolvers<void>();
  #child: SupervisedChild | null = null;
  #isRetired = false;
  #isRestarting = false;

  /** Starts the first process. */
  constructor(options: SupervisorOptions) {
    this.#options = options;
    this.ended = this.#supervise();
  }

  /** Sends a signal to the child process; does nothing if no child is running. */
  signal(signal: ChildSignal): void {
    this.#child?.signal(signal);
  }

  /**
   * Stops the process, and starts the next one at once. It does not shorten a back-off, or stop a process that is still
   * starting.
   */
  restart(): void {
    this.#isRestarting = true;
    this.#terminate();
  }

  /** Disables restarts. The current process keeps running. */
  retire(): void {
    this.#isRetired = true;
    this.#retired.resolve();
  }

  /** Stops the process and does not restart it. */
  stop(): Promise<void> {
    this.retire();
    this.#terminate();
    return this.ended;
  }

  /** Like {@link stop}, with SIGKILL. */
  kill(): Promise<void> {
    this.retire();
    this.signal("SIGKILL");
    return this.ended;
  }

  #terminate(): void {
    const child = this.#child;
    if (child === null) return;
    child.signal("SIGTERM");
    const timer = this.#options.platform.timers.after(this.#options.stopTimeoutMs, () => {
      this.#options.onKill?.();
      child.signal("SIGKILL");
    });
    const cancel = () => timer.cancel();
    child.ended.then(cancel, cancel);
  }

  async #supervise(): Promise<void> {
    const { platform: { clock, timers, random }, backoff, onEnded } = this.#options;
    for (let attempt = 0; !this.#isRetired;) {
      this.#isRestarting = false;
      const startMs = clock.monotonicMs();
      const end = await this.#run();
      if (this.#isRetired || this.#isRestarting) continue;
      attempt = clock.monotonicMs() - startMs > STABLE_MS ? 1 : attempt + 1;
      const pauseMs = backoff === undefined ? 0 : Math.round(backoffMs(attempt, backoff, random));
      const next = onEnded({ ...end, attempt, pauseMs });
      if (next === "never") return;
      if (next === "later") await within(timers, pauseMs, this.#retired.promise);
    }
  }

  async #run(): Promise<Pick<ChildEnd, "code" | "error">> {
    try {
      const started = this.#options.start();
      const child = this.#child = started instanceof Promise ? await started : started;
      // A stop was requested while the process was starting.
      if (this.#isRetired) this.#terminate();
      return { code: await child.ended, error: null };
    } catch (error) {
      return { code: null, error };
    } finally {
      this.#child = null;
    }
  }
}

/**
 * Forwards the lines that a process prints, and returns a wrapper of the process. The wrapper reports the exit only
 * after all lines have been forwarded.
 */
export function withOutput(
  child: ChildProcess,
  listeners: Readonly<Record<"stdout" | "stderr", (line: string) => void | Promise<void>>>,
): SupervisedChild {
  const outputs = [followLines(child.stdout, listeners.stdout), followLines(child.stderr, listeners.stderr)];
  return { ended: Promise.all(outputs).then(() => child.ended), signal: (signal) => child.signal(signal) };
}
