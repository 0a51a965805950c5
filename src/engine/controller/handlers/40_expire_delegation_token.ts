/**
 * ExpireDelegationToken (40), versions 1 and 2: sets the expiry of a token; a negative period expires it at once
 * (KIP-48).
 */

import { expireDelegationToken } from "../../../common/protocol/messages/40_expire_delegation_token.ts";
import { type Handler, handler } from "../../server/handlers.ts";
import type { ControllerContext } from "../context.ts";
import { changeExpiry, EXPIRED, isExpired, mayRenew, NOT_OWNER } from "../delegation_tokens.ts";

export function expireDelegationTokenHandler(controller: ControllerContext): Handler {
  return handler(expireDelegationToken, (request, { connection: { principal } }) => {
    const { hmac, expiryTimePeriodMs } = request;
    return changeExpiry(controller, { hmac, principal }, (token, nowMs) => {
      if (!mayRenew(token, principal)) return NOT_OWNER;
      if (expiryTimePeriodMs < 0) return null;
      return isExpired(token, nowMs) ? EXPIRED : nowMs + expiryTimePeriodMs;
    });
  });
}
