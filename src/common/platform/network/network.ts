/** Byte streams between nodes and clients. */

import type { DiskFile } from "../disk.ts";
import type { TlsClientSide, TlsServerSide, TlsSession } from "./tls.ts";

/** Why a network operation failed. */
export type NetworkErrorCode =
  | "refused"
  | "reset"
  | "timeout"
  | "address-in-use"
  | "unresolved"
  | "unreachable"
  | "denied"
  | "closed"
  | "tls"
  | "io";

/** A network operation failed. `message` names the operation and the address. */
export class NetworkError extends Error {
  override readonly name = "NetworkError";
  readonly code: NetworkErrorCode;

  constructor(code: NetworkErrorCode, message: string) {
    super(message);
    this.code = code;
  }
}

export function isTimeout(error: unknown): boolean {
  return error instanceof NetworkError && error.code === "timeout";
}

export interface Address {
  readonly host: string;
  readonly port: number;
}

/** Part of a file that is in the page cache ({@link DiskFile.isCached}). */
export interface FileRange {
  readonly file: DiskFile;
  readonly position: number;
  readonly byteLength: number;
  /** Returns false if the bytes in this range of the file have been modified in the meantime. */
  isIntact(): boolean;
}

/** One connection, with at most one read and one write at a time. */
export interface Connection {
  readonly local: Address;
  readonly remote: Address;
  /**
   * Resolves after the TLS handshake. Only TLS connections have this promise, and the server side must await it before
   * using the connection, and check `distrust` in the result.
   *
   * Rejects with the code "tls" if the handshake fails. If the connection ends before the handshake, rejects with the
   * same error as a read.
   */
  readonly secured?: Promise<TlsSession> | undefined;
  /**
   * Reads at least one byte into `target`; returns how many, or 0 at the end of the stream. The caller owns
   * `target` and may reuse it once the promise is settled.
   */
  read(target: Uint8Array): Promise<number>;
  /**
   * Passes each received chunk to `take` as soon as it arrives, and `take` then owns the chunk. Unlike {@link read},
   * this needs no copy and no promise per chunk.
   *
   * Resolves with:
   * - True when `take` returns false to stop the reading.
   * - False at the end of the stream.
   *
   * This method is optional. A connection may use both this method and `read`.
   */
  takeChunks?(take: (chunk: Uint8Array<ArrayBuffer>) => boolean): Promise<boolean>;
  /**
   * Reads the available data into `target` without waiting, and returns its length. Only some networks have this
   * method. A result of 0 means no data yet, the end of the stream, or an error. Call {@link read} to find out which.
   */
  readNow?(target: Uint8Array): number;
  /** Writes all of `bytes`. Resolves when the operating system has accepted them, after which `bytes` may be reused. */
  write(bytes: Uint8Array): Promise<void>;
  /**
   * Only on some networks: writes up to `length` bytes from the start of `bytes`, without waiting. Returns the number
   * of bytes that the system accepted. A result of 0 is not an error; {@link write} reports any error.
   */
  writeNow?(bytes: Uint8Array, length: number): number;
  /**
   * Writes the bytes `before`, then a range of a file, then the bytes `behind`. Only some networks have this method.
   * The file range is sent with zero-copy. Fails with "reset" if the file changes before the operating system has sent
   * the range.
   */
  writeFile?(before: Uint8Array, range: FileRange, behind: Uint8Array): Promise<void>;
  /**
   * Shuts down the writing side. The peer reads the remaining bytes and then the end of the stream. This side can still
   * read.
   */
  closeWrite(): Promise<void>;
  /** Ends both directions at once. A pending read then returns 0 or fails with "closed". */
  close(): void;
}

/** A listening socket. */
export interface Listener {
  /** The address on which the socket listens. If port 0 was requested, it has the port that the system assigned. */
  readonly address: Address;
  /** The next connection, or null once the listener is closed. */
  accept(): Promise<Connection | null>;
  close(): void;
}

export interface ListenOptions {
  /** Enables TLS. Called for each connection, so that new certificates apply to the next one. */
  readonly tls?: () => TlsServerSide;
}

export interface ConnectOptions {
  /** The timeout of the connection, including the TLS handshake, in milliseconds. */
  readonly timeoutMs?: number;
  /** Enables TLS; fails with the code "tls" when the server's identity is wrong. */
  readonly tls?: TlsClientSide;
}

export interface Network {
  /** A known reason why servers reject new connections, such as an expired client certificate; otherwise null. */
  credentialProblem?(): string | null;
  listen(address: Address, options?: ListenOptions): Listener;
  connect(address: Address, options?: ConnectOptions): Promise<Connection>;
}
