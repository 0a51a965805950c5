/**
 * Implements the option `timeout` of `client.work`. A handler that times out cannot be stopped, and may keep running.
 * If this worker gets the same record again, the retry waits for that handler for up to one more timeout. Then it
 * starts anyway, with a warning.
 */

import type { ClusterOptions } from "../../client/cluster.ts";
import { keyOf } from "../../client/group/topic_partitions.ts";
import type { Delivery } from "../../client/share/deliveries.ts";
import type { JobLock } from "../../client/share/worker.ts";
import { within } from "../../common/platform/time/within.ts";

export class JobTimeouts {
  readonly #platform: Pick<ClusterOptions, "timers" | "logger">;
  readonly #timeoutMs: number;
  /** The ends of the handlers that have timed out and still run, by record. */
  readonly #overdue = new Map<string, Promise<unknown>>();
  /** Each ends the wait of a retry. */
  readonly #onStop = new Set<() => void>();
  #isStopped = false;

  constructor(platform: Pick<ClusterOptions, "timers" | "logger">, timeoutMs: number) {
    this.#platform = platform;
    this.#timeoutMs = timeoutMs;
  }

  /**
   * Called when the worker closes. A retry whose earlier handler is still running is then skipped. Other jobs are not
   * affected.
   */
  stop(): void {
    this.#isStopped = true;
    for (const onStop of this.#onStop) onStop();
  }

  /**
   * Runs the handler of a job. At the timeout, aborts the job's signal and rejects. Resolves with false if the job has
   * not begun, because of {@link stop}.
   */
  async run(delivery: Delivery, lock: JobLock, handle: () => unknown): Promise<boolean> {
    const job = `${keyOf(delivery)} at offset ${delivery.offset}`;
    const earlier = this.#overdue.get(job);
    if (earlier !== undefined) {
      const { promise: stopped, resolve: onStop } = Promise.withResolvers<void>();
      this.#onStop.add(onStop);
      const hasEnded = !this.#isStopped && await this.#endsInTime(Promise.race([earlier, stopped]));
      this.#onStop.delete(onStop);
      if (this.#isStopped) return false;
      lock.signal.throwIfAborted();
      if (!hasEnded) {
        this.#platform.logger.warn("a job starts while its previous attempt is still running", {
          reason: `${job}: the handler that timed out has not ended; pass job.signal to what it waits for`,
        });
      }
    }
    const running = Promise.resolve(handle());
    if (await this.#endsInTime(running)) return true;
    // The timeout is the job's failure, whatever the handler throws later.
    const ended = Promise.allSettled([running]).then(() => {
      if (this.#overdue.get(job) === ended) this.#overdue.delete(job);
    });
    this.#overdue.set(job, ended);
    const timeout = new DOMException(`timeout after ${this.#timeoutMs} ms`, "TimeoutError");
    lock.abort(timeout);
    throw timeout;
  }

  async #endsInTime(running: Promise<unknown>): Promise<boolean> {
    return await within(this.#platform.timers, this.#timeoutMs, running.then(() => true)) !== null;
  }
}
