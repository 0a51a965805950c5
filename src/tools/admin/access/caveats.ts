/**
 * Adds a caveat to each change of a preview that a real run may still refuse: the user lacks a permission, the brokers
 * do not report it, or the step has a caveat of its own. Most requests have no dry run, so the user's authorized
 * operations (KIP-430) are queried instead. A missing permission does not fail a preview, because read-only users make
 * previews too.
 */

import {
  type Allows,
  clusterPermissions,
  groupPermissions,
  topicPermissions,
} from "../../../client/admin/access/permissions.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { BrokerError, NotServedError } from "../../../client/errors.ts";
import { AclOperation, nameOf, ResourceType } from "../../../common/security/acl/names.ts";
import type { Need, Plan, Result } from "../plan.ts";
import { mapConcurrently, OWN_CONNECTIONS } from "../../../common/core/work/concurrently.ts";

/** Returns for each change of a plan why a run may refuse it although its preview does not; undefined for no reason. */
async function caveatsOf(
  cluster: Cluster | null,
  { steps }: Pick<Plan<unknown>, "steps">,
): Promise<(string | undefined)[]> {
  const items = steps.flatMap(({ changes, needs, caveat }) =>
    changes.map((_, index) => ({ needs: needs?.(index) ?? [], caveat }))
  );
  const has = cluster && await permissionsFor(cluster, items.flatMap(({ needs }) => needs));
  return items.map(({ needs, caveat }) => {
    const missing = needs.find((one) => has?.(one) === false);
    if (missing !== undefined) return `this change would be refused: this user lacks ${needText(missing)}`;
    const unknown = needs.find((one) => has?.(one) !== true);
    return unknown
      ? `not checked: the brokers do not say whether this user has ${needText(unknown)}`
      : caveat;
  });
}

/** Adds the caveats of a plan to the results of its preview. */
export async function withCaveats(
  cluster: Cluster | null,
  plan: Pick<Plan<unknown>, "steps">,
  results: readonly Result[],
): Promise<Result[]> {
  const caveats = await caveatsOf(cluster, plan);
  return results.map((one, index) => one.outcome === "planned" ? { ...one, caveat: caveats[index] } : one);
}

function needText([{ resourceType, operation }, name]: Need): string {
  const type = nameOf(ResourceType, resourceType).toLowerCase().replace("_", " ");
  return `${nameOf(AclOperation, operation)} on ${name === undefined ? "the cluster" : `${type} "${name}"`}`;
}

/** Returns a test of whether the user has one of `needs`. The test returns null if that is unknown. */
async function permissionsFor(
  cluster: Cluster,
  needs: readonly Need[],
): Promise<(need: Need) => boolean | null> {
  if (needs.length === 0) return () => null;
  const namesOf = (type: number) =>
    new Set(needs.flatMap(([{ resourceType }, name]) => resourceType === type ? name! : []));
  const onCluster = await nullIfUnavailable(clusterPermissions(cluster));
  const onTopics = await topicPermissions(cluster, [...namesOf(ResourceType.TOPIC)]);
  const onGroups = new Map<string, Allows | null>();
  await mapConcurrently(namesOf(ResourceType.GROUP), async (group) => {
    onGroups.set(group, await nullIfUnavailable(groupPermissions(cluster, group)));
  }, OWN_CONNECTIONS);
  return ([{ resourceType, operation }, name = ""]) => {
    if (resourceType === ResourceType.CLUSTER) return onCluster?.(operation) ?? null;
    if (resourceType === ResourceType.GROUP) return onGroups.get(name)?.(operation) ?? null;
    if (resourceType !== ResourceType.TOPIC) return null;
    const isAllowed = onTopics.get(name)?.(operation) ?? null;
    // ALL on the cluster allows deleting any topic, and brokers report it only as the other operations.
    const mayHaveAll = operation === AclOperation.DELETE && onCluster?.(AclOperation.CLUSTER_ACTION);
    return isAllowed === false && mayHaveAll ? null : isAllowed;
  };
}

function nullIfUnavailable(permissions: Promise<Allows>): Promise<Allows | null> {
  return permissions.catch((error) => {
    if (error instanceof BrokerError || error instanceof NotServedError) return null;
    throw error;
  });
}
