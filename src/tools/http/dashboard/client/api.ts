/** The dashboard's HTTP requests, from the browser to the node or `sluice dashboard` process that serves the page. */

import { signal } from "@preact/signals";
import { messageOf } from "../../../../common/core/errors.ts";
import { urlPath } from "../../../../common/core/text/url_path.ts";
import { parseGiven, printExact } from "../../../../common/core/text/exact_json.ts";
import { type Infer } from "../../../admin/schema.ts";
import { type problemSchema } from "../../../admin/problem_schema.ts";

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
  const { response, text } = await send(method, address, body, stop);
  let result: unknown = null;
  try {
    result = text === "" ? null : parseGiven(text);
  } catch {
    if (response.ok) throw new ApiError("The response is not JSON.", response.status);
  }
  if (!response.ok) throw new ApiError(refusal(result, response), response.status, result);
  return result as T;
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

async function send(method: string, address: string, body: unknown, stop?: AbortSignal) {
  const url = here(address);
  try {
    const response = await fetch(url, {
      method,
      headers: {
        accept: "application/json",
        ...(body === undefined ? {} : { "content-type": "application/json" }),
      },
      ...(body === undefined ? {} : { body: printExact(body) }),
      ...(stop === undefined ? {} : { signal: stop }),
    });
    return { response, text: await response.text() };
  } catch (error) {
    if (stop?.aborted) throw error;
    throw new ApiError("The server of this page does not respond. Is it running?", 0);
  }
}

function refusal(result: unknown, response: Response): string {
  if (result !== null && typeof result === "object") {
    const { title, detail, message } = result as Record<string, unknown>;
    const words = [detail, message, title].filter((one) => typeof one === "string" && one !== "");
    if (words.length > 0) return String(words[0]);
  }
  return `The server responded with ${response.status} ${response.statusText}.`;
}
