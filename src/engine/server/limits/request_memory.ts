/**
 * Limits the memory for large requests that are being received (`queued.max.request.bytes`).
 *
 * - At the limit, new requests wait in a queue, and their sockets are not read. Smaller requests are admitted sooner.
 *   The limit is soft: a request of any size is admitted while its size class has room for its user.
 * - While requests are waiting, a client that stalls in the middle of a request is disconnected.
 * - Some memory is reserved for requests of up to about 1 MiB, so that very large requests cannot block them.
 */

import { FairSlots } from "../../../common/core/work/fair_slots.ts";
import type { Clock, Timer, Timers } from "../../../common/platform/platform.ts";

/**
 * Requests up to this size, in bytes, do not count toward the memory limit. They fit into the buffer that every
 * connection has.
 */
export const FREE_REQUEST_BYTES = 64 * 1024;
/**
 * The size limit for an "ordinary" request: one batch of the default `max.message.bytes`, plus the rest of the request.
 */
const ORDINARY_BYTES = 1024 * 1024 + 64 * 1024;
/** The fraction of the request memory that is reserved for requests of ordinary size. */
const ORDINARY_SHARE = 0.25;
/** How long a client may stall in the middle of a request while other requests wait for memory, in milliseconds. */
const STALL_TIMEOUT_MS = 3_000;
const CHECK_INTERVAL_MS = 1_000;
/**
 * Lets small requests overtake large requests in the queue for memory. A request is queued as if it had arrived `size /
 * BYTES_PER_MS` milliseconds later.
 */
const BYTES_PER_MS = 10 * 1024;

/** The connection on which a request is being received. */
export interface Sender {
  readonly holder: string;
  /**
   * The time of the connection's last activity, in monotonic milliseconds. It is used to detect stalled clients.
   *
   * While the server itself pauses reading, the value is Infinity, so that the client does not count as stalled. The
   * value is reset when reading resumes.
   */
  readonly lastActiveMs: number;
  /** Closes this stalled connection, so that waiting requests can use its memory. */
  giveUp(heldBytes: number): void;
}

/** A memory reservation for a request that is being received. */
export interface MemoryClaim {
  readonly bytes: number;
  readonly sender: Sender;
  /** The sender's user at the time of the claim. */
  readonly holder: string;
  /**
   * The sort key in the queue for memory: the arrival time plus a penalty for size, in monotonic milliseconds. The
   * lowest value goes first.
   */
  readonly turnMs: number;
  /** Called when the memory is granted; null afterwards. */
  wake: (() => void) | null;
}

/**
 * The memory budget and the queue for requests of one size class. One class holds requests up to about 1 MiB, and the
 * other holds larger requests. A queued request gets its memory when its class has room for its user.
 */
class SizeClass {
  readonly granted = new Set<MemoryClaim>();
  readonly waiting = new Set<MemoryClaim>();
  readonly #bytes: FairSlots;

  constructor(maxBytes: number) {
    this.#bytes = new FairSlots(() => maxBytes);
  }

  add(claim: MemoryClaim): void {
    this.waiting.add(claim);
    this.#admit();
  }

  remove(claim: MemoryClaim): void {
    this.waiting.delete(claim);
    if (this.granted.delete(claim)) this.#bytes.release(claim.holder, claim.bytes);
    this.#admit();
  }

  #admit(): void {
    for (let claim = this.#next(); claim !== undefined; claim = this.#next()) {
      this.waiting.delete(claim);
      this.granted.add(claim);
      this.#bytes.take(claim.holder, claim.bytes);
      const { wake } = claim;
      claim.wake = null;
      wake?.();
    }
  }

  /** Returns the claim to grant now, if there is one. */
  #next(): MemoryClaim | undefined {
    let first: MemoryClaim | undefined;
    for (const claim of this.waiting) {
      const isEarlier = first === undefined || claim.turnMs < first.turnMs;
      if (isEarlier && this.#bytes.admits(claim.holder)) first = claim;
    }
    return first;
  }
}

export class RequestMemory {
  readonly #parts: { readonly clock: Clock; readonly timers: Timers };
  readonly #ordinary: SizeClass;
  readonly #large: SizeClass;
  #timer: Timer | null = null;

  /** If `maxBytes` is 0 or less, there is no limit, as in Kafka. */
  constructor(maxBytes: number, parts: { readonly clock: Clock; readonly timers: Timers }) {
    const limit = maxBytes <= 0 ? Infinity : maxBytes;
    this.#parts = parts;
    this.#ordinary = new SizeClass(limit * ORDINARY_SHARE);
    this.#large = new SizeClass(limit * (1 - ORDINARY_SHARE));
  }

  /** Requests memory. `wake` is called when it is granted, which may be at once. */
  claim(bytes: number, sender: Sender, wake: () => void): MemoryClaim {
    const turnMs = this.#parts.clock.monotonicMs() + bytes / BYTES_PER_MS;
    const claim: MemoryClaim = { bytes, sender, holder: sender.holder, turnMs, wake };
    this.#classOf(claim).add(claim);
    if (claim.wake !== null) this.#watch();
    return claim;
  }

  /** Releases the memory of a request that is done, or whose connection has closed. */
  release(claim: MemoryClaim): void {
    this.#classOf(claim).remove(claim);
  }

  close(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }

  #classOf({ bytes }: MemoryClaim): SizeClass {
    return bytes <= ORDINARY_BYTES ? this.#ordinary : this.#large;
  }

  #watch(): void {
    const { clock, timers } = this.#parts;
    const dueMs = clock.monotonicMs() + CHECK_INTERVAL_MS;
    this.#timer ??= timers.after(CHECK_INTERVAL_MS, () => {
      this.#timer = null;
      const nowMs = clock.monotonicMs();
      // Skips the check for stalled clients if the timer fired late. The event loop was then blocked, so clients may
      // have sent data that has not been read yet.
      if (nowMs - dueMs < CHECK_INTERVAL_MS) this.#dropStalled(nowMs - STALL_TIMEOUT_MS);
      if (this.#ordinary.waiting.size + this.#large.waiting.size > 0) this.#watch();
    });
  }

  /**
   * Closes stalled connections if other requests are waiting for their memory. A connection is stalled if it has sent
   * nothing since `sinceMs`.
   */
  #dropStalled(sinceMs: number): void {
    for (const one of [this.#ordinary, this.#large]) {
      if (one.waiting.size === 0) continue;
      for (const { sender, bytes } of [...one.granted]) {
        if (sender.lastActiveMs < sinceMs) sender.giveUp(bytes);
      }
    }
  }
}
