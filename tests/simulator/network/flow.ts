/**
 * One direction of a connection, from the writer's call to the reader's. Bytes keep their order. Data in flight or
 * unread are limited, so that a slow reader slows its writer.
 */

import { concatenate } from "../../../src/common/core/bytes/bytes.ts";
import { extendCrc32c } from "../../../src/common/records/checksums/crc32c.ts";
import { Deque } from "../../../src/common/core/collections/deque.ts";
import type { ScheduledEvent, Scheduler } from "../scheduler.ts";
import { copyOf } from "../byte_copies.ts";
import { GIVE_UP_US, type Link } from "./link.ts";

/** Data that travel together: bytes, or the end of the stream. */
interface Segment {
  readonly bytes: Uint8Array | null;
  readonly arrivesUs: number;
  /** Whether this is the first piece of a write, which the reader must get without the rest. */
  readonly isSplit: boolean;
}

/** A write that does not fit: the rest is sent when there is room. */
interface WaitingWrite {
  readonly bytes: Uint8Array;
  sent: number;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

/** The result of a read: bytes, the end of the stream, or a broken connection. */
export type Incoming = number | "wait" | "broken";

/** The interface that a flow needs from its connection. */
export interface FlowEnds {
  readonly label: string;
  /** Whether the machine at the far end can be reached at all. */
  readonly reachable: () => boolean;
  /** Whether the far end still knows the connection and reads. */
  readonly accepts: () => boolean;
  /** Data have arrived at a far end that does not accept them: it responds with a reset. */
  readonly onRefused: () => void;
  /** Nothing has arrived for so long that the sender gives up. */
  readonly onLost: () => void;
}

/** The limit of data in flight or unread in one direction. */
const WINDOW_BYTES = 128 * 1024;

export class Flow {
  readonly #scheduler: Scheduler;
  readonly #link: Link;
  readonly #ends: FlowEnds;
  readonly #underWay = new Deque<Segment>();
  readonly #arrived = new Deque<Uint8Array>();
  #heldBytes = 0;
  /** The number of bytes that have arrived and are unread. */
  unreadBytes = 0;
  #readAt = 0;
  #ended = false;
  #endArrived = false;
  #broken = false;
  #arrival: ScheduledEvent | null = null;
  #attempt = 0;
  #firstAttemptUs = 0;
  #lastArrivalUs = 0;
  /** The fault to apply to the next bytes that arrive. */
  #cut: { readonly share: number; readonly then: () => void } | null = null;
  #stalledUntilUs = 0;
  #waiting: WaitingWrite | null = null;
  #wakeReader: (() => void) | null = null;

  constructor(scheduler: Scheduler, link: Link, ends: FlowEnds) {
    this.#scheduler = scheduler;
    this.#link = link;
    this.#ends = ends;
  }

