/** The resources of ACLs as people write them: `topic:orders`, `topic:orders-*`, `cluster`. */

import { UsageError } from "../../../common/core/errors.ts";
import type { Acl } from "../../../common/security/acl/acl.ts";
import type { AclFilter } from "../../../common/security/acl/filter.ts";
import {
  AclOperation,
  CLUSTER_NAME,
  PatternType,
  PermissionType,
  ResourceType,
  WILDCARD,
} from "../../../common/security/acl/names.ts";
import { storedNames, withoutType, withType } from "./principal.ts";

/** One resource, or all resources with a prefix. */
export interface ResourceWord {
  readonly resourceType: number;
  /** The name or prefix of the resource. Null matches every name. */
  readonly resourceName: string | null;
  readonly patternType: number;
}

type Pattern = Pick<Acl, "resourceName" | "patternType">;

const types: Readonly<Record<string, number>> = {
  topic: ResourceType.TOPIC,
  group: ResourceType.GROUP,
  cluster: ResourceType.CLUSTER,
  transaction: ResourceType.TRANSACTIONAL_ID,
  token: ResourceType.DELEGATION_TOKEN,
  user: ResourceType.USER,
};

/** Parses an ACL resource: `topic:orders`, `topic:orders-*` (a prefix), `topic:*` (all topics), `cluster` or `any`. */
export function parseResource(text: string): ResourceWord {
  if (text === "any") {
    return { resourceType: ResourceType.ANY, resourceName: null, patternType: PatternType.ANY };
  }
  const at = text.indexOf(":");
  const type = (at < 0 ? text : text.slice(0, at)).toLowerCase();
  const resourceType = Object.hasOwn(types, type) ? types[type]! : undefined;
  const name = at < 0 ? "" : text.slice(at + 1);
  const isCluster = resourceType === ResourceType.CLUSTER;
  if (resourceType === undefined || (isCluster ? at >= 0 : name === "")) {
    throw new UsageError(
      `invalid resource "${text}"; expected "cluster" or TYPE:NAME, such as topic:orders. The types are ` +
        `${Object.keys(types).filter((one) => one !== "cluster").join(", ")}`,
    );
  }
  if (isCluster) return { resourceType, resourceName: CLUSTER_NAME, patternType: PatternType.LITERAL };
  if (name === WILDCARD) return { resourceType, resourceName: name, patternType: PatternType.LITERAL };
  const { resourceName, patternType } = parsePattern(name);
  // Kafka names a user resource by its principal.
  if (resourceType === ResourceType.USER) {
    return { resourceType, resourceName: withType(resourceName), patternType };
  }
  if (resourceName === WILDCARD && patternType === PatternType.LITERAL) {
    throw new UsageError(
      `"${text}": an ACL cannot match the literal name "*", because it is the wildcard`,
    );
  }
  return { resourceType, resourceName, patternType };
}

/**
 * Returns the resources that an ACL filter must search for. A user name can be stored in two forms
 * ({@link storedNames}), so the result for a user has one resource for each form. Any other resource is returned
 * unchanged.
 */
export function storedResources(resource: ResourceWord): ResourceWord[] {
  const { resourceType, resourceName } = resource;
  if (resourceType !== ResourceType.USER || resourceName === null || resourceName === WILDCARD) {
    return [resource];
  }
  return storedNames(resourceName).map((name) => ({ ...resource, resourceName: name }));
}

/** Parses a resource name. A trailing `*` marks a prefix, unless a backslash escapes it. */
function parsePattern(text: string): Pattern {
  const end = /(\\*)\*$/.exec(text);
  if (end === null) return { resourceName: text, patternType: PatternType.LITERAL };
  const backslashes = end[1]!.length;
  const start = text.slice(0, end.index) + "\\".repeat(Math.floor(backslashes / 2));
  return backslashes % 2 === 0
    ? { resourceName: start, patternType: PatternType.PREFIXED }
    : { resourceName: start + WILDCARD, patternType: PatternType.LITERAL };
}

/** Formats a name or prefix in the syntax that {@link parsePattern} accepts. */
function patternText({ resourceName, patternType }: Pattern): string {
  if (patternType === PatternType.PREFIXED) return resourceName.replace(/\\+$/, "$&$&") + WILDCARD;
  return resourceName.replace(/(\\*)\*$/, "$1$1\\*");
}

/** Formats a resource in the syntax that {@link parseResource} accepts. */
export function resourceText(
  { resourceType, resourceName, patternType }: Pattern & Pick<Acl, "resourceType">,
): string {
  if (resourceType === ResourceType.CLUSTER) return "cluster";
  const type = Object.entries(types).find(([, code]) => code === resourceType)?.[0] ?? String(resourceType);
  if (resourceName === WILDCARD && patternType === PatternType.LITERAL) return `${type}:${WILDCARD}`;
  const name = resourceType === ResourceType.USER ? withoutType(resourceName) : resourceName;
  return `${type}:${patternText({ resourceName: name, patternType })}`;
}

/** The filter that matches every ACL. */
export const ANY_ACL: AclFilter = {
  ...parseResource("any"),
  principal: null,
  host: null,
  operation: AclOperation.ANY,
  permissionType: PermissionType.ANY,
};
