/** Refuses changes of users and ACLs after which the nodes of the cluster could not talk to each other. */

import { listAcls } from "../../../client/admin/access/acls.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { NetworkError } from "../../../common/platform/network/network.ts";
import { listConnections } from "../../../common/protocol/own/list_connections.ts";
import { type Acl, aclKey } from "../../../common/security/acl/acl.ts";
import { Authorizer } from "../../../common/security/acl/authorizer.ts";
import { CLUSTER_NAME, ResourceType } from "../../../common/security/acl/names.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { OperationError } from "../errors.ts";
import { ANY_ACL } from "./resource.ts";

/**
 * Sends ListConnections to every broker, and returns the responses with the brokers' hosts. Brokers that are down or
 * lack that API, as Apache Kafka does, are left out.
 */
export async function queryConnections(cluster: Cluster, request: { readonly onlyThrottled?: boolean }) {
  await cluster.refresh([]);
  const responses = await Promise.all(
    [...cluster.brokers].map(([broker, { host }]) =>
      cluster.send(broker, listConnections, request).then(
        (response) => [{ ...response, host }],
        (error) => error instanceof NetworkError ? [] : Promise.reject(error),
      )
    ),
  );
  return responses.flat();
}

type Responses = Awaited<ReturnType<typeof queryConnections>>;

/** Like {@link queryConnections}, with a filter that keeps the responses small. */
export function queryNodeUsers(cluster: Cluster): Promise<Responses> {
  return queryConnections(cluster, { onlyThrottled: true });
}

/** Throws {@link OperationError} if a node authenticates with the password of `user`. */
export function mustNotBeNodeUser(
  user: string,
  change: "delete" | "change the password of",
  responses: Responses,
): void {
  const nodeUsers = responses.flatMap((response) => response.nodeUsers);
  if (!nodeUsers.some(({ name, needsPassword }) => name === user && needsPassword)) return;
  const force = change === "delete" ? "" : ", or pass --force and restart all nodes with the new password";
  throw new OperationError(
    "conflict",
    `cannot ${change} user "${user}": the nodes authenticate to each other as this user, and would be locked out. ` +
      `Restart them with another user first${force}`,
  );
}

/** Throws {@link OperationError} if a node has CLUSTER_ACTION through ACLs or their absence, and would lose it. */
export async function mustKeepNodePermissions(
  cluster: Cluster,
  { created = [], deleted = [] }: { readonly created?: readonly Acl[]; readonly deleted?: readonly Acl[] },
): Promise<void> {
  if (![...created, ...deleted].some(({ resourceType }) => resourceType === ResourceType.CLUSTER)) return;
  const users = (await queryNodeUsers(cluster)).flatMap(({ nodeUsers, host }) =>
    nodeUsers.filter(({ needsAcls }) => needsAcls).map((user) => ({ ...user, host }))
  );
  if (users.length === 0) return;
  const before = await listAcls(cluster, { ...ANY_ACL, resourceType: ResourceType.CLUSTER });
  const deletedKeys = new Set(deleted.map(aclKey));
  const after = [...before.filter((acl) => !deletedKeys.has(aclKey(acl))), ...created];
  const lockedOut = users.find(({ name, host, allowsUnruled }) => {
    const allows = (acls: readonly Acl[]) => {
      const authorizer = new Authorizer({ superUsers: new Set(), allowsUnruled });
      authorizer.useAcls(new Map(acls.map((acl) => [aclKey(acl), acl])));
      const node = { principal: { type: "User", name }, remote: { host } };
      return authorizer.allows(node, ClusterPermission.CLUSTER_ACTION, CLUSTER_NAME);
    };
    return allows(before) && !allows(after);
  });
  if (lockedOut === undefined) return;
  throw new OperationError(
    "conflict",
    `cannot change the ACLs of the cluster: the nodes authenticate as "${lockedOut.name}", who would lose ` +
      "CLUSTER_ACTION. Add that user to super.users on all nodes, or grant it that permission with an ACL",
  );
}
