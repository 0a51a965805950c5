/** An ACL, with the fields that Kafka stores (AccessControlEntryRecord). */

import { AclOperation, nameOf, PatternType, PermissionType, ResourceType } from "./names.ts";

export interface Acl {
  readonly resourceType: number;
  readonly resourceName: string;
  readonly patternType: number;
  /** The principal to which the ACL applies, such as "User:alice". "User:*" matches all users. */
  readonly principal: string;
  /** The client hosts to which the ACL applies: an IP address, a range in CIDR form, or "*" for all hosts. */
  readonly host: string;
  readonly operation: number;
  readonly permissionType: number;
}

/** Returns a string that uniquely identifies an ACL by all its fields. */
export function aclKey(acl: Acl): string {
  const { resourceType, resourceName, patternType, principal, host, operation, permissionType } = acl;
  return JSON.stringify([
    resourceType,
    resourceName,
    patternType,
    principal,
    host,
    operation,
    permissionType,
  ]);
}

/** Formats an ACL as one human-readable line. */
export function aclText(acl: Acl): string {
  const { principal, host, resourceName } = acl;
  const permission = nameOf(PermissionType, acl.permissionType);
  const operation = nameOf(AclOperation, acl.operation);
  const type = nameOf(ResourceType, acl.resourceType);
  const pattern = nameOf(PatternType, acl.patternType);
  return `${permission} ${principal} from ${host} to ${operation} ${type}:${pattern}:${resourceName}`;
}

/** A made-up name that stands for the resources which no ACL names. Appended to a prefix, it stands for that prefix. */
export const UNNAMED_RESOURCE = "-.any";

/** One name for each pattern of `acls`, and one for the rest. A permission on all of them holds for every name. */
export function representativeNames(acls: Iterable<Pick<Acl, "resourceName" | "patternType">>): string[] {
  const names = new Set([UNNAMED_RESOURCE]);
  for (const { resourceName, patternType } of acls) {
    names.add(patternType === PatternType.PREFIXED ? resourceName + UNNAMED_RESOURCE : resourceName);
  }
  return [...names];
}
