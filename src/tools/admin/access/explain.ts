/**
 * The admin operation that explains access: what a user may do, or who may use a resource. Each result names the ACL
 * that allows or denies the access.
 */

import { listAcls } from "../../../client/admin/access/acls.ts";
import { anyBrokerConfigValue } from "../../../client/admin/configs.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { BrokerError } from "../../../client/errors.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { runSteps } from "../../../common/core/work/runner.ts";
import type { PlainSteps } from "../../../common/core/work/steps.ts";
import type { Acl } from "../../../common/security/acl/acl.ts";
import { AclIndex, type IndexedAcl } from "../../../common/security/acl/acl_index.ts";
import { decidingAcl, EVERYBODY } from "../../../common/security/acl/authorizer.ts";
import { canonicalHost, matchesHost } from "../../../common/security/acl/hosts.ts";
import { PatternType, WILDCARD } from "../../../common/security/acl/names.ts";
import { ClusterPermission, operationsOf } from "../../../common/security/acl/permissions.ts";
import { operation } from "../operation.ts";
import { boolean, type Infer, list, optional, string, struct } from "../schema.ts";
import { aclResource, aclUser, operationText, ruleOf } from "./acls.ts";
import { withoutType, withType } from "./principal.ts";
import { ANY_ACL, resourceText } from "./resource.ts";

const decision = struct({
  user: string(),
  resource: string(),
  operation: string(),
  host: string({ description: "An address has its own entry when an ACL for that address decides." }),
  isAllowed: boolean(),
  rule: string({
    description:
      "The ACL that decides, as in `allow alice read topic:orders-*`; or `super.users`, or `no authorizer`.",
  }),
});
type Decision = Infer<typeof decision>;
type Resource = Pick<Acl, "resourceType" | "resourceName" | "patternType">;

export const explainAccess = operation({
  name: "explainAccess",
  route: "GET /acls/decisions",
  tag: "Access",
  summary: "Shows what a user may do, or who may use a resource, with the ACL that decides",
  description:
    "An operation without an entry is denied, unless `allow.everyone.if.no.acl.found` opens resources without any ACL.",
  needs: [ClusterPermission.DESCRIBE],
  input: { user: optional(aclUser), resource: optional(aclResource) },
  output: struct({
    decisions: list(decision),
    unlisted: string({ description: "What applies to an operation without an entry." }),
  }),
  async run(cluster, { user, resource }) {
    const { resourceName = null } = resource ?? {};
    if (user === undefined && resourceName === null) {
      throw new UsageError("missing user and resource; specify at least one of them");
    }
    const principal = user === undefined ? null : withType(user);
    const allowsAll = (principal: string, rule: string): Decision => ({
      user: withoutType(principal),
      resource: resourceName === null ? WILDCARD : resourceText({ ...resource!, resourceName }),
      operation: "all",
      host: WILDCARD,
      isAllowed: true,
      rule,
    });
    const acls = await listAcls(cluster, ANY_ACL).catch((error) => {
      if (error instanceof BrokerError && error.code === ErrorCode.SECURITY_DISABLED) return null;
      throw error;
    });
    if (acls === null) {
      const unlisted = "The cluster has no authorizer, so every user may do everything.";
      return { decisions: [allowsAll(principal ?? EVERYBODY, "no authorizer")], unlisted };
    }
    const settings = await authorizerSettings(cluster);
    const superUsers = (settings.superUsers ?? []).filter((one) => principal === null || one === principal);
    const ofSuperUsers = superUsers.map((one) => allowsAll(one, "super.users"));
    if (principal !== null && superUsers.length > 0) {
      return { decisions: ofSuperUsers, unlisted: "A super user may do everything, whatever the ACLs say." };
    }
    const resources = resourceName === null
      ? acls.filter((acl) => isFor(acl, principal!))
      : [{ ...resource!, resourceName }];
    const index = new AclIndex(acls);
    const decisions = await runSteps(decisionSteps(index, resources, principal), {
      loop: cluster.options,
      what: "GET /acls/decisions",
    });
    const hasAcls = resourceName === null ? null : aclsOn(index, resources[0]!).length > 0;
    return {
      decisions: [...decisions.filter(({ user }) => !superUsers.includes(withType(user))), ...ofSuperUsers],
      unlisted: unlistedText(settings, hasAcls),
    };
  },
});

