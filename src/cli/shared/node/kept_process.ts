/**
 * A child process of another Sluice process, its keeper. It ignores Ctrl-C and a closed terminal, and stops when the
 * keeper ends. It takes no configs from the keeper's environment variables.
 */

import type { Process, Signal } from "../../../platform/process.ts";

export class KeptProcess {
  /** The environment of the process. */
  readonly process: Process;
  readonly #handlers = new Set<() => void>();
  #isAsked = false;

  /** `variable` is the environment variable with the keeper's settings for this process. */
  constructor(process: Process, variable: string) {
    const { [variable]: _, ...environment } = process.environment();
    const onSignal = (signal: Signal, handler: () => void) =>
      signal === "SIGTERM" ? this.#add(handler) : () => {};
    this.process = { ...process, onSignal, environment: () => environment, tellReady: () => {} };
    process.onSignal("SIGINT", () => {});
    process.onSignal("SIGHUP", () => {});
    process.onSignal("SIGTERM", () => this.stop());
  }

  /** Asks the process to stop. A service manager and the keeper may both do so; only the first request counts. */
  stop(): void {
    if (this.#isAsked) return;
    this.#isAsked = true;
    for (const handler of this.#handlers) handler();
  }

  #add(handler: () => void): () => void {
    this.#handlers.add(handler);
    if (this.#isAsked) queueMicrotask(handler);
    return () => void this.#handlers.delete(handler);
  }
}
