/**
 * The response queue of one connection. Responses are written in request order, even if a later handler finishes first.
 * A response is encoded only after the previous write has completed. So a client that stops reading does not fill the
 * server's memory with encoded responses. The queue also sends the unsolicited responses of Sluice's own APIs
 * ({@link Pushes}).
 */

import { assert } from "../../../common/core/assert.ts";
import type { ByteWriter } from "../../../common/core/bytes/bytes.ts";
import type { WarningLimiter } from "../../../common/core/warning_limiter.ts";
import { soon, type SoonTask } from "../../../common/core/work/later.ts";
import { runSteps } from "../../../common/core/work/runner.ts";
import type { Connection, FileRange } from "../../../common/platform/network/network.ts";
import { WRITE_PIECE_BYTES, writeInPieces } from "../../../common/platform/network/write_in_pieces.ts";
import type { Clock, Timers } from "../../../common/platform/platform.ts";
import { PUSHED } from "../../../common/protocol/own/forward.ts";
import type { Api } from "../../../common/protocol/schema.ts";
import { Call } from "../dispatcher.ts";
import { type HandlerTable, NO_RESPONSE, type Pushes } from "../handlers.ts";
import type { Reservation, UnsentResponse, UnsentResponses } from "../limits/unsent_responses.ts";
import type { RequestLog } from "../request_log/request_log.ts";
import type { ApiStats, ServerStats } from "../stats.ts";
import type { BufferPool } from "./buffer_pool.ts";
import type { ServerConnection } from "./connection.ts";
import type { ConnectionTimes } from "./connection_times.ts";
import {
  type HeldFile,
  type HeldMemory,
  recordsCutOff,
} from "../../../common/platform/network/held_bytes.ts";

/** Responses are written together up to about this size, in bytes. */
const COALESCED_BYTES = 256 * 1024;

/** The server components that the response queues of all connections share. */
export interface ResponseTools {
  readonly apis: HandlerTable;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly buffers: BufferPool;
  readonly refusals: WarningLimiter;
  readonly stats: ServerStats;
  readonly requestLog: RequestLog;
  /** Limits the memory of responses that clients do not read; unlimited by default. */
  readonly unsent?: UnsentResponses | null;
}

