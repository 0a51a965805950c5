/** The permissions of the test user, and their ACLs. */

import {
  AclOperation,
  CLUSTER_NAME,
  nameOf,
  PatternType,
  PermissionType,
  ResourceType,
} from "../../../src/common/security/acl/names.ts";
import { type Permission, rightTo } from "../../../src/common/security/acl/permissions.ts";

/** A permission on one resource; without a name, on the cluster or on all resources of its type. */
export type Grant = readonly [permission: Permission, name?: string];

export const USER = "tester";
/** The name of a topic, a group and a transactional id that no response may show without DESCRIBE. */
export const SECRET = "top-secret";

const NAMED_TYPES = [ResourceType.TOPIC, ResourceType.GROUP, ResourceType.TRANSACTIONAL_ID];
export const EVERYTHING = [...NAMED_TYPES, ResourceType.CLUSTER].map((
  type,
): Grant => [rightTo(AclOperation.ALL, type)]);
export const SECRETS = NAMED_TYPES.map((type): Grant => [rightTo(AclOperation.ALL, type), SECRET]);

export const grantText = ([{ operation, resourceType }, name = "*"]: Grant) =>
  `${nameOf(AclOperation, operation)} on ${nameOf(ResourceType, resourceType)} ${name}`;

function aclOf([{ resourceType, operation }, name]: Grant, permissionType: number) {
  return {
    resourceType,
    resourceName: name ?? (resourceType === ResourceType.CLUSTER ? CLUSTER_NAME : "*"),
    patternType: PatternType.LITERAL,
    principal: `User:${USER}`,
    host: "*",
    operation,
    permissionType,
  };
}

export function aclsOf(allowed: readonly Grant[], denied: readonly Grant[]) {
  return [
    ...allowed.map((grant) => aclOf(grant, PermissionType.ALLOW)),
    ...denied.map((grant) => aclOf(grant, PermissionType.DENY)),
  ];
}

/** A request whose result `shows` a text only with some permissions, or matches `refusal` only without them. */
export type ConditionalCase =
  & { readonly denied: readonly Grant[]; readonly send: () => Promise<string> }
  & ({ readonly shows: string } | { readonly refusal: RegExp });