/** The configs that allow access without an ACL. Each is null if the brokers do not tell it. */
interface AuthorizerSettings {
  readonly superUsers: readonly string[] | null;
  readonly allowsUnruled: boolean | null;
}

async function authorizerSettings(cluster: Cluster): Promise<AuthorizerSettings> {
  await cluster.refresh([]);
  const [users, allows] = await Promise.all(
    ["super.users", "allow.everyone.if.no.acl.found"].map((name) => anyBrokerConfigValue(cluster, name)),
  );
  return {
    superUsers: users?.split(";").map((one) => one.trim()).filter(Boolean) ?? null,
    allowsUnruled: allows ? allows === "true" : null,
  };
}

/** `hasAcls` says whether an ACL applies to the resource in question, and is null for all resources. */
function unlistedText({ superUsers, allowsUnruled }: AuthorizerSettings, hasAcls: boolean | null): string {
  if (allowsUnruled && hasAcls === false) {
    return "No ACL applies to this resource, so every user may use it (allow.everyone.if.no.acl.found).";
  }
  const exceptions = [
    ...superUsers === null ? ["for super.users, which could not be read"] : [],
    ...hasAcls || allowsUnruled === false ? [] : [
      allowsUnruled
        ? "on resources without any ACL"
        : "on resources without any ACL if allow.everyone.if.no.acl.found is set",
    ],
  ];
  return `Operations that are not listed are denied${
    exceptions.length === 0 ? "" : `, except ${exceptions.join(", and ")}`
  }.`;
}

/**
 * The index looks up ACLs by a full resource name, not by a prefix. So `\0` is appended to a prefix to make up a
 * resource name. The ACLs that cover the prefix match this name, and a literal ACL almost certainly does not.
 */
function aclsOn(index: AclIndex, { resourceType, resourceName, patternType }: Resource) {
  return index.about(resourceType, patternType === PatternType.PREFIXED ? `${resourceName}\0` : resourceName);
}

const isFor = (acl: Acl, principal: string) => acl.principal === principal || acl.principal === EVERYBODY;

/**
 * Computes the access decisions for the principal `only`. If `only` is null, computes them for every principal that has
 * an ACL on the resource.
 */
function* decisionSteps(
  index: AclIndex,
  resources: readonly Resource[],
  only: string | null,
): PlainSteps<Decision[]> {
  const decisions: Decision[] = [];
  const byText = new Map(resources.map((one) => [resourceText(one), one]));
  for (const text of [...byText.keys()].sort()) {
    const resource = byText.get(text)!;
    const acls = aclsOn(index, resource);
    for (const principal of only === null ? new Set(acls.map((acl) => acl.principal).sort()) : [only]) {
      const own = acls.filter((acl) => isFor(acl, principal));
      for (const operation of operationsOf[resource.resourceType] ?? []) {
        for (const [host, acl] of decisionsByHost(own, operation)) {
          const { permission, user, operation: granted, resource, host: from } = ruleOf(acl);
          decisions.push({
            user: withoutType(principal),
            resource: text,
            operation: operationText(operation),
            host,
            isAllowed: permission === "allow",
            rule: `${permission} ${user} ${granted} ${resource}${from === WILDCARD ? "" : ` from ${from}`}`,
          });
        }
      }
      yield;
    }
  }
  return decisions;
}

/**
 * Maps each client host to the ACL that allows or denies `operation` from that host. The key `*` holds the default for
 * all hosts. Another host appears only if the deciding ACL names that host, or a CIDR range that contains it.
 */
function decisionsByHost(acls: readonly IndexedAcl[], operation: number): Map<string, Acl> {
  const general = decidingAcl(acls.filter(({ host }) => host === WILDCARD), operation);
  const found = new Map<string, Acl>(general === undefined ? [] : [[WILDCARD, general]]);
  for (const { host } of acls.filter(({ host }) => host !== WILDCARD)) {
    const [address, bits = Infinity] = host.split("/");
    const covers = (acl: IndexedAcl) =>
      matchesHost(acl.hosts, canonicalHost(address!)) &&
      Number(acl.host.split("/")[1] ?? Infinity) <= Number(bits);
    const acl = decidingAcl(acls.filter((acl) => acl.host === WILDCARD || covers(acl)), operation);
    if (acl !== undefined && acl.host !== WILDCARD) found.set(host, acl);
  }
  return found;
}
