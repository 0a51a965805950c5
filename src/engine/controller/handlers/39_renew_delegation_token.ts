/** RenewDelegationToken (39), versions 1 and 2: extends a token, up to its longest lifetime (KIP-48). */

import { renewDelegationToken } from "../../../common/protocol/messages/39_renew_delegation_token.ts";
import { type Handler, handler } from "../../server/handlers.ts";
import type { ControllerContext } from "../context.ts";
import { changeExpiry, EXPIRED, isExpired, mayRenew, NOT_OWNER } from "../delegation_tokens.ts";

export function renewDelegationTokenHandler(controller: ControllerContext): Handler {
  return handler(
    renewDelegationToken,
    ({ hmac, renewPeriodMs }, { connection: { principal } }) =>
      changeExpiry(controller, { hmac, principal }, (token, nowMs) => {
        if (isExpired(token, nowMs)) return EXPIRED;
        if (!mayRenew(token, principal)) return NOT_OWNER;
        const usualMs = controller.config.get("delegation.token.expiry.time.ms");
        return nowMs + (renewPeriodMs > 0 ? Math.min(renewPeriodMs, usualMs) : usualMs);
      }),
  );
}
