/**
 * Prevents HTTP connections from using up the file descriptors that logs and Kafka clients need. When most descriptors
 * are in use, idle connections are closed at once. Other connections are closed after their next response.
 */

import type { Disk } from "../../common/platform/disk.ts";
import type { HttpHandler, HttpRequestInfo, HttpServer } from "../../common/platform/http.ts";
import type { HttpRequest, HttpResponse } from "../../common/platform/http_messages.ts";
import { isCrowded } from "../open_files.ts";

/**
 * The number of HTTP requests between two counts of the open files, as a fraction of the open-file limit. The interval
 * is measured in requests because each request may have opened a connection.
 */
const CHECK_INTERVAL_FRACTION = 1 / 16;
/** How long a new connection may wait for its first request, unless the descriptors have run out. */
const FIRST_REQUEST_MS = 1_000;

export class ConnectionRoom {
  readonly #disk: Disk;
  readonly #closeIdle: HttpServer["closeIdle"];
  readonly #unsubscribe: (() => void) | undefined;
  #isCrowded = false;
  readonly #requestsPerCheck: number;
  #requests = 0;

  constructor(disk: Disk, closeIdle: HttpServer["closeIdle"]) {
    this.#disk = disk;
    this.#closeIdle = closeIdle;
    this.#requestsPerCheck = Math.ceil((disk.openFilesLimit || Infinity) * CHECK_INTERVAL_FRACTION);
    this.#unsubscribe = disk.onScarceFiles?.(() => closeIdle());
  }

  /** Counts the open files, and closes idle connections if descriptors are scarce. Call it about every second. */
  look(): void {
    this.#requests = 0;
    this.#isCrowded = isCrowded(this.#disk);
    if (this.#isCrowded) this.#closeIdle(FIRST_REQUEST_MS);
  }

  /** Passes a request to `handler`. If file descriptors are scarce, closes the connection after the response. */
  handle(
    handler: HttpHandler,
    request: HttpRequest,
    info: HttpRequestInfo,
  ): HttpResponse | Promise<HttpResponse> {
    if (++this.#requests >= this.#requestsPerCheck) this.look();
    return this.#isCrowded ? respondAndClose(handler, request, info) : handler(request, info);
  }

  close(): void {
    this.#unsubscribe?.();
  }
}

/** Responds to a request and then closes its connection. */
async function respondAndClose(
  handler: HttpHandler,
  request: HttpRequest,
  info: HttpRequestInfo,
): Promise<HttpResponse> {
  const response = await handler(request, info);
  response.headers.set("connection", "close");
  return response;
}
