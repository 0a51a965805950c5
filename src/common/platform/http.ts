/**
 * The interface for HTTP. A server passes every request to a handler function. A client uses `Request` and `Response`,
 * the classes of the Fetch standard, which all runtimes have.
 */

import type { Address } from "./network/network.ts";
import type { TlsMaterial, TlsServerSide } from "./network/tls.ts";
import { type HttpRequest, type HttpResponse, TextResponse } from "./http_messages.ts";

/** A request has failed before the server could read it, as without a connection or a TLS handshake. */
export class NotSentError extends Error {}

/** Information about a request that is not in the `Request` object. */
export interface HttpRequestInfo {
  /** The address of the client. */
  readonly remote: Address;
  /**
   * Calls `task` if the client closes the connection before the handler has returned. A later call replaces the task.
   * Call it only after the request's body has been read.
   */
  readonly onDisconnect?: (task: () => void) => void;
}

/** Handles one request. An error becomes an empty response with status 500. */
export type HttpHandler = (
  request: HttpRequest,
  info: HttpRequestInfo,
) => HttpResponse | Promise<HttpResponse>;

/** A running HTTP server. */
export interface HttpServer {
  /** The address on which the server listens. If port 0 was requested, it has the port that the system assigned. */
  readonly address: Address;
  /**
   * Stops accepting requests. Resolves when all running requests have completed, or after at most `graceMs`
   * milliseconds.
   *
   * Requests that outlast `graceMs` are aborted, or end when the process exits. Handlers must end their streaming
   * responses themselves.
   */
  stop(graceMs: number): Promise<void>;
  /**
   * Closes idle connections. Returns whether it closed any. A new connection gets
   * `firstRequestMs` for its first request, because clients do not repeat that one.
   */
  closeIdle(firstRequestMs?: number): boolean;
  /** Called when a connection was closed because it speaks the Kafka protocol. */
  onKafkaClient?: (remote: Address) => void;
}

/** The TLS settings of an HTTP server. The certificate may change while the server runs. */
export interface HttpTls {
  side(): TlsServerSide;
  /** Calls `listener` whenever {@link side} changes. */
  onChange(listener: () => void): void;
}

/** The content type of server-sent events. Such responses may stay open without traffic. */
const EVENT_STREAM = "text/event-stream";

export function isEventStream(response: HttpResponse): boolean {
  return response.headers.get("content-type")?.startsWith(EVENT_STREAM) === true;
}

/**
 * Ends a stream of events before the first event for which `goesOn` is false, or as soon as `ended` is aborted. Other
 * responses stay as they are.
 */
export function streamedWhile(
  response: HttpResponse,
  goesOn: () => boolean | Promise<boolean>,
  ended?: AbortSignal,
): HttpResponse {
  if (response instanceof TextResponse || !isEventStream(response) || response.body === null) return response;
  let end = () => {};
  const checks = new TransformStream<Uint8Array<ArrayBuffer>, Uint8Array<ArrayBuffer>>({
    start: (controller) => void (end = () => controller.terminate()),
    transform: async (events, controller) => await goesOn() ? controller.enqueue(events) : end(),
  });
  ended?.addEventListener("abort", end);
  const forget = () => ended?.removeEventListener("abort", end);
  // The reader of the response gets a failure through the stream.
  response.body.pipeTo(checks.writable).then(forget, forget);
  return new Response(checks.readable, response);
}

/** The client certificate and the trusted CAs for an HTTPS request. They replace the runtime's defaults. */
export type HttpCredentials = Pick<TlsMaterial, "key" | "chain" | "trusted">;

/** CA certificates in PEM format that an HTTPS request trusts, in addition to the runtime's default CAs. */
export interface ExtraAuthorities {
  readonly authorities: string;
}

export interface FetchOptions {
  /** Replaces the body of the request, because a `Request` copies its body. It must not change until the response. */
  readonly body?: Uint8Array | undefined;
  /** Without credentials, HTTPS trusts the runtime's default CAs. */
  readonly credentials?: HttpCredentials | ExtraAuthorities | null;
  /**
   * Called when bytes have been sent or received, to restart a `SilenceTimer`. `graceMs` estimates how long the
   * transfer may continue without another call.
   */
  readonly onProgress?: (graceMs?: number) => void;
}

/** A response whose body was written to the caller's buffer. */
export interface ReceivedResponse {
  readonly status: number;
  readonly headers: Headers;
  /** The length of the body in bytes. */
  readonly byteLength: number;
}

/** An HTTP server and client. */
export interface Http {
  /**
   * Starts a server. Rejects with `NetworkError` when the address is unavailable.
   *
   * The server closes a connection after two minutes without traffic. It keeps the
   * connection open while a handler is running, and while it sends a response of the type {@link EVENT_STREAM}.
   */
  serve(address: Address, handler: HttpHandler, tls?: HttpTls): Promise<HttpServer>;
  /**
   * Sends a request and resolves when the response headers have arrived. Rejects with {@link NotSentError} when
   * the server is known to be unreachable, and with another error if the request may have arrived.
   * Uses the proxy that the environment names, and follows no redirects.
   */
  fetch(request: Request, options?: FetchOptions): Promise<Response>;
  /** Like {@link fetch}, for plain HTTP to another process of this machine: it ignores HTTP_PROXY. */
  fetchDirect(request: Request): Promise<Response>;
  /**
   * Downloads a large response into `target`, from index 0, without blocking the event loop. The request must have no
   * body. Rejects with DecodeError if the response does not fit into `target`.
   *
   * In-memory implementations omit this method.
   */
  receive?(
    request: Request,
    target: Uint8Array<SharedArrayBuffer>,
    options?: FetchOptions,
  ): Promise<ReceivedResponse>;
}
