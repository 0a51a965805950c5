/** A client for schema registries over HTTP: Sluice's, or any other with Confluent's routes. */

import { DecodeError, messageOf, UsageError } from "../../../common/core/errors.ts";
import { isFields, parseExact, printExact } from "../../../common/core/text/exact_json.ts";
import { encodeUtf8 } from "../../../common/core/bytes/utf8.ts";
import type { HttpCredentials } from "../../../common/platform/http.ts";
import { bodyOf } from "../../../common/platform/http_body.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import type { ClientConfig } from "../../../common/config/client_config.ts";
import { backoffMs } from "../../../common/platform/time/backoff.ts";
import { SilenceTimer } from "../../../common/platform/time/silence_timer.ts";
import type { PasswordLogin } from "../../../common/security/sasl/client_login.ts";
import type { RegistryApi } from "./registry_api.ts";

const RESPONSE_TIMEOUT_MS = 30_000;
/** The maximum response size. One response may contain all schemas of a registry. */
const MAX_RESPONSE_BYTES = 256 * 1024 * 1024;
const TOO_MANY_REQUESTS = 429;
const MAX_RATE_LIMITED_ATTEMPTS = 8;
const BACKOFF = { firstMs: 250, maxMs: 60_000 };
const JSON_TYPE = "application/vnd.schemaregistry.v1+json";

/** Creates the errors that the client throws. */
export interface RegistryErrors {
  /** For an error response. The error must have the field `code`. */
  refused(message: string, code: number): Error;
  unusable(message: string): Error;
  unreachable(message: string): Error;
  /** Says how to provide credentials. */
  readonly loginAdvice: string;
}

export interface RegistryAccess {
  /** The registry's base URL, without a trailing slash. */
  readonly url: string;
  readonly login: PasswordLogin | null;
  /** Supplies credentials after a 401, if `login` is null. Called at most once, with the WWW-Authenticate header. */
  loginOnRequest?(): Promise<PasswordLogin>;
  /** Returns the certificates for the next request. */
  readonly credentials: (() => Promise<HttpCredentials | null>) | null;
  /** The user's `--timeout`. It can only lengthen the wait for a response, since its default is for connecting. */
  readonly timeoutMs?: number | undefined;
}

export class HttpRegistry implements RegistryApi {
  readonly #access: RegistryAccess;
  readonly #platform: Platform;
  readonly #errors: RegistryErrors;
  #requestedLogin: Promise<PasswordLogin> | null = null;

  constructor(access: RegistryAccess, platform: Platform, errors: RegistryErrors) {
    this.#errors = errors;
    this.#access = access;
    this.#platform = platform;
  }

  ask(method: string, path: string, body?: unknown): Promise<unknown> {
    return this.#ask(method, path, { body, mayRenew: true });
  }

  async #ask(
    method: string,
    path: string,
    { body, mayRenew }: { body: unknown; mayRenew: boolean },
  ): Promise<unknown> {
    const { url, credentials, loginOnRequest } = this.#access;
    const login = this.#access.login ?? await this.#requestedLogin;
    const headers = new Headers({ accept: JSON_TYPE });
    if (body !== undefined) headers.set("content-type", JSON_TYPE);
    const password = await login?.currentPassword?.() ?? login?.password;
    if (login !== null) {
      headers.set("authorization", `Basic ${encodeUtf8(`${login.user}:${password}`).toBase64()}`);
    }
    const content = body === undefined ? {} : { body: printExact(body) };
    const { status, text } = await this.#sendWithRetries(
      url + path,
      { method, headers, ...content },
      await credentials?.() ?? null,
    );
    if (status === 401 && login === null && loginOnRequest !== undefined) {
      await (this.#requestedLogin ??= loginOnRequest());
      return await this.ask(method, path, body);
    }
    if (status === 401 && mayRenew && (await login?.currentPassword?.(password) ?? password) !== password) {
      return await this.#ask(method, path, { body, mayRenew: false });
    }
    const response = jsonOf(text);
    if (status < 300 && response !== undefined) return response;
    const { message, error_code: code } = isFields(response) ? response : {};
    if (typeof message === "string") throw this.#errors.refused(message, Number(code ?? status));
    const hint = status === 401 ? `; ${this.#errors.loginAdvice}` : "";
    throw this.#errors.refused(
      `${url} responded with status ${status} and does not look like a schema registry${hint}`,
      status,
    );
  }

  /** Repeats a request that a rate limit has rejected, and so has had no effect. */
  async #sendWithRetries(url: string, init: RequestInit, credentials: HttpCredentials | null) {
    for (let attempt = 1;; attempt++) {
      const response = await this.#send(url, init, credentials);
      if (response.status !== TOO_MANY_REQUESTS || attempt === MAX_RATE_LIMITED_ATTEMPTS) return response;
      const waitMs = Math.max(response.retryAfterMs, backoffMs(attempt, BACKOFF, this.#platform.random));
      await this.#platform.timers.sleep(Math.min(waitMs, BACKOFF.maxMs));
    }
  }

  async #send(url: string, init: RequestInit, credentials: HttpCredentials | null) {
    const { http, timers } = this.#platform;
    if (http === undefined) throw this.#errors.unusable("HTTP is not supported on this platform");
    const timer = new SilenceTimer(timers, Math.max(RESPONSE_TIMEOUT_MS, this.#access.timeoutMs ?? 0));
    try {
      const request = new Request(url, { ...init, signal: timer.signal, redirect: "error" });
      const response = await http.fetch(request, { credentials, onProgress: timer.onProgress });
      const body = await bodyOf(response, MAX_RESPONSE_BYTES);
      return {
        status: response.status,
        retryAfterMs: 1_000 * Number(response.headers.get("retry-after")) || 0,
        text: new TextDecoder().decode(body),
      };
    } catch (error) {
      if (error instanceof DecodeError) throw this.#errors.unusable(`${this.#access.url}: ${error.message}`);
      throw this.#errors.unreachable(
        `no schema registry can be reached at ${this.#access.url} (${messageOf(error)})`,
      );
    } finally {
      timer.cancel();
    }
  }
}

/** Parses JSON. Returns undefined for invalid JSON. */
export function jsonOf(text: string): unknown {
  try {
    return parseExact(text);
  } catch {
    return undefined;
  }
}

/** Returns the registry credentials from `basic.auth.user.info`; null if the login for the brokers should be used. */
export function basicAuthOf(config: ClientConfig): PasswordLogin | null {
  const text = config.get("basic.auth.user.info");
  if (text === null || config.get("basic.auth.credentials.source").toUpperCase() === "SASL_INHERIT") {
    return null;
  }
  const at = text.indexOf(":");
  if (at < 1) throw new UsageError("basic.auth.user.info: invalid value; expected NAME:PASSWORD");
  return { user: text.slice(0, at), password: text.slice(at + 1) };
}
