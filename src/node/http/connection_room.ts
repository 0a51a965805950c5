/**
 * Prevents HTTP connections from using up the file descriptors that logs and Kafka clients need. When most descriptors
 * are in use, idle connections are closed at once. Other connections are closed after their next response.
 */

import type { Disk } from "../../platform/disk.ts";
import type { HttpHandler, HttpRequestInfo } from "../../platform/http.ts";
import { isCrowded } from "../open_files.ts";

/**
 * The number of HTTP requests between two counts of the open files, as a fraction of the open-file limit. The interval
 * is measured in requests because each request may have opened a connection.
 */
const SHARE_PER_LOOK = 1 / 16;

export class ConnectionRoom {
  readonly #disk: Disk;
  readonly #closeIdle: () => boolean;
  readonly #forget: (() => void) | undefined;
  #isCrowded = false;
  readonly #requestsPerLook: number;
  #requests = 0;

  constructor(disk: Disk, closeIdle: () => boolean) {
    this.#disk = disk;
    this.#closeIdle = closeIdle;
    this.#requestsPerLook = Math.ceil((disk.openFilesLimit || Infinity) * SHARE_PER_LOOK);
    this.#forget = disk.onScarceFiles?.(closeIdle);
  }

  /** Checks how many files are in use; must be called about every second. */
  look(): void {
    this.#requests = 0;
    this.#isCrowded = isCrowded(this.#disk);
    if (this.#isCrowded) this.#closeIdle();
  }

  /** Passes a request to `handler`. If file descriptors are scarce, closes the connection after the response. */
  answer(handler: HttpHandler, request: Request, info: HttpRequestInfo): Response | Promise<Response> {
    if (++this.#requests >= this.#requestsPerLook) this.look();
    return this.#isCrowded ? lastAnswer(handler, request, info) : handler(request, info);
  }

  close(): void {
    this.#forget?.();
  }
}

/** Responds to a request and then closes its connection. */
async function lastAnswer(handler: HttpHandler, request: Request, info: HttpRequestInfo): Promise<Response> {
  const response = await handler(request, info);
  response.headers.set("connection", "close");
  return response;
}
