/** Reads and changes ACLs. */

import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { describeAcls } from "../../../common/protocol/messages/29_describe_acls.ts";
import { createAcls } from "../../../common/protocol/messages/30_create_acls.ts";
import { deleteAcls } from "../../../common/protocol/messages/31_delete_acls.ts";
import type { Acl } from "../../../common/security/acl/acl.ts";
import type { AclFilter } from "../../../common/security/acl/filter.ts";
import type { Cluster } from "../../cluster.ts";
import { BrokerError } from "../../errors.ts";
import { callController } from "../call.ts";

/** The ACLs that match a filter. Throws `BrokerError`. */
export async function listAcls(cluster: Cluster, filter: AclFilter): Promise<Acl[]> {
  const { errorCode, errorMessage, resources } = await cluster.sendToAny(describeAcls, requestOf(filter));
  if (errorCode !== ErrorCode.NONE) throw refusal("list ACLs", { errorCode, errorMessage });
  return resources.flatMap(({ acls, ...resource }) => acls.map((acl) => ({ ...resource, ...acl })));
}

/** Adds ACLs; existing ones stay. Returns the error of each ACL, or null if it was added. */
export async function addAcls(cluster: Cluster, rules: readonly Acl[]): Promise<(BrokerError | null)[]> {
  const creations = rules.map(({ patternType, ...rule }) => ({ ...rule, resourcePatternType: patternType }));
  const { results } = await callController(cluster, createAcls, { creations });
  return results.map((one) => one.errorCode === ErrorCode.NONE ? null : refusal("add ACL", one));
}

/** Removes the ACLs that match the filters. Returns the removed ACLs and the error of each filter. */
export async function removeAcls(
  cluster: Cluster,
  filters: readonly AclFilter[],
): Promise<{ readonly removed: readonly Acl[]; readonly error: BrokerError | null }[]> {
  const { filterResults } = await callController(cluster, deleteAcls, { filters: filters.map(requestOf) });
  return filterResults.map((result) => {
    const refused = [result, ...result.matchingAcls].find(({ errorCode }) => errorCode !== ErrorCode.NONE);
    return {
      removed: result.matchingAcls.filter(({ errorCode }) => errorCode === ErrorCode.NONE),
      error: refused === undefined ? null : refusal("remove ACLs", refused),
    };
  });
}

function refusal(
  action: string,
  { errorCode, errorMessage }: { readonly errorCode: number; readonly errorMessage: string | null },
): BrokerError {
  const hasAuthorizer = errorCode !== ErrorCode.SECURITY_DISABLED;
  const reason = hasAuthorizer
    ? errorMessage
    : "the cluster has no authorizer; set authorizer.class.name on the brokers";
  return new BrokerError(`cannot ${action}`, errorCode, reason);
}

function requestOf(filter: AclFilter) {
  return {
    resourceTypeFilter: filter.resourceType,
    resourceNameFilter: filter.resourceName,
    patternTypeFilter: filter.patternType,
    principalFilter: filter.principal,
    hostFilter: filter.host,
    operation: filter.operation,
    permissionType: filter.permissionType,
  };
}
