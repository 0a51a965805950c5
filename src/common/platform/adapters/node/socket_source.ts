/**
 * Reads a TCP socket of node:net through its `onread` option. That bypasses the stream, which would allocate a buffer and
 * emit an event for each read.
 */

import type { OnReadOpts, Socket } from "node:net";
import { assert } from "../../../core/assert.ts";

const EMPTY = new Uint8Array(0);
/** All sockets receive into this buffer, because its bytes are copied before the next read. */
let scratch: Uint8Array | undefined;
const SCRATCH_BYTES = 128 * 1024;

export class SocketSource {
  /** The option with which the socket must be created. */
  readonly onread: OnReadOpts = {
    buffer: scratch ??= new Uint8Array(SCRATCH_BYTES),
    callback: (length) => this.#onReceived(length),
  };
  /** Why the socket failed, if it did. */
  failure: Error | null = null;
  #socket: Socket | undefined;
  /** The bytes that no reader had room for. The socket is paused while there are any. */
  #rest: Uint8Array = EMPTY;
  /** What each read returns once no more bytes can come: 0 after a clean end, otherwise -1. */
  #end: 0 | -1 | null = null;
  #target: Uint8Array = EMPTY;
  #resolve: ((length: number) => void) | null = null;

  attach(socket: Socket): void {
    this.#socket = socket;
    socket.on("end", () => this.#onEnd(0));
    socket.on("close", () => this.#onEnd(-1));
    socket.on("error", (error) => this.failure = error);
  }

  /** Reads at least one byte. Returns 0 at the end of the stream, and -1 if the socket was destroyed before its end. */
  read(target: Uint8Array): number | Promise<number> {
    assert(target.length > 0, "a read needs room for at least one byte");
    if (this.#rest.length === 0) {
      this.#target = target;
      return this.#end ?? new Promise((resolve) => this.#resolve = resolve);
    }
    const length = Math.min(target.length, this.#rest.length);
    target.set(this.#rest.subarray(0, length));
    this.#rest = length === this.#rest.length ? EMPTY : this.#rest.subarray(length);
    if (this.#rest.length === 0) this.#socket!.resume();
    return length;
  }

  /** Drops unread data after the socket was destroyed on purpose. Further reads return -1. */
  discard(): void {
    this.#rest = EMPTY;
    this.#end = -1;
    this.#finishRead(-1);
  }

  /** Returns false to pause the socket. */
  #onReceived(length: number): boolean {
    const taken = this.#resolve === null ? 0 : Math.min(length, this.#target.length);
    if (taken > 0) {
      this.#target.set(scratch!.subarray(0, taken));
      this.#finishRead(taken);
    }
    if (taken < length) this.#rest = scratch!.slice(taken, length);
    return taken === length;
  }

  #onEnd(result: 0 | -1): void {
    this.#finishRead(this.#end ??= result);
  }

  #finishRead(length: number): void {
    const resolve = this.#resolve;
    this.#resolve = null;
    this.#target = EMPTY;
    resolve?.(length);
  }
}
