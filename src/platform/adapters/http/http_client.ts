/** Sends HTTP requests, the same way on every runtime. */

import type { ExtraAuthorities, HttpCredentials, ReceivedResponse } from "../../http.ts";
import { fetchError } from "../network/network_errors.ts";

/** Sends an HTTP request. It does not follow redirects; the caller decides about them. */
export async function fetchResponse(
  request: Request,
  credentials?: HttpCredentials | ExtraAuthorities | null,
): Promise<Response> {
  try {
    if (credentials && request.url.startsWith("https:")) {
      if ("authorities" in credentials) {
        const { fetchTrusting } = await import("./fetch_trusting.ts");
        return await fetchTrusting(request, credentials.authorities);
      }
      const { directRequest } = await import("./direct_request.ts");
      return await directRequest(request, credentials);
    }
    return await fetch(request, { redirect: "manual" });
  } catch (error) {
    throw fetchError(error);
  }
}

/** Implements {@link Http.fetchDirect} for all runtimes. */
export async function fetchDirect(request: Request): Promise<Response> {
  const { directRequest } = await import("./direct_request.ts");
  return await directRequest(request).catch((error) => Promise.reject(fetchError(error)));
}

/** Implements {@link Http.receive} for all runtimes. */
export async function receiveResponse(
  request: Request,
  target: Uint8Array<SharedArrayBuffer>,
): Promise<ReceivedResponse> {
  const { responseReceiver } = await import("./response_receiver.ts");
  return await responseReceiver.receive(request, target);
}
