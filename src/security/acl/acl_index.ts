/**
 * Indexes ACLs by resource type and name, for the `Authorizer`. Principals, hosts and operations are not matched here.
 */

import { assert } from "../../core/assert.ts";
import type { Acl } from "./acl.ts";
import { type HostPattern, parseHost } from "./hosts.ts";
import { PatternType, WILDCARD } from "./names.ts";

/** An ACL with its parsed host. */
export interface IndexedAcl extends Acl {
  readonly hosts: HostPattern;
}

/** An immutable map of ACLs. Only its values are used. */
export interface AclMap {
  values(): Iterable<Acl>;
  /** Compares this map with an older version. A map without this method is indexed from scratch. */
  changesSince?(older: this): { readonly removed: Iterable<Acl>; readonly added: Iterable<Acl> };
}

/** The ACLs of each resource name, with their parsed forms. */
type ByName = Map<string, Map<Acl, IndexedAcl>>;

interface TypeIndex {
  readonly literal: ByName;
  readonly prefixed: ByName;
  /**
   * The distinct lengths of the prefixes in `prefixed`. A lookup cuts the resource name to each of these lengths,
   * instead of trying every possible prefix.
   */
  readonly prefixLengths: Set<number>;
}

export class AclIndex {
  readonly #types: (TypeIndex | undefined)[] = [];
  #acls: AclMap;
  /** The number of ACLs that apply only to some hosts. */
  #hostAcls = 0;

  constructor(acls: AclMap) {
    this.#acls = acls;
    for (const acl of acls.values()) this.#add(acl);
  }

  /** Returns the index of `acls`. It changes and reuses `previous`, so that one new ACL costs one insertion. */
  static of(acls: AclMap, previous: AclIndex | null): AclIndex {
    if (previous !== null && previous.#acls === acls) return previous;
    if (previous === null || !previous.#acls.changesSince || !acls.changesSince) return new AclIndex(acls);
    const { removed, added } = acls.changesSince(previous.#acls);
    for (const acl of removed) previous.#remove(acl);
    for (const acl of added) previous.#add(acl);
    previous.#acls = acls;
    return previous;
  }

  get hasHostAcls(): boolean {
    return this.#hostAcls > 0;
  }

  /** Every ACL that matches a resource: by its name, by a prefix of it, or by a wildcard. */
  about(resourceType: number, name: string): readonly IndexedAcl[] {
    const index = this.#types[resourceType];
    if (index === undefined) return [];
    const found = [index.literal.get(name)];
    if (name !== WILDCARD) found.push(index.literal.get(WILDCARD));
    for (const length of index.prefixLengths) {
      if (length <= name.length) found.push(index.prefixed.get(name.slice(0, length)));
    }
    return found.flatMap((acls) => [...acls?.values() ?? []]);
  }

  /** Every ACL for resources of a type. */
  *ofType(resourceType: number): Iterable<IndexedAcl> {
    const index = this.#types[resourceType];
    for (const acls of index?.literal.values() ?? []) yield* acls.values();
    for (const acls of index?.prefixed.values() ?? []) yield* acls.values();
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
    const acls = byName.get(acl.resourceName) ?? new Map<Acl, IndexedAcl>();
    byName.set(acl.resourceName, acls.set(acl, { ...acl, hosts: parseHost(acl.host) }));
    if (acl.host !== WILDCARD) this.#hostAcls++;
  }

  /** The length of a removed prefix stays in the index, where it costs one lookup. */
  #remove(acl: Acl): void {
    const { literal, prefixed } = this.#types[acl.resourceType]!;
    const byName = acl.patternType === PatternType.PREFIXED ? prefixed : literal;
    const acls = byName.get(acl.resourceName);
    assert(acls?.delete(acl) === true, "a removed ACL must have been indexed");
    if (acls!.size === 0) byName.delete(acl.resourceName);
    if (acl.host !== WILDCARD) this.#hostAcls--;
  }
}
