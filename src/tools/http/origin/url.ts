/**
 * Normalizes the URL of a request once, so that authentication, the permission check and the router all see the same
 * path. Two parsers may read the same text differently. For example,
 * some parsers read `/a/..\health` as `/health`.
 */

import type { HttpRequest } from "../../../common/platform/http_messages.ts";

/** Matches URLs that need no normalization, because every parser reads them in the same way. Nearly all URLs match. */
const PLAIN = /^https?:\/\/[\w.:[\]-]+(?:\/[\w-][\w.-]*)*\/?(?:\?[\w=&.-]*)?$/;

/**
 * Normalizes a URL according to the URL standard, removes its fragment and fixes invalid escapes in its path. Returns
 * null if it cannot be parsed, or if the escapes in its path are not UTF-8.
 */
export function normalizedUrl(sent: string): string | null {
  if (PLAIN.test(sent)) return sent;
  if (!URL.canParse(sent)) return null;
  const url = new URL(sent);
  url.hash = "";
  url.pathname = url.pathname.replaceAll(/%(?![0-9A-Fa-f]{2})/g, "%25");
  try {
    decodeURIComponent(url.pathname);
  } catch {
    return null;
  }
  return url.href;
}

/** The same request with another URL. */
export function withUrl(url: string, { method, headers, body }: HttpRequest): HttpRequest {
  // Builds a new request from the parts of the original. If the original were copied as a whole, Deno would print a
  // warning about the request's abort signal.
  return new Request(url, { method, headers: [...headers], body, duplex: "half" } as RequestInit);
}

/** The path of a URL. */
export function pathOf(url: string): string {
  const from = url.startsWith("/") ? 0 : url.indexOf("/", url.indexOf("//") + 2);
  if (from < 0) return "/";
  const path = url.slice(from);
  return path.includes("?") || path.includes("#") ? path.replace(/[?#].*$/s, "") : path;
}

/** Returns "health" or "metrics" for the URL of such an endpoint. */
export function probeOf(url: string): string | undefined {
  return /^\/(health|metrics)(\/|$)/.exec(pathOf(url))?.[1];
}
