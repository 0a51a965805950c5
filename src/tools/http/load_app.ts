/** Loads the routes when the first request needs them. */

import type { HttpContext } from "./context.ts";
import type { SentHandler } from "./sender.ts";

/**
 * The modules that the routes need, in import order. They are loaded one by one, so that other requests can be served
 * in between.
 */
const parts: readonly (() => Promise<unknown>)[] = [
  () => import("./metrics/routes.ts"),
  () => import("../admin/cluster/status.ts"),
  () => import("../admin/cluster/rebalance.ts"),
  () => import("../admin/topics/describe.ts"),
  () => import("../admin/topics/change.ts"),
  () => import("../admin/groups/describe.ts"),
  () => import("../admin/access/acls.ts"),
  () => import("../admin/applications.ts"),
  () => import("../admin/operations.ts"),
  () => import("./rest/groups/member_routes.ts"),
  () => import("./rest/records/browse.ts"),
  () => import("./rest/records/write/produce.ts"),
  () => import("./rest/records/stream.ts"),
  () => import("./rest/index.ts"),
  () => import("./registry/server.ts"),
  () => import("./dashboard/sampling/sampler.ts"),
  () => import("./dashboard/index.ts"),
];

export async function loadApp(context: HttpContext): Promise<SentHandler> {
  const { timers } = context;
  for (const load of parts) {
    await load();
    await timers.yield();
  }
  const { createApp } = await import("./app.ts");
  return createApp(context);
}
