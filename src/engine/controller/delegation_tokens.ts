/** Helpers that the controller's delegation token handlers share. */

import type { DelegationTokenRecord } from "../../common/metadata/records.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { mayHaveTokens, tokenHmac } from "../../common/security/delegation_tokens.ts";
import { type Principal, principalText } from "../../common/security/principal.ts";
import { isSameKey } from "../../common/security/sasl/scram/scram_keys.ts";
import type { ControllerContext } from "./context.ts";
import { isRefusal, type Refusal, refuse } from "./outcome.ts";

export const EXPIRED: Refusal = refuse(ErrorCode.DELEGATION_TOKEN_EXPIRED, "The token has expired.");
export const NOT_OWNER: Refusal = refuse(
  ErrorCode.DELEGATION_TOKEN_OWNER_MISMATCH,
  "The token belongs to another user.",
);

/**
 * Changes the expiry time of the token identified by `hmac`. The new time cannot exceed the token's maximum lifetime.
 * `expiryOf` returns the new time or an error. It can also return null to remove the token now.
 */
export async function changeExpiry(
  controller: ControllerContext,
  { hmac, principal }: { readonly hmac: Uint8Array; readonly principal: Principal },
  expiryOf: (token: DelegationTokenRecord, nowMs: number) => number | null | Refusal,
): Promise<{ errorCode: number; expiryTimestampMs: number }> {
  const secret = tokenSecret(controller, principal);
  if (typeof secret !== "string") return { errorCode: secret.errorCode, expiryTimestampMs: 0 };
  const outcome = await controller.write(({ image }) => {
    const token = [...image.delegationTokens.values()]
      .find(({ tokenId }) => isSameKey(hmac, tokenHmac(secret, tokenId)));
    if (token === undefined) return refuse(ErrorCode.DELEGATION_TOKEN_NOT_FOUND, "There is no such token.");
    const nowMs = controller.platform.clock.wallMs();
    const expiryMs = expiryOf(token, nowMs);
    if (expiryMs === null) {
      const data = { tokenId: token.tokenId };
      return { records: [{ type: "RemoveDelegationTokenRecord", data }], result: nowMs };
    }
    if (typeof expiryMs !== "number") return expiryMs;
    const expirationTimestamp = Math.min(token.maxTimestamp, expiryMs);
    const data = { ...token, expirationTimestamp };
    return { records: [{ type: "DelegationTokenRecord", data }], result: expirationTimestamp };
  });
  return { errorCode: outcome.errorCode, expiryTimestampMs: isRefusal(outcome) ? 0 : outcome.result };
}

/**
 * Returns the secret key for delegation tokens. Returns an error if no key is set or `principal` may not use token
 * requests.
 */
export function tokenSecret({ config }: ControllerContext, principal: Principal): string | Refusal {
  if (!mayHaveTokens(principal)) {
    return refuse(
      ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED,
      "Token requests require a client that has authenticated without a delegation token.",
    );
  }
  return config.get("delegation.token.secret.key") ??
    refuse(ErrorCode.DELEGATION_TOKEN_AUTH_DISABLED, "delegation.token.secret.key is not set.");
}

/** Returns whether a token has expired. Expired tokens stay in the metadata until a periodic task removes them. */
export function isExpired(token: DelegationTokenRecord, nowMs: number): boolean {
  return token.maxTimestamp < nowMs || token.expirationTimestamp < nowMs;
}

export function mayRenew({ owner, renewers }: DelegationTokenRecord, principal: Principal): boolean {
  const name = principalText(principal);
  return owner === name || renewers.includes(name);
}
