/** Finds the ACLs that match a resource. */

import { addTo } from "../../core/collections/lists.ts";
import type { Acl } from "./acl.ts";
import { type HostPattern, parseHost } from "./hosts.ts";
import { PatternType, WILDCARD } from "./names.ts";

/** An ACL with its parsed host. */
export interface IndexedAcl extends Acl {
  readonly hosts: HostPattern;
}

/** A cache of parsed ACLs. It helps because a change usually leaves most ACLs untouched. */
const read = new WeakMap<Acl, IndexedAcl>();

function indexedOf(acl: Acl): IndexedAcl {
  let indexed = read.get(acl);
  if (indexed === undefined) read.set(acl, indexed = { ...acl, hosts: parseHost(acl.host) });
  return indexed;
}

interface TypeIndex {
  readonly literal: Map<string, IndexedAcl[]>;
  readonly prefixed: Map<string, IndexedAcl[]>;
  /**
   * The distinct lengths of the prefixes in `prefixed`. A lookup cuts the resource name to each of these lengths,
   * instead of trying every possible prefix.
   */
  readonly prefixLengths: Set<number>;
}

export class AclIndex {
  readonly #types: (TypeIndex | undefined)[] = [];

  constructor(acls: Iterable<Acl>) {
    for (const acl of acls) this.#add(acl);
  }

  /** Every ACL that matches a resource: by its name, by a prefix of it, or by a wildcard. */
  about(resourceType: number, name: string): readonly IndexedAcl[] {
    const index = this.#types[resourceType];
    if (index === undefined) return [];
    const found = [...index.literal.get(name) ?? []];
    if (name !== WILDCARD) found.push(...index.literal.get(WILDCARD) ?? []);
    for (const length of index.prefixLengths) {
      if (length <= name.length) found.push(...index.prefixed.get(name.slice(0, length)) ?? []);
    }
    return found;
  }

  /** Every ACL for resources of a type. */
  *ofType(resourceType: number): Iterable<IndexedAcl> {
    const index = this.#types[resourceType];
    for (const acls of index?.literal.values() ?? []) yield* acls;
    for (const acls of index?.prefixed.values() ?? []) yield* acls;
  }

  #add(acl: Acl): void {
    const index = this.#types[acl.resourceType] ??= {
      literal: new Map(),
      prefixed: new Map(),
      prefixLengths: new Set(),
    };
    const isPrefixed = acl.patternType === PatternType.PREFIXED;
    const byName = isPrefixed ? index.prefixed : index.literal;
    if (isPrefixed) index.prefixLengths.add(acl.resourceName.length);
    addTo(byName, acl.resourceName, indexedOf(acl));
  }
}
