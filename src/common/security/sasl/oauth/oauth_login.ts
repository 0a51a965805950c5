/**
 * The client side of OAUTHBEARER. The token comes from the identity provider (client credentials, RFC 6749) or from a
 * file. For tests, an unsigned token can be generated. Options and configs have Kafka's names (KIP-255, KIP-768).
 */

import { encodeUtf8 } from "../../../core/bytes/bytes.ts";
import { UsageError } from "../../../core/errors.ts";
import { pathOfFileUrl } from "../../../core/text/file_url.ts";
import { savedText } from "../../../core/text/text_file.ts";
import { type Address, NetworkError } from "../../../platform/network/network.ts";
import type { Platform } from "../../../platform/platform.ts";
import { within } from "../../../platform/time/within.ts";
import type { ClientLogin } from "../client_login.ts";
import { askProvider, ProviderOutage, REFRESH_WAIT_MS } from "./identity_provider.ts";
import type { JaasEntry } from "../jaas.ts";

/** The settings that tell a client where to get OAuth tokens. */
export interface TokenSettings {
  /** The URL in `sasl.oauthbearer.token.endpoint.url`. Its scheme is https, http or file. */
  readonly url: string | null;
  readonly clientId: string | null;
  readonly clientSecret: string | null;
  readonly scope: string | null;
  /** Whether the id and the secret are URL-encoded in the Authorization header (KIP-1025). */
  readonly encodesHeader?: boolean;
}

const MAX_RESPONSE_BYTES = 64 * 1024;
/** The fraction of a token's lifetime after which the token is renewed. */
const RENEWED_AFTER = 0.8;
/** The delay before a failed token renewal is retried, in milliseconds. The old token stays in use until it expires. */
const RETRY_MS = 10_000;
const EXTENSION_OPTION = /^(extension|unsecuredLoginExtension)_/;

/** Creates an OAUTHBEARER login. Returns null if the settings specify no source of tokens. */
export function oauthLogin(
  settings: TokenSettings,
  jaas: JaasEntry | null,
  platform: Platform,
): ClientLogin | null {
  const retrieve = retrieverOf(settings, jaas, platform);
  const isCached = settings.url?.startsWith("file:") !== true;
  return retrieve === null
    ? null
    : bearerLogin(retrieve, platform, { extensions: extensionsOf(jaas), isCached });
}

/** The SASL extensions in the options of a JAAS entry (KIP-342). */
export function extensionsOf(jaas: JaasEntry | null): Map<string, string> {
  const extensions = [...jaas?.options ?? []].filter(([name]) => EXTENSION_OPTION.test(name));
  return new Map(extensions.map(([name, value]) => [name.replace(EXTENSION_OPTION, ""), value]));
}

/** Whether an OAUTHBEARER login uses the JAAS option `name`. */
export function isOauthOption(name: string): boolean {
  return EXTENSION_OPTION.test(name) || name.startsWith("ssl.") ||
    ["clientId", "clientSecret", "scope", "unsecuredLoginStringClaim_sub"].includes(name);
}

/** Formats extensions for the client's first message (RFC 7628). Throws {@link UsageError} for an invalid one. */
function extensionsText(extensions: ReadonlyMap<string, string>): string {
  return [...extensions].map(([name, value]) => {
    if (
      /^[A-Za-z]+$/.test(name) && name !== "auth" && typeof value === "string" && /^[ -~\t\r\n]+$/.test(value)
    ) {
      return `${name}=${value}\x01`;
    }
    throw new UsageError(
      `invalid SASL extension "${name}"; expected a name of letters other than "auth", and a value of ASCII text`,
    );
  }).join("");
}

interface BearerOptions {
  readonly extensions?: ReadonlyMap<string, string>;
  /** False if each authentication retrieves the token again, as from a file that may have been renewed. */
  readonly isCached?: boolean;
}

/**
 * Creates an OAUTHBEARER login that gets its tokens from `retrieve`. A JWT with an expiry time is reused for most of
 * its lifetime; any other token is used only once. Tokens are renewed when a connection authenticates, not in the
 * background.
 */
