/**
 * ExpireDelegationToken (40), versions 1 and 2: sets the expiry of a token; a negative period expires it at once
 * (KIP-48).
 */

import { expireDelegationToken } from "../../../common/protocol/messages/40_expire_delegation_token.ts";
import { succeeded } from "../../server/access/audit_log.ts";
import { changeExpiry, EXPIRED, isExpired, mayRenew, NOT_OWNER } from "../delegation_tokens.ts";
import { controllerApi } from "./declaration.ts";

export const expireDelegationTokenApi = controllerApi(expireDelegationToken, {
  audit: { resources: (_, response) => succeeded([response], () => "a token") },
  serve: (controller) => (request, { connection: { principal } }) => {
    const { hmac, expiryTimePeriodMs } = request;
    return changeExpiry(controller, { hmac, principal }, (token, nowMs) => {
      if (!mayRenew(token, principal)) return NOT_OWNER;
      if (expiryTimePeriodMs < 0) return null;
      return isExpired(token, nowMs) ? EXPIRED : nowMs + expiryTimePeriodMs;
    });
  },
});
