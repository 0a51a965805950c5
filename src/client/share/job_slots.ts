/**
 * Runs a worker's jobs, at most `parallel` at once, and within its rate limit. A job is the handler call for one record
 * of a share group. If a record is delivered again while its job runs, the new delivery waits for that job to end. A
 * record that cannot start goes back to its broker unused, so that another worker can take it. If the broker would
 * count that as a delivery, as Kafka does, the record waits here until the worker stops.
 */

import { assert } from "../../common/core/assert.ts";
import { Deque } from "../../common/core/collections/deque.ts";
import { messageOf } from "../../common/core/errors.ts";
import type { Platform } from "../../common/platform/platform.ts";
import { Retries } from "../../common/platform/time/retries.ts";
import type { Outcome } from "./deliveries.ts";
import type { Lock } from "./locks.ts";
import { type Rate, RateLimit } from "./rate_limit.ts";

/** The result of a job that could not begin, because something that all jobs need is down or busy. */
export interface Deferral {
  readonly type: "defer";
  /** The minimum time for which the worker starts no job. A growing back-off applies in any case. */
  readonly pauseMs?: number | undefined;
}

interface SlotOptions {
  readonly parallel: number;
  readonly rate: Rate | undefined;
  /** Must not throw, but may reject. */
  run(lock: Lock): Promise<Outcome | Deferral>;
  /** Called when `run` rejects. The record is then released. */
  onFailure(error: unknown): void;
  onEnded(): void;
}

/** A running job, and a later delivery of its record that gets the slot when the job has ended. */
interface Slot {
  readonly lock: Lock;
  next: Lock | null;
}

/** The longest pause before jitter, unless a deferral asks for a longer one. */
export const MAX_PAUSE_MS = 5_000;
const PAUSES = { backoffMs: 100, maxBackoffMs: MAX_PAUSE_MS };
/** How long a repeatedly deferred record stays unavailable after the worker's pause has ended. */
const TURN_MS = 1_000;

export class JobSlots {
  /** While it is set, no job starts. */
  isPaused = false;
  /** How many jobs have run to their end. */
  ended = 0;
  readonly #platform: Pick<Platform, "clock">;
  readonly #options: SlotOptions;
  readonly #pauses: Retries;
  readonly #limit: RateLimit | null;
  /** By partition and offset. One text for both would be built and hashed for each job. */
  readonly #running = new Map<string, Map<number, Slot>>();
  #runningCount = 0;
  readonly #waiting = new Deque<Lock>();
  /** The records that were deferred lately. */
  readonly #deferred = new Set<string>();
  #isStopping = false;

  constructor(platform: Pick<Platform, "clock" | "timers" | "random">, options: SlotOptions) {
    this.#platform = platform;
    this.#options = options;
    this.#pauses = new Retries(platform, PAUSES);
    this.#limit = options.rate ? new RateLimit(options.rate) : null;
  }

  get isIdle(): boolean {
    return this.#runningCount + this.#waiting.size === 0;
  }

  /** When more records may start without the end of a job, on the monotonic clock; Infinity for never. */
  get wakeMs(): number {
    const isLimited = this.#startsAllowedByRate < this.#options.parallel - this.#runningCount;
    return Math.min(this.#deferredUntilMs, isLimited ? this.#limit!.nextMs : Infinity);
  }

  /** How many more records could start now. */
  get free(): number {
    return this.isPaused || this.#deferredUntilMs < Infinity ? 0 : this.#startsAllowed - this.#waiting.size;
  }

  /** Whether the application has paused the worker, or the rate limit is used up. */
  get isResting(): boolean {
    return this.isPaused || this.#startsAllowedByRate === 0;
  }

  get #deferredUntilMs(): number {
    const { notBeforeMs } = this.#pauses;
    return notBeforeMs > 0 && notBeforeMs > this.#platform.clock.monotonicMs() ? notBeforeMs : Infinity;
  }

