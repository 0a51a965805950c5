/**
 * A network within the process. The broker and controller of a combined node use it with the same protocol as over
 * TCP, without sockets. Each direction is a pipe of limited size, so a slow reader slows its writer down.
 */

import { assert } from "../../core/assert.ts";
import { AcceptQueue } from "./accept_queue.ts";
import { type Address, type Connection, type Listener, type Network, NetworkError } from "./network.ts";

/** The maximum number of connections that wait to be accepted. Further connections are refused. */
const BACKLOG = 511;
const FIRST_EPHEMERAL_PORT = 49152;
const LAST_PORT = 65535;

class MemoryConnection implements Connection {
  readonly local: Address;
  readonly remote: Address;
  readonly #incoming: Pipe;
  readonly #outgoing: Pipe;
  #writeEnded = false;

  constructor(ends: { local: Address; remote: Address }, pipes: { incoming: Pipe; outgoing: Pipe }) {
    this.local = ends.local;
    this.remote = ends.remote;
    this.#incoming = pipes.incoming;
    this.#outgoing = pipes.outgoing;
  }

  async read(target: Uint8Array): Promise<number> {
    assert(target.length > 0, "a read needs room for at least one byte");
    const length = await this.#incoming.read(target);
    if (length === -1) throw this.#error("closed", "read from", "the connection is closed");
    return length;
  }

  async write(bytes: Uint8Array): Promise<void> {
    if (await this.#outgoing.write(bytes)) return;
    if (this.#writeEnded) throw this.#error("closed", "write to", "the connection is closed for writing");
    throw this.#error("reset", "write to", "the peer has stopped reading");
  }

  closeWrite(): Promise<void> {
    this.#writeEnded = true;
    this.#outgoing.end();
    return Promise.resolve();
  }

  close(): void {
    this.#writeEnded = true;
    this.#incoming.break();
    this.#outgoing.end();
  }

  #error(code: "closed" | "reset", action: string, reason: string): NetworkError {
    return new NetworkError(code, `${action} ${this.remote.host}:${this.remote.port}: ${reason}`);
  }
}

class MemoryListener implements Listener {
  readonly address: Address;
  readonly #onClose: () => void;
  readonly #queue = new AcceptQueue();
  #closed = false;

  constructor(address: Address, onClose: () => void) {
    this.address = address;
    this.#onClose = onClose;
  }

  /** Queues a new connection. Returns false if the backlog is full. */
  offer(connection: Connection): boolean {
    if (this.#queue.size >= BACKLOG) return false;
    this.#queue.offer(connection);
    return true;
  }

  accept(): Promise<Connection | null> {
    return this.#queue.accept();
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#onClose();
    this.#queue.close();
  }
}

/** An in-process network. Listeners are identified by port only; the host is just a label. */
export class MemoryNetwork implements Network {
  readonly #listeners = new Map<number, MemoryListener>();
  #nextPort = FIRST_EPHEMERAL_PORT;

  listen(address: Address): Listener {
    const port = address.port === 0 ? this.#freePort() : address.port;
    if (this.#listeners.has(port)) {
      throw new NetworkError("address-in-use", `listen on ${address.host}:${port}: the address is in use`);
    }
    const listener = new MemoryListener({ host: address.host, port }, () => this.#listeners.delete(port));
    this.#listeners.set(port, listener);
    return listener;
  }

  #freePort(): number {
    for (let tried = FIRST_EPHEMERAL_PORT; tried <= LAST_PORT; tried++) {
      const port = this.#takePort();
      if (!this.#listeners.has(port)) return port;
    }
    throw new NetworkError("address-in-use", "listen on port 0: no port is free");
  }

  #takePort(): number {
    const port = this.#nextPort;
    this.#nextPort = port === LAST_PORT ? FIRST_EPHEMERAL_PORT : port + 1;
    return port;
  }

  connect(address: Address): Promise<Connection> {
    const listener = this.#listeners.get(address.port);
    if (listener === undefined) return Promise.reject(refused(address, "nobody listens"));
    const local = { host: address.host, port: this.#takePort() };
    const there = new Pipe();
    const back = new Pipe();
    const theirs = { local: listener.address, remote: local };
    const ours = { local, remote: listener.address };
    if (!listener.offer(new MemoryConnection(theirs, { incoming: there, outgoing: back }))) {
      return Promise.reject(refused(address, `${BACKLOG} connections are waiting to be accepted`));
    }
    return Promise.resolve(new MemoryConnection(ours, { incoming: back, outgoing: there }));
  }
}

function refused({ host, port }: Address, reason: string): NetworkError {
  return new NetworkError("refused", `connect to ${host}:${port}: ${reason}`);
}

// A bounded pipe of bytes inside one process. The writer waits while the pipe is full, and the reader waits while it is
// empty.

/** The size of a pipe; a full pipe blocks its writer. */
const CAPACITY_BYTES = 65536;

/** One direction of a connection: one reader, one writer. */
class Pipe {
  readonly #ring = new Uint8Array(CAPACITY_BYTES);
  #from = 0;
  #held = 0;
  #state: "open" | "ended" | "broken" = "open";
  /** Callbacks that wake the waiting reader and the waiting writer when the pipe's state changes. */
  #wakeReader: (() => void) | null = null;
  #wakeWriter: (() => void) | null = null;

  /** Ends the writing side: the reader gets the remaining bytes and then the end. */
  end(): void {
    if (this.#state === "open") this.#state = "ended";
    this.#wake();
  }

  /** Ends the reading side: remaining bytes are lost and writes fail. */
  break(): void {
    this.#state = "broken";
    this.#held = 0;
    this.#wake();
  }

  #wake(): void {
    const reader = this.#wakeReader;
    const writer = this.#wakeWriter;
    this.#wakeReader = this.#wakeWriter = null;
    reader?.();
    writer?.();
  }

  /** Resolves with the bytes read, 0 at the end, or -1 once the pipe is broken. */
  async read(target: Uint8Array): Promise<number> {
    while (this.#held === 0) {
      if (this.#state !== "open") return this.#state === "ended" ? 0 : -1;
      await new Promise<void>((resolve) => this.#wakeReader = resolve);
    }
    const length = Math.min(target.length, this.#held);
    const straight = Math.min(length, CAPACITY_BYTES - this.#from);
    target.set(this.#ring.subarray(this.#from, this.#from + straight));
    target.set(this.#ring.subarray(0, length - straight), straight);
    this.#from = (this.#from + length) % CAPACITY_BYTES;
    this.#held -= length;
    this.#wake();
    return length;
  }

  /** Resolves with true when all `bytes` are in the pipe, or false if either side has ended. */
  async write(bytes: Uint8Array): Promise<boolean> {
    let done = 0;
    while (done < bytes.length) {
      if (this.#state !== "open") return false;
      if (this.#held === CAPACITY_BYTES) await new Promise<void>((resolve) => this.#wakeWriter = resolve);
      else done += this.#put(bytes, done);
    }
    return this.#state === "open";
  }

  #put(bytes: Uint8Array, from: number): number {
    const at = (this.#from + this.#held) % CAPACITY_BYTES;
    const length = Math.min(bytes.length - from, CAPACITY_BYTES - this.#held, CAPACITY_BYTES - at);
    this.#ring.set(bytes.subarray(from, from + length), at);
    this.#held += length;
    this.#wake();
    return length;
  }
}
