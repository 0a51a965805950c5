/** Filters for ACLs, as in DescribeAcls and DeleteAcls (KIP-290). */

import type { Acl } from "./acl.ts";
import { AclOperation, PatternType, PermissionType, ResourceType, WILDCARD } from "./names.ts";

/** A filter for ACLs. A null string field matches any value. */
export interface AclFilter {
  readonly resourceType: number;
  readonly resourceName: string | null;
  /**
   * The pattern type to find. MATCH finds all ACLs that apply to a resource called `resourceName`: literal, prefixed
   * and wildcard.
   */
  readonly patternType: number;
  readonly principal: string | null;
  readonly host: string | null;
  readonly operation: number;
  readonly permissionType: number;
}

export function matchesFilter(acl: Acl, filter: AclFilter): boolean {
  const { principal, host, operation, permissionType } = filter;
  return matchesPattern(acl, filter) &&
    (principal === null || principal === acl.principal) &&
    (host === null || host === acl.host) &&
    (operation === AclOperation.ANY || operation === acl.operation) &&
    (permissionType === PermissionType.ANY || permissionType === acl.permissionType);
}

/**
 * Applies many filters to one set of ACLs efficiently. The ACLs are indexed by resource name and by principal, so each
 * filter checks only the ACLs that could match.
 */
export class AclSearch<A extends Acl> {
  readonly #all: readonly A[];
  #byName: ReadonlyMap<string, readonly A[]> | null = null;
  #byPrincipal: ReadonlyMap<string, readonly A[]> | null = null;

  constructor(acls: Iterable<A>) {
    this.#all = [...acls];
  }

  find(filter: AclFilter): A[] {
    return this.#candidates(filter).filter((acl) => matchesFilter(acl, filter));
  }

  #candidates({ resourceName, patternType, principal }: AclFilter): readonly A[] {
    if (resourceName !== null && patternType !== PatternType.MATCH) {
      this.#byName ??= Map.groupBy(this.#all, (acl) => acl.resourceName);
      return this.#byName.get(resourceName) ?? [];
    }
    if (principal === null) return this.#all;
    this.#byPrincipal ??= Map.groupBy(this.#all, (acl) => acl.principal);
    return this.#byPrincipal.get(principal) ?? [];
  }
}

function matchesPattern(acl: Acl, { resourceType, resourceName, patternType }: AclFilter): boolean {
  if (resourceType !== ResourceType.ANY && resourceType !== acl.resourceType) return false;
  const isMatch = patternType === PatternType.MATCH;
  if (!isMatch && patternType !== PatternType.ANY && patternType !== acl.patternType) return false;
  if (resourceName === null || resourceName === acl.resourceName) return true;
  if (!isMatch) return false;
  return acl.patternType === PatternType.PREFIXED
    ? resourceName.startsWith(acl.resourceName)
    : acl.resourceName === WILDCARD;
}

/** Returns an error message if the filter contains an unknown code, otherwise null. */
export function unknownInFilter(filter: AclFilter): string | null {
  const kinds = [
    ["resourceType", ResourceType],
    ["patternType", PatternType],
    ["operation", AclOperation],
    ["permissionType", PermissionType],
  ] as const;
  for (const [field, names] of kinds) {
    const code = filter[field];
    if (!(Object.values(names) as number[]).includes(code)) return `Unknown ${field} ${code} in the filter.`;
  }
  return null;
}
