/** Requests to an identity provider over HTTP: for a token, or for the keys that verify tokens. */

import { messageOf } from "../../../core/errors.ts";
import { truncated } from "../../../core/event_log.ts";
import type { HttpCredentials } from "../../../platform/http.ts";
import type { Platform } from "../../../platform/platform.ts";
import { SilenceTimer } from "../../../platform/time/silence_timer.ts";
import type { JaasEntry } from "../jaas.ts";

const RESPONSE_TIMEOUT_MS = 10_000;
/** How long an authentication waits for the provider while it can still use a cached token. */
export const REFRESH_WAIT_MS = 1_000;

export interface ProviderQuestion {
  readonly url: string;
  /** A description of the requested resource for error messages, such as "a token". */
  readonly wanted: string;
  readonly maxBytes: number;
  /** The method, headers and body of the request. Omitted for a plain GET. */
  readonly request?: RequestInit;
  /**
   * The JAAS entry whose `ssl.*` options configure the trusted certificates, as in Kafka. Null selects the runtime's
   * certificate authorities.
   */
  readonly jaas?: JaasEntry | null;
}

/** The provider has not responded, or is overloaded or failing, so a later request may succeed. */
export class ProviderOutage extends Error {}

/** Resolves with the response body. Rejects with an `Error` that names the URL and the problem. */
export async function askProvider(
  { url, wanted, maxBytes, request = {}, jaas = null }: ProviderQuestion,
  { http, timers, disk }: Pick<Platform, "http" | "timers" | "disk">,
): Promise<string> {
  if (http === undefined) throw new Error("HTTP is not supported on this platform");
  const timer = new SilenceTimer(timers, RESPONSE_TIMEOUT_MS);
  let isOutage = true;
  try {
    const response = await http.fetch(
      new Request(url, { ...request, signal: timer.signal, redirect: "error" }),
      { credentials: await credentialsOf(jaas, disk), onProgress: timer.onProgress },
    );
    let text = "";
    const decoder = new TextDecoder();
    for await (const bytes of response.body ?? []) {
      text += decoder.decode(bytes, { stream: true });
      if (text.length > maxBytes) break;
    }
    isOutage = response.status === 429 || response.status >= 500;
    if (!response.ok) {
      throw new Error(`the identity provider responded with status ${response.status}${reasonIn(text)}`);
    }
    if (text.length > maxBytes) throw new Error(`the response exceeds ${maxBytes} bytes`);
    return text;
  } catch (error) {
    const message = `failed to get ${wanted} from ${url}: ${messageOf(error)}`;
    throw isOutage ? new ProviderOutage(message) : new Error(message);
  } finally {
    timer.cancel();
  }
}

/** Returns the error and its description (RFC 6749, section 5.2) after a colon, or nothing if the body has none. */
function reasonIn(body: string): string {
  try {
    const { error, error_description: description } = JSON.parse(body);
    return [error, description].filter((part) => typeof part === "string").map((part) =>
      `: ${truncated(part.replace(/\p{Cc}+/gu, " "))}`
    ).join("");
  } catch {
    return "";
  }
}

/**
 * Loads the key store and trust store that the `ssl.*` options of a JAAS entry configure. Rejects with `UsageError` if
 * they are invalid.
 */
async function credentialsOf(
  jaas: JaasEntry | null,
  disk: Pick<Platform["disk"], "readFile">,
): Promise<HttpCredentials | null> {
  const { options } = jaas ?? {};
  if (options === undefined || ![...options.keys()].some((name) => name.startsWith("ssl."))) return null;
  const { tlsStores } = await import("../../ssl_configs.ts");
  return await tlsStores({
    get: (name) => (options.get(name) ?? (name.endsWith(".type") ? "JKS" : null)) as never,
    readFile: (path) => disk.readFile(path),
  });
}
