/**
 * Authenticates HTTP requests, on a node whose plan requires it and in `sluice dashboard`. It checks no permissions. People
 * log in on a page and get a session cookie, which takes precedence over an Authorization header. Applications use
 * Basic authentication (RFC 7617) or a bearer token (RFC 6750). Both authenticate as users of the cluster.
 */

import { FairSlots } from "../../../common/core/work/fair_slots.ts";
import { messageOf } from "../../../common/core/errors.ts";
import type { Logger } from "../../../common/core/logger.ts";
import { perSecond, WarningLimiter } from "../../../common/core/warning_limiter.ts";
import { type HttpRequestInfo, streamedWhile } from "../../../common/platform/http.ts";
import type { Clock, Random, Timers } from "../../../common/platform/platform.ts";
import {
  fetchResponseOf,
  type HttpRequest,
  type HttpResponse,
} from "../../../common/platform/http_messages.ts";
import type { Principal } from "../../../common/security/principal.ts";
import type { CheckToken } from "../../../common/security/sasl/oauth/oauth_bearer.ts";
import { KeysUnavailable } from "../../../common/security/sasl/oauth/provider_keys.ts";
import { SESSION_HEADER } from "../dashboard/snapshot.ts";
import { pathOf } from "../origin/url.ts";
import { refusal, relativePath, wantsPage } from "./responses.ts";
import { loginPage } from "./page.ts";
import { type DigestOf, Sessions } from "./sessions.ts";

/** The services and settings that the HTTP authenticator needs. */
export interface AuthenticatorParts {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  /** The delay before a failed login gets its response, in milliseconds. */
  readonly refusalDelayMs: () => number;
  checkPassword(name: string, password: string): Promise<boolean>;
  readonly digestOf: DigestOf;
  /** The start of the session cookie's name. It distinguishes the nodes or clusters that share a host and port. */
  readonly cookieName: string;
  /** Validates a bearer token; null if bearer tokens are not accepted. */
  readonly checkToken: CheckToken | null;
  /** Returns a sentence to add to each refusal, or null. */
  hint?(): string | null;
}

/** The maximum number of concurrent login checks; further clients are told to try again. */
const MAX_CHECKS = 100;
const MAX_REFUSALS_PER_SECOND = 10;
const MAX_FORM_BYTES = 8_192;
const SESSION_ENDED = "The session has ended.";
const UTF8 = new TextDecoder("utf-8", { ignoreBOM: true });

/**
 * The result of authentication: the principal, or why the credentials are wrong. It is an error if they cannot be
 * checked now.
 */
type AuthenticationResult = Principal | string | Error;

export class Authenticator {
  readonly #parts: AuthenticatorParts;
  readonly #sessions: Sessions;
  readonly #refusals: WarningLimiter;
  readonly #checks = new FairSlots(() => MAX_CHECKS);

  constructor(parts: AuthenticatorParts) {
    this.#parts = parts;
    this.#sessions = new Sessions(parts.clock, parts.random, parts.digestOf, parts.cookieName);
    this.#refusals = new WarningLimiter(parts, perSecond(MAX_REFUSALS_PER_SECOND));
  }

  /**
   * Authenticates a request, and handles `/login` and `/logout`. Returns the principal, or else the response to send,
   * such as a 401 or a redirect.
   */
  async identify(request: HttpRequest, info: HttpRequestInfo): Promise<Principal | Response> {
    const pathname = pathOf(request.url);
    if (pathname === "/login") return await this.#onLogin(request, info);
    if (pathname === "/logout") return this.#onLogout(request);
    const session = this.#sessions.find(request);
    if ((request.headers.get(SESSION_HEADER) ?? session?.label) !== session?.label) {
      return unauthorized(request, "/", SESSION_ENDED);
    }
    const found = session?.principal ?? await this.#byHeader(request, info);
    if (found === null) {
      return unauthorized(
        request,
        pathname + new URL(request.url).search,
        this.#withHint("Authentication is required."),
      );
    }
    if (found instanceof Error) return unavailable(request, found);
    return typeof found === "string" ? await this.#refuse(request, info, found) : found;
  }

  /** Returns the response of `respond`, but delivers no data after the request's session has ended, if it has one. */
  async withinSession(
    request: HttpRequest,
    respond: () => HttpResponse | Promise<HttpResponse>,
  ): Promise<HttpResponse> {
    const session = this.#sessions.find(request);
    const response = await respond();
    if (session === null) return response;
    response.headers.set(SESSION_HEADER, session.label);
    // A change that was made still gets its result.
    if (request.method !== "GET" || session.isValid()) {
      return streamedWhile(response, session.isValid, session.loggedOut);
    }
    await fetchResponseOf(response).body?.cancel();
    return unauthorized(request, "/", SESSION_ENDED);
  }

