/** Logs the failures of a step that is retried: as debug lines, and with one warning if they last. */

import type { LogFields, Logger } from "../core/logger.ts";
import type { Clock } from "../platform/platform.ts";
import { SILENT_MS } from "./reminders.ts";

export class RetryLog {
  readonly #clock: Clock;
  readonly #logger: Logger;
  #failingSinceMs: number | null = null;
  #hasWarned = false;

  constructor({ clock, logger }: { readonly clock: Clock; readonly logger: Logger }) {
    this.#clock = clock;
    this.#logger = logger;
  }

  onFailure(message: string, fields: LogFields): void {
    const nowMs = this.#clock.monotonicMs();
    this.#failingSinceMs ??= nowMs;
    if (this.#hasWarned || nowMs - this.#failingSinceMs < SILENT_MS) {
      return this.#logger.debug(message, fields);
    }
    this.#hasWarned = true;
    this.#logger.warn(message, fields);
  }

  /** The step has succeeded, or is no longer needed. */
  reset(): void {
    this.#failingSinceMs = null;
    this.#hasWarned = false;
  }
}
