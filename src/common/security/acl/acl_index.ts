/** Indexes ACLs by resource and principal, for the `Authorizer`. Hosts and operations are not matched here. */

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

/** The ACLs of one resource pattern by principal, with their parsed forms. No map is empty. */
type ByPrincipal = Map<string, Map<Acl, IndexedAcl>>;
type ByName = Map<string, ByPrincipal>;

function aclsOf(patterns: readonly ByPrincipal[], principals?: readonly string[]): IndexedAcl[] {
  return patterns.flatMap((pattern) => principals?.map((one) => pattern.get(one)) ?? [...pattern.values()])
    .flatMap((acls) => [...acls?.values() ?? []]);
}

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

  /** Every ACL that matches a resource: by its name, by a prefix of it, or by a wildcard. Default: of all principals. */
  about(resourceType: number, name: string, principals?: readonly string[]): readonly IndexedAcl[] {
    return aclsOf(this.#patternsOf(resourceType, name), principals);
  }

  /** Whether an ACL of any principal matches a resource. */
  hasAny(resourceType: number, name: string): boolean {
    return this.#patternsOf(resourceType, name).length > 0;
  }

  #patternsOf(resourceType: number, name: string): ByPrincipal[] {
    const index = this.#types[resourceType];
    if (index === undefined) return [];
    const found = [index.literal.get(name)];
    if (name !== WILDCARD) found.push(index.literal.get(WILDCARD));
    for (const length of index.prefixLengths) {
      if (length <= name.length) found.push(index.prefixed.get(name.slice(0, length)));
    }
    return found.filter((pattern) => pattern !== undefined);
  }

  /** Every ACL for resources of a type. Default: of all principals. */
  ofType(resourceType: number, principals?: readonly string[]): readonly IndexedAcl[] {
    const index = this.#types[resourceType];
    return index === undefined
      ? []
      : aclsOf([...index.literal.values(), ...index.prefixed.values()], principals);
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
    const pattern: ByPrincipal = byName.get(acl.resourceName) ?? new Map();
    const acls = pattern.get(acl.principal) ?? new Map<Acl, IndexedAcl>();
    acls.set(acl, { ...acl, hosts: parseHost(acl.host) });
    byName.set(acl.resourceName, pattern.set(acl.principal, acls));
    if (acl.host !== WILDCARD) this.#hostAcls++;
  }

  /** The length of a removed prefix stays in the index, where it costs one lookup. */
  #remove(acl: Acl): void {
    const { literal, prefixed } = this.#types[acl.resourceType]!;
    const byName = acl.patternType === PatternType.PREFIXED ? prefixed : literal;
    const pattern = byName.get(acl.resourceName);
    const acls = pattern?.get(acl.principal);
    assert(acls?.delete(acl) === true, "a removed ACL must have been indexed");
    if (acls!.size === 0) pattern!.delete(acl.principal);
    if (pattern!.size === 0) byName.delete(acl.resourceName);
    if (acl.host !== WILDCARD) this.#hostAcls--;
  }
}
