/**
 * Verifies the JSON Web Tokens of an identity provider: signature, issuer, audience and times (KIP-768, KIP-1258). The
 * keys come from the provider's JWKS. There is no timer: a verification fetches them again if they are older than
 * `refreshMs`, or if the token names an unknown key. `unsecuredTokens` is the alternative for tests, which checks no
 * signature.
 */

import type { JSONWebKeySet, JWTPayload, JWTVerifyOptions } from "jose";
import { messageOf } from "../../../core/errors.ts";
import type { Clock, Random, Timers } from "../../../platform/platform.ts";
import { backoffMs } from "../../../platform/time/backoff.ts";
import { within } from "../../../platform/time/within.ts";
import type { SaslLogin } from "../exchange.ts";
import { REFRESH_WAIT_MS } from "./identity_provider.ts";
import type { CheckToken } from "./oauth_bearer.ts";

/** The rules that the claims of a JWT must satisfy. */
export interface TokenRules {
  /** The accepted audiences of a token. An empty list accepts any audience. */
  readonly audiences: readonly string[];
  /** The required issuer; null accepts any issuer. */
  readonly issuer: string | null;
  readonly clockSkewSeconds: number;
  /** The claim with the principal's name. */
  readonly subjectClaim: string;
}

/** The source of the keys, and how often they are fetched. */
export interface KeySource {
  /** Resolves with the text of the JWKS. */
  readonly fetch: () => Promise<string>;
  readonly clock: Pick<Clock, "monotonicMs" | "wallMs">;
  readonly timers: Timers;
  readonly random: Random;
  readonly refreshMs: number;
  /**
   * The back-off after the first failed fetch of the keys, in milliseconds. It doubles with each failure, up to
   * `maxBackoffMs`.
   */
  readonly backoffMs: number;
  readonly maxBackoffMs: number;
}

/**
 * The accepted signature algorithms. All are asymmetric. If a symmetric algorithm were accepted, anyone could forge a
 * token by signing it with the public key.
 */
const ALGORITHMS = [
  ...["RS256", "RS384", "RS512", "PS256", "PS384", "PS512"],
  ...["ES256", "ES384", "ES512", "EdDSA", "Ed25519"],
];

/** Verifies tokens with the keys of their issuer. */
export function signedTokens(rules: TokenRules, source: KeySource): CheckToken {
  const keys = new Keys(source);
  return async (token) => {
    const { errors } = await import("jose");
    const options: JWTVerifyOptions = {
      algorithms: ALGORITHMS,
      clockTolerance: rules.clockSkewSeconds,
      currentDate: new Date(source.clock.wallMs()),
      requiredClaims: ["exp", "iat", rules.subjectClaim],
      ...(rules.audiences.length === 0 ? {} : { audience: [...rules.audiences] }),
      ...(rules.issuer === null ? {} : { issuer: rules.issuer }),
    };
    const verify = async (set: JSONWebKeySet) => {
      return loginOf(await claimsOf(token, set, options), rules.subjectClaim);
    };
    const fetchesBefore = keys.fetches;
    let set = await keys.get();
    while (true) {
      try {
        return await verify(set.keys);
      } catch (error) {
        // The provider may have rotated its keys, so only keys that were fetched for this token can refuse it.
        const lacksKey = error instanceof errors.JWKSNoMatchingKey ||
          error instanceof errors.JWSSignatureVerificationFailed;
        if (!lacksKey || set.number > fetchesBefore) throw error;
        set = await keys.newerThan(set);
      }
    }
  };
}

/**
 * Verifies a token's signature and returns its claims. Uses the key that the token names, or tries all keys if it names
 * none.
 */
async function claimsOf(token: string, set: JSONWebKeySet, options: JWTVerifyOptions): Promise<JWTPayload> {
  const { createLocalJWKSet, errors, jwtVerify } = await import("jose");
  try {
    return (await jwtVerify(token, createLocalJWKSet(set), options)).payload;
  } catch (error) {
    if (!(error instanceof errors.JWKSMultipleMatchingKeys)) throw error;
    let failure: unknown = error;
    for await (const key of error) {
      try {
        return (await jwtVerify(token, key, options)).payload;
      } catch (one) {
        if (!(one instanceof errors.JWSSignatureVerificationFailed)) throw one;
        failure = one;
      }
    }
    throw failure;
  }
}

/**
 * Accepts unsigned tokens, as Kafka does for tests (KIP-255). Anyone can create such a token. `allowedSkewMs` is the
 * accepted clock skew.
 */
