/**
 * The interface for HTTP. A server passes every request to a handler function. `Request` and `Response` are the classes
 * of the Fetch standard, which all runtimes have.
 */

import type { Address } from "./network/network.ts";
import type { TlsMaterial, TlsServerSide } from "./network/tls.ts";

/** Information about a request that is not in the `Request` object. */
export interface HttpRequestInfo {
  /** The address of the client. */
  readonly remote: Address;
}

/** Handles one request. An error becomes an empty response with status 500. */
export type HttpHandler = (request: Request, info: HttpRequestInfo) => Response | Promise<Response>;

/** A running HTTP server. */
export interface HttpServer {
  /** The real address, with the assigned port instead of 0. */
  readonly address: Address;
  /**
   * Stops accepting requests. Resolves when the running requests have their responses, or after `graceMs` milliseconds
   * at the latest. The remaining requests are aborted, or end with the process. Handlers must end their own streaming
   * responses.
   */
  stop(graceMs: number): Promise<void>;
  /** Closes idle connections, where the runtime can. Returns whether it closed any. */
  closeIdle(): boolean;
}

/** The TLS settings of an HTTP server. The certificate may change while the server runs. */
export interface HttpTls {
  side(): TlsServerSide;
  /** Calls `listener` whenever {@link side} changes. */
  onChange(listener: () => void): void;
}

/** The content type of server-sent events. Such responses may stay open without traffic. */
const EVENT_STREAM = "text/event-stream";

export function isEventStream(response: Response): boolean {
  return response.headers.get("content-type")?.startsWith(EVENT_STREAM) === true;
}

/** The client certificate and the trusted authorities for an HTTPS request. They replace the runtime's defaults. */
export type HttpCredentials = Pick<TlsMaterial, "key" | "chain" | "trusted">;

/**
 * PEM certificates that an HTTPS request trusts in addition to the runtime's authorities. The request still uses the
 * runtime's proxy.
 */
export interface ExtraAuthorities {
  readonly authorities: string;
}

/** A response whose body was written to the caller's buffer. */
export interface ReceivedAnswer {
  readonly status: number;
  readonly headers: Headers;
  /** The length of the body in bytes. */
  readonly byteLength: number;
}

/** An HTTP server and client. */
export interface Http {
  /**
   * Starts a server. Rejects with `NetworkError` when the address is unavailable. A handler may take any time, and
   * responses of the type {@link EVENT_STREAM} may stream without limit. Other connections are closed after two
   * minutes without traffic.
   */
  serve(address: Address, handler: HttpHandler, tls?: HttpTls): Promise<HttpServer>;
  /**
   * Sends a request and resolves when the head of the response has arrived. Rejects when the server is unreachable.
   * HTTPS uses the runtime's authorities unless `credentials` are given.
   */
  fetch(request: Request, credentials?: HttpCredentials | ExtraAuthorities | null): Promise<Response>;
  /** Like {@link fetch}, for plain HTTP to another process of this machine: it ignores HTTP_PROXY. */
  fetchDirect(request: Request): Promise<Response>;
  /**
   * Sends a request without a body, and writes a large response to the start of `target` without blocking the event
   * loop. Rejects with DecodeError if the response is longer than `target`. Implementations that serve responses from
   * memory omit this method.
   */
  receive?(request: Request, target: Uint8Array<SharedArrayBuffer>): Promise<ReceivedAnswer>;
}
