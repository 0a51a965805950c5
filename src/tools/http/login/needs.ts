/**
 * Determines the permissions that an HTTP request needs. A request without a known route needs ALTER on the cluster.
 *
 * `Authorization` enforces them for the node's own endpoints. For REST routes the brokers decide, and this list only
 * explains a refusal. Schema registry paths need nothing here.
 */

import { ResourceType } from "../../../common/security/acl/names.ts";
import { ClusterPermission, type Permission } from "../../../common/security/acl/permissions.ts";
import { activityEndpoints, pageEndpoints } from "../dashboard/index.ts";
import { healthEndpoints } from "../health/routes.ts";
import { metricsEndpoints } from "../metrics/routes.ts";
import { isRegistryPath } from "../registry/paths.ts";
import { restEndpoints } from "../rest/index.ts";
import { type Endpoint, matcherOf } from "../router.ts";

/** A permission that a request needs. If `name` is null, the permission is needed on the cluster or on all topics. */
export interface Need {
  readonly permission: Permission;
  readonly name: string | null;
  /** If set, a user who lacks `permission` is still allowed if the user may describe some topic, which need not exist. */
  readonly orAnyTopic?: true;
}

const UNKNOWN: readonly Need[] = [{ permission: ClusterPermission.ALTER, name: null }];

/** All endpoints of a node, except those of the schema registry. */
export const nodeEndpoints: readonly Omit<Endpoint, "handle">[] = [
  ...restEndpoints,
  ...healthEndpoints,
  ...metricsEndpoints,
  ...pageEndpoints,
  ...activityEndpoints,
];

const match = matcherOf(nodeEndpoints);

/** For each resource type, the path parameter that holds the resource's name. */
const NAMED_BY: Readonly<Record<number, string>> = {
  [ResourceType.TOPIC]: "topic",
  [ResourceType.GROUP]: "group",
  [ResourceType.TRANSACTIONAL_ID]: "transactionalId",
};

/** All permissions that a request needs. The percent-escapes in `pathname` must be valid. */
export function needsOf(method: string, pathname: string): readonly Need[] {
  // The schema registry does its own check of topic permissions, because its paths contain subjects instead of topics.
  if (isRegistryPath(pathname)) return [];
  const { entry, params } = match(method, pathname) ?? {};
  if (!entry) return UNKNOWN;
  return entry.needs.map((permission) => ({
    permission,
    name: params?.[NAMED_BY[permission.resourceType] ?? ""] ?? null,
    ...entry.orAnyTopic && { orAnyTopic: true },
  }));
}
