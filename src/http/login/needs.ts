/**
 * Determines the permissions that an HTTP request needs. A request without a known route needs ALTER on the cluster.
 */

import { ResourceType } from "../../security/acl/names.ts";
import { ClusterRight, type Right, TopicRight } from "../../security/acl/rights.ts";
import { isRegistryPath } from "../registry/paths.ts";
import { matcherOf } from "../rest/match.ts";
import { matchRoute } from "../rest/routes.ts";

/** A permission that a request needs. If `name` is null, the permission is needed on the cluster or on all topics. */
export interface Need {
  readonly right: Right;
  readonly name: string | null;
  /** If set, DESCRIBE on any one topic is accepted instead of `right`. */
  readonly orAnyTopic?: true;
}

const ALL: readonly Right[] = [ClusterRight.DESCRIBE, TopicRight.DESCRIBE];
const UNKNOWN: readonly Need[] = [{ right: ClusterRight.ALTER, name: null }];

/**
 * The dashboard paths whose content is filtered per user. They need only DESCRIBE on the cluster or on at least one
 * topic.
 */
const DASHBOARD = ["/", "/dashboard/events", "/dashboard/history"];
const SOME_SIGHT: readonly Need[] = [{ right: ClusterRight.DESCRIBE, name: null, orAnyTopic: true }];

const pages: readonly (readonly [string, readonly Right[]])[] = [
  ["/assets/{file}", []],
  ["/openapi.json", []],
  ["/dashboard/session", []],
  ["/dashboard/manual", []],
  ["/dashboard/manual/{page}", []],
  ["/health", []],
  ["/health/{part}", []],
  ["/metrics", ALL],
  ["/live", ALL],
];

const matchPage = matcherOf(pages.map(([path, needs]) => ({ method: "GET", path, needs })));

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
  if (DASHBOARD.includes(pathname) && (method === "GET" || method === "HEAD")) return SOME_SIGHT;
  const { entry, params } = matchRoute(method, pathname) ?? matchPage(method, pathname) ?? {};
  if (!entry) return UNKNOWN;
  return entry.needs.map((right) => ({ right, name: params?.[NAMED_BY[right.resourceType] ?? ""] ?? null }));
}
