/**
 * Verifies the JSON Web Tokens of an identity provider: signature, issuer, audience and times (KIP-768, KIP-1258). The
 * keys come from the provider's JWKS, which is fetched again if the token needs an unknown key. `unsecuredTokens` is
 * the alternative for tests, which checks no signature.
 */

import type { JSONWebKeySet, JWTPayload, JWTVerifyOptions } from "jose";
import type { Clock } from "../../../platform/platform.ts";
import type { SaslLogin } from "../exchange.ts";
import type { CheckToken } from "./oauth_bearer.ts";
import type { ProviderKeys } from "./provider_keys.ts";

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

export interface UnsignedTokenRules {
  readonly subjectClaim: string;
  readonly allowedSkewMs: number;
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
export function signedTokens(
  rules: TokenRules,
  { keys, clock }: { readonly keys: ProviderKeys; readonly clock: Pick<Clock, "wallMs"> },
): CheckToken {
  return async (token) => {
    const { errors } = await import("jose");
    const options: JWTVerifyOptions = {
      algorithms: ALGORITHMS,
      clockTolerance: rules.clockSkewSeconds,
      currentDate: new Date(clock.wallMs()),
      requiredClaims: ["exp", "iat", rules.subjectClaim],
      ...(rules.audiences.length === 0 ? {} : { audience: [...rules.audiences] }),
      ...(rules.issuer === null ? {} : { issuer: rules.issuer }),
    };
    const verify = async (set: JSONWebKeySet) => {
      return loginOf(await claimsOf(token, set, options), rules.subjectClaim);
    };
    const fetchesBefore = keys.fetches;
    let set = await keys.current();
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

/** Accepts unsigned tokens, as Kafka does for tests (KIP-255). Anyone can create such a token. */
export function unsecuredTokens(
  rules: UnsignedTokenRules,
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
  return { principal: { type: "User", name: name.trim() }, expiresAtMs: Math.floor(payload.exp! * 1000) };
}