  #byHeader(request: HttpRequest, info: HttpRequestInfo): Promise<AuthenticationResult> | null {
    const match = /^(basic|bearer) +(\S+)$/i.exec(request.headers.get("authorization") ?? "");
    if (match === null) return null;
    const value = match[2]!;
    if (match[1]!.toLowerCase() === "basic") {
      return this.#byPassword(info, ...parseBasicCredentials(value));
    }
    return this.#withConcurrencyLimit(info.remote.host, async () => {
      const { checkToken } = this.#parts;
      if (checkToken === null) return "bearer tokens are not enabled";
      try {
        return (await checkToken(value)).principal;
      } catch (error) {
        if (error instanceof KeysUnavailable) return new Error("the identity provider is unavailable");
        return `the token is invalid: ${messageOf(error)}`;
      }
    });
  }

  #byPassword({ remote }: HttpRequestInfo, name: string, password: string): Promise<AuthenticationResult> {
    return this.#withConcurrencyLimit(`${remote.host} ${name}`, async () => {
      if (name === "" || password === "") return "a name or a password is missing";
      return await this.#parts.checkPassword(name, password)
        ? { type: "User", name }
        : "wrong name or password";
    });
  }

  /** No user is proven yet, so the checks are shared between `claimant`s: an address, with the name that it claims. */
  async #withConcurrencyLimit(
    claimant: string,
    task: () => Promise<AuthenticationResult>,
  ): Promise<AuthenticationResult> {
    if (!this.#checks.admits(claimant)) return new Error("too many logins are in progress");
    this.#checks.take(claimant);
    try {
      return await task();
    } finally {
      this.#checks.release(claimant);
    }
  }

  async #onLogin(request: HttpRequest, info: HttpRequestInfo): Promise<Response> {
    if (request.method !== "POST") {
      return loginPage(
        localPathOrRoot(new URL(request.url).searchParams.get("next")),
        this.#parts.hint?.() ?? null,
      );
    }
    const length = Number(request.headers.get("content-length") ?? Infinity);
    if (!(length <= MAX_FORM_BYTES)) {
      return refusal(
        request,
        413,
        `invalid login request; expected a form of at most ${MAX_FORM_BYTES} bytes with a Content-Length`,
      );
    }
    const form = new URLSearchParams(await request.text());
    const next = localPathOrRoot(form.get("next"));
    const name = form.get("name") ?? "";
    // The digest for the session must be computed before the password is checked. If the password changes between the
    // two steps, the session then has the old digest and is invalid, as it should be.
    const digest = this.#parts.digestOf(name, form.get("password") ?? "");
    const found = await this.#byPassword(info, name, form.get("password") ?? "");
    if (found instanceof Error) return unavailable(request, found);
    if (typeof found === "string") {
      await this.#logAndDelayFailure(info, found);
      return loginPage(next, this.#withHint("Wrong name or password."), name);
    }
    const headers = {
      location: relativePath(request, next),
      "set-cookie": this.#sessions.begin(request, { principal: found, digest }, isSecure(request)),
    };
    return new Response(null, { status: 303, headers });
  }

  #onLogout(request: HttpRequest): Response {
    if (request.method !== "POST") {
      return refusal(request, 405, `${request.method} is not supported for logout; expected POST`);
    }
    const cookie = this.#sessions.end(request, isSecure(request));
    return new Response(null, {
      status: 303,
      headers: { location: relativePath(request, "/login"), "set-cookie": cookie },
    });
  }

  async #refuse(request: HttpRequest, info: HttpRequestInfo, reason: string): Promise<Response> {
    await this.#logAndDelayFailure(info, reason);
    return unauthorized(request, "/", this.#withHint("The login is not valid."));
  }

  #withHint(text: string): string {
    const hint = this.#parts.hint?.();
    return hint ? `${text} ${hint}` : text;
  }

  async #logAndDelayFailure({ remote }: HttpRequestInfo, reason: string): Promise<void> {
    this.#refusals.warn("a login failed", {
      client: `${remote.host}:${remote.port}`,
      listener: "HTTP",
      reason,
    });
    await this.#parts.timers.sleep(this.#parts.refusalDelayMs());
  }
}

/** The credentials may be valid, so the response is not a 401, which clients would not retry. */
function unavailable(request: HttpRequest, { message }: Error): Response {
  const response = refusal(request, 503, `The credentials cannot be checked now, because ${message}.`);
  response.headers.set("retry-after", "1");
  return response;
}

/** Browsers are redirected to the login page, programs get a 401. */
function unauthorized(request: HttpRequest, path: string, detail: string): Response {
  if (wantsPage(request)) {
    const location = relativePath(request, `/login?next=${encodeURIComponent(path)}`);
    return new Response(null, { status: 303, headers: { location, "cache-control": "no-store" } });
  }
  const response = refusal(request, 401, detail);
  // Omits the `WWW-Authenticate` header for requests from browsers. With that header, a failed request from a page's
  // script would open the browser's own password dialog.
  if (!request.headers.has("sec-fetch-mode")) {
    response.headers.set("www-authenticate", 'Basic realm="sluice", charset="UTF-8"');
  }
  return response;
}

/**
 * Returns whether the browser's connection uses TLS. The connection may end at this node or at a proxy in front of it.
 */
function isSecure({ url, headers }: HttpRequest): boolean {
  return url.startsWith("https:") || headers.get("x-forwarded-proto") === "https" ||
    headers.get("origin")?.startsWith("https:") === true;
}

/** Returns `next` if it is a local path, and "/" otherwise, so that a link cannot redirect to another site. */
function localPathOrRoot(next: string | null): string {
  return next !== null && /^\/(?![/\\])[\x21-\x7e]*$/.test(next) ? next : "/";
}

function parseBasicCredentials(value: string): [string, string] {
  try {
    const latin1 = atob(value);
    // This runs for every request, and ASCII needs no decoding.
    const text = /[\x80-\xff]/.test(latin1)
      ? UTF8.decode(Uint8Array.from(latin1, (sign) => sign.charCodeAt(0)))
      : latin1;
    const colon = text.indexOf(":");
    return colon < 0 ? ["", ""] : [text.slice(0, colon), text.slice(colon + 1)];
  } catch {
    return ["", ""];
  }
}
