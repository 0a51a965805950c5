/** Reads and changes ACLs. */

import { ErrorCode } from "../../../protocol/error_codes.ts";
import { describeAcls } from "../../../protocol/messages/29_describe_acls.ts";
import { createAcls } from "../../../protocol/messages/30_create_acls.ts";
import { deleteAcls } from "../../../protocol/messages/31_delete_acls.ts";
import type { Acl } from "../../../security/acl/acl.ts";
import type { AclFilter } from "../../../security/acl/filter.ts";
import type { Cluster } from "../../cluster.ts";
import { BrokerError } from "../../errors.ts";
import { callController } from "../call.ts";

/** The ACLs that match a filter. Throws `BrokerError`. */
export async function listAcls(cluster: Cluster, filter: AclFilter): Promise<Acl[]> {
  const { errorCode, errorMessage, resources } = await cluster.sendToAny(describeAcls, requestOf(filter));
  if (errorCode !== ErrorCode.NONE) throw refusal("list ACLs", { errorCode, errorMessage });
  return resources.flatMap(({ acls, ...resource }) => acls.map((acl) => ({ ...resource, ...acl })));
}

/** Adds ACLs; existing ones stay. Throws `BrokerError` for the first one that is refused. */
export async function addAcls(cluster: Cluster, rules: readonly Acl[]): Promise<void> {
  const creations = rules.map(({ patternType, ...rule }) => ({ ...rule, resourcePatternType: patternType }));
  const { results } = await callController(cluster, createAcls, { creations });
  const refused = results.find(({ errorCode }) => errorCode !== ErrorCode.NONE);
  if (refused !== undefined) throw refusal("add ACL", refused);
}

/** Removes the ACLs that match any of the filters, and returns them. Throws `BrokerError`. */
export async function removeAcls(cluster: Cluster, filters: readonly AclFilter[]): Promise<Acl[]> {
  const { filterResults } = await callController(cluster, deleteAcls, { filters: filters.map(requestOf) });
  const refused = filterResults.find(({ errorCode }) => errorCode !== ErrorCode.NONE);
  if (refused !== undefined) throw refusal("remove ACLs", refused);
  return filterResults.flatMap(({ matchingAcls }) => matchingAcls);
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
