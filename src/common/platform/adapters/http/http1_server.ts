/**
 * The HTTP/1.1 server of all runtimes, over a {@link Network}. Each connection handles its requests one at a time.
 *
 * `node:http` takes a third more CPU time for a small request on Bun, and half more on Deno. `Bun.serve` cannot handle
 * pipelining, and `Deno.serve` ends the process when no file descriptor is left.
 */

import { type HttpResponse, ReceivedRequest } from "../../http_messages.ts";
import { formatAddress } from "../../network/address.ts";
import { type HttpHandler, type HttpServer, isEventStream } from "../../http.ts";
import type { Address, Connection, Listener } from "../../network/network.ts";
import { every } from "../../time/repeater.ts";
import { BadRequestError, Http1Input, type RequestBody, type RequestHead } from "./http1_input.ts";
import { type Sending, sendResponse } from "./http1_output.ts";
import { systemClock, systemTimers } from "../system_time.ts";

/** The server closes a connection that has been idle for this long, in milliseconds. */
const IDLE_MS = 120_000;
const CHECK_INTERVAL_MS = 10_000;
const ACCEPT_RETRY_MS = 100;
/**
 * How long the server discards incoming data before it closes a connection with an unread request. The delay lets the
 * client receive the response.
 */
const LINGER_MS = 1_000;
/** How many bytes of later requests are buffered while a response streams. */
const MAX_AHEAD_BYTES = 65_536;
/** The supported HTTP methods. Others are rejected, because Bun's `Request` would turn them into GET. */
const METHODS: ReadonlySet<string> = new Set(["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"]);
const CONTINUE = new TextEncoder().encode("HTTP/1.1 100 Continue\r\n\r\n");

/** The settings that all connections of one HTTP server share. */
interface Serving {
  readonly handler: HttpHandler;
  /** The prefix of request URLs. The Host header is not used for it, because that header may contain anything. */
  readonly base: string;
  readonly isStopping: () => boolean;
  readonly onKafkaClient: (remote: Address) => void;
}

class ServedConnection {
  readonly #connection: Connection;
  readonly #serving: Serving;
  readonly #input: Http1Input;
  /** Cancels the handler's wait or the response that is being streamed; null if there is none. */
  #cancel: (() => void) | null = null;
  #isDisconnected = false;
  /** True while the connection waits for the next request. */
  isIdle = true;
  /** When the connection was accepted, in monotonic milliseconds; null once it has had a request. */
  unusedSinceMs: number | null = systemClock.monotonicMs();
  #isWatched = false;
  /**
   * The start of the idle timeout, in monotonic milliseconds: when the wait for a request or the response began, or the
   * last part was sent. Null, for no timeout, while the handler runs and during an event stream.
   */
  #lastProgressMs: number | null = systemClock.monotonicMs();

  constructor(connection: Connection, serving: Serving) {
    this.#connection = connection;
    this.#serving = serving;
    this.#input = new Http1Input(connection);
  }

