/**
 * Limits the resources that HTTP requests use. There are two limits:
 * - The number of request bodies that are being received at the same time. This file only holds the count; `BodyReader`
 *   enforces the limit.
 * - The memory (`http.max.queued.bytes`) for large request bodies, and for large responses that clients have not read
 *   yet. Small bodies and responses are never rejected for lack of memory, and users share it by the rule of FairSlots.
 */

import type { BrokerConfig } from "../../common/config/broker_config.ts";
import { FairSlots } from "../../common/core/work/fair_slots.ts";
import { type HttpResponse, type ResponseHead, TextResponse } from "../../common/platform/http_messages.ts";
import type { Clock } from "../../common/platform/platform.ts";
import { LongString } from "../../common/core/text/long_string.ts";
import { chunksOf, type Piece, sizeOf } from "./json.ts";
import { Problem } from "../admin/problem.ts";

/** Bodies and responses up to this size in bytes are not limited. */
export const FREE_BYTES = 65_536;
/** A response is aborted if its client reads nothing for this many milliseconds and other requests need the memory. */
const STALLED_MS = 5_000;

/** The memory reserved for one request body or response. */
interface Reservation {
  readonly user: string;
  bytes: number;
  /** The time at which the transfer last made progress, in monotonic milliseconds. */
  movedMs: number;
  /**
   * Aborts a response that the client does not read. It is null for a request body, because request bodies have their
   * own timeout.
   */
  readonly giveUp: (() => void) | null;
}

/** The memory reservation of an incoming request body. */
export interface BodyMemory {
  /** Increases the reservation by `bytes`. */
  grow(bytes: number): void;
  release(): void;
}

/** The limits of an HTTP server. */
export function limitsOf(config: BrokerConfig) {
  return {
    maxBodyBytes: config.get("http.max.body.bytes"),
    maxHeaderBytes: config.get("http.max.header.bytes"),
    maxRequests: config.get("http.max.requests"),
    maxQueuedBytes: config.get("http.max.queued.bytes"),
  };
}

export class HttpLoad {
  /** The requests whose bodies are arriving. */
  readonly awaitedBodies: FairSlots;
  readonly #clock: Clock;
  readonly #reservations = new Set<Reservation>();
  readonly #bytes: FairSlots;

  constructor(limits: { readonly maxRequests: number; readonly maxQueuedBytes: number }, clock: Clock) {
    this.awaitedBodies = new FairSlots(() => limits.maxRequests);
    this.#bytes = new FairSlots(() => limits.maxQueuedBytes);
    this.#clock = clock;
  }

  /** The memory of all bodies and responses, in bytes. */
  get heldBytes(): number {
    return this.#bytes.taken;
  }

  /** Reserves memory for a body that has started to arrive. Throws a {@link Problem} when there is no memory for it. */
  holdBody(user: string, bytes: number): BodyMemory {
    this.checkMemory(user);
    const holding = this.#reserve(user, bytes, null);
    return {
      grow: (more) => {
        holding.bytes += more;
        this.#bytes.take(user, more);
      },
      release: () => this.#free(holding, holding.bytes),
    };
  }

  /**
   * Creates a response from text; `pause` lets other work run between two chunks. Throws a {@link Problem} when there
   * is no memory for the response, unless `isReceipt` says that it reports stored records: their sender would retry
   * and duplicate them.
   */
  respond(
    pieces: readonly Piece[],
    head: ResponseHead & { readonly user: string; readonly isReceipt?: boolean },
    pause?: () => Promise<void>,
  ): HttpResponse {
    const total = pieces.reduce((sum, piece) => sum + sizeOf(piece), 0);
    if (total <= FREE_BYTES && pieces.every((piece) => typeof piece === "string")) {
      return new TextResponse(pieces.join(""), head);
    }
    const { user } = head;
    if (head.isReceipt) this.#abortStalled();
    else this.checkMemory(user);
    return new Response(this.#streamOf(pieces.toReversed(), { user, total }, pause), head);
  }

  /**
   * Streams a response whose `pieces` are given in reverse order. The reserved memory is released in steps:
   * - for a text piece, when the client has read that piece,
   * - for a {@link LongString} piece, when the response ends.
   */
  #streamOf(
    pieces: Piece[],
    { user, total }: { readonly user: string; readonly total: number },
    pause?: () => Promise<void>,
  ): ReadableStream<Uint8Array<ArrayBuffer>> {
    const longStringBytes = pieces.reduce(
      (sum, piece) => piece instanceof LongString ? sum + sizeOf(piece) : sum,
      0,
    );
    let holding: Reservation | null = null;
    const chunks = chunksOf(function* () {
      while (pieces.length > 0) yield pieces.pop()!;
    }());
    const drop = () => {
      pieces.length = 0;
      chunks.return();
    };
    return new ReadableStream(
      {
        pull: (controller) => {
          // Reserves the memory at the first read, not when the stream is created. Otherwise a HEAD request would leak
          // its reservation, because its response is never read.
          holding ??= this.#reserve(user, total, () => {
            drop();
            controller.error(new Error("the client did not read its response"));
          });
          const { value } = chunks.next();
          this.#free(
            holding,
            value === undefined ? holding.bytes : Math.min(value.length, holding.bytes - longStringBytes),
          );
          if (value === undefined) return controller.close();
          controller.enqueue(value);
          // Pauses before the next chunk. Otherwise a client that reads fast would block all other work.
          return pause?.();
        },
        cancel: () => {
          drop();
          if (holding !== null) this.#free(holding, holding.bytes);
        },
      },
      { highWaterMark: 0 },
    );
  }

  #reserve(user: string, bytes: number, giveUp: Reservation["giveUp"]): Reservation {
    const holding = { user, bytes, giveUp, movedMs: this.#clock.monotonicMs() };
    this.#reservations.add(holding);
    this.#bytes.take(user, bytes);
    return holding;
  }

  #free(holding: Reservation, bytes: number): void {
    holding.movedMs = this.#clock.monotonicMs();
    holding.bytes -= bytes;
    this.#bytes.release(holding.user, bytes);
    if (holding.bytes === 0) this.#reservations.delete(holding);
  }

  /**
   * Checks the memory limit. If the limit is reached, aborts stalled responses to free memory. Throws a {@link Problem}
   * if that is not enough.
   *
   * Only memory that is already in use is counted, so the next body or response may take the total above the limit.
   */
  checkMemory(user: string): void {
    this.#abortStalled();
    if (this.hasMemoryFor(user)) return;
    throw new Problem(
      503,
      `the server is busy: other requests and responses use ${this.#bytes.taken} bytes, and ` +
        `http.max.queued.bytes is ${this.#bytes.limit}; try again later`,
    );
  }

  hasMemoryFor(user: string): boolean {
    return this.#bytes.admits(user);
  }

  /** Aborts the stalled responses of the users for whom no memory is left. */
  #abortStalled(): void {
    if (this.#bytes.taken < this.#bytes.limit) return;
    const oldestMs = this.#clock.monotonicMs() - STALLED_MS;
    for (const holding of [...this.#reservations].filter(({ user }) => !this.hasMemoryFor(user))) {
      if (holding.giveUp === null || holding.movedMs > oldestMs) continue;
      holding.giveUp();
      this.#free(holding, holding.bytes);
    }
  }
}
