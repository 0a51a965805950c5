/** The operation that creates a delegation token (KIP-48, KIP-373). */

import { callController } from "../../../client/admin/call.ts";
import { mustSucceed } from "../../../client/errors.ts";
import { createDelegationToken as createApi } from "../../../common/protocol/messages/38_create_delegation_token.ts";
import { UserPermission } from "../../../common/security/acl/permissions.ts";
import { parsePrincipal } from "../../../common/security/delegation_tokens.ts";
import { changeOperation } from "../operation.ts";
import { needing, step } from "../plan.ts";
import { type Infer, integer, string, struct } from "../schema.ts";

const token = struct({ tokenId: string(), password: string({ format: "password" }), lifetimeMs: integer() });

export const createDelegationToken = changeOperation({
  name: "createDelegationToken",
  tag: "Access",
  summary: "Creates a token with which an application authenticates as a user",
  needs: [UserPermission.CREATE_TOKENS],
  input: {
    owner: string({
      description: "A principal, such as `User:alice`.",
      pattern: /^[^:]+:.+$/s,
      maxLength: 1_000,
    }),
  },
  output: token,
  plan(cluster, { owner }) {
    const { type, name } = parsePrincipal(owner);
    const request = { ownerPrincipalType: type, ownerPrincipalName: name, renewers: [], maxLifetimeMs: -1 };
    let created: Infer<typeof token>;
    const create = async () => {
      const response = await callController(cluster, createApi, request);
      mustSucceed(`cannot get a delegation token for ${owner}`, response);
      const lifetimeMs = Number(response.expiryTimestampMs) - Number(response.issueTimestampMs);
      created = { tokenId: response.tokenId, password: response.hmac.toBase64(), lifetimeMs };
    };
    const steps = [
      needing(
        [UserPermission.CREATE_TOKENS, owner],
        step({ action: "create", kind: "token", name: owner, details: [] }, create),
      ),
    ];
    return Promise.resolve({ steps, output: () => created });
  },
});
