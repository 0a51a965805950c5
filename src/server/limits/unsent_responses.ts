/**
 * Limits the memory of responses that clients have not read yet (`queued.max.response.bytes`). This protects the server
 * from hundreds of slow readers. The last remaining response is never dropped, however large it is. There are three
 * stages:
 * - As memory use approaches the limit, `responseBytes` shrinks, and fetch handlers return fewer records.
 * - Above the limit, a connection is closed if its response has been unsent for several seconds.
 * - Above twice the limit, the connections with the oldest unsent responses are closed immediately.
 */

import type { Clock, Timer, Timers } from "../../platform/platform.ts";

/**
 * How long a response may stay unsent while the memory limit is exceeded, in milliseconds. Its connection is then
 * closed.
 */
const STALL_TIMEOUT_MS = 5_000;
const CHECK_INTERVAL_MS = 1_000;
/** Each response may use this fraction of the remaining memory. */
const SHARE_OF_ROOM = 1 / 16;
/** The size limit of a response never drops below this many bytes, even if little memory is left. */
const MIN_RESPONSE_BYTES = 64 * 1024;

/** A response that a client has not read completely. */
export interface UnsentResponse {
  readonly bytes: number;
  readonly sinceMs: number;
  /** Closes the connection. */
  giveUp(): void;
}

export class UnsentResponses {
  readonly #maxBytes: number;
  readonly #parts: { readonly clock: Clock; readonly timers: Timers };
  /** The unsent responses, oldest first. */
  readonly #responses = new Set<UnsentResponse>();
  #bytes = 0;
  #timer: Timer | null = null;

  constructor(maxBytes: number, parts: { readonly clock: Clock; readonly timers: Timers }) {
    this.#maxBytes = maxBytes;
    this.#parts = parts;
  }

  /** The preferred maximum size of the next response. */
  get responseBytes(): number {
    return Math.max(MIN_RESPONSE_BYTES, (this.#maxBytes - this.#bytes) * SHARE_OF_ROOM);
  }

  /** Adds a response and returns it. It counts toward the limit until it is removed. */
  add(response: UnsentResponse): UnsentResponse {
    this.#responses.add(response);
    this.#bytes += response.bytes;
    if (this.#bytes > this.#maxBytes) {
      this.#dropWhile(() => this.#bytes > 2 * this.#maxBytes);
      this.#watch();
    }
    return response;
  }

  /** Called when the client has read the response, or its connection has closed. */
  remove(response: UnsentResponse): void {
    if (this.#responses.delete(response)) this.#bytes -= response.bytes;
  }

  close(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }

  #watch(): void {
    this.#timer ??= this.#parts.timers.after(CHECK_INTERVAL_MS, () => {
      this.#timer = null;
      const oldest = this.#parts.clock.monotonicMs() - STALL_TIMEOUT_MS;
      this.#dropWhile(({ sinceMs }) => this.#bytes > this.#maxBytes && sinceMs <= oldest);
      if (this.#bytes > this.#maxBytes) this.#watch();
    });
  }

  #dropWhile(isDropped: (response: UnsentResponse) => boolean): void {
    for (const response of this.#responses) {
      if (this.#responses.size === 1 || !isDropped(response)) return;
      this.remove(response);
      response.giveUp();
    }
  }
}
