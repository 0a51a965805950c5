/**
 * Assembles the routes of the HTTP server. Health, metrics, REST, the schema registry and the dashboard each register
 * their own.
 */

import { Hono } from "hono";
import type { Address } from "../platform/network/network.ts";
import type { HttpContext } from "./context.ts";
import { registerDashboard } from "./dashboard/index.ts";
import { registerHealth } from "./health/routes.ts";
import { registerMetrics } from "./metrics/routes.ts";
import { registerRegistry } from "./registry/index.ts";
import { registerRest } from "./rest/index.ts";
import { leaveToGate } from "./rest/problem.ts";
import { notFound } from "./rest/serve.ts";
import type { Sender } from "./sender.ts";

/** The context of every request. */
export interface HttpEnv {
  Bindings: {
    /** The sender of the request. */
    readonly remote: Address;
    readonly sender?: Sender;
  };
}

/**
 * The routes of a node. `quick` handles very frequent requests without the router, and returns null for all other
 * requests.
 */
export type App = Hono<HttpEnv> & { quick?: (request: Request, sender: Sender) => Promise<Response> | null };

/** Creates all routes. Resources are opened when the first request needs them. */
export function createApp(context: HttpContext): App {
  const app: App = new Hono<HttpEnv>();
  registerHealth(app, context);
  registerMetrics(app, context);
  app.quick = registerRest(app, context);
  registerRegistry(app, context);
  registerDashboard(app, context, { demo: context.demo !== null });
  app.notFound((c) => notFound(c.req.raw));
  app.onError(leaveToGate);
  return app;
}
