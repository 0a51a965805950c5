/**
 * Admin operations on ACLs. Users, operations and resources use the command-line syntax: `alice`, `read`,
 * `topic:orders-*`.
 */

import * as client from "../../../client/admin/access/acls.ts";
import { anyBrokerConfigValue } from "../../../client/admin/configs.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { compareTexts } from "../../../common/core/collections/lists.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { parseIp } from "../../../common/core/text/ip.ts";
import { mapConcurrently } from "../../../common/core/work/concurrently.ts";
import { type Acl, aclKey } from "../../../common/security/acl/acl.ts";
import { matchesFilter } from "../../../common/security/acl/filter.ts";
import {
  AclOperation,
  nameOf,
  PatternType,
  PermissionType,
  ResourceType,
  WILDCARD,
} from "../../../common/security/acl/names.ts";
import { ClusterPermission, operationsOf } from "../../../common/security/acl/permissions.ts";
import type { Change } from "../change.ts";
import { OperationError } from "../errors.ts";
import { changeOperation, operation, userOf } from "../operation.ts";
import { batch, needing, planOf, type Step } from "../plan.ts";
import {
  boolean,
  type Infer,
  list,
  named,
  oneOf,
  optional,
  parsed,
  string,
  struct,
  withDefault,
} from "../schema.ts";
import { mustKeepNodePermissions } from "./lockout.ts";
import { storedNames, withoutType, withType } from "./principal.ts";
import { ANY_ACL, parseResource, resourceText, type ResourceWord, storedResources } from "./resource.ts";

/** Returns the command-line name of an ACL operation code, such as `describe-configs`. */
export function operationText(code: number): string {
  return nameOf(AclOperation, code).toLowerCase().replaceAll("_", "-");
}

/**
 * Parses the name of an ACL operation, such as `describe-configs`, into its code. Throws {@link UsageError} for an
 * unknown name.
 */
export function parseOperation(word: string): number {
  const codes = Object.values(AclOperation);
  const code = codes.find((one) => operationText(one) === word.trim().toLowerCase().replaceAll("_", "-"));
  if (code !== undefined) return code;
  throw new UsageError(
    `unknown operation "${word}"; expected one or more of ${codes.map(operationText).join(", ")}`,
  );
}

export const aclUser = string({
  description: "A user; `*` is everybody.",
  maxLength: 1_000,
  examples: ["alice"],
});
export const aclResource = parsed(parseResource, {
  description:
    "`cluster`, or `topic`, `group`, `transaction`, `token` or `user` with a name. A name that ends in `*` " +
    "is a prefix. In filters, `any` matches all resources.",
  maxLength: 1_000,
  examples: ["topic:orders", "group:billing-*", "cluster"],
});
const resources = list(aclResource, { minItems: 1, maxItems: 100 });
const operations = list(
  parsed(parseOperation, {
    description: "An operation; `all` stands for each one. In filters, `any` matches all ACLs.",
    examples: ["read", "describe-configs"],
    format: "keyword",
  }),
  { minItems: 1, maxItems: 20 },
);
const host = optional(
  string({ description: "Only for clients at this address or CIDR range.", maxLength: 100 }),
);

export const aclRule = named(
  "Acl",
  struct({
    user: string(),
    permission: oneOf(["allow", "deny"]),
    operation: string(),
    resource: string(),
    host: string(),
    principal: string({ description: "The user as Kafka stores it, such as `User:alice`." }),
  }),
);
export type AclRule = Infer<typeof aclRule>;

/** Converts a stored ACL to the command-line syntax. */
export function ruleOf(acl: Acl): AclRule {
  return {
    user: withoutType(acl.principal),
    permission: acl.permissionType === PermissionType.DENY ? "deny" : "allow",
    operation: operationText(acl.operation),
    resource: resourceText(acl),
    host: acl.host,
    principal: acl.principal,
  };
}

function sortedRules(acls: Iterable<Acl>): { acls: AclRule[] } {
  return { acls: [...acls].map(ruleOf).sort((a, b) => compareTexts(JSON.stringify(a), JSON.stringify(b))) };
}

/** The maximum number of ACLs per request. Kafka's controller accepts at most 10,000 records at once. */
const PER_REQUEST = 5_000;

/** Describes the creation or deletion of an ACL. `user` is the user who makes the change. */
export function aclChange(action: "create" | "delete", acl: Acl, user: string | undefined): Change {
  const { user: name, permission, operation, resource, host } = ruleOf(acl);
  const revokesAccess = (permission === "deny") === (action === "create");
  const appliesToCaller = [WILDCARD, user].some((one) =>
    one !== undefined && acl.principal === withType(one)
  );
  const unmatchable = action === "create" ? whyUnmatchable(acl) : null;
  return {
    action,
    kind: "acl",
    name,
    details: [`${permission} ${operation} on ${resource}${host === WILDCARD ? "" : ` from ${host}`}`],
    ...revokesAccess && { risk: "access" },
    ...revokesAccess && appliesToCaller && (user !== undefined || action === "create") &&
      { warning: "you may lose this permission" },
    ...permission === "deny" && action === "delete" &&
      { warning: "without this deny, the user may get access" },
    ...unmatchable !== null &&
      {
        warning: `this ACL can never match${
          unmatchable.includes("*") ? " as a pattern" : ""
        }: ${unmatchable}`,
      },
  };
}

