/** The operations on users who log in with a password (SCRAM). */

import * as client from "../../client/admin/access/users.ts";
import type { Cluster } from "../../client/cluster.ts";
import { ClusterRight } from "../../security/acl/rights.ts";
import { DEFAULT_ITERATIONS, MAX_ITERATIONS, MIN_ITERATIONS } from "../../security/sasl/scram/scram_keys.ts";
import { operation, OperationError } from "../operation.ts";
import { integer, list, string, struct, withDefault } from "../schema.ts";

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

export const listUsers = operation({
  name: "listUsers",
  route: "GET /users",
  tag: "Access",
  summary: "Lists the users who log in with a password",
  needs: [ClusterRight.DESCRIBE],
  input: {},
  output: struct({
    users: list(
      struct({ name: string(), mechanisms: list(struct({ name: string(), iterations: integer() })) }),
    ),
  }),
  run: async (cluster) => ({ users: await client.listUsers(cluster) }),
});

export const createUser = operation({
  name: "createUser",
  route: "POST /users/{user}",
  changesAccess: true,
  tag: "Access",
  summary: "Creates a user",
  needs: [ClusterRight.ALTER],
  input: credentials,
  async run(cluster, { user, ...password }) {
    await expectUser(cluster, user, "new");
    await client.setPassword(cluster, user, password);
  },
});

export const setPassword = operation({
  name: "setPassword",
  route: "PATCH /users/{user}",
  changesAccess: true,
  tag: "Access",
  summary: "Changes the password of a user",
  needs: [ClusterRight.ALTER],
  input: credentials,
  async run(cluster, { user, ...password }) {
    await expectUser(cluster, user, "existing");
    await client.setPassword(cluster, user, password);
  },
});

export const deleteUser = operation({
  name: "deleteUser",
  route: "DELETE /users/{user}",
  changesAccess: true,
  tag: "Access",
  summary: "Deletes a user",
  description: "The user's ACLs and quotas stay.",
  needs: [ClusterRight.ALTER],
  input: { user },
  run: (cluster, { user }) => client.deleteUser(cluster, user),
});