  /** Sends all `bytes`; resolves when the last of them are in flight. */
  write(bytes: Uint8Array): Promise<void> {
    const sent = this.#send(bytes, 0);
    if (sent === bytes.length) return Promise.resolve();
    return new Promise((resolve, reject) => this.#waiting = { bytes, sent, resolve, reject });
  }

  /** How many bytes of a write of `length` can be in flight at once. */
  takes(length: number): number {
    if (this.#waiting !== null) return 0;
    const count = Math.min(length, Math.max(0, WINDOW_BYTES - this.#heldBytes));
    return this.#link.splitAt(count) || count;
  }

  #send(bytes: Uint8Array, from: number): number {
    const end = Math.min(bytes.length, from + WINDOW_BYTES - this.#heldBytes);
    if (end <= from) return from;
    const split = from + this.#link.splitAt(end - from);
    if (split > from) this.#depart(copyOf(bytes, from, split), true);
    this.#depart(copyOf(bytes, split, end));
    return end;
  }

  #depart(bytes: Uint8Array | null, isSplit = false): void {
    this.#heldBytes += bytes?.length ?? 0;
    const arrivesUs = Math.max(
      this.#link.arrivalUs(bytes?.length ?? 0, this.#scheduler.nowUs),
      this.#lastArrivalUs,
    );
    this.#lastArrivalUs = arrivesUs;
    this.#underWay.pushLast({ bytes, arrivesUs, isSplit });
    if (this.#arrival === null) this.#expect();
  }

  #expect(): void {
    const next = this.#underWay.first();
    if (next === undefined) return;
    const delayUs = Math.max(0, next.arrivesUs - this.#scheduler.nowUs);
    this.#firstAttemptUs = this.#scheduler.nowUs;
    this.#attempt = 0;
    this.#arrival = this.#scheduler.after(delayUs, "arrive", null, () => this.#onArrival());
  }

  #onArrival(): void {
    this.#arrival = null;
    if (this.#scheduler.nowUs < this.#stalledUntilUs) return this.#await(this.#stalledUntilUs);
    if (this.#link.cut || !this.#ends.reachable()) return this.#sendAgain();
    const bytes = this.#takeDue();
    if (!this.#ends.accepts()) {
      this.#underWay.clear();
      return this.#ends.onRefused();
    }
    const cut = this.#cut;
    if (cut !== null && bytes !== null) {
      this.#cut = null;
      const part = bytes.subarray(0, Math.floor(bytes.length * cut.share));
      if (part.length > 0) this.#arrived.pushLast(part);
      this.unreadBytes += part.length;
      return cut.then();
    }
    this.#scheduler.note(
      this.#ends.label,
      bytes?.length ?? "end",
      bytes === null ? 0 : extendCrc32c(0, bytes),
    );
    if (bytes === null) this.#endArrived = true;
    else {
      this.#arrived.pushLast(bytes);
      this.unreadBytes += bytes.length;
    }
    this.#expect();
    this.#wake();
  }

  /** Joins the writes that are due together, as TCP does. One read can therefore return several requests. */
  #takeDue(): Uint8Array | null {
    let last = this.#underWay.takeFirst()!;
    if (last.bytes === null) return null;
    const parts = [last.bytes];
    while (!last.isSplit) {
      const next = this.#underWay.first();
      if (next === undefined || next.bytes === null || next.arrivesUs > this.#scheduler.nowUs) break;
      parts.push(next.bytes);
      last = this.#underWay.takeFirst()!;
    }
    return parts.length === 1 ? parts[0]! : concatenate(parts);
  }

  #sendAgain(): void {
    if (this.#scheduler.nowUs - this.#firstAttemptUs > GIVE_UP_US) return this.#ends.onLost();
    const delayUs = this.#link.resendUs(this.#attempt++);
    this.#arrival = this.#scheduler.after(delayUs, "resend", null, () => this.#onArrival());
  }

  /** Whether the flow is stalled, or data wait for a retransmission that will reach the far end. */
  get isRetransmitting(): boolean {
    if (this.#scheduler.nowUs < this.#stalledUntilUs) return true;
    return this.#arrival !== null && this.#attempt > 0 && this.#ends.reachable();
  }

  /** Delivers only a fraction of the next data, from 0 to less than 1; then `then` breaks the connection. */
  cutNext(share: number, then: () => void): void {
    this.#cut = { share, then };
  }

  /**
   * Loses all data sent for `us` microseconds. The sender's system retransmits them, even after its process has ended.
   */
  stall(us: number): void {
    this.#stalledUntilUs = this.#scheduler.nowUs + us;
  }

  #await(atUs: number): void {
    const delayUs = atUs - this.#scheduler.nowUs;
    this.#arrival = this.#scheduler.after(delayUs, "arrive", null, () => this.#onArrival());
  }

  /** Reads the data that have arrived into `target`; 0 at the end of the stream. */
  take(target: Uint8Array): Incoming {
    const first = this.#arrived.first();
    if (first === undefined) return this.#endArrived ? 0 : this.#broken ? "broken" : "wait";
    const length = Math.min(target.length, first.length - this.#readAt);
    target.set(first.subarray(this.#readAt, this.#readAt + length));
    this.#onTaken(first, length);
    return length;
  }

  /** Takes the data that have arrived together, in their own memory; null at the end. */
  takeChunk(): Uint8Array<ArrayBuffer> | null | "wait" | "broken" {
    const first = this.#arrived.first();
    if (first === undefined) return this.#endArrived ? null : this.#broken ? "broken" : "wait";
    const chunk = new Uint8Array(first.subarray(this.#readAt));
    this.#onTaken(first, chunk.length);
    return chunk;
  }

  #onTaken(first: Uint8Array, length: number): void {
    this.#readAt += length;
    if (this.#readAt === first.length) {
      this.#arrived.takeFirst();
      this.#readAt = 0;
    }
    this.#heldBytes -= length;
    this.unreadBytes -= length;
    if (this.#waiting !== null) {
      // The writer learns of the free space after the usual link latency.
      this.#scheduler.after(this.#link.latencyUs(0), "window", null, () => this.#sendMore());
    }
  }

  #sendMore(): void {
    const waiting = this.#waiting;
    if (waiting === null) return;
    waiting.sent = this.#send(waiting.bytes, waiting.sent);
    if (waiting.sent < waiting.bytes.length) return;
    this.#waiting = null;
    waiting.resolve();
    if (this.#ended) this.#depart(null);
  }

  /** Calls `task` when there is something for the reader. */
  onReadable(task: () => void): void {
    this.#wakeReader = task;
  }

  #wake(): void {
    const wake = this.#wakeReader;
    this.#wakeReader = null;
    wake?.();
  }

  /** The writer is done: the end of the stream follows the written data. */
  end(): void {
    if (this.#ended || this.#broken) return;
    this.#ended = true;
    if (this.#waiting === null) this.#depart(null);
  }

  /** Fails the waiting write. */
  failWrite(error: () => Error): void {
    const waiting = this.#waiting;
    this.#waiting = null;
    waiting?.reject(error());
  }

  /** The sender has lost its power: data in flight are lost, and the reader waits for more. */
  fallSilent(): void {
    this.#arrival?.cancel();
    this.#arrival = null;
    this.#underWay.clear();
  }

  /** Nothing more arrives. With `keepArrived` the reader still gets the data that have already arrived. */
  break(options: { readonly keepArrived: boolean }): void {
    this.#broken = true;
    this.fallSilent();
    if (!options.keepArrived) {
      this.#arrived.clear();
      this.#endArrived = false;
      this.unreadBytes = 0;
    }
    this.#wake();
  }
}
