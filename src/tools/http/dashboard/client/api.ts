/** The dashboard's HTTP requests, from the browser to the node or `sluice dashboard` process that serves the page. */

import { signal } from "@preact/signals";
import { createParser, type EventSourceMessage } from "eventsource-parser";
import { messageOf } from "../../../../common/core/errors.ts";
import { urlPath } from "../../../../common/core/text/url_path.ts";
import { parseGiven, printExact } from "../../../../common/core/text/exact_json.ts";
import { type Infer } from "../../../admin/schema.ts";
import { type problemSchema } from "../../../admin/problem_schema.ts";
import { REQUEST_ID_HEADER, SESSION_HEADER } from "../snapshot.ts";
import { announceSessionChange, checkSession, isLoggedOut, sessionId } from "./state/session.ts";

/** A failed HTTP request, with a message for the user. */
export class ApiError extends Error {
  override readonly name = "ApiError";
  /** The HTTP status; 0 if there was no response. */
  readonly status: number;
  /** The body of the error response. */
  readonly problem: Partial<Infer<typeof problemSchema>>;

  constructor(message: string, status: number, problem: unknown = null) {
    super(message);
    this.status = status;
    this.problem = problem ?? {};
  }
}

/** The failure of a request that changes something, after which the change may have been made or not. */
export class UnknownOutcome extends ApiError {}

/** The request of an operation that changes the cluster. */
export interface ChangeRequest {
  readonly method: "POST" | "PUT" | "PATCH" | "DELETE";
  readonly address: string;
  readonly body?: unknown;
}

/** Counts the finished calls of {@link write}. */
export const writes = signal(0);

/** Encloses the reason why a path is invalid. An escaped name cannot contain it. */
const INVALID = "\0";

/**
 * Builds a path from segments. {@link here} turns the path into a URL for the browser. It never throws, because screens
 * call it while they render. For a name that no URL path can contain, the result carries the error message, which
 * `here` throws later.
 */
export function path(...segments: readonly (string | number)[]): string {
  try {
    return urlPath(...segments);
  } catch (error) {
    return `/${INVALID}${messageOf(error)}${INVALID}`;
  }
}

/**
 * Turns a path of this node into a URL relative to the page, because a proxy may have added a prefix to all paths.
 * Throws {@link ApiError} for a path with an invalid name.
 */
export function here(address: string): string {
  const [, reason] = address.split(INVALID);
  if (reason !== undefined) throw new ApiError(`${reason}; use the command line for this name`, 400);
  return `.${address}`;
}

/**
 * Sends a request and parses the JSON response with `parseGiven`. For an error response (RFC 9457), throws
 * {@link ApiError} with the server's message.
 */
export async function request<T>(
  method: string,
  address: string,
  body?: unknown,
  stop?: AbortSignal,
): Promise<T> {
  const response = await send(address, {
    method,
    headers: {
      accept: "application/json",
      ...body !== undefined && { "content-type": "application/json" },
      ...method !== "GET" && { [REQUEST_ID_HEADER]: crypto.getRandomValues(new Uint32Array(4)).join("-") },
    },
    body: body === undefined ? null : printExact(body),
    signal: stop ?? null,
  });
  const text = await overNetwork(response.text(), stop);
  try {
    return (text === "" ? null : parseGiven(text)) as T;
  } catch {
    throw new ApiError("The response is not JSON.", response.status);
  }
}

/** Like {@link request}, for a request that changes something. Throws {@link UnknownOutcome} unless it was refused. */
export async function write<T>(method: string, address: string, body?: unknown): Promise<T> {
  try {
    return await request<T>(method, address, body);
  } catch (error) {
    if (!(error instanceof ApiError) || (error.status >= 400 && error.status < 500)) throw error;
    const reason = error.message.replace(/(?<![.?])$/, ".");
    throw new UnknownOutcome(
      `${reason} It is unknown whether the change was made.`,
      error.status,
      error.problem,
    );
  } finally {
    writes.value++;
  }
}

interface Listener {
  readonly stop: AbortSignal;
  /** The stream counts as broken after this long without data. */
  readonly silenceMs: number;
  readonly lastEventId?: string;
  /** Gets each event, and each id on its own. If it throws, the stream ends with that error. */
  onEvent(event: EventSourceMessage): void;
}

/**
 * Receives server-sent events until the stream ends or `stop` aborts, and then throws. `EventSource` cannot do this job,
 * because it sends no headers and hides the reason of a failure.
 */
export async function listen(
  address: string,
  { stop, silenceMs, lastEventId, onEvent }: Listener,
): Promise<never> {
  const cut = new AbortController();
  const awaitData = () => setTimeout(() => cut.abort(new ApiError("No updates arrive.", 504)), silenceMs);
  let silence = awaitData();
  const signal = AbortSignal.any([stop, cut.signal]);
  const headers = { accept: "text/event-stream", ...lastEventId && { "last-event-id": lastEventId } };
  const parser = createParser({ onEvent, onId: (id) => onEvent({ id, data: "" }) });
  try {
    const { body } = await send(address, { headers, signal, cache: "no-store" });
    for (const reader = body!.pipeThrough(new TextDecoderStream()).getReader();; silence = awaitData()) {
      const { value } = await overNetwork(reader.read(), signal);
      if (value === undefined) throw new ApiError(NO_RESPONSE, 0);
      clearTimeout(silence);
      parser.feed(value);
    }
  } finally {
    clearTimeout(silence);
    cut.abort();
  }
}

/** Ends the session in all tabs. Throws {@link ApiError} if it may still exist. */
export async function logOut(): Promise<void> {
  await send("/logout", { method: "POST" });
  announceSessionChange();
  isLoggedOut.value = true;
}

const NO_RESPONSE = "The server of this page does not respond.";

async function overNetwork<T>(transfer: Promise<T>, stop: AbortSignal | null | undefined): Promise<T> {
  const result = await transfer.catch(() => {
    throw stop?.aborted ? stop.reason : new ApiError(NO_RESPONSE, 0);
  });
  stop?.throwIfAborted();
  return result;
}

/** Sends a request in the page's session. Throws {@link ApiError} unless it succeeds. */
async function send(address: string, init: RequestInit): Promise<Response> {
  const headers = { ...init.headers, ...sessionId.peek() && { [SESSION_HEADER]: sessionId.peek()! } };
  const response = await overNetwork(fetch(here(address), { ...init, headers }), init.signal);
  checkSession(response);
  if (response.ok) return response;
  // A proxy responds with a page of its own.
  const problem = await response.json().catch(() => null);
  const text = [problem?.detail, problem?.message, problem?.title].find((one) =>
    one && typeof one === "string"
  );
  const { status, statusText } = response;
  throw new ApiError(text ?? `The server responded with ${status} ${statusText}.`, status, problem);
}
