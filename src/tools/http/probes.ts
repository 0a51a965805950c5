/**
 * Serves the health and metrics endpoints without loading the other routes. Monitoring systems poll these endpoints
 * every few seconds, from the moment a node starts. A node that gets no other HTTP requests never loads the REST API
 * and the dashboard.
 */

import { Problem } from "../admin/problem.ts";
import type { App } from "./app.ts";
import type { HttpContext } from "./context.ts";
import { healthEndpoints } from "./health/routes.ts";
import { openMetrics } from "./metrics/routes.ts";
import { type Endpoint, routerOf, withContext } from "./router.ts";

/** The endpoints of health and metrics. */
export function openProbes(context: HttpContext): Endpoint[] {
  return [...withContext(healthEndpoints, context), ...openMetrics(context)];
}

/** An app that serves only health and metrics. */
export function createProbes(context: HttpContext): App {
  const handle = routerOf(openProbes(context), () => {
    throw new Problem(404, "unknown path; expected /metrics, /health, /health/live or /health/ready");
  });
  return { handle };
}
