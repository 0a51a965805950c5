/** The counters of one server, from which metrics are computed. */

import { Histogram } from "../../common/metrics/histogram.ts";
import { errorVisitorOf, type VisitErrors } from "../../common/protocol/response_errors.ts";
import { lengthCheckOf } from "../../common/protocol/response_length.ts";
import type { Api } from "../../common/protocol/schema.ts";
import { UserAccounts } from "./user_accounts.ts";

/** The timestamps of a request, in monotonic milliseconds. */
export interface RequestTimes {
  /** The time at which the last byte of the request was read. */
  readonly receivedMs: number;
  /** When the handler was called. */
  readonly startedMs: number;
  /** The time at which the handler returned a response or a promise. */
  readonly handledMs: number;
  /** When the response was ready. */
  readonly readyMs: number;
  /** The time at which the response reached the head of the queue and its encoding began. */
  readonly encodedMs: number;
}

/** The counters of one API's requests. */
export class ApiStats {
  readonly api: Api;
  requests = 0;
  requestBytes = 0;
  responseBytes = 0;
  /** The total time of a request: from reading its last byte until the operating system has accepted the response. */
  readonly total = new Histogram();
  /** The time before the handler was called, spent waiting for earlier requests, a quota or the event loop. */
  readonly queue = new Histogram();
  /** Time in the handler, until it returns a response or starts to wait. It includes a write that requests share. */
  readonly local = new Histogram();
  /** The time that a request waited for other nodes, the disk, or new data. */
  readonly remote = new Histogram();
  /** The time that a response waited for earlier responses. */
  readonly responseQueue = new Histogram();
  /** The time spent encoding and writing a response. */
  readonly send = new Histogram();
  /** How often each error code was in a response. */
  readonly errors = new Map<number, number>();
  /** Whether a response is so large that it must be encoded in steps. */
  readonly isLong: (response: unknown) => boolean;
  readonly #visitErrors: VisitErrors;
  #hasErrors = false;
  readonly #onError = (code: number): void => {
    this.#hasErrors = true;
    this.errors.set(code, (this.errors.get(code) ?? 0) + 1);
  };

  constructor(api: Api) {
    this.api = api;
    this.isLong = lengthCheckOf(api.response);
    this.#visitErrors = errorVisitorOf(api.response);
  }

  /** Counts the error codes in a response, and returns whether there are any. */
  onResponse(body: unknown): boolean {
    this.#hasErrors = false;
    this.#visitErrors(body, this.#onError);
    return this.#hasErrors;
  }

  /** Records the phases of a request whose response was written. */
  onSent(times: RequestTimes, sentMs: number): void {
    this.total.observe(sentMs - times.receivedMs);
    this.queue.observe(times.startedMs - times.receivedMs);
    this.local.observe(times.handledMs - times.startedMs);
    this.remote.observe(times.readyMs - times.handledMs);
    this.responseQueue.observe(times.encodedMs - times.readyMs);
    this.send.observe(sentMs - times.encodedMs);
  }
}

/** The counters of one server since it started. */
export class ServerStats {
  connectionsOpened = 0;
  connectionsOpen = 0;
  connectionsRefused = 0;
  /** Connections closed because of an invalid request. */
  protocolErrors = 0;
  /**
   * The numbers of successful and failed authentications, by SASL (including re-authentications) or by TLS certificate.
   */
  loginsAccepted = 0;
  loginsRefused = 0;
  readonly users = new UserAccounts();
  readonly #apis: (ApiStats | undefined)[] = [];

  of(api: Api): ApiStats {
    return this.#apis[api.key] ??= new ApiStats(api);
  }

  /** The APIs that were used. */
  *apis(): Generator<ApiStats> {
    for (const one of this.#apis) if (one !== undefined) yield one;
  }
}