export class ResponseQueue implements Pushes, SoonTask {
  readonly #stream: Connection;
  readonly #connection: ServerConnection;
  readonly #tools: ResponseTools;
  readonly #times: ConnectionTimes;
  readonly #holding: ByteWriter["holding"];
  /** The number of requests whose response is not written yet, and both ends of their list. */
  size = 0;
  #first: Call | null = null;
  #last: Call | null = null;
  /** The reservations of the encoded responses. They last until those are written, or counted as unsent. */
  readonly #reservations: Reservation[] = [];
  #writing = false;
  #isRunDue = false;
  #whenWritten: SoonTask | null = null;
  /** The number of requests before those that wait for the deferred task of pipelined requests; -1 without a task. */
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
    this.#holding = holdingFor(stream);
  }

  /**
   * Whether a response is partly sent, because the client has not read all of it, or a long response is being encoded.
   */
  get isWriting(): boolean {
    return this.#writing;
  }

  /** Adds the latest request, whose handler is still running. */
  add(call: Call): void {
    if (this.#last === null) this.#first = call;
    else this.#last.next = call;
    this.#last = call;
    this.size++;
  }

  /** Adds the latest request, which has its response. */
  addReady(call: Call): void {
    this.#markReady(call);
    this.add(call);
  }

  #markReady(call: Call): void {
    call.state = this.#statsOf(call).isLong(call.result) ? "long" : "ready";
  }

  #statsOf({ route }: Call): ApiStats {
    return this.#tools.stats.of(route.handler.api);
  }

  #remove(call: Call): void {
    let before: Call | null = null;
    for (let one = this.#first!; one !== call; one = one.next!) before = one;
    if (before === null) this.#first = call.next;
    else before.next = call.next;
    if (this.#last === call) this.#last = before;
    call.next = null;
    this.size--;
  }

  /** The responses that are added from now on can still change, and must not be written before {@link release}. */
  hold(): void {
    this.#heldFrom = this.size;
  }

  /** The task that the held requests share has ended at `handledMs`. Its time counts as their handlers' time. */
  release(handledMs: number): void {
    for (let call = this.#first, index = 0; call !== null; call = call.next, index++) {
      if (index >= this.#heldFrom) call.handledMs = call.readyMs = handledMs;
    }
    this.#heldFrom = -1;
  }

  /** Called when a request that was added without a response has one. Writes the responses that are ready. */
  respond(call: Call): void {
    if (call.result === NO_RESPONSE) {
      call.reservation?.resize(0);
      call.release();
      this.#remove(call);
      this.#connection.onResponded();
      if (this.size === 0) this.#connection.onIdle();
    } else {
      this.#markReady(call);
      call.readyMs = this.#times.nowMs = this.#tools.clock.monotonicMs();
    }
    // One event may complete several waiting requests, whose responses then share a write.
    if (this.size > 1) this.#runLater();
    else this.flush();
  }

  /** Tells the waiting requests that the client has gone, or sends no more. */
  onClientEnded(): void {
    for (let call = this.#first; call !== null; call = call.next) call.wait?.onClientEnded();
  }

  whenWritten(task: SoonTask): void {
    assert(this.#whenWritten === null, "one task waits for the responses to be written");
    this.#whenWritten = task;
    this.#runLater();
  }

  #runLater(): void {
    if (this.#isRunDue) return;
    this.#isRunDue = true;
    soon(this);
  }

  /** Writes the responses that are ready, and runs the task of {@link whenWritten} if no other is left. */
  runSoon(): void {
    this.#isRunDue = false;
    this.flush();
    const task = this.#whenWritten;
    if (task === null || this.size > 0 || this.#connection.closed) return;
    this.#whenWritten = null;
    try {
      task.runSoon();
    } catch (error) {
      this.#connection.fail(error);
    }
  }

  push(api: Api, version: number, body: unknown): void {
    assert(this.size === 0, "a pushed response waits behind no other");
    this.#times.nowMs = this.#tools.clock.monotonicMs();
    const call = new Call(this.#tools.apis.route(api.key, version)!, PUSHED, this.#connection);
    call.receivedMs =
      call.startedMs =
      call.handledMs =
      call.readyMs =
        this.#times.nowMs;
    call.result = body;
    call.state = "ready";
    this.add(call);
    this.flush();
  }

  /** Writes the ready responses at the head of the queue. Never throws. */
  flush(): void {
    if (this.#first === null || this.#first.state === "running" || this.#writing) return;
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
    while (this.#first !== null && this.#first.state !== "running" && !this.#connection.closed) {
      assert(this.#heldFrom === -1, "no response is written before the write of its group");
      if (this.#first.state === "long") return void this.#writeLong(this.#first);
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
    writer.holding = this.#holding;
    try {
      for (let call = this.#first; call?.state === "ready" && writer.length < COALESCED_BYTES; count++) {
        const start = writer.length;
        call.encodedMs = this.#times.nowMs;
        call.encodeResponse(writer, call.result);
        this.#onEncoded(call, writer.length - start);
        call = call.next;
      }
    } catch (error) {
      releaseHeld(writer);
      throw error;
    }
    return count;
  }

  /** Counts and logs a response, and releases the response and its request. */
  #onEncoded(call: Call, bytes: number): void {
    const stats = this.#statsOf(call);
    const hasErrors = stats.onResponse(call.result);
    if (call.request !== undefined) this.#tools.requestLog.onResponse(call, call.result, hasErrors);
    if (call.reservation !== undefined) this.#reservations.push(call.reservation);
    call.release();
    stats.responseBytes += bytes;
    this.#connection.onSent(bytes);
  }

  /** Encodes a long response in steps and writes it. Other connections are served between the steps. Never rejects. */
  async #writeLong(call: Call): Promise<void> {
    this.#writing = true;
    const writer = this.#tools.buffers.acquireWriter();
    writer.holding = this.#holding;
    call.encodedMs = this.#times.nowMs;
    try {
      const steps = call.encodeLongResponse(writer, call.result);
      await runSteps(steps, { loop: this.#tools, what: call.handler.api.name });
      this.#onEncoded(call, writer.length);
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
    for (let left = count; left > 0; left--) {
      const call = this.#first!;
      this.#statsOf(call).onSent(call, sentMs);
      this.#remove(call);
    }
    this.#tools.buffers.releaseWriter(writer);
    this.#releaseReservations();
    this.#connection.onResponded();
    if (this.#whenWritten !== null) this.#runLater();
  }
}

// Writes responses to a socket without copying large record data into the response buffer. The response only references
// the records. They are sent directly from the buffer that they were read into, or from their file if the network
// supports that.

const EMPTY = new Uint8Array(0);

/** Returns the kinds of data that a writer for `stream` may reference instead of copying. */
export function holdingFor(stream: Connection): ByteWriter["holding"] {
  return stream.writeFile === undefined ? "memory" : "memory and files";
}

/** The memory that a response occupies until it is sent. */
function memoryOf(stream: Connection, { position, held }: ByteWriter): number {
  const rangeBytes = stream.writeFile === undefined ? WRITE_PIECE_BYTES : 0;
  return held.reduce((sum, { bytes }) => sum + ("range" in bytes ? rangeBytes : bytes.byteLength), position);
}

/** Sends a response: the writer's buffer, with the referenced memory and file ranges inserted at their positions. */
export async function writeParts(
  stream: Connection,
  { written, held }: ByteWriter,
  onProgress: () => void,
): Promise<void> {
  let done = 0;
  for (const [index, { at, bytes }] of held.entries()) {
    const before = written.subarray(done, at);
    const isLast = index === held.length - 1;
    const part = bytes as HeldFile | HeldMemory;
    done = at;
    if ("range" in part && stream.writeFile !== undefined) {
      await stream.writeFile(before, part.range, isLast ? written.subarray(at) : EMPTY);
      if (isLast) return;
      onProgress();
      continue;
    }
    await writeInPieces(stream, before, onProgress);
    await ("range" in part
      ? copyRange(stream, part.range, onProgress)
      : writeInPieces(stream, part.bytes, onProgress));
  }
  await writeInPieces(stream, written.subarray(done), onProgress);
}

/** Sends a file range through one small buffer, over a connection that cannot send files, such as one with TLS. */
async function copyRange(stream: Connection, range: FileRange, onProgress: () => void): Promise<void> {
  const buffer = new Uint8Array(WRITE_PIECE_BYTES);
  for (let at = 0; at < range.byteLength; at += buffer.length) {
    const piece = buffer.subarray(0, range.byteLength - at);
    const isWhole = range.isIntact() && await range.file.read(piece, range.position + at) === piece.length;
    if (!isWhole || !range.isIntact()) throw recordsCutOff();
    await writeInPieces(stream, piece, onProgress);
  }
}

/** Releases the memory and file ranges that `writer` references, whether or not they were sent. */
export function releaseHeld(writer: ByteWriter): void {
  for (const { bytes } of writer.held) bytes.release();
  writer.held = [];
}