/**
 * The steps that create or delete exactly these ACLs. `changeOf` decides which of the two, and must return the same
 * action for all. A step sends many ACLs in one request, because once a resource has its first ACL, users whose ACLs
 * are still missing may lose access.
 */
export function aclSteps(
  cluster: Cluster,
  acls: readonly Acl[],
  changeOf: (acl: Acl) => Change,
): Step[] {
  return [...Map.groupBy(acls, (_, index) => Math.floor(index / PER_REQUEST)).values()].flatMap((some) => {
    const changes = some.map(changeOf);
    return batch(
      changes,
      async () =>
        changes[0]!.action === "create"
          ? await client.addAcls(cluster, some)
          : (await client.removeAcls(cluster, some)).map(({ error }) => error),
      { needs: () => [[ClusterPermission.ALTER]] },
    );
  });
}

/** The steps that create ACLs beside the `existing` ones. `user` is the user who makes the change. */
export async function aclCreationSteps(
  cluster: Cluster,
  acls: readonly Acl[],
  { existing, user }: { readonly existing: readonly Acl[]; readonly user: string | undefined },
): Promise<Step[]> {
  if (acls.length === 0) return [];
  const keys = new Set(existing.map(aclKey));
  const isOpen = await openResources(cluster, existing);
  return aclSteps(cluster, acls, (acl) => {
    const change = aclChange("create", acl, user);
    if (keys.has(aclKey(acl))) return { ...change, details: [...change.details, "exists already"] };
    const warning = "everybody may use this resource until its first ACL; users without one lose that access";
    return isOpen(acl) ? { warning, ...change, risk: "access" } : change;
  });
}

export const listAcls = operation({
  name: "listAcls",
  route: "GET /acls",
  tag: "Access",
  summary: "Lists ACLs",
  description: "A resource also matches the ACLs for its prefixes and for `*`.",
  needs: [ClusterPermission.DESCRIBE],
  input: { user: optional(aclUser), resources: optional(resources) },
  output: struct({ acls: list(aclRule) }),
  async run(cluster, { user, resources = [] }) {
    const principals = user === undefined ? [null] : storedNames(user);
    const filters = (resources.length === 0 ? [parseResource("any")] : resources).flatMap(storedResources)
      .flatMap((resource) => {
        const patternType = resource.patternType === PatternType.LITERAL
          ? PatternType.MATCH
          : resource.patternType;
        return principals.map((principal) => ({ ...ANY_ACL, ...resource, patternType, principal }));
      });
    const matches = await mapConcurrently(filters, (filter) => client.listAcls(cluster, filter));
    // Removes duplicates, because one ACL may match several of the resources.
    const found = new Map(matches.flat().map((acl) => [aclKey(acl), acl]));
    return sortedRules(found.values());
  },
});

export const addAcls = changeOperation({
  name: "addAcls",
  route: "POST /acls",
  tag: "Access",
  summary: "Allows or denies operations to a user",
  needs: [ClusterPermission.ALTER],
  input: {
    user: aclUser,
    operations,
    resources,
    deny: withDefault(boolean({ description: "Deny it, whatever other ACLs allow." }), false),
    host,
  },
  async plan(cluster, rule) {
    const acls = aclsOf(rule);
    await mustKeepNodePermissions(cluster, { created: acls });
    const applying = rule.resources.map((resource) =>
      client.listAcls(cluster, { ...ANY_ACL, ...resource, patternType: PatternType.MATCH })
    );
    const existing = (await Promise.all(applying)).flat();
    // An ACL that seems to exist is sent too, because this broker may not have heard of its removal yet.
    return planOf(...await aclCreationSteps(cluster, acls, { existing, user: userOf(cluster) }));
  },
});

/**
 * Expands a rule into one ACL for each pair of resource and operation. Throws {@link UsageError} for an invalid rule.
 */
