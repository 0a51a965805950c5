/**
 * The response queue of one connection. Responses are written in request order, even if a later handler finishes first.
 * A response is encoded only after the previous write has completed. So a client that stops reading does not fill the
 * server's memory with encoded responses. The queue also sends the unsolicited responses of Sluice's own APIs
 * ({@link Pushes}).
 */

import { assert } from "../../../common/core/assert.ts";
import type { WarningLimiter } from "../../../common/core/warning_limiter.ts";
import type { ByteWriter } from "../../../common/core/bytes/bytes.ts";
import { runSteps } from "../../../common/core/work/runner.ts";
import type { Connection } from "../../../common/platform/network/network.ts";
import type { Clock, Timers } from "../../../common/platform/platform.ts";
import { PUSHED } from "../../../common/protocol/own/forward.ts";
import type { BufferPool } from "./buffer_pool.ts";
import type { ConnectionTimes } from "./connection_times.ts";
import type { ServerConnection } from "./connection.ts";
import { type Dispatched, encodeLongResponse, encodeResponse } from "../dispatcher.ts";
import { holdingFor, memoryOf, releaseHeld, writeParts } from "./outgoing.ts";
import { type Handler, NO_RESPONSE, type Pushes } from "../handlers.ts";
import type { ApiStats, RequestTimes, ServerStats } from "../stats.ts";
import type { Reservation, UnsentResponse, UnsentResponses } from "../limits/unsent_responses.ts";
import type { RequestLog } from "../request_log/request_log.ts";
import { writeInPieces } from "../../../common/platform/network/write_in_pieces.ts";

/** Responses are written together up to about this size, in bytes. */
const COALESCED_BYTES = 256 * 1024;

/** The state of a request in progress. Once the handler has finished, it also holds the response. */
export interface PendingResponse extends Omit<Dispatched, "result">, RequestTimes {
  readonly stats: ApiStats;
  handledMs: number;
  readyMs: number;
  encodedMs: number;
  body: unknown;
  ready: boolean;
  /** Whether the response is so large that it is encoded on its own and in steps. */
  isLong: boolean;
}

/** The server components that the response queues of all connections share. */
export interface ResponseTools {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly buffers: BufferPool;
  readonly refusals: WarningLimiter;
  readonly stats: ServerStats;
  readonly requestLog: RequestLog;
  /** Limits the memory of responses that clients do not read; unlimited by default. */
  readonly unsent?: UnsentResponses | null;
}

export class ResponseQueue implements Pushes {
  readonly #stream: Connection;
  readonly #connection: ServerConnection;
  readonly #tools: ResponseTools;
  readonly #times: ConnectionTimes;
  readonly #pending: PendingResponse[] = [];
  /** The reservations of the encoded responses. They last until those are written, or counted as unsent. */
  readonly #reservations: Reservation[] = [];
  #writing = false;
  #isFlushDue = false;
  #whenWritten: (() => void) | null = null;
  /** The index of the first request that waits for the deferred task of pipelined requests; -1 if there is no task. */
  #heldFrom = -1;

  constructor(
    stream: Connection,
    connection: ServerConnection,
    { tools, times }: { readonly tools: ResponseTools; readonly times: ConnectionTimes },
  ) {
    this.#stream = stream;
    this.#connection = connection;
    this.#tools = tools;
    this.#times = times;
  }

  /** The number of requests whose response is not written yet. */
  get size(): number {
    return this.#pending.length;
  }

  /**
   * Whether a response is partly sent, because the client has not read all of it, or a long response is being encoded.
   */
  get isWriting(): boolean {
    return this.#writing;
  }

  /** Adds the latest request, with or without its response. */
  add(pending: PendingResponse): void {
    this.#pending.push(pending);
  }

  /** The responses that are added from now on can still change, and must not be written before {@link release}. */
  hold(): void {
    this.#heldFrom = this.#pending.length;
  }

