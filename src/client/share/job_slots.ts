/**
 * Runs a worker's jobs, at most `parallel` at once and none beside itself. A record that cannot start goes back to its
 * broker unused, so that another worker can take it. If the broker would count that as a delivery, the record waits here.
 */

import { assert } from "../../core/assert.ts";
import { Deque } from "../../core/collections/deque.ts";
import { messageOf } from "../../core/errors.ts";
import type { Platform } from "../../platform/platform.ts";
import { Retries } from "../../platform/time/retries.ts";
import type { Outcome } from "./deliveries.ts";
import type { Lock } from "./locks.ts";
import type { ShareSession } from "./session.ts";

/** The result of a job that could not begin, because something that all jobs need is down or busy. */
export interface Deferral {
  readonly type: "defer";
  /** How long the worker starts no job; a growing back-off by default. */
  readonly pauseMs?: number | undefined;
}

interface Job {
  readonly session: Pick<ShareSession, "settle" | "takesBackUnused">;
  readonly lock: Lock;
}

interface SlotOptions {
  readonly parallel: number;
  run(lock: Lock): Promise<Outcome | Deferral>;
  /** Called when `run` fails. The record is then released. */
  onFailure(error: unknown): void;
  onEnded(): void;
}

/** The longest pause before jitter, unless a deferral asks for a longer one. */
export const MAX_PAUSE_MS = 5_000;
const PAUSES = { backoffMs: 100, maxBackoffMs: MAX_PAUSE_MS };
const TURN_MS = 1_000;

export class JobSlots {
  readonly #platform: Pick<Platform, "clock">;
  readonly #options: SlotOptions;
  readonly #pauses: Retries;
  /** By record: its running job, and a later delivery of the record that gets the slot when that job has ended. */
  readonly #running = new Map<string, { readonly lock: Lock; next: Job | null }>();
  readonly #waiting = new Deque<Job>();
  /** The records that were deferred lately. */
  readonly #deferred = new Set<string>();
  #isStopping = false;

  constructor(platform: Pick<Platform, "clock" | "timers" | "random">, options: SlotOptions) {
    this.#platform = platform;
    this.#options = options;
    this.#pauses = new Retries(platform, PAUSES);
  }

  get isIdle(): boolean {
    return this.#running.size + this.#waiting.size === 0;
  }

  /** The time at which a pause ends, on the monotonic clock; Infinity without a pause. */
  get pauseEndMs(): number {
    const { notBeforeMs } = this.#pauses;
    return notBeforeMs > this.#platform.clock.monotonicMs() ? notBeforeMs : Infinity;
  }

  /** How many more records could start now. */
  get free(): number {
    return this.pauseEndMs < Infinity ? 0 : this.#options.parallel - this.#running.size - this.#waiting.size;
  }

  /** Takes an acquired record. Call {@link start} afterwards. */
  add(job: Job): void {
    this.#waiting.pushLast(job);
  }

  /** From now on, no record waits for the end of a pause. */
  stop(): void {
    this.#isStopping = true;
  }

  /** Starts the waiting jobs that can start, and gives back the others. */
  start(): void {
    const isPaused = this.#waiting.size > 0 && this.pauseEndMs < Infinity;
    for (let left = this.#waiting.size; left > 0; left--) {
      const job = this.#waiting.takeFirst()!;
      const { session, lock } = job;
      const key = `${lock.place.key}@${lock.delivery.offset}`;
      const earlier = this.#running.get(key);
      if (!lock.isHeld()) continue;
      if (earlier !== undefined) {
        for (const old of [earlier.lock, earlier.next?.lock]) {
          old?.lose("the broker has delivered the record again");
        }
        earlier.next = job;
      } else if (!isPaused && this.#running.size < this.#options.parallel) void this.#run(key, job);
      else if (session.takesBackUnused || (isPaused && this.#isStopping)) {
        session.settle(lock, { type: "unused" });
      } else this.#waiting.pushLast(job);
    }
  }

  async #run(key: string, job: Job): Promise<void> {
    const slot = { lock: job.lock, next: null as Job | null };
    this.#running.set(key, slot);
    assert(this.#running.size <= this.#options.parallel, "a worker runs no more jobs than it has slots");
    let outcome: Outcome | Deferral;
    try {
      outcome = await this.#options.run(job.lock);
    } catch (error) {
      this.#options.onFailure(error);
      outcome = { type: "release", reason: messageOf(error) };
    }
    this.#running.delete(key);
    if (outcome.type === "defer") {
      this.#pause(outcome);
      this.#putOff(key, job);
    } else {
      this.#pauses.reset();
      job.session.settle(job.lock, outcome);
    }
    if (slot.next !== null) this.#waiting.pushFirst(slot.next);
    this.start();
    this.#options.onEnded();
  }

  /**
   * A record that is deferred twice may be the only one that cannot run. It then waits beyond the pause, so that the
   * records behind it get their turn.
   */
  #putOff(key: string, job: Job): void {
    const { session, lock } = job;
    if (!this.#deferred.has(key) || !session.takesBackUnused) this.#waiting.pushFirst(job);
    else {
      const pauseMs = this.#pauses.notBeforeMs - this.#platform.clock.monotonicMs();
      session.settle(lock, { type: "unused", retryAfterMs: Math.ceil(pauseMs + TURN_MS) });
    }
    if (this.#deferred.size >= 2 * this.#options.parallel) this.#deferred.clear();
    this.#deferred.add(key);
  }

  #pause({ pauseMs = 0 }: Deferral): void {
    const pauses = this.#pauses;
    if (this.pauseEndMs === Infinity) pauses.postpone();
    pauses.notBeforeMs = Math.max(pauses.notBeforeMs, this.#platform.clock.monotonicMs() + pauseMs);
  }
}
