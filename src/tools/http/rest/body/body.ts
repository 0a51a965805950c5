/**
 * Reads, decompresses and decodes request bodies, with limits on size, time, memory and concurrency. Also parses them
 * as JSON.
 */

import { concatenate } from "../../../../common/core/bytes/byte_writer.ts";
import { decodeUncached, encodeUtf8 } from "../../../../common/core/bytes/utf8.ts";
import { messageOf } from "../../../../common/core/errors.ts";
import { utf8OfFile } from "../../../../common/core/text/text_file.ts";
import { type HttpRequest, ReceivedRequest } from "../../../../common/platform/http_messages.ts";
import type { Clock, Timer, Timers } from "../../../../common/platform/platform.ts";
import { parseExact } from "../../../../common/core/text/exact_json.ts";
import { encodingsOf, unpacked } from "./content_encoding.ts";
import { FREE_BYTES, type HttpLoad } from "../../load.ts";
import { type Sender, userOf } from "../../sender.ts";
import { Problem } from "../../../admin/problem.ts";

export const JSON_TYPE = "application/json";

/** A body times out unless it ends, or grows by {@link PROGRESS_BYTES}, within this many milliseconds. */
const BODY_TIMEOUT_MS = 10_000;
const PROGRESS_BYTES = 16_384;
/**
 * A request body counts as slow if it is still incomplete after this many milliseconds. When too many bodies are
 * arriving at once, a slow request may be rejected to make room for a new request.
 */
const SLOW_MS = 1_000;
/** The interval of the check for slow senders, in milliseconds. */
const CHECK_INTERVAL_MS = 1_000;

/** The media type of a request without its parameters, in lower case. */
export function contentTypeOf(request: HttpRequest): string {
  const type = request.headers.get("content-type");
  if (type === null || type === JSON_TYPE) return type ?? "";
  const end = type.indexOf(";");
  return (end < 0 ? type : type.slice(0, end)).trim().toLowerCase();
}

/** The dependencies of the reader. */
export interface BodyReaderParts {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly load: HttpLoad;
}

interface Waiting {
  readonly user: string;
  /** When the body began, or last made progress. */
  sinceMs: number;
  readonly reject: (problem: Problem) => void;
}

/**
 * Reads request bodies as text. One shared timer checks all bodies for timeouts. A timer per request would cost more
 * than reading a typical body.
 */
export class BodyReader {
  readonly #parts: BodyReaderParts;
  /** The request bodies that are still arriving, in the order of their last progress. */
  readonly #waiting = new Set<Waiting>();
  #timer: Timer | null = null;

  constructor(parts: BodyReaderParts) {
    this.#parts = parts;
  }

  /**
   * Reads the body of a request. On failure, throws a {@link Problem} with one of these statuses:
   * - 400: the body is truncated, timed out, or invalid in its encoding or charset.
   * - 401: the user of `sender` was deleted while the body arrived.
   * - 413: the body is too large.
   * - 415: the encoding or charset is unknown.
   * - 503: the memory limit or the limit on concurrent bodies is reached.
   */
  async read(request: HttpRequest, maxBytes: number, sender?: Sender): Promise<string> {
    return decodeUncached(await this.readUtf8(request, maxBytes, sender));
  }

