/** Detects ACLs that brokers accept but that are almost certainly mistakes, so that a plan can warn of them. */

import type { Acl } from "../../../common/security/acl/acl.ts";
import { AclOperation, nameOf, PatternType, ResourceType, WILDCARD } from "../../../common/security/acl/names.ts";
import { operationsOf } from "../../../common/security/acl/permissions.ts";

/** Returns why an ACL cannot match as its author intended; null if no reason is known. */
export function whyUnmatchable(
  { principal, operation, resourceType, resourceName, patternType }: Acl,
): string | null {
  const user = principal.slice(principal.indexOf(":") + 1);
  const operations: readonly number[] = operationsOf[resourceType] ?? [];
  if (operation !== AclOperation.ALL && !operations.includes(operation)) {
    const resource = nameOf(ResourceType, resourceType).toLowerCase().replace("_", " ");
    return `a ${resource} has no operation ${nameOf(AclOperation, operation)}`;
  }
  // A literal name ends in a star only if its author has escaped it.
  const unescaped = patternType === PatternType.LITERAL ? resourceName.replace(/\*$/, "") : resourceName;
  if (resourceName !== WILDCARD && unescaped.includes("*")) {
    return 'a "*" is a wildcard only at the end of a name; elsewhere it stands for itself';
  }
  if (resourceType === ResourceType.TOPIC && !/^(\*|[\w.-]{1,249})$/.test(resourceName)) {
    return 'the name of a topic has only letters, digits, ".", "_" and "-"';
  }
  if (user !== WILDCARD && user.includes("*")) return 'a "*" is a wildcard only as the whole name of a user';
  if (user !== user.trim()) return "the name of the user begins or ends with a space";
  if (/^User:(user|group):/i.test(principal) || /^(?!User:)user:/i.test(principal)) {
    return 'the type of a user is spelled "User:", and user groups are not supported';
  }
  return principal.startsWith("User:")
    ? null
    : 'clients have the type "User", unless principal.builder.class gives them another';
}
