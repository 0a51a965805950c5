/** Validates new ACLs, with the same checks and errors as Kafka. */

import { ErrorCode } from "../../protocol/error_codes.ts";
import type { Acl } from "./acl.ts";
import { parseRange } from "./hosts.ts";
import { AclOperation, CLUSTER_NAME, nameOf, PatternType, PermissionType, ResourceType } from "./names.ts";

/**
 * The maximum number of ACLs that one request may add or remove. It is limited because all these changes go into one
 * batch of the metadata log.
 */
export const MAX_ACLS_PER_REQUEST = 10_000;

/** Why an ACL is invalid. */
export interface AclProblem {
  readonly errorCode: number;
  readonly message: string;
}

/**
 * Returns the reason why an ACL cannot be added, or null if it is valid. `allowsRanges` says whether all nodes support
 * CIDR ranges as hosts.
 */
export function newAclProblem(acl: Acl, options: { readonly allowsRanges: boolean }): AclProblem | null {
  const { resourceType, resourceName, patternType, principal, operation, permissionType } = acl;
  if (resourceType === ResourceType.CLUSTER && resourceName !== CLUSTER_NAME) {
    return invalid(`The only valid name for the CLUSTER resource is ${CLUSTER_NAME}`);
  }
  if (resourceName === "") return invalid("Invalid empty resource name");
  if (!isConcrete(ResourceType, resourceType)) {
    return invalid(`Invalid resourceType ${nameOf(ResourceType, resourceType)}`);
  }
  if (patternType !== PatternType.LITERAL && patternType !== PatternType.PREFIXED) {
    return invalid(`Invalid patternType ${nameOf(PatternType, patternType)}`);
  }
  if (!isConcrete(AclOperation, operation)) {
    return invalid(`Invalid operation ${nameOf(AclOperation, operation)}`);
  }
  if (!isConcrete(PermissionType, permissionType)) {
    return invalid(`Invalid permissionType ${nameOf(PermissionType, permissionType)}`);
  }
  if (!principal.includes(":")) {
    return invalid(`invalid principal "${principal}"; expected TYPE:NAME, such as User:alice`);
  }
  return hostProblem(acl.host, options.allowsRanges);
}

function hostProblem(host: string, allowsRanges: boolean): AclProblem | null {
  if (host === "") return invalid("Host pattern cannot be null or empty");
  if (!host.includes("/")) return null;
  if (!allowsRanges) {
    const message = "CIDR-based ACL host patterns require metadata version 4.4-IV1 or higher.";
    return { errorCode: ErrorCode.UNSUPPORTED_VERSION, message };
  }
  return parseRange(host) === null ? invalid(`Invalid CIDR notation '${host}'`) : null;
}

/** Whether `code` is valid in a stored ACL: it is known and is not ANY, which only filters may use. */
function isConcrete(names: Readonly<Record<string, number>>, code: number): boolean {
  return code !== names["ANY"] && Object.values(names).includes(code);
}

function invalid(message: string): AclProblem {
  return { errorCode: ErrorCode.INVALID_REQUEST, message };
}
