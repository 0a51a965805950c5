/** Finds the resources that `allow.everyone.if.no.acl.found` opens to everybody. */

import { anyBrokerConfigValue } from "../../client/admin/configs.ts";
import type { Cluster } from "../../client/cluster.ts";
import type { Acl } from "../../security/acl/acl.ts";
import { PatternType, WILDCARD } from "../../security/acl/names.ts";

/**
 * Returns a test of whether the resource of a new ACL is still open to everybody: the config is true, and no `existing`
 * ACL covers the resource. Plans warn that its first ACL locks other users out. The test is always false if the config
 * cannot be read.
 */
export async function openResources(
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
