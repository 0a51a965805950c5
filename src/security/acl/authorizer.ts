/**
 * Authorizes requests as Kafka's StandardAuthorizer does: super users may do everything. For others an ACL that
 * denies overrides those that allow, and `allow.everyone.if.no.acl.found` decides about a resource without any ACL.
 * Decisions are cached until the ACLs change, because clients repeat the same operations.
 */

import type { Principal } from "../principal.ts";
import { principalText } from "../principal.ts";
import type { Acl } from "./acl.ts";
import { AclIndex, type IndexedAcl } from "./acl_index.ts";
import { canonicalHost, matchesHost } from "./hosts.ts";
import { AclOperation as Op, PatternType, PermissionType, WILDCARD } from "./names.ts";
import type { Right } from "./rights.ts";

/** The client to authorize, such as a connection. */
export interface Client {
  readonly principal: Principal;
  readonly remote: { readonly host: string };
}

/** ACLs by an arbitrary id; a map that never changes. */
export type AclMap = { values(): Iterable<Acl> };

export interface AuthorizerRules {
  /** `super.users`, each such as "User:admin". */
  readonly superUsers: ReadonlySet<string>;
  /** `allow.everyone.if.no.acl.found` */
  readonly allowsUnruled: boolean;
}

/** A principal and host, with the cached decisions: by right, then by the name of the resource. */
interface Subject {
  readonly isSuper: boolean;
  readonly principal: string;
  readonly host: string;
  readonly decisions: (Map<string, boolean> | undefined)[];
}

/** The operations that an allowed operation implies; denied ones imply nothing. */
const implied: Readonly<Record<number, readonly number[]>> = {
  [Op.DESCRIBE]: [Op.READ, Op.WRITE, Op.DELETE, Op.ALTER],
  [Op.DESCRIBE_CONFIGS]: [Op.ALTER_CONFIGS],
};

export const EVERYBODY = "User:*";
/**
 * The maximum size of the cache, which is cleared when full. A limit is needed, because clients choose the cached
 * names.
 */
const MAX_DECISIONS = 100_000;

export class Authorizer {
  readonly #rules: AuthorizerRules;
  /** Keyed by principal name, then principal type, then host. */
  readonly #subjects = new Map<string, Map<string, Map<string, Subject>>>();
  #acls: AclMap = new Map();
  #index: AclIndex | null = null;
  #kept = 0;

  constructor(rules: AuthorizerRules) {
    this.#rules = rules;
  }

  /** The current ACLs: a new map whenever one of them changes. */
  get acls(): AclMap {
    return this.#acls;
  }

  /** Sets the ACLs and clears the cache. The same map again changes nothing. */
  useAcls(acls: AclMap): void {
    if (acls === this.#acls) return;
    this.#acls = acls;
    this.#index = null;
    this.#forget();
  }

  /** Whether a client has a right on the resource of that name. */
  allows(client: Client, right: Right, name: string): boolean {
    const subject = this.#subjectOf(client);
    if (subject.isSuper) return true;
    const decisions = subject.decisions[right.id] ??= new Map();
    return decisions.get(name) ?? this.#keep(decisions, name, this.#decide(subject, right, name));
  }

  /** Whether a client has a right on any resource. ACLs decide, not which resources exist. */
  allowsAny(client: Client, right: Right): boolean {
    const subject = this.#subjectOf(client);
    if (subject.isSuper) return true;
    const decisions = subject.decisions[right.id] ??= new Map();
    const key = ANY_NAME;
    return decisions.get(key) ?? this.#keep(decisions, key, this.#decideAny(subject, right));
  }

  #keep(decisions: Map<string, boolean>, name: string, decision: boolean): boolean {
    if (++this.#kept > MAX_DECISIONS) this.#forget();
    else decisions.set(name, decision);
    return decision;
  }

  #forget(): void {
    this.#subjects.clear();
    this.#kept = 0;
  }

  #subjectOf({ principal, remote }: Client): Subject {
    const known = this.#subjects.get(principal.name)?.get(principal.type)?.get(remote.host);
    return known ?? this.#newSubject(principal, remote.host);
  }

  #newSubject(principal: Principal, host: string): Subject {
    const text = principalText(principal);
    const isSuper = this.#rules.superUsers.has(text);
    const subject = { isSuper, principal: text, host: canonicalHost(host), decisions: [] };
    if (++this.#kept > MAX_DECISIONS) this.#forget();
    const byType = entryOf(this.#subjects, principal.name, () => new Map<string, Map<string, Subject>>());
    entryOf(byType, principal.type, () => new Map<string, Subject>()).set(host, subject);
    return subject;
  }

  get #acl(): AclIndex {
    return this.#index ??= new AclIndex(this.#acls.values());
  }

  #decide(subject: Subject, { resourceType, operation }: Right, name: string): boolean {
    const acls = this.#acl.about(resourceType, name);
    // The default applies only if the resource has no ACLs at all, not even for other principals.
    if (acls.length === 0) return this.#rules.allowsUnruled;
    return decidingAcl(acls.filter((acl) => isFor(acl, subject)), operation)?.permissionType ===
      PermissionType.ALLOW;
  }

  /** As Kafka's `authorizeByResourceType`: implied operations do not count here. */
  #decideAny(subject: Subject, { resourceType, operation }: Right): boolean {
    if (this.#decide(subject, { resourceType, operation, id: 0 }, "hardcode")) return true;
    const allowed: Acl[] = [];
    const denied = { literal: new Set<string>(), prefixed: new Set<string>() };
    for (const acl of this.#acl.ofType(resourceType)) {
      if (!isFor(acl, subject) || (acl.operation !== operation && acl.operation !== Op.ALL)) continue;
      if (acl.permissionType === PermissionType.ALLOW) allowed.push(acl);
      else if (acl.patternType === PatternType.PREFIXED) denied.prefixed.add(acl.resourceName);
      else if (acl.resourceName === WILDCARD) return false;
      else denied.literal.add(acl.resourceName);
    }
    return allowed.some(({ patternType, resourceName }) => {
      if (patternType === PatternType.LITERAL && resourceName === WILDCARD) return true;
      if (patternType === PatternType.LITERAL && denied.literal.has(resourceName)) return false;
      return ![...denied.prefixed].some((prefix) => resourceName.startsWith(prefix));
    });
  }
}

/** Not a valid name: the key for decisions of {@link Authorizer.allowsAny}. */
const ANY_NAME = "\0any";

function isFor(acl: IndexedAcl, { principal, host }: Subject): boolean {
  return (acl.principal === principal || acl.principal === EVERYBODY) && matchesHost(acl.hosts, host);
}

/**
 * Picks the deciding ACL for an operation from the ACLs of one client and resource. A deny takes precedence over an
 * allow.
 */
export function decidingAcl<A extends Acl>(acls: readonly A[], operation: number): A | undefined {
  const isDenial = (acl: A) => acl.permissionType === PermissionType.DENY;
  return acls.find((acl) => isDenial(acl) && (acl.operation === operation || acl.operation === Op.ALL)) ??
    acls.find((acl) => !isDenial(acl) && covers(acl.operation, operation));
}

/** Whether an ACL that allows `granted` also allows `operation`. */
function covers(granted: number, operation: number): boolean {
  return granted === operation || granted === Op.ALL || implied[operation]?.includes(granted) === true;
}

function entryOf<K, V>(map: Map<K, V>, key: K, make: () => V): V {
  let value = map.get(key);
  if (value === undefined) map.set(key, value = make());
  return value;
}
