/** Opens and pools the connections of the HTTP client: directly or through a proxy, with or without TLS. */

import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { Agent, type ClientRequestArgs, type IncomingMessage, request } from "node:http";
import { isIP, type Socket } from "node:net";
import { unescape } from "node:querystring";
import * as tls from "node:tls";
import { type ExtraAuthorities, type HttpCredentials, NotSentError } from "../../http.ts";
import { formatAddress } from "../../network/address.ts";
import { fetchError } from "../network/network_errors.ts";
import { openSocket, whenReady } from "../node/open_socket.ts";
import { addressOf } from "./proxy_variables.ts";
import { existsSync, readFileSync } from "node:fs";
import process from "node:process";

/** Many servers close an idle connection after five seconds, and a request at that moment would be lost. */
const MAX_IDLE_MS = 4_000;

/** How a request reaches its server. */
export interface HttpRoute {
  readonly url: URL;
  readonly proxy: URL | null;
  readonly credentials: HttpCredentials | ExtraAuthorities | null;
  readonly signal: AbortSignal;
}

/** The options of a request that uses {@link connectionPool}. */
export type RoutedOptions = ClientRequestArgs & { readonly route: HttpRoute };

const digestOf = (value: unknown) => createHash("sha256").update(JSON.stringify(value)).digest("hex");
/** A bundle of CAs can have hundreds of kilobytes, and the pool needs its digest several times for each request. */
const digests = new WeakMap<object, string>();

function digestOfCredentials(credentials: object): string {
  if (!digests.has(credentials)) digests.set(credentials, digestOf(credentials));
  return digests.get(credentials)!;
}

export const connectionPool: Agent = Object.assign(new Agent({ keepAlive: true, timeout: MAX_IDLE_MS }), {
  /** Requests share a connection only if they present and trust the same certificates. */
  getName({ route: { url, proxy, credentials } }: RoutedOptions): string {
    return digestOf([url.origin, proxy, credentials && digestOfCredentials(credentials)]);
  },
  createConnection({ route }: RoutedOptions, done: (error: Error | null, socket?: Socket) => void): void {
    connect(route).then(
      (socket) => done(null, socket),
      (cause) => done(new NotSentError(fetchError(cause).message, { cause })),
    );
  },
});

/** The header with the credentials in a proxy's URL, if it has any. */
export function proxyHeaders({ username, password }: URL): Record<string, string> {
  if (username === "" && password === "") return {};
  return {
    "proxy-authorization": `Basic ${Buffer.from(unescape(`${username}:${password}`)).toString("base64")}`,
  };
}

async function connect(route: HttpRoute): Promise<Socket> {
  const { url, proxy, credentials, signal } = route;
  const socket = proxy === null
    ? (await openSocket(addressOf(url), { signal })).setNoDelay(true)
    : await connectThrough(proxy, route);
  if (url.protocol !== "https:") return socket;
  const { host } = addressOf(url);
  try {
    const secured = tls.connect({
      socket,
      host,
      ...isIP(host) === 0 && { servername: host },
      ...credentials !== null && { secureContext: secureContextOf(credentials) },
    });
    return await whenReady(secured, "secureConnect", { signal });
  } catch (error) {
    socket.destroy();
    throw error;
  }
}

/** Connects to a proxy. For an HTTPS server, also opens a tunnel (RFC 9110, section 9.3.6). */
async function connectThrough(proxy: URL, { url, credentials, signal }: HttpRoute): Promise<Socket> {
  let socket: Socket | undefined;
  try {
    // A trust store and a client certificate are meant for the server alone.
    const extra = credentials !== null && "authorities" in credentials ? credentials : null;
    socket = await connect({ url: proxy, proxy: null, credentials: extra, signal });
    if (url.protocol !== "https:") return socket;
    const path = formatAddress(addressOf(url));
    const headers = { host: path, connection: "keep-alive", ...proxyHeaders(proxy) };
    const tunnel = request({ method: "CONNECT", path, headers, signal, createConnection: () => socket })
      .end();
    const [{ statusCode = 0 }] = await once(tunnel, "connect") as [IncomingMessage];
    if (statusCode >= 300) throw new Error(`it refused a tunnel to ${path} with status ${statusCode}`);
    return socket;
  } catch (cause) {
    socket?.destroy();
    throw new NotSentError(`proxy ${proxy.host}: ${fetchError(cause).message}`, { cause });
  }
}

/** Parsing the default CAs takes tens of milliseconds, which is too long to repeat for each connection. */
const contexts = new WeakMap<object, tls.SecureContext>();

/** The TLS contexts of outbound HTTPS connections. */
function secureContextOf(credentials: HttpCredentials | ExtraAuthorities): tls.SecureContext {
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
  // Includes the system's store if that is enabled.
  const builtIn = tls.getCACertificates();
  return [...builtIn, ...paths.map((path) => readFileSync(path, "utf8"))];
}