  /** The task that the held requests share has ended at `handledMs`. Its time counts as their handlers' time. */
  release(handledMs: number): void {
    for (let index = this.#heldFrom; index < this.#pending.length; index++) {
      const pending = this.#pending[index]!;
      pending.handledMs = pending.readyMs = handledMs;
    }
    this.#heldFrom = -1;
  }

  /** Sets the response of a request that was added without one, and writes the responses that are ready. */
  respond(pending: PendingResponse, body: unknown): void {
    if (body === NO_RESPONSE) {
      pending.call?.context.reservation?.resize(0);
      this.#pending.splice(this.#pending.indexOf(pending), 1);
      this.#connection.onResponded();
      if (this.size === 0) this.#connection.onIdle();
    } else {
      pending.body = body;
      pending.ready = true;
      pending.isLong = pending.stats.isLong(body);
      pending.readyMs = this.#times.nowMs = this.#tools.clock.monotonicMs();
    }
    if (this.size > 1) void this.#flushSoon();
    else this.flush();
  }

  whenWritten(task: () => void): void {
    assert(this.#whenWritten === null, "one task waits for the responses to be written");
    this.#whenWritten = task;
    void Promise.resolve().then(this.#runWhenWritten);
  }

  readonly #runWhenWritten = (): void => {
    const task = this.#whenWritten;
    if (task === null || this.size > 0 || this.#connection.closed) return;
    this.#whenWritten = null;
    try {
      task();
    } catch (error) {
      this.#connection.fail(error);
    }
  };

  push(handler: Handler, body: unknown): void {
    assert(this.size === 0, "a pushed response waits behind no other");
    const nowMs = this.#tools.clock.monotonicMs();
    this.#times.nowMs = nowMs;
    this.add({
      handler,
      version: 0,
      correlationId: PUSHED,
      call: undefined,
      stats: this.#tools.stats.of(handler.api),
      receivedMs: nowMs,
      startedMs: nowMs,
      handledMs: nowMs,
      readyMs: nowMs,
      encodedMs: nowMs,
      body,
      ready: true,
      isLong: false,
    });
    this.flush();
  }

  /**
   * Delays the flush briefly, so that several responses can be sent in one write. This helps when one event completes
   * several waiting requests.
   */
  async #flushSoon(): Promise<void> {
    if (this.#isFlushDue) return;
    this.#isFlushDue = true;
    await Promise.resolve();
    this.#isFlushDue = false;
    this.flush();
  }

  /** Writes the ready responses at the head of the queue. Never throws. */
  flush(): void {
    if (this.#writing || this.#connection.closed || this.#pending[0]?.ready !== true) return;
    try {
      this.#writeReady();
    } catch (error) {
      this.#connection.fail(error);
    }
  }

  /**
   * Writes the next responses in order, as many bytes as the socket accepts. {@link #writeRest} writes the remainder
   * later.
   */
  #writeReady(): void {
    assert(this.#heldFrom === -1, "no response is written before the write of its group");
    while (this.#pending[0]?.ready === true && !this.#connection.closed) {
      if (this.#pending[0].isLong) return void this.#writeLong(this.#pending[0]);
      const writer = this.#tools.buffers.acquireWriter();
      const count = this.#encodeReady(writer);
      const isHeld = writer.held.length > 0;
      const done = isHeld ? 0 : this.#stream.writeNow?.(writer.buffer, writer.position) ?? 0;
      if (isHeld || done < writer.position) return void this.#writeRest(writer, count, done);
      this.#onWritten(writer, count);
    }
    if (this.size === 0) this.#connection.onIdle();
  }

  /** Encodes the ready responses at the head of the queue into `writer`, and returns their number. */
  #encodeReady(writer: ByteWriter): number {
    let count = 0;
    const encodedMs = this.#times.nowMs;
    writer.holding = holdingFor(this.#stream);
    try {
      for (; this.#pending[count]?.ready === true && writer.length < COALESCED_BYTES; count++) {
        const pending = this.#pending[count]!;
        if (pending.isLong) break;
        const start = writer.length;
        pending.encodedMs = encodedMs;
        encodeResponse(writer, pending, pending.body);
        this.#onEncoded(pending, writer.length - start);
      }
    } catch (error) {
      releaseHeld(writer);
      throw error;
    }
    return count;
  }

  /** Counts and logs a response, and releases the response and its request. */
  #onEncoded(pending: PendingResponse, bytes: number): void {
    const { stats, call, body } = pending;
    const hasErrors = stats.onResponse(body);
    if (call !== undefined) this.#tools.requestLog.onResponse(call, body, hasErrors);
    if (call?.context.reservation !== undefined) this.#reservations.push(call.context.reservation);
    pending.body = undefined;
    pending.call = undefined;
    stats.responseBytes += bytes;
    this.#connection.onSent(bytes);
  }

  /** Encodes a long response in steps and writes it. Other connections are served between the steps. Never rejects. */
  async #writeLong(pending: PendingResponse): Promise<void> {
    this.#writing = true;
    const writer = this.#tools.buffers.acquireWriter();
    writer.holding = holdingFor(this.#stream);
    pending.encodedMs = this.#times.nowMs;
    try {
      const steps = encodeLongResponse(writer, pending, pending.body);
      await runSteps(steps, { loop: this.#tools, what: pending.handler.api.name });
      this.#onEncoded(pending, writer.length);
    } catch (error) {
      releaseHeld(writer);
      return this.#connection.fail(error);
    }
    await this.#writeRest(writer, 1, 0);
  }

  /**
   * Writes the bytes that the socket did not accept immediately, then the responses that have become ready meanwhile.
   * Never rejects.
   */
  async #writeRest(writer: ByteWriter, count: number, done: number): Promise<void> {
    this.#writing = true;
    const unsent = this.#tools.unsent?.add(this.#unsentOf(writer));
    this.#releaseReservations();
    const onProgress = () => {
      this.#times.lastActiveMs = this.#tools.clock.monotonicMs();
      if (unsent !== undefined) unsent.sinceMs = this.#times.lastActiveMs;
    };
    try {
      try {
        if (writer.held.length > 0) await writeParts(this.#stream, writer, onProgress);
        else await writeInPieces(this.#stream, writer.written.subarray(done), onProgress);
      } finally {
        releaseHeld(writer);
        if (unsent !== undefined) this.#tools.unsent?.remove(unsent);
        this.#writing = false;
      }
      this.#onWritten(writer, count);
      this.#writeReady();
    } catch (error) {
      this.#connection.fail(error);
    }
  }

  #releaseReservations(): void {
    while (this.#reservations.length > 0) this.#reservations.pop()!.resize(0);
  }

  #unsentOf(writer: ByteWriter): UnsentResponse {
    const bytes = memoryOf(this.#stream, writer);
    const giveUp = () => {
      this.#tools.refusals.warn("closed a connection that does not read its responses", {
        client: this.#connection.client,
        bytes,
        limit: "queued.max.response.bytes",
      });
      this.#connection.close();
    };
    return { bytes, holder: this.#connection.holder, sinceMs: this.#tools.clock.monotonicMs(), giveUp };
  }

  /**
   * Called when the operating system has accepted the first `count` responses. Records their metrics, removes them from
   * the queue, and releases `writer`.
   */
  #onWritten(writer: ByteWriter, count: number): void {
    const sentMs = this.#times.lastActiveMs = this.#times.nowMs = this.#tools.clock.monotonicMs();
    for (let index = 0; index < count; index++) {
      const pending = this.#pending[index]!;
      pending.stats.onSent(pending, sentMs);
    }
    if (count === this.#pending.length) this.#pending.length = 0;
    else this.#pending.splice(0, count);
    this.#tools.buffers.releaseWriter(writer);
    this.#releaseReservations();
    this.#connection.onResponded();
    if (this.#whenWritten !== null) void Promise.resolve().then(this.#runWhenWritten);
  }
}
