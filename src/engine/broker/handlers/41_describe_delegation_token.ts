/** DescribeDelegationToken (41), versions 1 to 3: the tokens that the client owns, may renew, or may see (KIP-48). */

import type { DelegationTokenRecord } from "../../../common/metadata/records.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { describeDelegationToken } from "../../../common/protocol/messages/41_describe_delegation_token.ts";
import { TokenPermission, UserPermission } from "../../../common/security/acl/permissions.ts";
import { mayHaveTokens, parsePrincipal, tokenHmac } from "../../../common/security/delegation_tokens.ts";
import { principalText } from "../../../common/security/principal.ts";
import { brokerApi } from "./declaration.ts";

export const describeDelegationTokenApi = brokerApi(describeDelegationToken, {
  serve: ({ metadata, config, access }) => ({ owners }, context) => {
    const { principal } = context.connection;
    if (!mayHaveTokens(principal)) {
      return { errorCode: ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED, tokens: [] };
    }
    const secret = config.get("delegation.token.secret.key");
    if (secret === null) return { errorCode: ErrorCode.DELEGATION_TOKEN_AUTH_DISABLED, tokens: [] };
    const wanted = owners &&
      new Set(owners.map(({ principalType, principalName }) => `${principalType}:${principalName}`));
    const tokens = [...metadata.image.delegationTokens.values()].filter((token) => {
      if (wanted !== null && !principalsOf(token).some((name) => wanted.has(name))) return false;
      return principalsOf(token).includes(principalText(principal)) ||
        access.has(context, TokenPermission.DESCRIBE, token.tokenId) ||
        access.has(context, UserPermission.DESCRIBE_TOKENS, token.owner);
    });
    return { errorCode: ErrorCode.NONE, tokens: tokens.map((token) => shown(token, secret)) };
  },
});

/** The owner, requester and renewers of a token. */
function principalsOf({ owner, requester, renewers }: DelegationTokenRecord): readonly string[] {
  return [owner, requester, ...renewers];
}

function shown(token: DelegationTokenRecord, secret: string) {
  const owner = parsePrincipal(token.owner);
  const requester = parsePrincipal(token.requester);
  return {
    principalType: owner.type,
    principalName: owner.name,
    tokenRequesterPrincipalType: requester.type,
    tokenRequesterPrincipalName: requester.name,
    issueTimestamp: token.issueTimestamp,
    expiryTimestamp: token.expirationTimestamp,
    maxTimestamp: token.maxTimestamp,
    tokenId: token.tokenId,
    hmac: tokenHmac(secret, token.tokenId),
    renewers: token.renewers.map(parsePrincipal).map(({ type, name }) => ({
      principalType: type,
      principalName: name,
    })),
  };
}
