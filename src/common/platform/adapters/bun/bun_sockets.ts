/**
 * Types for the part of Bun's socket API that is used here. The official types would add a package that nothing else
 * needs.
 */

/** A TCP socket of Bun. */
export interface BunSocket<Data> {
  data: Data;
  /** The descriptor; negative once the socket is closed. */
  readonly fd: number;
  /** The addresses and ports are undefined once the connection is cut. */
  readonly localAddress: string | undefined;
  readonly localPort: number | undefined;
  readonly remoteAddress: string | undefined;
  readonly remotePort: number | undefined;
  /**
   * Returns how many bytes the system accepted. That is fewer than requested if the system's buffer is full. Returns -1
   * if the socket is closed.
   */
  write(bytes: Uint8Array, from?: number, length?: number): number;
  /** Ends the writing direction. */
  shutdown(): void;
  /** Closes the socket. */
  end(): void;
  pause(): void;
  resume(): void;
  setNoDelay(enable: boolean): void;
  setKeepAlive(enable: boolean, initialDelayMs: number): void;
  /** Switches to TLS, which uses a new socket object. The old socket object then emits only its close event. */
  upgradeTLS<Secure>(options: BunTlsOptions<Secure>): unknown;
}

/** A socket with TLS. */
export interface BunTlsSocket<Data> extends BunSocket<Data> {
  /** Undefined, or an object without `raw`, when the peer presented no certificate. */
  getPeerCertificate(): { readonly raw?: Uint8Array } | undefined;
  getTLSVersion(): string;
  getCipher(): { readonly name: string } | undefined;
}

export interface BunTlsOptions<Data> {
  readonly isServer: boolean;
  readonly tls: {
    /** The native TLS context. Pass the `context` property of a `SecureContext` from node:tls. */
    readonly secureContext: unknown;
    /** The server name that a client sends. */
    readonly serverName?: string;
    readonly requestCert: boolean;
    readonly rejectUnauthorized: boolean;
  };
  readonly data: Data;
  readonly socket: BunTlsHandler<Data>;
}

export interface BunTlsHandler<Data> extends BunSocketHandler<Data> {
  /**
   * Called when the TLS handshake ends. `isDone` is true even if the peer's certificate is not trusted; `error` then
   * gives the reason.
   */
  handshake(socket: BunTlsSocket<Data>, isDone: boolean, error: Error | null): void;
}

/** The event callbacks of a socket. */
export interface BunSocketHandler<Data> {
  /** The type of the bytes passed to `data`. Bun's default is Node's Buffer, whose views are slower to create. */
  readonly binaryType: "uint8array";
  open(socket: BunSocket<Data>): void;
  /** Called with received bytes, which the handler may keep. Omitted for the raw socket under a TLS connection. */
  data?(socket: BunSocket<Data>, bytes: Uint8Array<ArrayBuffer>): void;
  /** Called when the socket can accept more data after a partial write. */
  drain(socket: BunSocket<Data>): void;
  /** Called when the peer has closed its sending side. */
  end(socket: BunSocket<Data>): void;
  close(socket: BunSocket<Data>, error?: Error): void;
  error(socket: BunSocket<Data>, error: Error): void;
  connectError?(socket: BunSocket<Data>, error: Error): void;
}

/** The address to listen on or connect to, and the callbacks. */
export interface BunSocketOptions<Data> {
  readonly hostname: string;
  readonly port: number;
  readonly allowHalfOpen: boolean;
  readonly data: Data;
  readonly socket: BunSocketHandler<Data>;
}

export interface BunTcpListener {
  readonly hostname: string;
  readonly port: number;
  stop(closeConnections?: boolean): void;
}

/** The socket functions of the global `Bun`. */
export interface BunSockets {
  listen<Data>(options: BunSocketOptions<Data>): BunTcpListener;
  connect<Data>(options: BunSocketOptions<Data>): Promise<BunSocket<Data>>;
}
