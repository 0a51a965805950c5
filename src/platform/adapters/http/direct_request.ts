/**
 * Sends HTTP requests without `fetch`. This is needed for two things that `fetch` does not support:
 * - using a client certificate or trusted certificates for a single request
 * - bypassing the proxy that is configured in the environment
 */

import { Agent, type IncomingMessage, request as httpRequest } from "node:http";
import { request as httpsRequest } from "node:https";
import { Readable } from "node:stream";
import type { HttpCredentials } from "../../http.ts";

/** Statuses without a body, as the Fetch standard requires. */
const WITHOUT_BODY = [204, 205, 304];

/** Sends a request and resolves when the head of the response has arrived. Follows no redirects. */
export async function directRequest(
  request: Request,
  { key, chain, trusted }: HttpCredentials = { key: null, chain: null, trusted: null },
): Promise<Response> {
  const body = new Uint8Array(await request.arrayBuffer());
  const options = {
    method: request.method,
    headers: { ...Object.fromEntries(request.headers), "content-length": String(body.length) },
    signal: request.signal,
    // As in Java's trust stores, every certificate in the store is trusted, not only self-signed ones.
    allowPartialTrustChain: true,
    ...(key === null ? {} : { key }),
    ...(chain === null ? {} : { cert: chain }),
    ...(trusted === null ? {} : { ca: trusted }),
  };
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const sent = request.url.startsWith("https:")
      ? httpsRequest(request.url, options, resolve)
      : httpRequest(request.url, { ...options, agent: new Agent() }, resolve);
    // A body without a length would seem whole after a reset.
    sent.on("response", (response) => sent.on("error", (error) => response.destroy(error)));
    sent.on("upgrade", (_, socket) => {
      socket.destroy();
      reject(new Error("status 101; expected a final response"));
    });
    sent.on("error", reject).end(body);
  });
  const status = response.statusCode ?? 500;
  const headers = new Headers();
  for (const [name, value] of Object.entries(response.headers)) headers.set(name, String(value));
  const content = Readable.toWeb(response) as ReadableStream<Uint8Array>;
  return new Response(WITHOUT_BODY.includes(status) ? null : content, { status, headers });
}
