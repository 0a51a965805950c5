/** The operations on users who authenticate with a password (SCRAM). */

import * as client from "../../../client/admin/access/users.ts";
import { deleteCredential, type UserSummary } from "../../../client/admin/access/users.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { BrokerError, isRetriable } from "../../../client/errors.ts";
import { counted } from "../../../common/core/text/amounts.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { describeDelegationToken } from "../../../common/protocol/messages/41_describe_delegation_token.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import {
  DEFAULT_ITERATIONS,
  MAX_ITERATIONS,
  MIN_ITERATIONS,
  SCRAM_MECHANISMS,
} from "../../../common/security/sasl/scram/scram_keys.ts";
import { pauseStepsOf } from "../applications.ts";
import type { Change } from "../change.ts";
import { OperationError } from "../errors.ts";
import { changeOperation, operation, userOf } from "../operation.ts";
import { needing, planOf, type Step, step } from "../plan.ts";
import { boolean, integer, list, optional, type ShapeOf, string, struct, withDefault } from "../schema.ts";
import { mustNotBeNodeUser, queryConnections, queryNodeUsers } from "./lockout.ts";

const user = string({
  description: "The name of a user.",
  minLength: 1,
  maxLength: 1_000,
  examples: ["alice"],
});

const credentials = {
  user,
  password: string({ minLength: 1, maxLength: 4_096, format: "password" }),
  iterations: withDefault(
    integer({ description: "SCRAM iterations.", minimum: MIN_ITERATIONS, maximum: MAX_ITERATIONS }),
    DEFAULT_ITERATIONS,
  ),
};

/**
 * Checks that the user exists (if `expected` is "existing") or does not exist (if `expected` is "new"). Throws {@link
 * OperationError} if the check fails. Commands call this before they prompt for a password.
 */
export async function expectUser(
  cluster: Cluster,
  name: string,
  expected: "new" | "existing",
): Promise<void> {
  const exists = (await client.listUsers(cluster)).some((one) => one.name === name);
  if (exists && expected === "new") {
    throw new OperationError(
      "conflict",
      `user "${name}" already exists; change its password with "sluice user password"`,
    );
  }
  if (!exists && expected === "existing") {
    throw new OperationError("missing", `there is no user "${name}"; create it with "sluice user create"`);
  }
}

/**
 * The step that sets a user's password for every SCRAM mechanism. Without `details`, the plan shows it as the creation
 * of a user; with them, as a change of an existing user.
 */
export function passwordStep(
  cluster: Cluster,
  { user, password, iterations }: ShapeOf<typeof credentials>,
  details?: readonly string[],
): Step {
  const change: Change = details === undefined
    ? { action: "create", kind: "user", name: user, details: [] }
    : { action: "change", kind: "user", name: user, details, risk: "access" };
  const requests = SCRAM_MECHANISMS.map((mechanism) => () =>
    client.setCredential(cluster, user, { mechanism, password, iterations })
  );
  return needing([ClusterPermission.ALTER], { ...step(change, requests), idInput: [password, iterations] });
}

export const listUsers = operation({
  name: "listUsers",
  route: "GET /users",
  tag: "Access",
  summary: "Lists the users who authenticate with a password, and their mechanisms",
  needs: [ClusterPermission.DESCRIBE],
  input: {},
  output: struct({
    users: list(
      struct({ name: string(), mechanisms: list(struct({ name: string(), iterations: integer() })) }),
    ),
  }),
  run: async (cluster) => ({ users: await client.listUsers(cluster) }),
});

export const createUser = changeOperation({
  name: "createUser",
  route: "POST /users/{user}",
  changesAccess: true,
  tag: "Access",
  summary: "Creates a user",
  needs: [ClusterPermission.ALTER],
  input: credentials,
  async plan(cluster, input) {
    await expectUser(cluster, input.user, "new");
    return planOf(passwordStep(cluster, input));
  },
});

export const setPassword = changeOperation({
  name: "setPassword",
  route: "PATCH /users/{user}",
  changesAccess: true,
  tag: "Access",
  summary: "Changes the password of a user",
  needs: [ClusterPermission.ALTER],
  input: {
    ...credentials,
    force: optional(boolean({ description: "Change it even if the nodes authenticate as this user." })),
  },
  async plan(cluster, input) {
    await expectUser(cluster, input.user, "existing");
    if (!input.force) mustNotBeNodeUser(input.user, "change the password of", await queryNodeUsers(cluster));
    return planOf(passwordStep(cluster, input, ["new password"]));
  },
});

export const deleteUser = changeOperation({
  name: "deleteUser",
  route: "DELETE /users/{user}",
  changesAccess: true,
  tag: "Access",
  summary: "Deletes a user",
  description:
    "Its connections close, its delegation tokens expire, and its deployed applications stop. Its ACLs and quotas stay.",
  needs: [ClusterPermission.ALTER],
  input: { user },
  async plan(cluster, { user }) {
    const found = (await client.listUsers(cluster)).find(({ name }) => name === user);
    if (found === undefined) {
      throw new BrokerError(
        `cannot delete user "${user}"`,
        ErrorCode.RESOURCE_NOT_FOUND,
        "there is no such user",
      );
    }
    const isOwn = user === userOf(cluster);
    return planOf(
      ...await userDeletionSteps(
        cluster,
        found,
        isOwn ? { warning: "you are authenticated as this user" } : {},
      ),
    );
  },
});

/** The ids of the tokens that a user owns or has created, as far as the client may see them. */
async function tokenIds(cluster: Cluster, user: string): Promise<string[]> {
  const { tokens } = await cluster.sendToAny(describeDelegationToken, { owners: null });
  return tokens.filter((token) => token.principalName === user || token.tokenRequesterPrincipalName === user)
    .map(({ tokenId }) => tokenId);
}

/** Lists what the brokers revoke with a user. Apache Kafka revokes nothing. Throws for the user of the nodes. */
async function revocations(cluster: Cluster, user: string): Promise<string[]> {
  const responses = await queryConnections(cluster, {});
  mustNotBeNodeUser(user, "delete", responses);
  if (responses.length === 0) return [];
  const connections = responses.flatMap((response) => response.connections)
    .filter((one) => one.user === user || one.via?.user === user).length;
  return [
    ...connections > 0 ? [`closes ${counted(connections, "connection")}`] : [],
    ...(await tokenIds(cluster, user)).map((id) => `expires token ${id}`),
  ];
}

/** The steps that delete a user's password for every mechanism, and pause its deployed applications. */
export async function userDeletionSteps(
  cluster: Cluster,
  { name, mechanisms }: UserSummary,
  more: Partial<Pick<Change, "details" | "warning">>,
): Promise<Step[]> {
  const change: Change = { action: "delete", kind: "user", name, details: [], risk: "access", ...more };
  const shown = { ...change, details: [...change.details, ...await revocations(cluster, name)] };
  // An offline partition must not prevent the deletion.
  const pauses = await pauseStepsOf(cluster, name).catch((error) =>
    isRetriable(error) ? null : Promise.reject(error)
  );
  const deletion = needing([ClusterPermission.ALTER], {
    ...step(shown, mechanisms.map((one) => () => deleteCredential(cluster, name, one.name))),
    // Connections come and go, which must not make the plan stale.
    pinnedChanges: [change],
    ...pauses === null && { caveat: "not checked: whether this user has deployed applications" },
  });
  // Users who delete themselves lose access at once, so their applications are paused first.
  return name === userOf(cluster) ? [...pauses ?? [], deletion] : [deletion, ...pauses ?? []];
}
