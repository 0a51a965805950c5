/** Plans the deletion of a user, and lists what loses access with it. */

import { deleteCredential, type UserSummary } from "../../../client/admin/access/users.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { isRetriable } from "../../../client/errors.ts";
import { counted } from "../../../common/core/text/amounts.ts";
import { describeDelegationToken } from "../../../common/protocol/messages/41_describe_delegation_token.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import type { Change } from "../change.ts";
import { needing, type Step, step } from "../plan.ts";
import { pauseStepsOf } from "../applications.ts";
import { userOf } from "../operation.ts";
import { mustNotBeNodeUser, queryConnections } from "./lockout.ts";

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
