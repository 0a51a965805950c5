/** RenewDelegationToken (39), versions 1 and 2: extends a token, up to its longest lifetime (KIP-48). */

import { renewDelegationToken } from "../../../common/protocol/messages/39_renew_delegation_token.ts";
import { succeeded } from "../../server/access/audit_log.ts";
import { changeExpiry, EXPIRED, isExpired, mayRenew, NOT_OWNER } from "../delegation_tokens.ts";
import { controllerApi } from "./declaration.ts";

export const renewDelegationTokenApi = controllerApi(renewDelegationToken, {
  audit: { resources: (_, response) => succeeded([response], () => "a token") },
  serve: (controller) => ({ hmac, renewPeriodMs }, { connection: { principal } }) =>
    changeExpiry(controller, { hmac, principal }, (token, nowMs) => {
      if (isExpired(token, nowMs)) return EXPIRED;
      if (!mayRenew(token, principal)) return NOT_OWNER;
      const usualMs = controller.config.get("delegation.token.expiry.time.ms");
      return nowMs + (renewPeriodMs > 0 ? Math.min(renewPeriodMs, usualMs) : usualMs);
    }),
});
