/**
 * The client's view of the acquisition locks in one share session (KIP-932), and the acknowledgements that wait to be
 * sent. When a lock is lost, its job's abort signal fires.
 *
 * There are no timers or requests here. `ShareSession` renews the locks. Expiry is detected when a lock is checked, or
 * when the worker calls `expire`.
 */

import type { ClusterOptions } from "../cluster.ts";
import { keyOf } from "../group/topic_partitions.ts";
import type { Acknowledgement, Delivery, Outcome, SharePlace } from "./deliveries.ts";

/** A lock is renewed after this fraction of its duration. */
const RENEWED_AFTER = 1 / 3;

/**
 * The time for which a broker has locked records. It counts from the request, because the response may be read much
 * later, as by a process that was paused.
 */
interface Grant {
  readonly askedMs: number;
  readonly lockMs: number;
}

/** The lock on a record. Times are on the monotonic clock. */
export class Lock {
  readonly place: SharePlace;
  readonly delivery: Delivery;
  expiresMs = 0;
  /**
   * The time at which the lock must be renewed; Infinity after a renewal has failed, or until a leader confirms the
   * lock.
   */
  renewalMs = 0;
  /** Changes when the lock goes to a new leader. */
  locks: Locks;
  /** The listener for the acknowledgement of the job's outcome. */
  onResult: Acknowledgement["onResult"];
  /** Created lazily, because most jobs never read their signal. */
  #controller: AbortController | null = null;

  constructor(locks: Locks, place: SharePlace, delivery: Delivery) {
    this.locks = locks;
    this.place = place;
    this.delivery = delivery;
  }

  /** Aborts when the job should end, because another worker may get its record. */
  get signal(): AbortSignal {
    this.isHeld();
    return (this.#controller ??= new AbortController()).signal;
  }

  /** Whether the lock is still held. If it has expired, this call drops all expired locks and aborts their jobs. */
  isHeld(): boolean {
    return this.locks.holds(this);
  }

  /**
   * Queues the outcome of the record for the next request. If the lock is lost, the outcome is dropped and `onResult`
   * gets false.
   */
  settle(outcome: Outcome): void {
    const { place, delivery: { offset }, locks, onResult } = this;
    // The broker would reject the acknowledgement of a lost lock, and with it all others for the partition.
    if (!locks.end(this)) return onResult?.(false);
    const { type, reason, retryAfterMs }: Omit<Acknowledgement, "place" | `${string}Offset`> = outcome;
    locks.settled.push({
      place,
      firstOffset: offset,
      lastOffset: offset,
      type,
      reason,
      retryAfterMs,
      onResult,
    });
  }

  /** Aborts the job's signal, but keeps the lock. */
  abort(reason: Error): void {
    (this.#controller ??= new AbortController()).abort(reason);
  }

  lose(why: string): void {
    this.locks.lose([this], why);
  }
}

export class Locks {
  /** Whether a request to the broker is in flight, behind which a renewal must wait. */
  isAsking = false;
  /** Whether the broker takes a record back without counting its delivery. Sluice does, and Kafka does not. */
  takesBackUnused = false;
  /** The acknowledgements for the next request. */
  readonly settled: Acknowledgement[] = [];
  readonly #platform: Pick<ClusterOptions, "clock" | "logger">;
  readonly #held = new Set<Lock>();

  constructor(platform: Pick<ClusterOptions, "clock" | "logger">) {
    this.#platform = platform;
  }

  get all(): Lock[] {
    return [...this.#held];
  }

  get size(): number {
    return this.#held.size;
  }

  /** When the next lock must be renewed, and when the next one expires. */
  get next(): { readonly renewalMs: number; readonly expiresMs: number } {
    const next = { renewalMs: Infinity, expiresMs: Infinity };
    for (const { renewalMs, expiresMs } of this.#held) {
      next.renewalMs = Math.min(next.renewalMs, renewalMs);
      next.expiresMs = Math.min(next.expiresMs, expiresMs);
    }
    return next;
  }

  add(place: SharePlace, delivery: Delivery, grant: Grant): Lock {
    const lock = new Lock(this, place, delivery);
    this.#held.add(lock);
    this.extend(lock, grant);
    return lock;
  }

  of({ key }: SharePlace): Lock[] {
    return this.all.filter(({ place }) => place.key === key);
  }

  /** Takes a lock from the locks at another broker. */
  adopt(lock: Lock): void {
    lock.locks.#held.delete(lock);
    lock.locks = this;
    this.#held.add(lock);
  }

  extend(lock: Lock, { askedMs, lockMs }: Grant): void {
    lock.expiresMs = askedMs + lockMs;
    lock.renewalMs = askedMs + lockMs * RENEWED_AFTER;
  }

  holds(lock: Lock): boolean {
    if (lock.expiresMs <= this.#platform.clock.monotonicMs() && this.#held.has(lock)) this.expire();
    return this.#held.has(lock);
  }

  /** Ends a lock whose job has ended. Returns whether it was still held. */
  end(lock: Lock): boolean {
    return this.holds(lock) && this.#held.delete(lock);
  }

  /** Loses the locks that have expired. */
  expire(): void {
    const nowMs = this.#platform.clock.monotonicMs();
    const expired = this.all.filter(({ expiresMs }) => expiresMs <= nowMs);
    this.lose(expired.filter(({ renewalMs }) => renewalMs === Infinity), "the broker refused to renew it");
    const blocked = "it expired, because the event loop was blocked or the process was paused";
    this.lose(expired, this.isAsking ? `${blocked}, or the broker did not respond` : blocked);
  }

  /** Gives up locks, aborts their jobs, and warns once. */
  lose(locks: readonly Lock[], why: string): void {
    const lost = locks.filter((lock) => this.#held.delete(lock));
    if (lost.length === 0) return;
    const { delivery } = lost[0]!;
    const others = lost.length > 1 ? ` and ${lost.length - 1} more` : "";
    this.#platform.logger.warn("lost the lock on a record, which may be delivered again", {
      reason: `${keyOf(delivery)} at offset ${delivery.offset}${others}: ${why}`,
    });
    for (const lock of lost) lock.abort(new DOMException(`lost the lock on the job: ${why}`, "AbortError"));
  }
}
