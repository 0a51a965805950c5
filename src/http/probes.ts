/**
 * Serves health and metrics without loading the other routes. Monitors request these two every few seconds, as soon as
 * a node starts. A node that gets no other HTTP requests never loads REST and the dashboard.
 */

import { Hono } from "hono";
import type { App, HttpEnv } from "./app.ts";
import type { HttpContext } from "./context.ts";
import { registerHealth } from "./health/routes.ts";
import { registerMetrics } from "./metrics/routes.ts";
import { leaveToGate, Problem } from "./rest/problem.ts";

/** The routes of health and metrics. */
export function createProbes(context: HttpContext): App {
  const app: App = new Hono<HttpEnv>();
  registerHealth(app, context);
  registerMetrics(app, context);
  app.onError(leaveToGate);
  app.notFound(() => {
    throw new Problem(404, "not found; expected /metrics, /health, /health/live or /health/ready");
  });
  return app;
}
