/**
 * Authorizes requests as Kafka's StandardAuthorizer does. Super users may do everything. For other users, a DENY ACL
 * overrides any ALLOW ACL. A resource that has ACLs needs a matching ALLOW ACL. For a resource without any ACL,
 * `allow.everyone.if.no.acl.found` decides. Decisions are cached until the ACLs change, because clients repeat the same
 * operations.
 */

import { type Principal, principalText } from "../principal.ts";
import { type Acl, representativeNames } from "./acl.ts";
import { AclIndex, type AclMap } from "./acl_index.ts";
import { canonicalHost, matchesHost } from "./hosts.ts";
import { AclOperation as Op, PatternType, PermissionType, WILDCARD } from "./names.ts";
import type { Permission } from "./permissions.ts";

/** The client to authorize, such as a connection. */
export interface Client {
  readonly principal: Principal;
  readonly remote: { readonly host: string };
}

export interface AuthorizerRules {
  /** The principals in `super.users`, such as "User:admin". */
  readonly superUsers: ReadonlySet<string>;
  /** Whether everybody may access a resource that has no ACLs (`allow.everyone.if.no.acl.found`). */
  readonly allowsUnruled: boolean;
}

/**
 * A client (principal and host) with its cached authorization decisions, indexed by `Permission.id` and then by
 * resource name.
 */
interface Subject {
  readonly isSuper: boolean;
  /** The principals whose ACLs apply. */
  readonly principals: readonly string[];
  readonly host: string;
  readonly decisions: (Map<string, boolean> | undefined)[];
  /** The decisions of {@link Authorizer.allowsAll}, by `Permission.id`. */
  readonly onAll: Map<number, boolean>;
}

/**
 * For each operation, the other operations that imply it. For example, an ACL that allows READ also allows DESCRIBE.
 * This applies only to ALLOW ACLs, not to DENY ACLs.
 */
const implied: Readonly<Record<number, readonly number[]>> = {
  [Op.DESCRIBE]: [Op.READ, Op.WRITE, Op.DELETE, Op.ALTER],
  [Op.DESCRIBE_CONFIGS]: [Op.ALTER_CONFIGS],
};

export const EVERYBODY = "User:*";
/**
 * The maximum number of cached decisions; the cache is cleared when full. A limit is needed, because clients choose the
 * resource names.
 */
const MAX_DECISIONS = 100_000;

export class Authorizer {
  readonly #rules: AuthorizerRules;
  /** The decision cache of each client, keyed by principal name, then principal type, then host. */
  readonly #subjects = new Map<string, Map<string, Map<string, Subject>>>();
  #acls: AclMap = new Map();
  #index: AclIndex | null = null;
  #cacheSize = 0;

  constructor(rules: AuthorizerRules) {
    this.#rules = rules;
  }

  /** The current ACLs. The map is replaced by a new one whenever an ACL changes. */
  get acls(): AclMap {
    return this.#acls;
  }

  /** Sets the ACLs and clears the decision cache. Does nothing if `acls` is already the current map. */
  useAcls(acls: AclMap): void {
    if (acls === this.#acls) return;
    this.#acls = acls;
    this.#clearCache();
  }

  /** Whether `client` has `permission` on the resource called `name`. */
  allows(client: Client, permission: Permission, name: string): boolean {
    const subject = this.#subjectOf(client);
    if (subject.isSuper) return true;
    const decisions = subject.decisions[permission.id] ??= new Map();
    return decisions.get(name) ??
      this.#cacheDecision(decisions, name, this.#decide(subject, permission, name));
  }

  /**
   * Whether `client` has `permission` on at least one resource. The result depends only on the ACLs, not on
   * which resources exist.
   */
  allowsAny(client: Client, permission: Permission): boolean {
    const subject = this.#subjectOf(client);
    if (subject.isSuper) return true;
    const decisions = subject.decisions[permission.id] ??= new Map();
    const key = ANY_NAME;
    return decisions.get(key) ?? this.#cacheDecision(decisions, key, this.#decideAny(subject, permission));
  }

  /** Whether `client` has `permission` on every resource that could exist. */
  allowsAll(client: Client, permission: Permission): boolean {
    const subject = this.#subjectOf(client);
    if (subject.isSuper) return true;
    let decision = subject.onAll.get(permission.id);
    if (decision === undefined) {
      const names = representativeNames(this.index.ofType(permission.resourceType));
      decision = names.every((name) => this.#decide(subject, permission, name));
      subject.onAll.set(permission.id, decision);
    }
    return decision;
  }

  #cacheDecision(decisions: Map<string, boolean>, name: string, decision: boolean): boolean {
    if (++this.#cacheSize > MAX_DECISIONS) this.#clearCache();
    else decisions.set(name, decision);
    return decision;
  }

  #clearCache(): void {
    this.#subjects.clear();
    this.#cacheSize = 0;
  }

  #subjectOf({ principal, remote }: Client): Subject {
    const known = this.#subjects.get(principal.name)?.get(principal.type)?.get(remote.host);
    return known ?? this.#newSubject(principal, remote.host);
  }

  #newSubject(principal: Principal, host: string): Subject {
    const text = principalText(principal);
    const isSuper = this.#rules.superUsers.has(text);
    const subject = {
      isSuper,
      principals: [text, EVERYBODY],
      host: canonicalHost(host),
      decisions: [],
      onAll: new Map(),
    };
    if (++this.#cacheSize > MAX_DECISIONS) this.#clearCache();
    const byType = entryOf(this.#subjects, principal.name, () => new Map<string, Map<string, Subject>>());
    entryOf(byType, principal.type, () => new Map<string, Subject>()).set(host, subject);
    return subject;
  }

  get index(): AclIndex {
    return this.#index = AclIndex.of(this.#acls, this.#index);
  }

  #decide(subject: Subject, { resourceType, operation }: Permission, name: string): boolean {
    const acls = this.index.about(resourceType, name, subject.principals);
    // The default applies only if the resource has no ACLs for any principal.
    if (acls.length === 0) return this.#rules.allowsUnruled && !this.index.hasAny(resourceType, name);
    return decidingAcl(acls.filter((acl) => matchesHost(acl.hosts, subject.host)), operation)
      ?.permissionType ===
      PermissionType.ALLOW;
  }

  /**
   * Decides whether the client has a permission on at least one resource of a type, like Kafka's
   * `authorizeByResourceType`. As in Kafka, the scan ignores that one operation can imply another, for example that
   * READ implies DESCRIBE.
   */
  #decideAny(subject: Subject, { resourceType, operation }: Permission): boolean {
    // Tests an arbitrary name first, as Kafka does. This covers wildcard ACLs and `allow.everyone.if.no.acl.found`.
    if (this.#decide(subject, { resourceType, operation, id: 0 }, "hardcode")) return true;
    const allowed: Acl[] = [];
    const denied = { literal: new Set<string>(), prefixed: new Set<string>() };
    for (const acl of this.index.ofType(resourceType, subject.principals)) {
      if (
        !matchesHost(acl.hosts, subject.host) || (acl.operation !== operation && acl.operation !== Op.ALL)
      ) continue;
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

/** The cache key for decisions of {@link Authorizer.allowsAny}. It is not a valid resource name. */
const ANY_NAME = "\0any";

/**
 * Picks the ACL that decides on an operation. `acls` are the ACLs that match one client and one resource. A DENY ACL
 * takes precedence over an ALLOW ACL.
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
