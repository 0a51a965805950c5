/**
 * A connection over a Bun socket. Bun delivers received data without being asked, so the connection buffers a limited
 * amount until the caller reads it.
 */

import { assert } from "../../../core/assert.ts";
import { Deque } from "../../../core/collections/deque.ts";
import type { Address, Connection, NetworkError } from "../../network/network.ts";
import type { BunSocket } from "./bun_sockets.ts";
import { KEEP_ALIVE_MS } from "../network/keep_alive.ts";
import { closedError, networkError, plainHost, systemError } from "../network/network_errors.ts";

/** The connection stops reading from its socket while its buffer holds more than this many unread bytes. */
const UNREAD_BYTES = 524288;

/** The data attached to a socket: its connection, once it is open. */
export interface SocketData {
  connection: BunConnection | null;
}

/** The placeholder address of a connection that is already closed. */
const NOWHERE: Address = { host: "", port: 0 };

function addressOf(host: string | undefined, port: number | undefined): Address {
  return host === undefined || port === undefined ? NOWHERE : { host: plainHost(host), port };
}

export class BunConnection implements Connection {
  local = NOWHERE;
  remote = NOWHERE;
  protected readonly socket: BunSocket<SocketData>;
  readonly #unread = new Deque<Uint8Array<ArrayBuffer>>();
  #unreadBytes = 0;
  #paused = false;
  /** "ended": the peer closed cleanly. "cut": the connection failed. "closed": this side closed it. */
  #state: "open" | "ended" | "cut" | "closed" = "open";
  /** True if no more writes are possible, because this side has shut down writing or the socket is closed. */
  protected writeEnded = false;
  #shutDown = false;
  #failure: Error | null = null;
  /** If set, this callback gets each chunk as soon as it arrives, without buffering. */
  #onChunk: ((chunk: Uint8Array<ArrayBuffer>) => boolean) | null = null;
  #wakeReader: (() => void) | null = null;
  #wakeWriter: (() => void) | null = null;

  constructor(socket: BunSocket<SocketData>) {
    this.socket = socket;
  }

  /** Reads the addresses, and sets the socket options. */
  protected settle(): void {
    const { socket } = this;
    if (this.writeEnded) return;
    this.local = addressOf(socket.localAddress, socket.localPort);
    this.remote = addressOf(socket.remoteAddress, socket.remotePort);
    socket.setNoDelay(true);
    socket.setKeepAlive(true, KEEP_ALIVE_MS);
  }

  onData(bytes: Uint8Array<ArrayBuffer>): void {
    if (this.#state === "closed") return;
    if (this.#onChunk !== null) {
      if (this.#onChunk(bytes)) return;
      this.#onChunk = null;
      return this.#wake();
    }
    this.#unread.pushLast(bytes);
    this.#unreadBytes += bytes.length;
    if (this.#unreadBytes > UNREAD_BYTES && !this.#paused) {
      this.#paused = true;
      this.socket.pause();
    }
    this.#wake();
  }

  onEnd(): void {
    if (this.#state === "open") this.#state = "ended";
    this.#wake();
  }

  onClose(error: Error | undefined): void {
    this.#failure ??= error ?? null;
    // Treats a close without an error as a normal end of the stream.
    if (this.#state === "open") this.#state = this.#failure === null ? "ended" : "cut";
    this.writeEnded = true;
    this.#wake();
    this.onDrain();
  }

  onDrain(): void {
    const wake = this.#wakeWriter;
    this.#wakeWriter = null;
    wake?.();
  }

  #wake(): void {
    const wake = this.#wakeReader;
    this.#wakeReader = null;
    wake?.();
  }

  async read(target: Uint8Array): Promise<number> {
    assert(target.length > 0, "a read needs room for at least one byte");
    while (this.#unreadBytes === 0) {
      if (this.#hasEnded()) return 0;
      await new Promise<void>((resolve) => this.#wakeReader = resolve);
    }
    return this.#take(target);
  }

  async takeChunks(take: (chunk: Uint8Array<ArrayBuffer>) => boolean): Promise<boolean> {
    while (true) {
      while (this.#unreadBytes > 0) {
        const bytes = this.#unread.takeFirst()!;
        this.#onTaken(bytes.length);
        if (!take(bytes)) return true;
      }
      if (this.#hasEnded()) return false;
      this.#onChunk = take;
      await new Promise<void>((resolve) => this.#wakeReader = resolve);
      if (this.#onChunk === null) return true;
      this.#onChunk = null;
    }
  }

  /**
   * True if the connection is open and has no buffered data from Bun. The next data can then be read directly from the
   * operating system.
   */
  protected get isReadUp(): boolean {
    return this.#unreadBytes === 0 && this.#state === "open";
  }

  /** Whether the stream has ended. Throws if the peer did not close it cleanly. */
  #hasEnded(): boolean {
    if (this.#state === "ended") return true;
    if (this.#state !== "open") throw this.error("read from");
    return false;
  }

  /** Moves as many unread bytes into `target` as fit. */
  #take(target: Uint8Array): number {
    let taken = 0;
    while (taken < target.length && this.#unread.size > 0) {
      const bytes = this.#unread.takeFirst()!;
      const length = Math.min(bytes.length, target.length - taken);
      target.set(length === bytes.length ? bytes : bytes.subarray(0, length), taken);
      if (length < bytes.length) this.#unread.pushFirst(bytes.subarray(length));
      taken += length;
    }
    this.#onTaken(taken);
    return taken;
  }

  #onTaken(length: number): void {
    this.#unreadBytes -= length;
    if (this.#paused && this.#unreadBytes <= UNREAD_BYTES / 2) {
      this.#paused = false;
      this.socket.resume();
    }
  }

  async write(bytes: Uint8Array): Promise<void> {
    let done = 0;
    while (true) {
      const wrote = this.writeEnded ? -1 : this.socket.write(bytes, done, bytes.length - done);
      if (wrote < 0) throw this.error("write to");
      done += wrote;
      if (done >= bytes.length) return;
      await new Promise<void>((resolve) => this.#wakeWriter = resolve);
    }
  }

  writeNow(bytes: Uint8Array, length: number): number {
    return this.writeEnded ? 0 : Math.max(0, this.socket.write(bytes, 0, length));
  }

  closeWrite(): Promise<void> {
    if (!this.writeEnded) {
      this.writeEnded = this.#shutDown = true;
      this.socket.shutdown();
    }
    return Promise.resolve();
  }

  protected error(action: string): NetworkError {
    if (this.#state === "closed" || (this.#state !== "cut" && this.#shutDown)) {
      return closedError(action, this.remote);
    }
    return networkError(action, this.remote, this.#failure ?? systemError("ECONNRESET"));
  }

  close(): void {
    if (this.#state === "closed") return;
    this.#state = "closed";
    this.writeEnded = true;
    this.#unread.clear();
    this.#unreadBytes = 0;
    this.socket.end();
    this.#wake();
    this.onDrain();
  }
}
