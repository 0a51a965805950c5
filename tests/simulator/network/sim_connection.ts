/** One end of a connection between two processes. */

import { assert } from "../../../src/common/core/assert.ts";
import {
  type Address,
  type Connection,
  type FileRange,
  NetworkError,
  type NetworkErrorCode,
} from "../../../src/common/platform/network/network.ts";
import { readSent } from "../disk/sim_file.ts";
import { type Life, never } from "../life.ts";
import type { Scheduler } from "../scheduler.ts";
import type { ConnectionPair } from "./connection_pair.ts";
import type { Flow } from "./flow.ts";

/** How much of a file is sent at a time. */
const FILE_PART_BYTES = 16 * 1024;

/** The kind of platform of a process: the plain network API, or its own system calls. */
export interface EndOptions {
  readonly scheduler: Scheduler;
  readonly life: Life;
  readonly local: Address;
  readonly remote: Address;
  readonly makesCalls: boolean;
}

export class SimConnection implements Connection {
  readonly local: Address;
  readonly remote: Address;
  readonly life: Life;
  /** Set once both ends are there. */
  peer!: SimConnection;
  outgoing!: Flow;
  incoming!: Flow;
  /** Called with written data before they are sent; a listener must not keep them. */
  onWrite: ((bytes: Uint8Array) => void) | null = null;
  /** The end is gone: closed, reset, or its process has ended. */
  gone = false;
  /** Why reading and writing fails. */
  #failure: NetworkErrorCode | null = null;
  #writeEnded = false;
  /** Called when there is something to read, with true, or when this end is closed. */
  #onReadable: ((isOpen: boolean) => void) | null = null;
  readonly #pair: ConnectionPair;
  readonly #scheduler: Scheduler;
  readonly takeChunks?: NonNullable<Connection["takeChunks"]>;
  readonly readNow?: NonNullable<Connection["readNow"]>;
  readonly writeNow?: NonNullable<Connection["writeNow"]>;
  readonly writeFile?: NonNullable<Connection["writeFile"]>;

  constructor(pair: ConnectionPair, { scheduler, life, local, remote, makesCalls }: EndOptions) {
    this.#pair = pair;
    this.#scheduler = scheduler;
    this.life = life;
    this.local = local;
    this.remote = remote;
    if (!makesCalls) return;
    this.takeChunks = (take) => this.#takeChunks(take);
    this.readNow = (target) => this.#readNow(target);
    this.writeNow = (bytes, length) => this.#writeNow(bytes, length);
    this.writeFile = (before, range, behind) => this.#writeFile(before, range, behind);
  }

  async read(target: Uint8Array): Promise<number> {
    assert(target.length > 0, "a read needs room for at least one byte");
    while (true) {
      if (!this.life.alive) return await never();
      const got = this.#failure === "closed" ? "broken" : this.incoming.take(target);
      if (typeof got === "number") return got;
      this.#mustGoOn(got);
      if (!await this.#readable()) return 0;
    }
  }

  /** Throws when nothing more can come. */
  #mustGoOn(got: "wait" | "broken"): void {
    if (got === "broken" || this.#failure !== null) throw this.#error("read from", this.#failure ?? "reset");
  }

  /** Resolves when there may be something to read, or with false when this end is closed. */
  async #readable(): Promise<boolean> {
    const isOpen = await new Promise<boolean>((resolve) => this.#await(resolve));
    await this.#scheduler.whenRunning(this.life);
    return isOpen;
  }

  #await(task: (isOpen: boolean) => void): void {
    this.#onReadable = task;
    this.incoming.onReadable(() => this.#wake(true));
  }

  #wake(isOpen: boolean): void {
    const wake = this.#onReadable;
    this.#onReadable = null;
    // A process that has ended receives no more data.
    if (this.life.alive) wake?.(isOpen);
  }

  async #takeChunks(take: (chunk: Uint8Array<ArrayBuffer>) => boolean): Promise<boolean> {
    while (true) {
      if (!this.life.alive) return await never();
      const got = this.#giveChunks(take);
      if (typeof got === "boolean") return got;
      this.#mustGoOn(got);
      // The next data are delivered in the turn in which they arrive.
      const isTaken = await new Promise<boolean | null>((resolve) => this.#receive(take, resolve));
      await this.#scheduler.whenRunning(this.life);
      if (isTaken !== null) return isTaken;
    }
  }

