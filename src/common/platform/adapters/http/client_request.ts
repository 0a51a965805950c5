/**
 * Sends one HTTP request over node:http. The runtimes' `fetch` is not used, because each of them treats proxies and
 * certificates differently, and none reports the progress of an upload.
 */

import { type ClientRequest, type IncomingMessage, request as httpRequest } from "node:http";
import process from "node:process";
import { pipeline, type Readable, type Transform } from "node:stream";
import { createBrotliDecompress, createUnzip } from "node:zlib";
import { VERSION } from "../../../core/version.ts";
import type { FetchOptions } from "../../http.ts";
import { connectionPool, proxyHeaders, type RoutedOptions } from "./client_connections.ts";
import { addressOf, proxyFor } from "./proxy_variables.ts";

/** Statuses without a body, as the Fetch standard requires. */
const WITHOUT_BODY = [204, 205, 304];
/** A body is written in pieces of this size, and each piece counts as progress. */
const PIECE_BYTES = 64 * 1024;
const DECODERS = new Map<string | undefined, () => Transform>([
  ["gzip", createUnzip],
  ["deflate", createUnzip],
  ["br", createBrotliDecompress],
]);

type OnProgress = NonNullable<FetchOptions["onProgress"]>;

/** Resolves when the head of the response has arrived. `isDirect` is for a process on this machine. */
export async function sendRequest(
  request: Request,
  { body: given, credentials = null, onProgress = () => {}, isDirect = false }: FetchOptions & {
    readonly isDirect?: boolean;
  },
): Promise<Response> {
  const { method, signal } = request;
  const url = new URL(request.url);
  if (!/^https?:$/.test(url.protocol)) {
    throw new Error(`invalid scheme "${url.protocol}"; expected http or https`);
  }
  const body = given ?? new Uint8Array(await request.arrayBuffer());
  const proxy = isDirect ? null : proxyFor(url, process.env);
  const isForwarded = proxy !== null && url.protocol === "http:";
  const isRead = method === "GET" || method === "HEAD";
  const options: RoutedOptions = {
    ...addressOf(url),
    method,
    path: (isForwarded ? url.origin : "") + url.pathname + url.search,
    headers: {
      "host": url.host,
      "user-agent": `sluice/${VERSION}`,
      "accept": "*/*",
      ...isDirect ? { "connection": "close" } : { "accept-encoding": "gzip" },
      ...Object.fromEntries(request.headers),
      ...!isRead && { "content-length": String(body.length) },
      ...isForwarded && proxyHeaders(proxy),
    },
    agent: connectionPool,
    route: { url, proxy, credentials, signal },
  };
  while (true) {
    signal.throwIfAborted();
    const outgoing = httpRequest(options);
    const head = headOf(outgoing, request);
    writeBody(outgoing, body, onProgress);
    try {
      return responseOf(await head, onProgress);
    } catch (error) {
      outgoing.destroy();
      // The server has closed an idle connection. Only a request without effects is safe to repeat.
      const isStale = outgoing.reusedSocket && (error as { code?: unknown }).code === "ECONNRESET";
      if (!isStale || !isRead) throw error;
    }
  }
}

/** Waits for the head of the response. A later failure or abort becomes an error of the response's body. */
function headOf(outgoing: ClientRequest, request: Request): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    let incoming: IncomingMessage | undefined;
    const fail = (error: Error) => {
      reject(error);
      // A body without a length would otherwise seem complete after a reset.
      if (incoming?.complete === false) incoming.destroy(error);
    };
    // This keeps the request alive, because the signal of a garbage-collected request no longer fires on Node.js.
    const onAbort = () => {
      fail(request.signal.reason);
      outgoing.destroy();
    };
    request.signal.addEventListener("abort", onAbort);
    outgoing.on("close", () => request.signal.removeEventListener("abort", onAbort));
    outgoing.on("error", fail);
    outgoing.on("response", (response) => {
      // A server may respond without reading the whole upload, which would then never end.
      response.on("end", () => outgoing.writableEnded || outgoing.destroy());
      resolve(incoming = response);
    });
    outgoing.on("upgrade", (_, socket) => {
      socket.destroy();
      reject(new Error("status 101; expected a final response"));
    });
  });
}

function writeBody(outgoing: ClientRequest, body: Uint8Array, onProgress: OnProgress): void {
  if (body.length <= PIECE_BYTES) return void outgoing.end(body);
  const startMs = performance.now();
  const writeFrom = (position: number) => {
    const end = position + PIECE_BYTES;
    outgoing.write(body.subarray(position, end), (error) => {
      // The request's error event reports a failure.
      if (error || outgoing.destroyed) return;
      // Socket buffers hide the progress of several megabytes. The slower the upload, the longer they take to drain.
      onProgress(performance.now() - startMs);
      if (end < body.length) writeFrom(end);
      else outgoing.end();
    });
  };
  writeFrom(0);
}

function responseOf(incoming: IncomingMessage, onProgress: OnProgress): Response {
  onProgress();
  const status = incoming.statusCode!;
  const headers = new Headers();
  for (const [name, values = []] of Object.entries(incoming.headers)) {
    for (const value of [values].flat()) headers.append(name, value);
  }
  if (WITHOUT_BODY.includes(status)) {
    incoming.resume();
    return new Response(null, { status, headers });
  }
  const decoder = DECODERS.get(incoming.headers["content-encoding"]);
  // A failure of either stream destroys the decoder, whose reader then gets the error.
  const content: Readable = decoder === undefined ? incoming : pipeline(incoming, decoder(), () => {});
  const chunks = content[Symbol.asyncIterator]();
  const body = new ReadableStream<Uint8Array>({
    async pull(controller) {
      const { done, value } = await chunks.next().catch((cause) => {
        throw cause.code === "ECONNRESET"
          ? new Error("the connection closed before the response ended", { cause })
          : cause;
      });
      if (done) return controller.close();
      onProgress();
      controller.enqueue(new Uint8Array(value.buffer, value.byteOffset, value.length));
    },
    cancel: () => void content.destroy(),
  });
  return new Response(body, { status, headers });
}
