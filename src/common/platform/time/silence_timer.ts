/** The timeout of an HTTP request. It measures silence, so a transfer that makes progress may take any time. */

import type { Timer, Timers } from "../platform.ts";

export class SilenceTimer {
  readonly #controller = new AbortController();
  /** Aborted when nothing has been sent or received for `timeoutMs`. */
  readonly signal = this.#controller.signal;
  readonly #start: (graceMs: number) => Timer;
  #timer: Timer | null;

  constructor(timers: Timers, timeoutMs: number) {
    const expire = () => this.#controller.abort(new Error(`no response within ${timeoutMs} ms`));
    this.#start = (graceMs) => timers.after(timeoutMs + graceMs, expire);
    this.#timer = this.#start(0);
  }

  /** Restarts the timeout. `graceMs` extends it once. */
  readonly onProgress = (graceMs = 0): void => {
    this.#timer?.cancel();
    this.#timer &&= this.#start(graceMs);
  };

  cancel(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }
}
