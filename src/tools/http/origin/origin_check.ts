/**
 * Checks the Host and Origin headers of every request except health checks, even if no authentication is required. Any
 * web page in a user's browser can send requests to this port.
 *
 * The Host check prevents DNS rebinding, where a site points its own domain at 127.0.0.1. The Origin check prevents
 * cross-site request forgery (CSRF).
 *
 * This file also rejects unknown methods, normalizes the URL, and adds CORS headers for the allowed origins.
 */

import type { HttpHandler } from "../../../common/platform/http.ts";
import {
  fetchResponseOf,
  type HttpHeaders,
  type HttpRequest,
  type HttpResponse,
} from "../../../common/platform/http_messages.ts";
import { Problem } from "../../admin/problem.ts";
import { problemResponse } from "../problem_response.ts";
import { normalizedUrl, pathOf, probeOf, withUrl } from "./url.ts";
import { isHost, isOurHost, isPrivateHost } from "./host_names.ts";

/** The hosts and origins that are accepted. */
export interface OriginOptions {
  /** Returns the host names under which this node accepts requests. Localhost and IP addresses need not be listed. */
  readonly names: () => readonly string[];
  /** Other origins whose pages have full access, such as `https://console.example`. */
  readonly origins: readonly string[];
  /**
   * The command-line flag that allows a host name, such as `--allow-host`. The error for a rejected host suggests this
   * flag. If omitted, the error suggests the config `http.allowed.hosts`.
   */
  readonly hostFlag?: string;
}

const METHODS: readonly string[] = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"];
const CORS_HEADERS = "authorization, content-encoding, content-type, last-event-id";

export class OriginCheck {
  readonly #options: OriginOptions;
  /** The last accepted host; the next request nearly always has the same one. */
  #lastHost = "";

  constructor(options: OriginOptions) {
    this.#options = options;
  }

  /** Wraps a handler, so that it gets only requests that pass the checks. */
  before(handler: HttpHandler): HttpHandler {
    const check: HttpHandler = (request, info) => {
      try {
        return handler(this.#checked(request), info);
      } catch (error) {
        if (error instanceof Problem) return problemResponse(error, pathOf(request.url));
        throw error;
      }
    };
    return (request, info) => {
      const origin = request.headers.get("origin");
      if (origin === null || !this.#options.origins.includes(origin)) return check(request, info);
      return withCorsHeaders(request, origin, check(request, info));
    };
  }

  /**
   * Validates a request's method, Host, path and Origin, and returns the request with a normalized URL. Throws a
   * {@link Problem} if a check fails.
   */
  #checked(request: HttpRequest): HttpRequest {
    const { method, headers, url: sent } = request;
    if (!METHODS.includes(method)) {
      const allow = METHODS.join(", ");
      throw new Problem(405, `unsupported method ${method}; expected ${allow}`, {
        headers: { allow },
      });
    }
    // Accepts a request without a Host header. Browsers always send that header, but the health checks of load
    // balancers may omit it.
    const host = headers.get("host") || null;
    if (host !== null && host !== this.#lastHost && !isHost(host)) {
      throw new Problem(400, `invalid Host header "${host}"; expected HOST or HOST:PORT`);
    }
    const url = normalizedUrl(sent);
    if (url === null) {
      throw new Problem(400, `invalid path "${pathOf(sent)}": its percent-encoding is not UTF-8`);
    }
    // Health checks may use any host name, and their response is not confidential.
    if (probeOf(url) !== "health") {
      // Scrapers use whatever name the network gives the node.
      const isKnown = host === null || host === this.#lastHost ||
        (pathOf(url) === "/metrics" && isPrivateHost(host));
      if (!isKnown) this.#checkHost(host);
      this.#checkOrigin(request, host ?? "");
    }
    return url === sent ? request : withUrl(url, request);
  }

  #checkHost(host: string): void {
    if (!isOurHost(host, this.#options.names())) {
      const { hostFlag } = this.#options;
      const advice = hostFlag === undefined ? "add it to http.allowed.hosts" : `add it with ${hostFlag}`;
      throw new Problem(421, `host "${host}" is not allowed; ${advice}`);
    }
    this.#lastHost = host;
  }

  #checkOrigin({ method, headers }: HttpRequest, host: string): void {
    const origin = headers.get("origin");
    const site = headers.get("sec-fetch-site");
    if (origin === null && site === null) return;
    if (site === "same-origin" || site === "none") return;
    if (origin !== null && (isOurOrigin(origin, headers, host) || this.#options.origins.includes(origin))) {
      return;
    }
    // Allows two kinds of cross-origin requests:
    // - A user follows a link.
    // - A CORS preflight. Its response has no CORS headers, so the browser will not send the actual request.
    if (method === "OPTIONS" || (method === "GET" && isLink(headers))) return;
    throw new Problem(
      403,
      `requests from "${origin ?? "another site"}" are not allowed; to allow an origin, add it to ` +
        "http.allowed.origins",
    );
  }
}

/** Whether the origin matches the request's host, or the original host that a proxy has forwarded. */
function isOurOrigin(origin: string, headers: HttpHeaders, host: string): boolean {
  const page = /^https?:\/\/(.+)$/.exec(origin)?.[1];
  // A malicious page cannot forge X-Forwarded-Host. Browsers send this header to another origin only if a CORS
  // preflight request has allowed it.
  return page !== undefined && (page === host || page === headers.get("x-forwarded-host"));
}

/**
 * Returns whether the request comes from a user who follows a link. The browser shows the response to the user, and the
 * linking page cannot read it.
 */
function isLink(headers: HttpHeaders): boolean {
  return headers.get("sec-fetch-mode") === "navigate" && headers.get("sec-fetch-dest") === "document";
}

/** Adds the headers that let a page of another origin read the response (CORS), and handles preflight requests. */
async function withCorsHeaders(
  { method }: HttpRequest,
  origin: string,
  pending: HttpResponse | Promise<HttpResponse>,
): Promise<HttpResponse> {
  let response = await pending;
  if (method === "OPTIONS") {
    const headers = {
      "access-control-allow-methods": response.headers.get("allow") ?? "GET",
      "access-control-allow-headers": CORS_HEADERS,
      "access-control-max-age": "600",
    };
    await fetchResponseOf(response).body?.cancel();
    response = new Response(null, { status: 204, headers });
  }
  response.headers.set("access-control-allow-origin", origin);
  response.headers.append("vary", "Origin");
  return response;
}