export function aclsOf({ user, operations, resources, deny, host = WILDCARD }: {
  readonly user: string;
  readonly operations: readonly number[];
  readonly resources: readonly ResourceWord[];
  readonly deny: boolean;
  readonly host?: string | undefined;
}): Acl[] {
  if (operations.includes(AclOperation.ANY)) {
    throw new UsageError(
      'invalid operation "any" for an ACL: it is valid only in filters; use "all" instead',
    );
  }
  // Rejects an empty user name or an invalid host. The brokers would accept such an ACL, as Kafka does, but the ACL
  // would never match a client.
  const principal = withType(user);
  if (principal === withType("")) {
    throw new UsageError(`invalid user "${user}"; expected a name, or "*" for everybody`);
  }
  // Address ranges are not checked here, because the brokers validate them.
  if (host !== WILDCARD && !host.includes("/") && parseIp(host) === null) {
    throw new UsageError(
      `invalid host "${host}"; expected an address such as 10.1.2.3, or a range such as 10.0.0.0/8`,
    );
  }
  const permissionType = deny ? PermissionType.DENY : PermissionType.ALLOW;
  return resources.flatMap(({ resourceName, ...resource }) => {
    if (resourceName === null) {
      throw new UsageError(
        'invalid resource "any" for an ACL: it is valid only in filters; name a resource, such as topic:orders',
      );
    }
    return operations.map((operation) => ({
      ...resource,
      resourceName,
      principal,
      host,
      operation,
      permissionType,
    }));
  });
}

export const removeAcls = changeOperation({
  name: "removeAcls",
  route: "DELETE /acls",
  tag: "Access",
  summary: "Removes ACLs",
  needs: [ClusterPermission.ALTER],
  input: {
    user: aclUser,
    operations,
    resources,
    host,
    permission: optional(oneOf(["allow", "deny"], { description: "By default both." })),
    exact: optional(boolean({ description: "Whether `user` is a `principal`, exactly as it is stored." })),
  },
  output: struct({ acls: list(aclRule, { description: "The removed ACLs." }) }),
  async plan(cluster, { user, operations, resources, host = null, permission, exact }) {
    const names = exact ? [user] : storedNames(user);
    const permissionType = {
      allow: PermissionType.ALLOW,
      deny: PermissionType.DENY,
      any: PermissionType.ANY,
    }[permission ?? "any"];
    const filters = resources.flatMap(storedResources).flatMap((resource) =>
      names.flatMap((principal) =>
        operations.map((operation) => ({ ...resource, principal, host, operation, permissionType }))
      )
    );
    const principals = await Promise.all(
      names.map((principal) => client.listAcls(cluster, { ...ANY_ACL, principal })),
    );
    const matching = principals.flat().filter((acl) => filters.some((filter) => matchesFilter(acl, filter)));
    await mustKeepNodePermissions(cluster, { deleted: matching });
    const changeOf = (acl: Acl) => {
      const change = aclChange("delete", acl, userOf(cluster));
      // Whoever asks to remove a deny knows that it gives access back.
      const { warning: _, ...quiet } = change;
      return permission === "deny" ? quiet : change;
    };
    const removed = new Map<string, Acl>();
    // The request has the filters, because this broker may not have heard of the newest ACLs yet.
    const run = async () => {
      const results = await client.removeAcls(cluster, filters);
      for (const acl of results.flatMap((one) => one.removed)) removed.set(aclKey(acl), acl);
      const error = results.find((one) => one.error !== null)?.error ?? null;
      const kept = matching.filter((acl) => !removed.has(aclKey(acl)));
      if (error !== null && kept.length === 0 && removed.size === 0) throw error;
      return [
        ...[...removed.values()].map((acl) => ({ change: changeOf(acl), error: null })),
        ...kept.map((acl) => ({ change: changeOf(acl), error })),
      ];
    };
    return {
      steps: [needing([ClusterPermission.ALTER], { changes: matching.map(changeOf), run, idInput: filters })],
      output(results) {
        if (results.length === 0) throw new OperationError("missing", "no ACL matches");
        return sortedRules(
          new Map([...matching.map((acl) => [aclKey(acl), acl] as const), ...removed]).values(),
        );
      },
    };
  },
});

/**
 * Returns a test of whether the resource of a new ACL is still open to everybody: `allow.everyone.if.no.acl.found` is
 * true, and no `existing` ACL covers the resource. Plans warn that its first ACL locks other users out. The test is
 * always false if the config cannot be read.
 */
async function openResources(
  cluster: Cluster,
  existing: readonly Acl[],
): Promise<(acl: Acl) => boolean> {
  await cluster.refresh([]);
  if (await anyBrokerConfigValue(cluster, "allow.everyone.if.no.acl.found") !== "true") {
    return () => false;
  }
  const existingPatterns = new Set(
    existing.map((one) => `${one.resourceType} ${one.patternType} ${one.resourceName}`),
  );
  return ({ resourceType, patternType, resourceName }) => {
    const has = (pattern: number, name: string) => existingPatterns.has(`${resourceType} ${pattern} ${name}`);
    const prefixes = Array.from(resourceName, (_, end) => resourceName.slice(0, end + 1));
    return !has(patternType, resourceName) && !has(PatternType.LITERAL, WILDCARD) &&
      !prefixes.some((prefix) => has(PatternType.PREFIXED, prefix));
  };
}

// Detects ACLs that brokers accept but that are almost certainly mistakes, so that a plan can warn of them.

/** Returns why an ACL cannot match as its author intended; null if no reason is known. */
function whyUnmatchable(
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