  /** Like {@link read}, but returns the text in UTF-8, without a byte-order mark. */
  async readUtf8(request: HttpRequest, maxBytes: number, sender?: Sender): Promise<Uint8Array> {
    const encodings = encodingsOf(request);
    const length = request.headers.get("content-length");
    if (length !== null && Number(length) > maxBytes) throw tooLarge(maxBytes);
    const { load } = this.#parts;
    const user = userOf(sender);
    let held = Number(length) > FREE_BYTES ? load.holdBody(user, Number(length)) : null;
    const onPart = (bytes: number, total: number) => {
      if (total <= FREE_BYTES) return;
      if (held === null) held = load.holdBody(user, total);
      else held.grow(bytes);
    };
    let bytes;
    try {
      bytes = request instanceof ReceivedRequest
        ? request.content ?? new Uint8Array(0)
        : await this.#readWithinLimits(
          user,
          (onProgress) =>
            length !== null && Number(length) <= PROGRESS_BYTES
              ? request.arrayBuffer()
              : readBounded(request, maxBytes, (bytes, total) => {
                if (length === null) {
                  onPart(bytes, total);
                }
                if (total % PROGRESS_BYTES < bytes) {
                  onProgress();
                }
              }),
        );
      if (encodings.length > 0) {
        bytes = await unpacked(new Uint8Array(bytes), encodings, { loop: this.#parts, maxBytes });
        onPart(bytes.length, bytes.length);
      }
    } catch (error) {
      if (error instanceof Problem) throw error;
      throw new Problem(400, `the body is incomplete: ${messageOf(error)}`);
    } finally {
      held?.release();
    }
    sender?.demandUser?.();
    return utf8Of(bytes, charsetOf(request));
  }

  /** Stops the timer and stops tracking the bodies that are still arriving. Their reads are not aborted. */
  close(): void {
    this.#timer?.cancel();
    this.#timer = null;
    for (const one of this.#waiting) this.#untrack(one);
  }

  #readWithinLimits(user: string, read: (onProgress: () => void) => Promise<Bytes>): Promise<Bytes> {
    const { awaitedBodies } = this.#parts.load;
    if (!awaitedBodies.admits(user)) this.#rejectOneRequest(user, awaitedBodies.limit);
    return this.#withTimeout(user, read);
  }

  #untrack(one: Waiting): void {
    if (this.#waiting.delete(one)) this.#parts.load.awaitedBodies.release(one.user);
  }

  /**
   * Rejects one request of `user`, because too many request bodies are arriving at once.
   * - If the user's oldest request has made no progress for at least `SLOW_MS`, rejects that request.
   * - Otherwise rejects the new request, by throwing a {@link Problem}.
   */
  #rejectOneRequest(user: string, limit: number): void {
    const oldest = [...this.#waiting].find((one) => one.user === user);
    const problem = new Problem(
      503,
      `too many requests: the server is receiving ${limit} request bodies, which is the limit ` +
        "(http.max.requests)",
    );
    if (oldest === undefined || this.#parts.clock.monotonicMs() - oldest.sinceMs < SLOW_MS) throw problem;
    this.#untrack(oldest);
    oldest.reject(problem);
  }

  #withTimeout(user: string, read: (onProgress: () => void) => Promise<Bytes>): Promise<Bytes> {
    return new Promise((resolve, reject) => {
      const one: Waiting = { user, sinceMs: this.#parts.clock.monotonicMs(), reject };
      this.#waiting.add(one);
      this.#parts.load.awaitedBodies.take(user);
      if (this.#timer === null) this.#checkTimeouts();
      const onProgress = () => {
        // While the user's requests are refused for lack of memory, a slow body gets no more time.
        if (!this.#parts.load.hasMemoryFor(user) || !this.#waiting.delete(one)) return;
        one.sinceMs = this.#parts.clock.monotonicMs();
        this.#waiting.add(one);
      };
      read(onProgress).then((bytes) => {
        this.#untrack(one);
        resolve(bytes);
      }, (error) => {
        this.#untrack(one);
        reject(error);
      });
    });
  }

  #checkTimeouts(): void {
    this.#timer = null;
    const nowMs = this.#parts.clock.monotonicMs();
    for (const one of this.#waiting) {
      if (nowMs - one.sinceMs < BODY_TIMEOUT_MS) break;
      this.#untrack(one);
      one.reject(new Problem(400, `the body did not arrive within ${BODY_TIMEOUT_MS} ms`));
    }
    if (this.#waiting.size > 0) {
      this.#timer = this.#parts.timers.after(CHECK_INTERVAL_MS, () => this.#checkTimeouts());
    }
  }
}

type Bytes = ArrayBuffer | Uint8Array;

/** Returns the charset of the request's body; null if it is UTF-8, or is left to a byte-order mark. */
function charsetOf(request: HttpRequest): string | null {
  const type = request.headers.get("content-type");
  const named = type === null || type === JSON_TYPE
    ? undefined
    : /;\s*charset\s*=\s*"?([^\s";]+)/i.exec(type)?.[1];
  return named === undefined || /^utf-?(8|16)$/i.test(named) ? null : named;
}

/** Rejects invalid bytes, because replacement characters would change the stored data. */
function utf8Of(content: Bytes, charset: string | null): Uint8Array {
  const bytes = content instanceof Uint8Array ? content : new Uint8Array(content);
  if (charset !== null) return encodeUtf8(decodeAs(charset, bytes));
  const utf8 = utf8OfFile(bytes);
  if (utf8 === null) throw new Problem(400, "the body is not UTF-8");
  return utf8;
}

function decodeAs(charset: string, bytes: Uint8Array): string {
  let decoder;
  try {
    decoder = new TextDecoder(charset, { fatal: true });
  } catch {
    throw new Problem(415, `unsupported charset "${charset}"; expected UTF-8`);
  }
  try {
    return decoder.decode(bytes);
  } catch {
    throw new Problem(400, `the body is not in the charset "${charset}" that its content-type declares`);
  }
}

function tooLarge(maxBytes: number): Problem {
  return new Problem(413, `the body is larger than ${maxBytes} bytes`);
}

/**
 * Reads a body that has no Content-Length, up to `maxBytes`. `onPart` gets the size of each chunk and the total so far.
 */
async function readBounded(
  { body }: HttpRequest,
  maxBytes: number,
  onPart: (bytes: number, total: number) => void,
): Promise<Bytes> {
  if (body === null) return new Uint8Array(0);
  const reader = body.getReader();
  const parts: Uint8Array<ArrayBuffer>[] = [];
  let bytes = 0;
  for (let part = await reader.read(); !part.done; part = await reader.read()) {
    bytes += part.value.length;
    try {
      if (bytes > maxBytes) throw tooLarge(maxBytes);
      onPart(part.value.length, bytes);
    } catch (error) {
      reader.cancel().catch(() => {});
      throw error;
    }
    parts.push(part.value);
  }
  return parts.length === 1 ? parts[0]! : concatenate(parts);
}

/** Parses a JSON body. Throws a {@link Problem} if it is invalid. */
export function parseJson(text: string): unknown {
  try {
    return parseExact(text);
  } catch (error) {
    throw noJson(error);
  }
}

export function noJson(error: unknown): Problem {
  return new Problem(400, `the body is not JSON: ${messageOf(error)}`);
}
