/** Reads the HTTP/1.1 requests of a connection (RFC 9112), one after the other. */

import { Buffer } from "node:buffer";
import type { Connection } from "../../network/network.ts";
import { HeaderMap, type HttpHeaders } from "../../http_messages.ts";

/** The size limit for the request line and headers. The handler may apply a lower limit. */
const MAX_HEAD_BYTES = 65_536;
const MAX_LINE_BYTES = 4_096;
const FIRST_BYTES = 4_096;
const MAX_PART_BYTES = 65_536;

const STRAY_CONTROL = /\r(?!\n)|[^\r]\n|\0/;
const REQUEST_LINE = /^([A-Za-z-]+) ([\x21-\xff]+) HTTP\/(\d\.\d)\r\n/;
const HEADER_NAME = /[!#$%&'*+.^_`|~\w-]+:/y;

type Bytes = Uint8Array<ArrayBuffer>;

/** The error for an invalid HTTP request, with the status code to respond with. */
export class BadRequestError extends Error {
  override readonly name = "BadRequestError";
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

/** The head of a request. */
export interface RequestHead {
  readonly method: string;
  /** The request target (path and query), exactly as it was received. */
  readonly target: string;
  readonly headers: HttpHeaders;
  /** Whether the client wants to keep the connection open (keep-alive). Always false for HTTP/1.0. */
  readonly isKept: boolean;
  readonly isHttp10: boolean;
}

/**
 * The body of a request. If the whole body has already arrived, this is its bytes. Otherwise it is a generator of the
 * body's parts. Null means that there is no body.
 */
export type RequestBody = Bytes | AsyncGenerator<Bytes, void> | null;

export class Http1Input {
  readonly #connection: Connection;
  #space = Buffer.alloc(FIRST_BYTES);
  #from = 0;
  #to = 0;
  #reading: Promise<boolean> | null = null;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** How many received bytes are unread. */
  get waitingBytes(): number {
    return this.#to - this.#from;
  }

  /** The first unread byte, if there is one. */
  get nextByte(): number | undefined {
    return this.waitingBytes > 0 ? this.#space[this.#from] : undefined;
  }

  /** Waits until more bytes arrive on the connection. Returns false at the end of the stream. */
  more(): Promise<boolean> {
    return this.#reading ??= this.#read();
  }

  async #read(): Promise<boolean> {
    const { length } = this.#space;
    if (this.waitingBytes === 0) this.#from = this.#to = 0;
    else this.#makeRoom(this.waitingBytes === length ? 2 * length : length);
    // After a failure, each later read fails in the same way.
    const count = await this.#connection.read(this.#to === 0 ? this.#space : this.#space.subarray(this.#to));
    this.#reading = null;
    this.#to += count;
    return count > 0;
  }

  /**
   * Reads the request line and headers of the next request. Returns null until they have arrived completely. Throws
   * {@link BadRequestError}.
   */
  head(): RequestHead | null {
    let text = this.#until("\r\n\r\n", MAX_HEAD_BYTES);
    // Skips empty lines before the request, because some old clients send one after a body.
    while (text?.startsWith("\r\n")) text = text.slice(2) || this.#until("\r\n\r\n", MAX_HEAD_BYTES);
    return text === null ? null : headOf(text);
  }

  /**
   * Returns the body of a request. Throws {@link BadRequestError} if the headers do not define its length
   * unambiguously.
   */
  body({ headers, isHttp10 }: RequestHead): RequestBody {
    const encoding = headers.get("transfer-encoding");
    const length = headers.get("content-length");
    if (encoding !== null) {
      if (length !== null || isHttp10) {
        throw new BadRequestError(400, "the request has conflicting body lengths");
      }
      if (encoding.toLowerCase() !== "chunked") {
        throw new BadRequestError(
          501,
          `unsupported transfer-encoding "${encoding}"; expected chunked`,
        );
      }
      return this.#chunks();
    }
    if (length === null || length === "0") return null;
    if (!/^\d{1,15}$/.test(length)) throw new BadRequestError(400, `invalid content-length "${length}"`);
    const bytes = Number(length);
    return bytes <= this.waitingBytes ? this.#take(bytes) : this.#parts(bytes);
  }

  async *#parts(length: number): AsyncGenerator<Bytes, void> {
    const roomBytes = Math.min(length, MAX_PART_BYTES);
    if (this.#reading === null && this.#space.length < roomBytes) this.#makeRoom(roomBytes);
    for (let left = length; left > 0;) {
      if (this.waitingBytes === 0 && !await this.more()) throw new Error("the client disconnected");
      const part = this.#take(Math.min(left, this.waitingBytes, MAX_PART_BYTES));
      left -= part.length;
      yield part;
    }
  }

  /** Moves the unread bytes to the front of the buffer, and grows the buffer to `bytes` if necessary. */
  #makeRoom(bytes: number): void {
    const waiting = this.#space.subarray(this.#from, this.#to);
    if (bytes > this.#space.length) this.#space = Buffer.alloc(bytes);
    this.#space.set(waiting);
    this.#from = 0;
    this.#to = waiting.length;
  }

  async *#chunks(): AsyncGenerator<Bytes, void> {
    while (true) {
      const size = /^([0-9a-f]{1,8})[ \t]*(;.*)?$/i.exec(await this.#line())?.[1];
      if (size === undefined) throw new Error("invalid chunk size");
      if (/^0+$/.test(size)) break;
      yield* this.#parts(parseInt(size, 16));
      if (await this.#line() !== "") throw new Error("a chunk is longer than its declared size");
    }
    // Trailers are ignored.
    while (await this.#line() !== "");
  }

  async #line(): Promise<string> {
    do {
      const line = this.#until("\r\n", MAX_LINE_BYTES);
      if (line !== null) return line.slice(0, -2);
    } while (await this.more());
    throw new Error("the client disconnected");
  }

  /** Reads text up to and including `end`. Returns null if `end` has not arrived yet. */
  #until(end: string, maxBytes: number): string | null {
    // The buffer may hold the bytes of earlier requests after the unread ones.
    const at = this.waitingBytes === 0 ? -1 : this.#space.indexOf(end, this.#from, "latin1");
    if (at >= 0 && at + end.length <= Math.min(this.#to, this.#from + maxBytes)) {
      return this.#space.toString("latin1", this.#from, this.#from = at + end.length);
    }
    if (this.waitingBytes >= maxBytes) {
      throw new BadRequestError(431, `the request headers exceed ${maxBytes} bytes`);
    }
    return null;
  }

  /** Consumes `length` bytes and returns a copy of them, because the buffer is reused. */
  #take(length: number): Bytes {
    const bytes = new Uint8Array(length);
    this.#space.copy(bytes, 0, this.#from, this.#from += length);
    return bytes;
  }
}

/**
 * Parses a request line and headers. Throws {@link BadRequestError} for invalid syntax. Ambiguous syntax, which another
 * program could parse differently, also counts as invalid.
 */
function headOf(text: string): RequestHead {
  if (STRAY_CONTROL.test(text)) throw new BadRequestError(400, "header lines must end with CR LF");
  const { 1: method, 2: target, 3: version } = REQUEST_LINE.exec(text) ?? [];
  if (method === undefined || target === undefined) {
    throw new BadRequestError(400, "invalid HTTP/1.1 request line");
  }
  if (version !== "1.1" && version !== "1.0") throw new BadRequestError(505, "expected HTTP/1.1");
  const headers = new HeaderMap();
  let end = text.indexOf("\r\n");
  for (let from = end + 2; (end = text.indexOf("\r\n", from)) > from; from = end + 2) {
    HEADER_NAME.lastIndex = from;
    if (!HEADER_NAME.test(text)) throw new BadRequestError(400, "invalid header; expected NAME: VALUE");
    headers.append(text.slice(from, HEADER_NAME.lastIndex - 1), trimmed(text, HEADER_NAME.lastIndex, end));
  }
  const isHttp10 = version === "1.0";
  if (!isHttp10 && !headers.has("host")) throw new BadRequestError(400, "missing Host header");
  const isKept = !isHttp10 && !/\bclose\b/i.test(headers.get("connection") ?? "");
  return { method, target, headers, isKept, isHttp10 };
}

/** Removes the spaces and tabs around a header value. `String.trim` would remove other characters too. */
function trimmed(text: string, from: number, to: number): string {
  const isBlank = (at: number) => text[at] === " " || text[at] === "\t";
  while (from < to && isBlank(from)) from++;
  while (from < to && isBlank(to - 1)) to--;
  return text.slice(from, to);
}
