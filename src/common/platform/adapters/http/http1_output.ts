/**
 * Writes HTTP/1.1 responses (RFC 9112). A body that is available at once as a single part gets a Content-Length. Any
 * other body is streamed: chunked, or unframed for HTTP/1.0.
 */

import { Buffer } from "node:buffer";
import { ByteWriter } from "../../../core/bytes/bytes.ts";
import { fetchResponseOf, type HttpResponse, TextResponse } from "../../http_messages.ts";
import type { Connection } from "../../network/network.ts";
import { systemTimers } from "../system_time.ts";

const reasons: Readonly<Record<number, string>> = {
  200: "OK",
  201: "Created",
  202: "Accepted",
  204: "No Content",
  207: "Multi-Status",
  303: "See Other",
  304: "Not Modified",
  400: "Bad Request",
  401: "Unauthorized",
  403: "Forbidden",
  404: "Not Found",
  405: "Method Not Allowed",
  409: "Conflict",
  413: "Content Too Large",
  415: "Unsupported Media Type",
  421: "Misdirected Request",
  422: "Unprocessable Content",
  429: "Too Many Requests",
  431: "Request Header Fields Too Large",
  500: "Internal Server Error",
  501: "Not Implemented",
  503: "Service Unavailable",
  504: "Gateway Timeout",
  505: "HTTP Version Not Supported",
};

/**
 * How many microtasks to wait for a body stream to report its end. If the stream has already ended, every runtime
 * reports that within this many microtasks.
 */
const MICROTASKS = 10;
const MAX_SPARE_BYTES = 128 * 1024;
const LAST_CHUNK = Buffer.from("0\r\n\r\n");

/** The options of a response. */
export interface Sending {
  readonly isHead: boolean;
  readonly isHttp10: boolean;
  readonly isKept: boolean;
  /** Called when the body is streamed. Receives a function that cancels the stream. */
  readonly onStreaming: (cancel: () => void) => void;
  /** Called after each part of a streamed body is sent. */
  readonly onSent: () => void;
}

/** Sends a response. Rejects when the client has closed the connection or the body fails. */
export function sendResponse(
  connection: Connection,
  response: HttpResponse,
  sending: Sending,
): Promise<void> {
  if (!(response instanceof TextResponse) || sending.isHead) {
    return sendStream(connection, fetchResponseOf(response), sending);
  }
  const length = Buffer.byteLength(response.content);
  const head = headText(response, `content-length: ${length}\r\n`, sending);
  const bytes = Buffer.allocUnsafe(head.length + length);
  bytes.write(response.content, bytes.write(head, "latin1"));
  return connection.write(bytes);
}

async function sendStream(
  connection: Connection,
  response: Response,
  sending: Sending,
): Promise<void> {
  const { isHead, isHttp10 } = sending;
  const { status, body } = response;
  if (body === null || isHead) {
    await body?.cancel();
    const length = isHead || status === 204 || status === 304 ? "" : "content-length: 0\r\n";
    return await connection.write(headOf(response, length, sending));
  }
  const reader = body.getReader();
  const first = reader.read();
  // Avoids an unhandled rejection: the first read may fail while the response head is being sent.
  first.catch(() => {});
  const second = reader.read();
  if (!await isOver(second)) {
    const head = headOf(response, isHttp10 ? "" : "transfer-encoding: chunked\r\n", sending);
    return await sendParts(connection, { head, reader, begun: [first, second] }, sending);
  }
  const bytes = (await first).value ?? new Uint8Array(0);
  const head = headOf(response, `content-length: ${bytes.length}\r\n`, sending);
  await connection.write(Buffer.concat([head, bytes]));
}

type Bytes = Uint8Array<ArrayBuffer>;

/** A response whose body arrives in parts. */
interface Streamed {
  readonly head: Uint8Array;
  readonly reader: ReadableStreamDefaultReader<Bytes>;
  /** The pending reads from the body stream, in the order in which they were started. */
  readonly begun: Promise<ReadableStreamReadResult<Bytes>>[];
}

async function sendParts(
  connection: Connection,
  { head, reader, begun }: Streamed,
  { isHttp10, onStreaming, onSent }: Sending,
): Promise<void> {
  let isCancelled = false;
  const cancel = () => {
    isCancelled = true;
    void reader.cancel().catch(() => {});
  };
  onStreaming(cancel);
  const next = () => begun.shift() ?? reader.read();
  try {
    await connection.write(head);
    for (let part = await next(); !part.done; part = await next()) {
      // Skips empty parts, because an empty chunk marks the end of a chunked body.
      if (part.value.length > 0) {
        await (isHttp10 ? connection.write(part.value) : writeChunk(connection, part.value));
      }
      onSent();
      // Yields after each part. Otherwise a long response could be sent without any pause and block the event loop.
      await systemTimers.yield();
    }
    if (!isHttp10 && !isCancelled) await connection.write(LAST_CHUNK);
  } catch (error) {
    cancel();
    throw error;
  }
}

/**
 * Returns true if the pending read, `next`, reports the end of the body within a few microtasks. The whole body is then
 * available, and its length is known.
 */
async function isOver(next: Promise<{ readonly done: boolean }>): Promise<boolean> {
  let isDone = false;
  next.then(({ done }) => isDone = done, () => {});
  for (let tries = 0; tries < MICROTASKS && !isDone; tries++) await null;
  return isDone;
}

function headOf(response: Response, length: string, sending: Sending): Uint8Array {
  return Buffer.from(headText(response, length, sending), "latin1");
}

function headText({ status, headers }: HttpResponse, length: string, { isKept }: Sending): string {
  let text = `HTTP/1.1 ${status} ${reasons[status] ?? ""}\r\n`;
  for (const [name, value] of headers) if (name !== "connection") text += `${name}: ${value}\r\n`;
  return `${text}${length}date: ${currentDate()}\r\n${isKept ? "" : "connection: close\r\n"}\r\n`;
}

let lastDate = { second: NaN, text: "" };

/** The value of the Date header, which is formatted once per second. */
function currentDate(): string {
  const second = Math.floor(Date.now() / 1000);
  if (second !== lastDate.second) lastDate = { second, text: new Date(second * 1000).toUTCString() };
  return lastDate.text;
}

/** The buffer of the last chunk that was sent. A new one for each chunk would cost more than sending it. */
let spare: ByteWriter | null = null;

async function writeChunk(connection: Connection, bytes: Uint8Array): Promise<void> {
  const chunk = spare ?? new ByteWriter();
  spare = null;
  chunk.reset();
  chunk.writeUtf8(`${bytes.length.toString(16)}\r\n`);
  chunk.writeRaw(bytes);
  chunk.writeUtf8("\r\n");
  await connection.write(chunk.written);
  if (chunk.capacity <= MAX_SPARE_BYTES) spare = chunk;
}
