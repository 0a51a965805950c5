/** The TLS contexts of outbound HTTPS connections. */

import { existsSync, readFileSync } from "node:fs";
import process from "node:process";
import * as tls from "node:tls";
import type { ExtraAuthorities, HttpCredentials } from "../../http.ts";

/** Parsing the default CAs takes tens of milliseconds, which is too long to repeat for each connection. */
const contexts = new WeakMap<object, tls.SecureContext>();

export function secureContextOf(credentials: HttpCredentials | ExtraAuthorities): tls.SecureContext {
  const context = contexts.get(credentials) ?? tls.createSecureContext(optionsOf(credentials));
  contexts.set(credentials, context);
  return context;
}

function optionsOf(credentials: HttpCredentials | ExtraAuthorities): tls.SecureContextOptions {
  if ("authorities" in credentials) return trusting([credentials.authorities, ...defaultAuthorities()]);
  const { key, chain, trusted } = credentials;
  return {
    ...key !== null && { key },
    ...chain !== null && { cert: chain },
    ...trusted !== null && trusting(trusted),
  };
}

/**
 * As in Java's trust stores, every certificate in the list is trusted, not only self-signed ones. Without a list, that
 * option would make Node.js ignore NODE_EXTRA_CA_CERTS.
 */
function trusting(ca: string | string[]): tls.SecureContextOptions {
  return { ca, allowPartialTrustChain: true };
}

/** The CAs that the runtime trusts unless a context has its own list. */
function defaultAuthorities(): string[] {
  // The runtime has reported a missing file at its start.
  const paths = ["NODE_EXTRA_CA_CERTS", ..."Deno" in globalThis ? ["DENO_CERT"] : []]
    .map((name) => process.env[name] ?? "").filter((path) => existsSync(path));
  // Node.js 20 lacks this function, which includes the system's store if that is enabled.
  const builtIn = tls.getCACertificates?.() ?? tls.rootCertificates;
  return [...builtIn, ...paths.map((path) => readFileSync(path, "utf8"))];
}