  get #startsAllowedByRate(): number {
    return this.#limit?.room(this.#platform.clock.monotonicMs()) ?? Infinity;
  }

  get #startsAllowed(): number {
    return Math.min(this.#options.parallel - this.#runningCount, this.#startsAllowedByRate);
  }

  /** Takes an acquired record. Call {@link start} afterwards. */
  add(lock: Lock): void {
    this.#waiting.pushLast(lock);
  }

  /** From now on, no job starts, and all waiting records are released. */
  stop(): void {
    this.#isStopping = true;
  }

  /** Aborts the running jobs, releases their records, and frees their slots. Returns the number of jobs. */
  abandon(reason: Error): number {
    const slots = [...this.#running.values()].flatMap((ofPartition) => [...ofPartition.values()]);
    for (const slot of slots) {
      this.#end(slot, { type: "release", reason: reason.message });
      slot.lock.abort(reason);
    }
    return slots.length;
  }

  /** Starts the waiting jobs that can start, and releases or keeps the others as the file header describes. */
  start(): void {
    const isDeferred = this.#waiting.size > 0 && this.#deferredUntilMs < Infinity;
    for (let left = this.#waiting.size; left > 0; left--) {
      const lock = this.#waiting.takeFirst()!;
      const earlier = this.#running.get(lock.place.key)?.get(lock.delivery.offset);
      if (!lock.isHeld()) continue;
      if (earlier !== undefined) {
        for (const old of [earlier.lock, earlier.next]) {
          old?.lose("the broker has delivered the record again");
        }
        earlier.next = lock;
      } else if (!this.#isStopping && !isDeferred && !this.isPaused && this.#startsAllowed > 0) {
        this.#run(lock);
      } else if (this.#isStopping || lock.locks.takesBackUnused) lock.settle({ type: "unused" });
      else this.#waiting.pushLast(lock);
    }
  }

  #run(lock: Lock): void {
    const slot: Slot = { lock, next: null };
    let slots = this.#running.get(lock.place.key);
    if (slots === undefined) this.#running.set(lock.place.key, slots = new Map());
    slots.set(lock.delivery.offset, slot);
    this.#runningCount++;
    this.#limit?.onStart(this.#platform.clock.monotonicMs());
    assert(this.#runningCount <= this.#options.parallel, "a worker runs no more jobs than it has slots");
    // An async function would make two promises for each job.
    void this.#options.run(lock).then((outcome) => this.#end(slot, outcome), (error) => {
      this.#options.onFailure(error);
      this.#end(slot, { type: "release", reason: messageOf(error) });
    });
  }

  #end(slot: Slot, outcome: Outcome | Deferral): void {
    const { lock } = slot;
    // An abandoned job has lost its slot, and no job starts after that.
    if (!this.#running.get(lock.place.key)!.delete(lock.delivery.offset)) return lock.onResult?.(false);
    this.#runningCount--;
    if (outcome.type === "defer") {
      this.#pause(outcome);
      this.#putOff(lock);
    } else {
      this.#pauses.reset();
      this.ended++;
      lock.settle(outcome);
    }
    if (slot.next !== null) this.#waiting.pushFirst(slot.next);
    if (this.#waiting.size > 0) this.start();
    this.#options.onEnded();
  }

  /**
   * A record that is deferred twice may be the only one that cannot run. It then waits beyond the pause, so that the
   * records behind it get their turn.
   */
  #putOff(lock: Lock): void {
    const key = `${lock.place.key}@${lock.delivery.offset}`;
    if (!this.#deferred.has(key) || !lock.locks.takesBackUnused) this.#waiting.pushFirst(lock);
    else {
      const pauseMs = this.#pauses.notBeforeMs - this.#platform.clock.monotonicMs();
      lock.settle({ type: "unused", retryAfterMs: Math.ceil(pauseMs + TURN_MS) });
    }
    if (this.#deferred.size >= 2 * this.#options.parallel) this.#deferred.clear();
    this.#deferred.add(key);
  }

  #pause({ pauseMs = 0 }: Deferral): void {
    const pauses = this.#pauses;
    if (this.#deferredUntilMs === Infinity) pauses.postpone();
    pauses.notBeforeMs = Math.max(pauses.notBeforeMs, this.#platform.clock.monotonicMs() + pauseMs);
  }
}
