/**
 * Virtual time. One queue of events, ordered by time and then by the order of scheduling, drives timers, the network
 * and the disks. Between two events all promises that can settle do so: the scheduler waits for a turn of the real
 * event loop, before which every engine runs its microtasks.
 */

import { assert } from "../../src/common/core/assert.ts";
import { Heap } from "../../src/common/core/collections/heap.ts";
import type { Life } from "./life.ts";
import type { Transcript } from "./transcript.ts";

/** The services that a simulation needs from the real runtime. */
export interface Host {
  /** Resolves in a later turn of the real event loop, when all microtasks are done. */
  turn(): Promise<void>;
  /** Sets `handler` as the only one for uncaught errors. */
  onUncaught(handler: (error: unknown) => void): void;
}

/** Something that will happen. */
export interface ScheduledEvent {
  cancel(): void;
}

class Event implements ScheduledEvent {
  atUs: number;
  readonly sequence: number;
  readonly kind: string;
  readonly life: Life | null;
  task: (() => void) | null;

  constructor(atUs: number, sequence: number, kind: string, life: Life | null, task: () => void) {
    this.atUs = atUs;
    this.sequence = sequence;
    this.kind = kind;
    this.life = life;
    this.task = task;
  }

  cancel(): void {
    this.task = null;
  }
}

const MIN_PURGE_SIZE = 512;

export class Scheduler {
  readonly transcript: Transcript;
  /** Called with any error that an event throws. */
  onError: (error: unknown, life: Life | null) => void = (error) => {
    throw error;
  };
  /** How many events have run. */
  events = 0;
  readonly #host: Host;
  readonly #queue = new Heap<Event>((a, b) =>
    a.atUs < b.atUs || (a.atUs === b.atUs && a.sequence < b.sequence)
  );
  #nowUs = 0;
  #sequence = 0;
  #running = false;
  /** The size at which the queue is next cleared of cancelled events. */
  #purgeSize = MIN_PURGE_SIZE;

  constructor(host: Host, transcript: Transcript) {
    this.#host = host;
    this.transcript = transcript;
  }

  /** Virtual microseconds since the simulation began. */
  get nowUs(): number {
    return this.#nowUs;
  }

  /**
   * Runs `task` after `delayUs` microseconds, an integer; never during this call. The event of a process is dropped
   * when the process has ended, and delayed while it is paused.
   */
  after(delayUs: number, kind: string, life: Life | null, task: () => void): ScheduledEvent {
    assert(
      Number.isSafeInteger(delayUs) && delayUs >= 0,
      () => `a delay is whole microseconds, got ${delayUs}`,
    );
    const event = new Event(this.#nowUs + delayUs, this.#sequence++, kind, life, task);
    this.#queue.push(event);
    if (this.#queue.size >= this.#purgeSize) this.#purge();
    return event;
  }

  /** Most timeouts are cancelled long before they are due, and would slow every operation on the queue. */
  #purge(): void {
    const pending = [...this.#queue.values()].filter(({ task }) => task !== null);
    this.#queue.clear();
    for (const event of pending) this.#queue.push(event);
    this.#purgeSize = MIN_PURGE_SIZE + 2 * pending.length;
  }

  /** Resolves when a paused process continues; null when it is running. */
  whenRunning(life: Life): Promise<void> | null {
    const us = life.pausedUntilUs - this.#nowUs;
    return us <= 0 ? null : new Promise((resolve) => void this.after(us, "go on", life, resolve));
  }

  /** The pending events of a process: its timers, and its disk and network operations. */
  pendingOf(life: Life): { readonly kind: string; readonly inUs: number }[] {
    const found: { kind: string; inUs: number }[] = [];
    for (const { life: its, task, kind, atUs } of this.#queue.values()) {
      if (its === life && task !== null) found.push({ kind, inUs: atUs - this.#nowUs });
    }
    return found;
  }

  /** Notes something in the transcript at the present time. */
  note(...parts: (string | number)[]): void {
    this.transcript.add(this.#nowUs, ...parts);
  }

  /** Runs events until `isDone`, until there are none up to `untilUs`, or there are none at all. */
  async run(untilUs: number, isDone: () => boolean = () => false): Promise<void> {
    assert(!this.#running, "a scheduler runs once at a time");
    this.#running = true;
    try {
      await this.#host.turn();
      while (!isDone()) {
        const event = this.#next(untilUs);
        if (event === null) break;
        this.#nowUs = event.atUs;
        this.#perform(event);
        await this.#host.turn();
      }
      if (!isDone() && this.#nowUs < untilUs && untilUs !== Infinity) this.#nowUs = untilUs;
    } finally {
      this.#running = false;
    }
  }

  #next(untilUs: number): Event | null {
    while (true) {
      const event = this.#queue.peek();
      if (event === undefined || event.atUs > untilUs) return null;
      this.#queue.pop();
      if (event.task === null || event.life?.alive === false) continue;
      const pausedUntilUs = event.life?.pausedUntilUs ?? 0;
      if (pausedUntilUs <= event.atUs) return event;
      event.atUs = pausedUntilUs;
      this.#queue.push(event);
    }
  }

  #perform(event: Event): void {
    const task = event.task!;
    event.task = null;
    this.events++;
    this.transcript.add(event.atUs, event.life?.name ?? "world", event.kind, event.sequence);
    try {
      task();
    } catch (error) {
      this.onError(error, event.life);
    }
  }
}
