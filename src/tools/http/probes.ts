/**
 * Serves the health and metrics endpoints without loading the other routes. Monitoring systems poll these endpoints
 * every few seconds, from the moment a node starts. A node that gets no other HTTP requests never loads the REST API
 * and the dashboard.
 */

import { Problem } from "../admin/problem.ts";
import type { HttpContext } from "./context.ts";
import { healthEndpoints } from "./health/routes.ts";
import { openMetrics } from "./metrics/routes.ts";
import { type Endpoint, routerOf, withContext } from "./router.ts";
import type { SentHandler } from "./sender.ts";

/** The endpoints of health and metrics. */
export function openProbes(context: HttpContext): Endpoint[] {
  return [...withContext(healthEndpoints, context), ...openMetrics(context)];
}

/** An app that serves only health and metrics. */
export function createProbes(context: HttpContext): SentHandler {
  return routerOf(openProbes(context), () => {
    throw new Problem(404, "unknown path; expected /metrics, /health, /health/live or /health/ready");
  });
}
