/**
 * Adapts `Process` for a child process that another Sluice process supervises. The child:
 * - ignores SIGINT and SIGHUP, because its parent handles them;
 * - runs its SIGTERM handlers once, on that signal or when `stop` is called (callers do so when the parent exits);
 * - does not list the variable with the parent's settings in `environment()`;
 * - does not report its readiness to a service manager.
 */

import type { Process, Signal } from "../../common/platform/process.ts";

export class SupervisedProcess {
  /** The wrapped `Process` that the child's code uses. Its only signal is the request to stop. */
  readonly process: Process;
  readonly #handlers = new Set<() => void>();
  #isStopRequested = false;

  /** `variable` names the environment variable in which the parent process passes the settings for this process. */
  constructor(process: Process, variable: string) {
    const { [variable]: _, ...environment } = process.environment();
    const onSignal = (signal: Signal, handler: () => void) =>
      signal === "SIGTERM" ? this.#add(handler) : () => {};
    this.process = { ...process, onSignal, environment: () => environment, tellReady: () => {} };
    process.onSignal("SIGINT", () => {});
    process.onSignal("SIGHUP", () => {});
    process.onSignal("SIGTERM", () => this.stop());
  }

  /**
   * Asks the process to stop. Both a service manager and the parent process may ask; only the first request has an
   * effect.
   */
  stop(): void {
    if (this.#isStopRequested) return;
    this.#isStopRequested = true;
    for (const handler of this.#handlers) handler();
  }

  #add(handler: () => void): () => void {
    this.#handlers.add(handler);
    if (this.#isStopRequested) queueMicrotask(handler);
    return () => void this.#handlers.delete(handler);
  }
}
