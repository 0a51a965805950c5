/** Builds DescribeAcls responses, for both brokers and controllers. */

import type { PlainSteps } from "../../../common/core/work/steps.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  type DescribeAclsRequest,
  type DescribeAclsResponse,
} from "../../../common/protocol/messages/29_describe_acls.ts";
import type { AclMap } from "../../../common/security/acl/acl_index.ts";
import { ResourceType } from "../../../common/security/acl/names.ts";
import { type AclFilter, matchesFilter, unknownInFilter } from "../../../common/security/acl/filter.ts";
import type { Access } from "../access/access.ts";

/** The response of the ACL APIs when there is no authorizer. */
export const NO_AUTHORIZER = {
  errorCode: ErrorCode.SECURITY_DISABLED,
  errorMessage: "No Authorizer is configured.",
} as const;

type Resource = DescribeAclsResponse["resources"][number];
type Rule = Resource["acls"][number];

/** The ACLs that match the filter of a request. */
export function* describeAclsOf(
  acls: AclMap,
  request: DescribeAclsRequest,
  access: Access,
): PlainSteps<DescribeAclsResponse> {
  if (!access.isRestricted) return { ...NO_AUTHORIZER, resources: [] };
  const filter = {
    resourceType: request.resourceTypeFilter,
    resourceName: request.resourceNameFilter,
    patternType: request.patternTypeFilter,
    principal: request.principalFilter,
    host: request.hostFilter,
    operation: request.operation,
    permissionType: request.permissionType,
  };
  const unknown = unknownInFilter(filter);
  if (unknown !== null) {
    return { errorCode: ErrorCode.INVALID_REQUEST, errorMessage: unknown, resources: [] };
  }
  const { resourceType, resourceName } = filter;
  const isOneResource = resourceName !== null && resourceType !== ResourceType.ANY;
  return yield* search(isOneResource ? access.aclsOn(resourceType, resourceName) : acls, filter);
}

/** Collects the ACLs that match `filter`, grouped by resource. Yields before each ACL. */
function* search(acls: AclMap, filter: AclFilter): PlainSteps<DescribeAclsResponse> {
  const byPattern = new Map<string, Resource & { readonly acls: Rule[] }>();
  for (const acl of acls.values()) {
    yield;
    if (!matchesFilter(acl, filter)) continue;
    const { resourceType, resourceName, patternType, principal, host, operation, permissionType } = acl;
    const key = `${resourceType}/${patternType}/${resourceName}`;
    let resource = byPattern.get(key);
    if (resource === undefined) {
      byPattern.set(key, resource = { resourceType, resourceName, patternType, acls: [] });
    }
    resource.acls.push({ principal, host, operation, permissionType });
  }
  return { errorCode: ErrorCode.NONE, errorMessage: "", resources: [...byPattern.values()] };
}
