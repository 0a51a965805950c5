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

export interface Address {
  readonly host: string;
  readonly port: number;
}

/** Part of a file that is in the operating system's cache ({@link DiskFile.isCached}). */
export interface FileRange {
  readonly file: DiskFile;
  readonly position: number;
  readonly byteLength: number;
  /** False once this part of the file has changed. */
  isIntact(): boolean;
}

/** One connection, with at most one read and one write at a time. */
export interface Connection {
  readonly local: Address;
  readonly remote: Address;
  /**
   * Only with TLS: resolves after the handshake. Rejects with the code "tls" when it fails, and like reads when the
   * connection ends before. The accepting side must await it before anything else.
   */
  readonly secured?: Promise<TlsSession> | undefined;
  /**
   * Reads at least one byte into `target`; returns how many, or 0 at the end of the stream. The caller owns
   * `target` and may reuse it once the promise is settled.
   */
  read(target: Uint8Array): Promise<number>;
  /**
   * Only on some networks: passes all received data to `take`, in the turn in which it arrives; the receiver owns it.
   * Resolves with true once `take` has returned false, and with false at the end of the stream. It saves the copy and
   * the promise of {@link read}; the two may be mixed.
   */
  takeChunks?(take: (chunk: Uint8Array<ArrayBuffer>) => boolean): Promise<boolean>;
  /**
   * Only on some networks: reads available data into `target` without waiting, and returns its length. 0 does not
   * mean the end: there is nothing now, or {@link read} will tell the reason.
   */
  readNow?(target: Uint8Array): number;
  /** Writes all of `bytes`; resolves when they are with the operating system and `bytes` may be reused. */
  write(bytes: Uint8Array): Promise<void>;
  /**
   * Only on some networks: writes as much of the first `length` bytes as the system accepts without waiting, and
   * returns how much. 0 is no error: {@link write} tells the reason.
   */
  writeNow?(bytes: Uint8Array, length: number): number;
  /**
   * Only on some networks: writes `before`, part of a file without copying it through this process's memory, and
   * `behind`. Fails with "reset" when the file changes before the system has sent it.
   */
  writeFile?(before: Uint8Array, range: FileRange, behind: Uint8Array): Promise<void>;
  /**
   * {@link writeFile} copies through memory in small parts, so data that is already in memory is better sent from
   * there.
   */
  readonly copiesFiles?: true;
  /** Ends this direction: the peer reads the remaining bytes and then 0. Reading continues. */
  closeWrite(): Promise<void>;
  /** Ends both directions at once. A pending read then returns 0 or fails with "closed". */
  close(): void;
}

/** A listening socket. */
export interface Listener {
  /** The real address, with the assigned port instead of 0. */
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
  listen(address: Address, options?: ListenOptions): Listener;
  connect(address: Address, options?: ConnectOptions): Promise<Connection>;
}
