/** The section `acls` of a cluster file: a list of rules with the fields of the operation `addAcls`. */

import * as client from "../../client/admin/access/acls.ts";
import type { Cluster } from "../../client/cluster.ts";
import { BrokerError } from "../../client/errors.ts";
import { UsageError } from "../../core/errors.ts";
import { compareTexts } from "../../core/collections/lists.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { type Acl, aclKey, aclText } from "../../security/acl/acl.ts";
import {
  AclOperation,
  PatternType,
  PermissionType,
  ResourceType,
  WILDCARD,
} from "../../security/acl/names.ts";
import { aclResource, aclsOf, aclUser, addAcls, parseOperation, ruleOf } from "../access/acls.ts";
import { withType } from "../access/principal.ts";
import { parseResource } from "../access/resource.ts";
import type { Field } from "./field.ts";
import type { Change, Section, Step } from "./section.ts";

/** The maximum number of ACLs per request. Kafka's controller accepts at most 10,000 records at once. */
const PER_REQUEST = 5_000;

function readRule(rule: Field): Acl[] {
  const fields = rule.fields(["user", "principal", "operations", "resources", "deny", "host"]);
  if (fields.user && fields.principal) {
    throw rule.invalid('"user" and "principal" cannot be used together; remove one of them');
  }
  const user = (fields.user ?? fields.principal ?? rule.missing("user")).read(aclUser);
  if (fields.principal && !user.includes(":")) throw fields.principal.invalid("expected TYPE:NAME");
  const operationOf = (field: Field) => field.read(addAcls.input.operations);
  const input = {
    user,
    operations: (fields.operations ?? rule.missing("operations")).oneOrMore().flatMap(operationOf),
    resources: (fields.resources ?? rule.missing("resources")).oneOrMore().map((one) =>
      one.read(aclResource)
    ),
    deny: fields.deny?.read(addAcls.input.deny) ?? false,
    host: fields.host?.read(addAcls.input.host),
  };
  return rule.parsed(() => aclsOf(input)).map((acl) => fields.principal ? { ...acl, principal: user } : acl);
}

async function allAcls(cluster: Cluster): Promise<Acl[]> {
  return await client.listAcls(cluster, {
    resourceType: ResourceType.ANY,
    resourceName: null,
    patternType: PatternType.ANY,
    principal: null,
    host: null,
    operation: AclOperation.ANY,
    permissionType: PermissionType.ANY,
  });
}

/**
 * Groups ACL changes into steps. Each step sends many ACLs in one request. Sending ACLs one by one would be unsafe:
 * once a resource has its first ACL, users whose ACLs are still missing may lose access.
 */
function stepsOf(
  action: Change["action"],
  acls: readonly Acl[],
  run: (acls: Acl[]) => Promise<unknown>,
  ownPrincipals: readonly string[] = [],
): Step[] {
  return [...Map.groupBy(acls, (_, index) => Math.floor(index / PER_REQUEST)).values()].map((some) => ({
    changes: some.map(ruleOf).map(({ user, permission, operation, resource, host, principal }) => ({
      action,
      kind: "acl",
      name: user,
      details: [
        `${permission} ${operation} on ${resource}${host === WILDCARD ? "" : ` from ${host}`}`,
        ...permission === "allow" && ownPrincipals.includes(principal)
          ? ["warning: you may lose this permission"]
          : [],
      ],
    })),
    run: () => run(some),
  }));
}

/**
 * Returns whether a rule in a cluster file can express the ACL. For example, no rule can express an ACL that has a host
 * name instead of an IP address. Such an ACL never matches a client anyway.
 */
function isExportable(acl: Acl): boolean {
  const { user, operation, resource, permission, host, principal } = ruleOf(acl);
  try {
    const [operations, resources] = [[parseOperation(operation)], [parseResource(resource)]];
    const [again] = aclsOf({ user, operations, resources, deny: permission === "deny", host });
    return principal.includes(":") && aclKey({ ...again!, principal }) === aclKey(acl);
  } catch (error) {
    if (error instanceof UsageError) return false;
    throw error;
  }
}

export const aclsSection: Section = {
  read(section) {
    const wanted = new Map(section.list().flatMap(readRule).map((acl) => [aclKey(acl), acl]));
    return async ({ cluster, prune }) => {
      if (wanted.size === 0 && !prune) return [];
      const existing = new Map((await section.requested(allAcls(cluster))).map((acl) => [aclKey(acl), acl]));
      const missing = [...wanted].flatMap(([key, acl]) => existing.has(key) ? [] : acl);
      const others = [...existing].flatMap(([key, acl]) => prune && !wanted.has(key) ? acl : []);
      const own = [WILDCARD, cluster.options.login?.who?.user ?? []].flat().map((name) => `User:${name}`);
      return [
        ...stepsOf("create", missing, (acls) => client.addAcls(cluster, acls)),
        ...stepsOf("delete", others, (acls) => client.removeAcls(cluster, acls), own),
      ];
    };
  },
  async export({ cluster, note }) {
    const acls = await allAcls(cluster).catch((error) => {
      if (error instanceof BrokerError && error.code === ErrorCode.SECURITY_DISABLED) return [];
      throw error;
    });
    for (const acl of acls.filter((acl) => !isExportable(acl))) {
      note(`an invalid ACL is not exported: ${aclText(acl)}`);
    }
    const groups = Map.groupBy(
      acls.filter(isExportable).map(ruleOf),
      ({ principal, resource, permission, host }) => JSON.stringify([principal, resource, permission, host]),
    );
    return [...groups].sort(([a], [b]) => compareTexts(a, b)).map(([, rules]) => {
      const { user, principal, resource, permission, host } = rules[0]!;
      return {
        ...withType(user) === principal ? { user } : { principal },
        operations: rules.map(({ operation }) => operation).sort(),
        resources: [resource],
        ...permission === "deny" && { deny: true },
        ...host !== WILDCARD && { host },
      };
    });
  },
};