  /** Handles the connection's requests one at a time, until the client or the server closes the connection. */
  async run(): Promise<void> {
    try {
      const session = await this.#connection.secured;
      // An untrusted client certificate can pass the handshake.
      if (session && session.distrust !== null) return;
      if (!await this.#input.more()) return;
      // A Kafka request begins with its length, whose first byte is 0.
      if (this.#input.nextByte === 0) return this.#serving.onKafkaClient(this.#connection.remote);
      while (await this.#handleNext() && !this.#serving.isStopping());
    } catch {
      // The client has closed the connection, or sending a response has failed. The only way to report a failed
      // response is to close the connection.
    } finally {
      this.close();
    }
  }

  close(): void {
    // A closed connection stays in the server's list until its pending read fails. It must not look idle meanwhile, or
    // the server could choose it again when it closes idle connections.
    this.isIdle = false;
    this.#onDisconnect();
    this.#connection.close();
  }

  #onDisconnect(): void {
    this.#isDisconnected = true;
    this.#cancel?.();
  }

  isTimedOut(nowMs: number): boolean {
    return this.#lastProgressMs !== null && nowMs - this.#lastProgressMs > IDLE_MS;
  }

  #onProgress = (): void => {
    if (this.#lastProgressMs !== null) this.#lastProgressMs = systemClock.monotonicMs();
  };

  /** Reads one request and sends its response. Returns true if the connection stays open for another request. */
  async #handleNext(): Promise<boolean> {
    this.isIdle = this.#input.waitingBytes === 0;
    this.#lastProgressMs = systemClock.monotonicMs();
    let head: RequestHead | null = null;
    let body: RequestBody;
    try {
      while ((head = this.#input.head()) === null) if (!await this.#input.more()) return false;
      body = this.#input.body(head);
    } catch (error) {
      if (!(error instanceof BadRequestError)) throw error;
      const refusal = new Response(`${error.message}\n`, { status: error.status });
      await this.#send(refusal, head, false);
      return await this.#linger();
    }
    this.isIdle = false;
    this.unusedSinceMs = null;
    const incoming = new Incoming(body, () => this.#sendContinue(head));
    this.#lastProgressMs = null;
    let response: HttpResponse;
    try {
      response = await this.#handle(head, incoming);
    } catch {
      response = new Response(null, { status: 500 });
    }
    this.#cancel = null;
    const isKept = head.isKept && incoming.isRead && response.headers.get("connection") !== "close" &&
      !this.#serving.isStopping();
    if (!isEventStream(response)) this.#lastProgressMs = systemClock.monotonicMs();
    await this.#send(response, head, isKept, (cancel) => this.#cancelOnDisconnect(cancel, incoming));
    this.#cancel = null;
    return isKept || (!incoming.isRead && await this.#linger());
  }

  #cancelOnDisconnect(cancel: () => void, { isRead }: Incoming): void {
    this.#cancel = cancel;
    if (this.#isDisconnected) cancel();
    else if (isRead) void this.#watchForDisconnect();
  }

  #handle(head: RequestHead, incoming: Incoming): HttpResponse | Promise<HttpResponse> {
    const { method, target, headers } = head;
    const path = target.replaceAll(/[\x80-\xff]/g, (sign) => `%${sign.charCodeAt(0).toString(16)}`);
    const url = path.startsWith("/") ? this.#serving.base + path : path;
    // Any path is valid after the base, so only an absolute URL is parsed.
    if (!METHODS.has(method) || (url === path && !URL.canParse(url))) {
      return new Response(`${method} ${target} is not supported\n`, { status: 400 });
    }
    const content = method === "GET" || method === "HEAD" ? null : incoming.body;
    const request = content instanceof ReadableStream
      ? new Request(url, { method, headers: [...headers], body: content, duplex: "half" } as RequestInit)
      : new ReceivedRequest(url, head, content);
    return this.#serving.handler(request, {
      remote: this.#connection.remote,
      onDisconnect: (task) => this.#cancelOnDisconnect(task, incoming),
    });
  }

  #send(
    response: HttpResponse,
    head: RequestHead | null,
    isKept: boolean,
    onStreaming: Sending["onStreaming"] = () => {},
  ): Promise<void> {
    return sendResponse(this.#connection, response, {
      isHead: head?.method === "HEAD",
      isHttp10: head?.isHttp10 === true,
      isKept,
      onStreaming,
      onSent: this.#onProgress,
    });
  }