export function bearerLogin(
  retrieve: (server: Address | undefined) => Promise<string> | string,
  platform: Pick<Platform, "clock" | "timers">,
  { extensions = new Map(), isCached = true }: BearerOptions = {},
): ClientLogin {
  const pairs = extensionsText(extensions);
  let token = "";
  let renewMs = -Infinity;
  let expiryMs = -Infinity;
  const renew = async (nowMs: number, server: Address | undefined) => {
    const response = (await retrieve(server)).trim();
    if (!/^[-_~+/.a-zA-Z0-9]+=*$/.test(response)) throw new Error("the token is malformed");
    token = response;
    expiryMs = expiryMsOf(token);
    renewMs = nowMs + (expiryMs - nowMs) * RENEWED_AFTER;
  };
  const current = async (server: Address | undefined) => {
    const nowMs = platform.clock.wallMs();
    if (nowMs >= expiryMs) await renew(nowMs, server);
    else if (nowMs >= renewMs || !isCached) {
      // The old token stays in use while the provider fails or is slow. A lasting failure is reported at its expiry.
      renewMs = nowMs + RETRY_MS;
      const renewal = renew(nowMs, server);
      await within(platform.timers, REFRESH_WAIT_MS, renewal.catch(() => {}));
      if (platform.clock.wallMs() >= expiryMs) await renewal;
    }
    return token;
  };
  // A client that has had a token retries during an outage of the provider, as it does during one of a broker.
  const onFailure = (error: unknown) => {
    throw token !== "" && error instanceof ProviderOutage ? new NetworkError("io", error.message) : error;
  };
  return {
    mechanism: "OAUTHBEARER",
    begin: (server) => ({
      async step(serverMessage) {
        if (serverMessage === null) {
          return encodeUtf8(`n,,\x01auth=Bearer ${await current(server).catch(onFailure)}\x01${pairs}\x01`);
        }
        // An empty server message means success. Any other message is an error, which the client must acknowledge with
        // the byte 1 (RFC 7628).
        return serverMessage.length === 0 ? null : new Uint8Array([1]);
      },
    }),
  };
}

function retrieverOf(
  { url, clientId, clientSecret, scope, encodesHeader }: TokenSettings,
  jaas: JaasEntry | null,
  platform: Platform,
): (() => Promise<string> | string) | null {
  const unsecured = jaas?.options.get("unsecuredLoginStringClaim_sub");
  if (unsecured !== undefined) return () => unsignedToken(unsecured, platform.clock.wallMs());
  if (url === null) return null;
  if (url.startsWith("file:")) {
    const file = pathOfFileUrl(url);
    return () => savedText(file, platform.disk.readFile(file));
  }
  const id = clientId ?? jaas?.options.get("clientId");
  const secret = clientSecret ?? jaas?.options.get("clientSecret");
  if (id === undefined || secret === undefined) return null;
  const asked = scope ?? jaas?.options.get("scope") ?? null;
  const encoded = (text: string) =>
    encodesHeader ? new URLSearchParams({ "": text }).toString().slice(1) : text;
  return () => fetchToken(url, { id: encoded(id), secret: encoded(secret), scope: asked, jaas }, platform);
}

async function fetchToken(
  url: string,
  client: {
    readonly id: string;
    readonly secret: string;
    readonly scope: string | null;
    readonly jaas: JaasEntry | null;
  },
  platform: Platform,
): Promise<string> {
  const body = new URLSearchParams({ grant_type: "client_credentials" });
  if (client.scope !== null) body.set("scope", client.scope);
  const headers = {
    accept: "application/json",
    authorization: `Basic ${encodeUtf8(`${client.id}:${client.secret}`).toBase64()}`,
  };
  const request = { method: "POST", body, headers };
  const text = await askProvider(
    { url, wanted: "a token", maxBytes: MAX_RESPONSE_BYTES, request, jaas: client.jaas },
    platform,
  );
  const token = tokenIn(text);
  if (typeof token !== "string") throw new Error(`the response from ${url} has no access_token`);
  return token;
}

function tokenIn(response: string): unknown {
  try {
    return JSON.parse(response)?.access_token;
  } catch {
    return undefined;
  }
}

/** Returns the expiry time of a token, in Unix milliseconds. Returns 0 if the token has no expiry time. */
function expiryMsOf(token: string): number {
  try {
    const claims = token.split(".")[1]!.replaceAll("-", "+").replaceAll("_", "/");
    return Number(JSON.parse(atob(claims)).exp) * 1000 || 0;
  } catch {
    return 0;
  }
}

const UNSIGNED_SECONDS = 3_600;

function unsignedToken(sub: string, nowMs: number): string {
  const part = (value: object) =>
    encodeUtf8(JSON.stringify(value)).toBase64({ alphabet: "base64url", omitPadding: true });
  const iat = Math.floor(nowMs / 1000);
  return `${part({ alg: "none" })}.${part({ sub, iat, exp: iat + UNSIGNED_SECONDS })}.`;
}
