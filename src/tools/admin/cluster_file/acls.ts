/**
 * The section `acls` of a cluster file: a list of rules with the fields of the operation `addAcls`. Applying it creates
 * the missing ACLs. Other ACLs are deleted only with `--prune`, and only within `--scope`.
 */

import * as client from "../../../client/admin/access/acls.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { BrokerError } from "../../../client/errors.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { compareTexts } from "../../../common/core/collections/lists.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { type Acl, aclKey, aclText } from "../../../common/security/acl/acl.ts";
import { PatternType, ResourceType, WILDCARD } from "../../../common/security/acl/names.ts";
import {
  aclChange,
  aclCreationSteps,
  aclResource,
  aclsOf,
  aclSteps,
  aclUser,
  addAcls,
  parseOperation,
  ruleOf,
} from "../access/acls.ts";
import { mustKeepNodePermissions } from "../access/lockout.ts";
import { withType } from "../access/principal.ts";
import { ANY_ACL, parseResource } from "../access/resource.ts";
import { parseRange } from "../../../common/security/acl/hosts.ts";
import type { Field } from "./field.ts";
import { isPruned, type Section, warnOutsideScope } from "./section.ts";
import { type Change } from "../change.ts";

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
  // The brokers would refuse it only after the earlier sections of the file were applied.
  if (input.host?.includes("/") && parseRange(input.host) === null) {
    throw fields.host!.invalid(`invalid host "${input.host}"; expected a range such as 10.0.0.0/8`);
  }
  return rule.parsed(() => aclsOf(input)).map((acl) => fields.principal ? { ...acl, principal: user } : acl);
}

const allAcls = (cluster: Cluster) => client.listAcls(cluster, ANY_ACL);

/**
 * Returns the names that must all match `--scope` for an ACL to be in scope. The resource decides, not the principal,
 * because a team controls who may use its topics. A prefix also covers longer names, so `PREFIX*` must match too. Null,
 * for an ACL on the cluster or on `*`, is outside every scope.
 */
function scopedNames({ resourceType, resourceName, patternType }: Acl): (string | null)[] {
  if (resourceType === ResourceType.CLUSTER || resourceName === WILDCARD) return [null];
  return patternType === PatternType.PREFIXED ? [resourceName, resourceName + WILDCARD] : [resourceName];
}

/**
 * Returns whether a rule in a cluster file can express the ACL. For example, no rule can express an ACL that has a host
 * name instead of an IP address. Such an ACL never matches a client anyway.
 */
function isExportable(acl: Acl): boolean {
  const { user, operation, resource, permission, host, principal } = ruleOf(acl);
  try {
    const operations = [parseOperation(operation)];
    const resources = [parseResource(resource)];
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
    return async (options) => {
      const { cluster, prune } = options;
      if (wanted.size === 0 && !prune) return [];
      const existing = new Map((await section.requested(allAcls(cluster))).map((acl) => [aclKey(acl), acl]));
      const missing = [...wanted].flatMap(([key, acl]) => existing.has(key) ? [] : acl);
      for (const acl of missing) {
        warnOutsideScope(options, `an ACL on ${ruleOf(acl).resource}`, scopedNames(acl));
      }
      const unnamed = [...existing].flatMap(([key, acl]) => wanted.has(key) ? [] : acl);
      // Another team's file may give the same user permissions to other resources.
      const holderOf = (acl: Acl) => JSON.stringify([acl.principal, acl.resourceType, acl.resourceName]);
      const holders = new Set([...wanted.values()].map(holderOf));
      for (const acl of prune ? [] : unnamed) {
        const { user, permission, operation, resource } = ruleOf(acl);
        const name = `${user} ${permission === "deny" ? "may not" : "may"} ${operation} ${resource}`;
        options.beyond?.({ kind: "acl", name, isRevoked: holders.has(holderOf(acl)) });
      }
      const others = unnamed.filter((acl) => scopedNames(acl).every((name) => isPruned(options, name)));
      await mustKeepNodePermissions(cluster, { created: missing, deleted: others });
      const user = cluster.options.login?.who?.user;
      const deletion = (acl: Acl): Change => {
        const whole = aclChange("delete", acl, user ?? WILDCARD);
        const { warning, ...change } = whole;
        return warning === undefined || change.risk === undefined
          ? whole
          : { ...change, details: [...change.details, `warning: ${warning}`] };
      };
      return [
        ...await aclCreationSteps(cluster, missing, { existing: [...existing.values()], user }),
        ...aclSteps(cluster, others, deletion),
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
