/** Serves the dashboard's static files, compressed once, with cache and security headers. */

import { createHash } from "node:crypto";
import { gzipSync } from "node:zlib";
import { files } from "#dashboard";
import type { HttpRequest } from "../../../common/platform/http_messages.ts";

const PAGE = "index.html";

const types: Readonly<Record<string, string>> = {
  html: "text/html; charset=utf-8",
  js: "text/javascript; charset=utf-8",
  css: "text/css; charset=utf-8",
  svg: "image/svg+xml",
};

/** Allows only content from this server: no other host, nothing inline, no embedding in a frame. */
const CONTENT_SECURITY_POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "connect-src 'self'",
  "img-src 'self' data:",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join("; ");

const securityHeaders = {
  "content-security-policy": CONTENT_SECURITY_POLICY,
  "x-content-type-options": "nosniff",
  "referrer-policy": "no-referrer",
  "cross-origin-opener-policy": "same-origin",
};

interface Asset {
  readonly plain: Uint8Array<ArrayBuffer>;
  readonly gzipped: Uint8Array<ArrayBuffer>;
  readonly etag: string;
  readonly type: string;
}

let assets: ReadonlyMap<string, () => Asset> | undefined;

/**
 * Builds the map of static files by public name. Each name contains a hash of the file's content. The only exception is
 * the HTML page. References to earlier entries of `files` are rewritten to their hashed names, so a file must come
 * after the files that it refers to.
 */
function buildAssetMap(): Map<string, () => Asset> {
  const published = new Map<string, () => Asset>();
  const renamed: (readonly [string, string])[] = [];
  for (const [name, source] of Object.entries(files)) {
    const text = renamed.reduce(
      (text, [plain, hashed]) =>
        text.replaceAll(`/${plain}"`, `/${hashed}"`).replaceAll(`/${plain}\``, `/${hashed}\``),
      source,
    );
    const hash = createHash("sha256").update(text).digest("hex").slice(0, 20);
    const hashedName = name === PAGE ? name : name.replace(".", `.${hash.slice(0, 10)}.`);
    renamed.push([name, hashedName]);
    let asset: Asset | undefined;
    published.set(hashedName, () => asset ??= prepare(name, text, hash));
  }
  return published;
}

function prepare(name: string, text: string, hash: string): Asset {
  const plain = new TextEncoder().encode(text);
  return {
    plain,
    gzipped: new Uint8Array(gzipSync(plain)),
    etag: `"${hash}"`,
    type: types[name.slice(name.lastIndexOf(".") + 1)] ?? "application/octet-stream",
  };
}

function assetOf(name: string): Asset | null {
  return (assets ??= buildAssetMap()).get(name)?.() ?? null;
}

/** The HTML page. Browsers check on each visit whether it has changed. */
export function pageResponse(request: HttpRequest): Response {
  return respond(request, assetOf(PAGE)!, "no-cache");
}

/**
 * Returns the response for a static file, or null if there is no such file. The response may be cached forever, because
 * the file's name changes with its content.
 */
export function assetResponse(request: HttpRequest, name: string): Response | null {
  const asset = name === PAGE ? null : assetOf(name);
  return asset === null ? null : respond(request, asset, "public, max-age=31536000, immutable");
}

function respond(request: HttpRequest, { plain, gzipped, etag, type }: Asset, caching: string): Response {
  const headers = { ...securityHeaders, "cache-control": caching, etag, vary: "accept-encoding" };
  if (request.headers.get("if-none-match")?.includes(etag)) {
    return new Response(null, { status: 304, headers });
  }
  const takesGzip = /\bgzip\b/.test(request.headers.get("accept-encoding") ?? "");
  return new Response(takesGzip ? gzipped : plain, {
    headers: { ...headers, "content-type": type, ...(takesGzip ? { "content-encoding": "gzip" } : {}) },
  });
}
