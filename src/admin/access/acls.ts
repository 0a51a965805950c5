/**
 * Admin operations on ACLs. Users, operations and resources use the command-line syntax: `alice`, `read`,
 * `topic:orders-*`.
 */

import * as client from "../../client/admin/access/acls.ts";
import { UsageError } from "../../core/errors.ts";
import { parseIp } from "../../core/text/ip.ts";
import { compareTexts } from "../../core/collections/lists.ts";
import { type Acl, aclKey } from "../../security/acl/acl.ts";
import { AclOperation, nameOf, PatternType, PermissionType, WILDCARD } from "../../security/acl/names.ts";
import { ClusterRight } from "../../security/acl/rights.ts";
import { operation, OperationError } from "../operation.ts";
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
import { storedNames, withoutType, withType } from "./principal.ts";
import { parseResource, resourceText, type ResourceWord, storedResources } from "./resource.ts";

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

export const listAcls = operation({
  name: "listAcls",
  route: "GET /acls",
  tag: "Access",
  summary: "Lists ACLs",
  description: "A resource also matches the ACLs for its prefixes and for `*`.",
  needs: [ClusterRight.DESCRIBE],
  input: { user: optional(aclUser), resources: optional(resources) },
  output: struct({ acls: list(aclRule) }),
  async run(cluster, { user, resources = [] }) {
    const principals = user === undefined ? [null] : storedNames(user);
    const everything = { host: null, operation: AclOperation.ANY, permissionType: PermissionType.ANY };
    // Removes duplicates, because one ACL may match several of the resources.
    const found = new Map<string, Acl>();
    for (
      const resource of (resources.length === 0 ? [parseResource("any")] : resources).flatMap(storedResources)
    ) {
      const patternType = resource.patternType === PatternType.LITERAL
        ? PatternType.MATCH
        : resource.patternType;
      for (const principal of principals) {
        const filter = { ...resource, patternType, principal, ...everything };
        for (const acl of await client.listAcls(cluster, filter)) found.set(aclKey(acl), acl);
      }
    }
    return sortedRules(found.values());
  },
});

export const addAcls = operation({
  name: "addAcls",
  route: "POST /acls",
  tag: "Access",
  summary: "Allows or denies operations to a user",
  needs: [ClusterRight.ALTER],
  input: {
    user: aclUser,
    operations,
    resources,
    deny: withDefault(boolean({ description: "Deny it, whatever other ACLs allow." }), false),
    host,
  },
  run: async (cluster, rule) => await client.addAcls(cluster, aclsOf(rule)),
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

export const removeAcls = operation({
  name: "removeAcls",
  route: "DELETE /acls",
  tag: "Access",
  summary: "Removes ACLs",
  needs: [ClusterRight.ALTER],
  input: {
    user: aclUser,
    operations,
    resources,
    host,
    permission: optional(oneOf(["allow", "deny"], { description: "By default both." })),
  },
  output: struct({ acls: list(aclRule, { description: "The removed ACLs." }) }),
  async run(cluster, { user, operations, resources, host = null, permission }) {
    const permissionType = {
      allow: PermissionType.ALLOW,
      deny: PermissionType.DENY,
      any: PermissionType.ANY,
    }[permission ?? "any"];
    const filters = resources.flatMap(storedResources).flatMap((resource) =>
      storedNames(user).flatMap((principal) =>
        operations.map((operation) => ({ ...resource, principal, host, operation, permissionType }))
      )
    );
    const removed = await client.removeAcls(cluster, filters);
    if (removed.length === 0) throw new OperationError("missing", "no ACL matches");
    return sortedRules(removed);
  },
});
