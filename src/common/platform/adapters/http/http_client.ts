/** The HTTP client of all runtimes. Its parts are loaded on first use. */

import process from "node:process";
import type { FetchOptions, Http } from "../../http.ts";
import { bodyOf } from "../../http_body.ts";
import { fetchError } from "../network/network_errors.ts";
import { hasProxyVariable } from "./proxy_variables.ts";

async function send(
  request: Request,
  options: FetchOptions & { readonly isDirect?: boolean } = {},
): Promise<Response> {
  const { sendRequest } = await import("./client_request.ts");
  return await sendRequest(request, options).catch((error) => Promise.reject(fetchError(error)));
}

export const httpClient: Required<Omit<Http, "serve">> = {
  fetch: send,
  fetchDirect: (request) => send(request, { isDirect: true }),
  async receive(request, target, options = {}) {
    // The receiving thread uses the runtime's `fetch`, so it gets only requests that involve no proxy or certificate.
    if (!options.credentials && !hasProxyVariable(process.env)) {
      const { responseReceiver } = await import("./response_receiver.ts");
      return await responseReceiver.receive(request, target, options);
    }
    const response = await send(request, options);
    const body = await bodyOf(response, target.length);
    target.set(body);
    return { status: response.status, headers: response.headers, byteLength: body.length };
  },
};