export function unsecuredTokens(
  rules: { readonly subjectClaim: string; readonly allowedSkewMs: number },
  clock: Pick<Clock, "wallMs">,
): CheckToken {
  return async (token) => {
    const { decodeJwt, decodeProtectedHeader } = await import("jose");
    const payload = decodeJwt(token);
    const isUnsigned = decodeProtectedHeader(token).alg === "none" && token.endsWith(".");
    if (!isUnsigned) throw new Error("the token is signed, but this listener has no keys to verify it");
    const nowMs = clock.wallMs();
    if (!((payload.exp ?? 0) * 1000 + rules.allowedSkewMs > nowMs)) throw new Error("the token has expired");
    if ((payload.iat ?? 0) * 1000 - rules.allowedSkewMs > nowMs) {
      throw new Error("the token is not valid yet");
    }
    return loginOf(payload, rules.subjectClaim);
  };
}

function loginOf(payload: JWTPayload, subjectClaim: string): SaslLogin {
  const name = payload[subjectClaim];
  if (typeof name !== "string" || name.trim() === "") {
    throw new Error(`the token's claim "${subjectClaim}" is missing or empty`);
  }
  return { principal: { type: "User", name }, expiresAtMs: Math.floor(payload.exp! * 1000) };
}

interface FetchedKeys {
  readonly keys: JSONWebKeySet;
  /** Counts the fetches from 1. */
  readonly number: number;
  readonly fetchedMs: number;
}

/** The minimum time between two fetches, so that tokens with unknown keys cannot flood the provider. */
const FETCH_PAUSE_MS = 1_000;

/**
 * Caches the identity provider's public keys (JWKS), and limits how often they are fetched. The remote key set of jose
 * would refuse a new key during its cooldown, and all tokens if a refresh fails.
 */
class Keys {
  /** The number of fetches that have started. */
  fetches = 0;
  readonly #source: KeySource;
  #known: FetchedKeys | null = null;
  #failure: { readonly error: Error; readonly count: number; readonly backoffMs: number } | null = null;
  #nextFetchMs = -Infinity;
  #fetching: Promise<FetchedKeys> | null = null;

  constructor(source: KeySource) {
    this.#source = source;
  }

  /** Returns the keys, after a refresh if one is due. The cached keys stay in use while the provider fails or is slow. */
  async get(): Promise<FetchedKeys> {
    const { clock, timers, refreshMs } = this.#source;
    const known = this.#known;
    if (known === null) return await this.#fetch();
    if (clock.monotonicMs() - known.fetchedMs < refreshMs) return known;
    const refreshed = this.#fetch().catch(() => known);
    return this.#failure === null ? await within(timers, REFRESH_WAIT_MS, refreshed) ?? known : known;
  }

  async newerThan(outdated: FetchedKeys): Promise<FetchedKeys> {
    return this.#known === outdated ? await this.#fetch() : this.#known!;
  }

  /** Concurrent callers share one fetch. */
  #fetch(): Promise<FetchedKeys> {
    return this.#fetching ??= this.#fetchAfterPause().finally(() => this.#fetching = null);
  }

  async #fetchAfterPause(): Promise<FetchedKeys> {
    const { clock, timers, random, fetch, backoffMs: firstMs, maxBackoffMs: maxMs } = this.#source;
    const pauseMs = this.#nextFetchMs - clock.monotonicMs();
    if (pauseMs > 0) {
      // A login waits for the end of a short pause, and is refused during a long one.
      if (this.#failure !== null && this.#failure.backoffMs >= FETCH_PAUSE_MS) throw this.#failure.error;
      await timers.sleep(pauseMs);
    }
    const number = ++this.fetches;
    const fetchedMs = clock.monotonicMs();
    try {
      this.#known = { keys: parseKeys(await fetch()), number, fetchedMs };
      this.#failure = null;
      return this.#known;
    } catch (cause) {
      const error = new Error(`cannot fetch the identity provider's keys: ${messageOf(cause)}`);
      const count = (this.#failure?.count ?? 0) + 1;
      this.#failure = { error, count, backoffMs: backoffMs(count, { firstMs, maxMs }, random) };
      throw error;
    } finally {
      this.#nextFetchMs = fetchedMs + (this.#failure?.backoffMs ?? FETCH_PAUSE_MS);
    }
  }
}

function parseKeys(text: string): JSONWebKeySet {
  const set = JSON.parse(text);
  if (!Array.isArray(set?.keys)) throw new Error('the response has no "keys"');
  return set;
}
