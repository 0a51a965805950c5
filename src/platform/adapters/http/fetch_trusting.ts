/** Sends HTTPS requests that trust additional certificate authorities. Each runtime has its own option for that. */

import { rootCertificates } from "node:tls";
import { directRequest } from "./direct_request.ts";

/** Deno's HTTP clients, cached by their trusted CAs, so that connections are reused. */
const denoClients = new Map<string, Deno.HttpClient>();

/**
 * Sends `request`. Trusts the certificates in `authorities` (PEM format) in addition to the default ones. Follows no
 * redirects.
 */
export function fetchTrusting(request: Request, authorities: string): Promise<Response> {
  if ("Deno" in globalThis) {
    const client = denoClients.get(authorities) ?? Deno.createHttpClient({ caCerts: [authorities] });
    denoClients.set(authorities, client);
    return fetch(request, { redirect: "manual", client });
  }
  const trusted = [authorities, ...rootCertificates].join("\n");
  if ("Bun" in globalThis) return fetch(request, { redirect: "manual", tls: { ca: trusted } } as RequestInit);
  return directRequest(request, { key: null, chain: null, trusted });
}