  /** Passes on all received data; false at the end of the stream, true once `take` needs no more. */
  #giveChunks(take: (chunk: Uint8Array<ArrayBuffer>) => boolean): boolean | "wait" | "broken" {
    while (true) {
      const chunk = this.#failure === "closed" ? "broken" : this.incoming.takeChunk();
      if (chunk === null) return false;
      if (typeof chunk === "string") return chunk;
      if (!take(chunk)) return true;
    }
  }

  /**
   * Delivers arriving data until the caller must take over: then `done` is called with null, or with how the delivery
   * ended.
   */
  #receive(take: (chunk: Uint8Array<ArrayBuffer>) => boolean, done: (isTaken: boolean | null) => void): void {
    this.#await((isOpen) => {
      if (!isOpen || this.life.pausedUntilUs > this.#scheduler.nowUs) return done(null);
      const got = this.#giveChunks(take);
      if (got === "wait" && this.#failure === null) this.#receive(take, done);
      else done(typeof got === "boolean" ? got : null);
    });
  }

  #readNow(target: Uint8Array): number {
    const got = this.life.alive && this.#failure === null ? this.incoming.take(target) : 0;
    return typeof got === "number" ? got : 0;
  }

  async write(bytes: Uint8Array): Promise<void> {
    if (!this.life.alive) return await never();
    if (this.#failure !== null || this.#writeEnded) {
      throw this.#error("write to", this.#failure ?? "closed");
    }
    if (bytes.length === 0) return;
    this.onWrite?.(bytes);
    await this.outgoing.write(bytes);
    await this.#scheduler.whenRunning(this.life);
  }

  #writeNow(bytes: Uint8Array, length: number): number {
    if (!this.life.alive || this.#failure !== null || this.#writeEnded) return 0;
    const part = bytes.subarray(0, this.outgoing.takes(length));
    if (part.length === 0) return 0;
    this.onWrite?.(part);
    void this.outgoing.write(part);
    return part.length;
  }

  async #writeFile(before: Uint8Array, range: FileRange, behind: Uint8Array): Promise<void> {
    await this.write(before);
    const part = new Uint8Array(Math.min(FILE_PART_BYTES, range.byteLength));
    for (let done = 0; done < range.byteLength;) {
      const wanted = part.subarray(0, range.byteLength - done);
      if (!range.isIntact()) throw this.#error("write to", "reset");
      const read = readSent(range.file, wanted, range.position + done);
      await this.write(wanted.subarray(0, read));
      if (read < wanted.length) throw this.#error("write to", "reset");
      done += wanted.length;
    }
    await this.write(behind);
  }

  closeWrite(): Promise<void> {
    if (this.life.alive && this.#failure === null) {
      this.#writeEnded = true;
      this.outgoing.end();
    }
    return Promise.resolve();
  }

  close(): void {
    if (this.life.alive) this.#pair.close(this);
  }

  /** This end is closed: by its process, or by the system when the process has ended. */
  onClosed(): void {
    this.gone = true;
    this.#failure = "closed";
    this.outgoing.failWrite(() => this.#error("write to", "closed"));
    this.#wake(false);
  }

  /** This end learns that the connection is broken. */
  onBroken(code: NetworkErrorCode, options: { readonly keepArrived: boolean }): void {
    if (this.gone) return;
    this.gone = true;
    this.#failure = code;
    this.incoming.break(options);
    this.outgoing.break({ keepArrived: true });
    if (this.life.alive) this.outgoing.failWrite(() => this.#error("write to", code));
  }

  #error(action: string, code: NetworkErrorCode): NetworkError {
    const reasons: Partial<Record<NetworkErrorCode, string>> = {
      closed: "the connection is closed",
      reset: "the other end has reset the connection",
      timeout: "the other end does not answer",
    };
    const { host, port } = this.remote;
    return new NetworkError(code, `${action} ${host}:${port}: ${reasons[code] ?? code}`);
  }
}
