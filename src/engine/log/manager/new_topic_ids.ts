/**
 * Writes the topic ids of new logs to disk.
 *
 * Thousands of logs may be created together. Each write of an id needs a sync, which blocks the creation of files. So
 * the ids are written only after all these logs exist. They are written a few at a time, so that the event loop can
 * also serve the network.
 */

import type { Timers } from "../../../common/platform/platform.ts";
import type { PartitionLog } from "../partition_log.ts";
import type { LogScheduler } from "./scheduler.ts";

const SAVED_AT_ONCE = 8;

export class NewTopicIds {
  readonly #timers: Pick<Timers, "yield">;
  readonly #scheduler: LogScheduler;
  #waiting: PartitionLog[] = [];
  #isSaving = false;

  constructor(timers: Pick<Timers, "yield">, scheduler: LogScheduler) {
    this.#timers = timers;
    this.#scheduler = scheduler;
  }

  /**
   * Saves the id that a log was created with, in the background. A temporary error such as a full disk is retried; any
   * other disk error takes the log offline.
   */
  save(log: PartitionLog): void {
    this.#waiting.push(log);
    if (!this.#isSaving) this.#scheduler.inBackground(this.#saveAll());
  }

  async #saveAll(): Promise<void> {
    this.#isSaving = true;
    for (let created = 0; created < this.#waiting.length;) {
      created = this.#waiting.length;
      await this.#timers.yield();
    }
    while (this.#waiting.length > 0) {
      await Promise.all(this.#waiting.splice(0, SAVED_AT_ONCE).map((log) => this.#saveOne(log)));
    }
    this.#isSaving = false;
  }

  #saveOne(log: PartitionLog): Promise<void> {
    return this.#scheduler.forLog(log, async () => await log.ensureTopicIdSaved());
  }
}