  async #sendContinue({ headers, isHttp10 }: RequestHead): Promise<void> {
    if (
      !isHttp10 && headers.get("expect")?.toLowerCase() === "100-continue" && this.#input.waitingBytes === 0
    ) {
      await this.#connection.write(CONTINUE);
    }
  }

  /** Notices that the client closes the connection while its request waits or its response streams. */
  async #watchForDisconnect(): Promise<void> {
    if (this.#isWatched) return;
    this.#isWatched = true;
    try {
      while (await this.#input.more()) {
        if (this.#input.waitingBytes < MAX_AHEAD_BYTES) continue;
        this.#isWatched = false;
        return;
      }
    } catch {
      // A read error is handled as if the client had closed the connection.
    }
    this.#onDisconnect();
  }

  /**
   * Discards incoming data for a short time, so that a client that is still sending can read its response. Closing with
   * unread data would reset the connection.
   */
  async #linger(): Promise<false> {
    await this.#connection.closeWrite();
    const timer = systemTimers.after(LINGER_MS, () => this.#connection.close());
    const rest = new Uint8Array(MAX_AHEAD_BYTES);
    try {
      while (await this.#connection.read(rest) > 0);
    } finally {
      timer.cancel();
    }
    return false;
  }
}

/** Provides the body of an incoming request to the request handler, as bytes or as a stream. */
class Incoming {
  readonly body: Uint8Array<ArrayBuffer> | ReadableStream<Uint8Array<ArrayBuffer>> | null;
  /** True once the whole body was read. Only then can the next request on the connection be parsed. */
  isRead = true;

  constructor(body: RequestBody, allow: () => Promise<void>) {
    if (body === null || body instanceof Uint8Array) {
      this.body = body;
      return;
    }
    this.isRead = false;
    let isAllowed = false;
    this.body = new ReadableStream(
      {
        pull: async (controller) => {
          if (!isAllowed) await allow();
          isAllowed = true;
          const { done, value } = await body.next();
          if (done !== true) return controller.enqueue(value);
          this.isRead = true;
          controller.close();
        },
      },
      { highWaterMark: 0 },
    );
  }
}

export class Http1Server implements HttpServer {
  readonly address: Address;
  onKafkaClient: (remote: Address) => void = () => {};
  readonly #listener: Listener;
  readonly #serving: Serving;
  readonly #connections = new Set<ServedConnection>();
  readonly #accepting: Promise<void>;
  #isStopping = false;
  readonly #timer = every(
    { clock: systemClock, timers: systemTimers },
    CHECK_INTERVAL_MS,
    () => this.#closeTimedOut(),
  );
  #onEmpty: (() => void) | null = null;

  constructor(listener: Listener, handler: HttpHandler, scheme: string) {
    this.#listener = listener;
    this.address = listener.address;
    const base = `${scheme}://${formatAddress(this.address)}`;
    this.#serving = {
      handler,
      base,
      isStopping: () => this.#isStopping,
      onKafkaClient: (remote) => this.onKafkaClient(remote),
    };
    this.#accepting = this.#accept();
  }

  async #accept(): Promise<void> {
    for (let one = await this.#nextConnection(); one !== null; one = await this.#nextConnection()) {
      const connection = new ServedConnection(one, this.#serving);
      this.#connections.add(connection);
      void connection.run().then(() => {
        this.#connections.delete(connection);
        if (this.#connections.size === 0) this.#onEmpty?.();
      });
    }
  }

  /** Waits for the next connection. Returns null when the server stops. */
  async #nextConnection(): Promise<Connection | null> {
    while (!this.#isStopping) {
      try {
        return await this.#listener.accept();
      } catch {
        // The usual cause is too many open files, which ends when other connections close.
        await systemTimers.sleep(ACCEPT_RETRY_MS);
      }
    }
    return null;
  }

  #closeTimedOut(): void {
    const nowMs = systemClock.monotonicMs();
    for (const one of this.#connections) if (one.isTimedOut(nowMs)) one.close();
  }

  closeIdle(firstRequestMs = 0): boolean {
    const limitMs = systemClock.monotonicMs() - firstRequestMs;
    const idle = [...this.#connections].filter(({ isIdle, unusedSinceMs }) =>
      isIdle && (unusedSinceMs === null || unusedSinceMs <= limitMs)
    );
    for (const one of idle) one.close();
    return idle.length > 0;
  }

  async stop(graceMs: number): Promise<void> {
    this.#isStopping = true;
    this.#timer.cancel();
    this.#listener.close();
    // Deno releases the port only when the pending accept has ended.
    await this.#accepting;
    this.closeIdle();
    if (this.#connections.size === 0) return;
    const empty = Promise.withResolvers<void>();
    this.#onEmpty = empty.resolve;
    const timer = systemTimers.after(graceMs, () => {
      for (const one of this.#connections) one.close();
      empty.resolve();
    });
    await empty.promise;
    timer.cancel();
  }
}
