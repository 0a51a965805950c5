/**
 * CreateDelegationToken (38), versions 1 to 3: creates a token (KIP-48). From version 3, the owner may be another user
 * (KIP-373).
 */

import { uuidFromRandom } from "../../../common/core/bytes/uuid.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { createDelegationToken } from "../../../common/protocol/messages/38_create_delegation_token.ts";
import { UserPermission } from "../../../common/security/acl/permissions.ts";
import { tokenHmac } from "../../../common/security/delegation_tokens.ts";
import { principalText } from "../../../common/security/principal.ts";
import { succeeded } from "../../server/access/audit_log.ts";
import { tokenSecret } from "../delegation_tokens.ts";
import { isRefusal } from "../outcome.ts";
import { controllerApi } from "./declaration.ts";

export const createDelegationTokenApi = controllerApi(createDelegationToken, {
  audit: {
    resources: (_, response) =>
      succeeded(
        [response],
        ({ tokenId, principalType, principalName }) => `${tokenId} of ${principalType}:${principalName}`,
      ),
  },
  serve(controller) {
    const { config, platform: { clock, random }, access } = controller;
    return async (request, context) => {
      const requester = context.connection.principal;
      const owner = request.ownerPrincipalName
        ? { type: request.ownerPrincipalType ?? "", name: request.ownerPrincipalName }
        : requester;
      const refuse = (errorCode: number) => ({ ...nothing, ...named(owner, requester), errorCode });
      const secret = tokenSecret(controller, requester);
      if (typeof secret !== "string") return refuse(secret.errorCode);
      const isOwn = principalText(owner) === principalText(requester);
      if (!isOwn && !access.allows(context, UserPermission.CREATE_TOKENS, principalText(owner))) {
        return refuse(ErrorCode.DELEGATION_TOKEN_AUTHORIZATION_FAILED);
      }
      if (request.renewers.some(({ principalType }) => principalType !== "User")) {
        return refuse(ErrorCode.INVALID_PRINCIPAL_TYPE);
      }
      const nowMs = clock.wallMs();
      const longestMs = config.get("delegation.token.max.lifetime.ms");
      const maxLifetimeMs = request.maxLifetimeMs > 0
        ? Math.min(request.maxLifetimeMs, longestMs)
        : longestMs;
      const tokenId = uuidFromRandom((length) => random.bytes(length));
      const data = {
        owner: principalText(owner),
        requester: principalText(requester),
        renewers: request.renewers.map(({ principalType, principalName }) =>
          `${principalType}:${principalName}`
        ),
        issueTimestamp: nowMs,
        maxTimestamp: nowMs + maxLifetimeMs,
        expirationTimestamp: nowMs + Math.min(maxLifetimeMs, config.get("delegation.token.expiry.time.ms")),
        tokenId,
      };
      const outcome = await controller.write(() => ({
        records: [{ type: "DelegationTokenRecord", data }],
        result: null,
      }));
      if (isRefusal(outcome)) return refuse(outcome.errorCode);
      return {
        ...named(owner, requester),
        errorCode: ErrorCode.NONE,
        issueTimestampMs: nowMs,
        expiryTimestampMs: data.expirationTimestamp,
        maxTimestampMs: data.maxTimestamp,
        tokenId,
        hmac: tokenHmac(secret, tokenId),
      };
    };
  },
});

const nothing = {
  issueTimestampMs: 0,
  expiryTimestampMs: 0,
  maxTimestampMs: 0,
  tokenId: "",
  hmac: new Uint8Array(0),
};

function named(owner: PrincipalName, requester: PrincipalName) {
  return {
    principalType: owner.type,
    principalName: owner.name,
    tokenRequesterPrincipalType: requester.type,
    tokenRequesterPrincipalName: requester.name,
  };
}

interface PrincipalName {
  readonly type: string;
  readonly name: string;
}
