/**
 * Verifies the JSON Web Tokens of an identity provider: signature, issuer, audience and times (KIP-768, KIP-1258). The
 * keys come from the provider's JWKS. There is no timer: a verification fetches them again if they are older than
 * `refreshMs`, or if the token names an unknown key. `unsecuredTokens` is the alternative for tests, which checks no
 * signature.
 */

import type { JSONWebKeySet, JWTPayload, JWTVerifyOptions } from "jose";
import { messageOf } from "../../../core/errors.ts";
import type { Clock } from "../../../platform/platform.ts";
import type { SaslLogin } from "../exchange.ts";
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
  readonly refreshMs: number;
  /**
   * The back-off after the first failed fetch of the keys, in milliseconds. It doubles with each failure, up to
   * `maxBackoffMs`. `maxBackoffMs` is also the minimum pause after a successful fetch.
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
    try {
      return await verify(await keys.get());
    } catch (error) {
      // If no cached key matches the token, fetches the keys again, because the provider may have rotated them.
      if (!(error instanceof errors.JWKSNoMatchingKey) || !keys.mayFetch) throw error;
      return await verify(await keys.fetch());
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

/** Caches the identity provider's public keys (JWKS), and limits how often they are fetched. */
class Keys {
  readonly #source: KeySource;
  #set: JSONWebKeySet | null = null;
  #lastFetchStartMs = -Infinity;
  #waitMs = 0;
  #fetching: Promise<JSONWebKeySet> | null = null;

  constructor(source: KeySource) {
    this.#source = source;
  }

  /**
   * Whether enough time has passed since the last fetch. This rate limit prevents a fetch for every token that names an
   * unknown key.
   */
  get mayFetch(): boolean {
    return this.#source.clock.monotonicMs() - this.#lastFetchStartMs >= this.#waitMs;
  }

  /**
   * Returns the keys, and fetches them first if they are due for a refresh. If the fetch fails, the cached keys stay in
   * use.
   */
  async get(): Promise<JSONWebKeySet> {
    const { clock, refreshMs } = this.#source;
    const known = this.#set;
    if (known !== null && (clock.monotonicMs() - this.#lastFetchStartMs < refreshMs || !this.mayFetch)) {
      return known;
    }
    return await this.fetch().catch((error) => {
      if (known === null) throw error;
      return known;
    });
  }

  fetch(): Promise<JSONWebKeySet> {
    if (this.#fetching !== null) return this.#fetching;
    if (!this.mayFetch) return Promise.reject(new Error("the identity provider's keys are unavailable"));
    this.#lastFetchStartMs = this.#source.clock.monotonicMs();
    this.#fetching = this.#source.fetch()
      .then((text) => {
        this.#waitMs = this.#source.maxBackoffMs;
        return this.#set = parseKeys(text);
      })
      .catch((error) => {
        const { backoffMs, maxBackoffMs } = this.#source;
        this.#waitMs = Math.min(Math.max(backoffMs, this.#waitMs * 2), maxBackoffMs);
        throw new Error(`cannot fetch the identity provider's keys: ${messageOf(error)}`);
      })
      .finally(() => this.#fetching = null);
    return this.#fetching;
  }
}

function parseKeys(text: string): JSONWebKeySet {
  const set = JSON.parse(text);
  if (!Array.isArray(set?.keys)) throw new Error('the response has no "keys"');
  return set;
}
