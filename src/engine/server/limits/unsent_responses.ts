/**
 * Limits the memory of responses that clients have not read yet (`queued.max.response.bytes`). This protects the server
 * from hundreds of slow readers. The last remaining response is never dropped, however large it is. A user who
 * holds less than an equal share is not held back by the others. A fetch reserves its memory before it
 * reads records, because many reads can be in progress and a connection can have several responses. There are three
 * stages:
 * - As memory use approaches the limit, `responseBytes` shrinks, and fetch handlers return fewer records.
 * - Above the limit, a fetch whose first batch exceeds `responseBytes` waits for memory.
 * - Above the limit, a connection is also closed if its client has read nothing for several seconds.
 */

import { FairSlots } from "../../../common/core/work/fair_slots.ts";
import type { Clock, Timer, Timers } from "../../../common/platform/platform.ts";

/** How long a client may read nothing while the memory limit is exceeded, in milliseconds. */
const STALL_TIMEOUT_MS = 10_000;
const CHECK_INTERVAL_MS = 1_000;
/** Each response may use this fraction of the remaining memory. */
const SHARE_OF_ROOM = 1 / 16;
/** The size limit of a response never drops below this many bytes, even if little memory is left. */
const MIN_RESPONSE_BYTES = 64 * 1024;

/** A response that a client has not read completely. */
export interface UnsentResponse {
  readonly bytes: number;
  readonly holder: string;
  /** When the client last read a part of the response, or when it was queued. */
  sinceMs: number;
  /** Closes the connection. */
  giveUp(): void;
}

/** The memory that one response takes before it is encoded. */
export class Reservation {
  readonly #budget: UnsentResponses;
  readonly #holder: string;
  readonly #ofConnection: Set<Reservation>;
  #bytes = 0;

  constructor(budget: UnsentResponses, holder: string, ofConnection: Set<Reservation>) {
    this.#budget = budget;
    this.#holder = holder;
    this.#ofConnection = ofConnection;
  }

  resize(bytes: number): void {
    const change = bytes - this.#bytes;
    if (change === 0) return;
    this.#bytes = bytes;
    if (bytes === 0) this.#ofConnection.delete(this);
    else this.#ofConnection.add(this);
    this.#budget.adjust(this.#holder, change);
  }
}

/** The part of a request's context that holds its reservation. The response queue releases it. */
export interface Reserving {
  reservation?: Reservation;
}

interface RoomUser {
  readonly holder: string;
  readonly closed?: boolean;
}

/**
 * The memory limit as one connection sees it. Every fetch reads it, and the getters of an object literal would give each
 * connection its own hidden class.
 */
export class ResponseRoom {
  readonly #budget: UnsentResponses;
  readonly #user: RoomUser;
  readonly #reservations = new Set<Reservation>();

  constructor(user: RoomUser, budget: UnsentResponses) {
    this.#user = user;
    this.#budget = budget;
  }

  /** The preferred maximum size of the next response. */
  get responseBytes(): number {
    const freeBytes = this.#budget.freeBytesFor(this.#user);
    return Math.max(MIN_RESPONSE_BYTES, Math.floor(freeBytes * SHARE_OF_ROOM));
  }

  get isFull(): boolean {
    return this.#budget.freeBytesFor(this.#user) < 0;
  }

  /** Calls `wake` when it is the caller's turn to use freed memory. Returns a function that ends the wait. */
  whenFree(wake: () => void): () => void {
    return this.#budget.whenFree(this.#user.holder, wake);
  }

  /** Sets the bytes that the response to `request` counts toward the limit, until it is encoded. Small ones are free. */
  reserve(request: Reserving, bytes: number): void {
    if (this.#user.closed === true || (bytes <= MIN_RESPONSE_BYTES && request.reservation === undefined)) {
      return;
    }
    request.reservation ??= new Reservation(this.#budget, this.#user.holder, this.#reservations);
    request.reservation.resize(bytes);
  }

  /** Releases all reservations, because the connection has closed. */
  close(): void {
    for (const reservation of this.#reservations) reservation.resize(0);
  }
}

export class UnsentResponses {
  readonly #maxBytes: number;
  readonly #bytes: FairSlots;
  readonly #parts: { readonly clock: Clock; readonly timers: Timers };
  /** The unsent responses, oldest first. */
  readonly #responses = new Set<UnsentResponse>();
  /** The requests that wait for memory, oldest first, each with its user. */
  readonly #waiting = new Map<() => void, string>();
  #timer: Timer | null = null;

  constructor(maxBytes: number, parts: { readonly clock: Clock; readonly timers: Timers }) {
    this.#maxBytes = maxBytes;
    this.#bytes = new FairSlots(() => maxBytes);
    this.#parts = parts;
  }

  roomOf(user: RoomUser): ResponseRoom {
    return new ResponseRoom(user, this);
  }

  freeBytesFor(user: RoomUser): number {
    return this.#bytes.taken === 0 ? this.#maxBytes : this.#bytes.roomFor(user.holder);
  }

  /** See {@link ResponseRoom.whenFree}. */
  whenFree(holder: string, wake: () => void): () => void {
    this.#waiting.set(wake, holder);
    return () => void this.#waiting.delete(wake);
  }

  get #isFull(): boolean {
    return this.#bytes.taken > this.#bytes.limit;
  }

  /** Adds a response and returns it. It counts toward the limit until it is removed. */
  add(response: UnsentResponse): UnsentResponse {
    this.#responses.add(response);
    this.adjust(response.holder, response.bytes);
    return response;
  }

  /** Called when the client has read the response, or its connection has closed. */
  remove(response: UnsentResponse): void {
    if (this.#responses.delete(response)) this.adjust(response.holder, -response.bytes);
  }

  /** Counts more or fewer bytes for `holder`. Freed memory goes to the request that has waited longest. */
  adjust(holder: string, changeBytes: number): void {
    this.#bytes.take(holder, changeBytes);
    if (changeBytes > 0 && this.#isFull) this.#watch();
    if (changeBytes > 0 || this.#waiting.size === 0) return;
    for (const [wake, waiter] of this.#waiting) {
      if (this.#bytes.roomFor(waiter) < 0) continue;
      this.#waiting.delete(wake);
      return wake();
    }
  }

  close(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }

  #watch(): void {
    this.#timer ??= this.#parts.timers.after(CHECK_INTERVAL_MS, () => {
      this.#timer = null;
      this.#dropStalled(this.#parts.clock.monotonicMs() - STALL_TIMEOUT_MS);
      if (this.#isFull) this.#watch();
    });
  }

  #dropStalled(beforeMs: number): void {
    const stalled = [...this.#responses].filter(({ sinceMs }) => sinceMs <= beforeMs);
    for (const response of stalled.sort((a, b) => b.bytes - a.bytes)) {
      if (this.#responses.size === 1) return;
      if (this.#bytes.roomFor(response.holder) >= 0) continue;
      this.remove(response);
      response.giveUp();
    }
  }
}
