/** A logger with a rate limit, for messages that clients can trigger. Messages above the limit are only counted. */

import type { LogFields, Logger } from "./logger.ts";

const WINDOW_MS = 1_000;

export class BoundedLog {
  readonly #logger: Logger;
  readonly #nowMs: () => number;
  readonly #maxPerSecond: number;
  #windowMs = -Infinity;
  #written = 0;
  #left = 0;

  /** Wraps `logger` with a limit of `maxPerSecond` lines. `nowMs` returns monotonic milliseconds. */
  constructor(logger: Logger, nowMs: () => number, options: { readonly maxPerSecond: number }) {
    this.#logger = logger;
    this.#nowMs = nowMs;
    this.#maxPerSecond = options.maxPerSecond;
  }

  /** Writes a log line, or suppresses and counts it. The next written line reports how many lines were suppressed. */
  write(level: "info" | "warn" | "error", message: string, fields: LogFields): void {
    const nowMs = this.#nowMs();
    if (nowMs - this.#windowMs >= WINDOW_MS) {
      this.#windowMs = nowMs;
      this.#written = 0;
    }
    if (this.#written >= this.#maxPerSecond) {
      this.#left++;
      return;
    }
    this.#written++;
    const more = this.#left;
    this.#left = 0;
    this.#logger[level](message, more === 0 ? fields : { ...fields, leftOut: more });
  }
}
