/**
 * /health, /health/live and /health/ready: for people, and directly usable as Kubernetes probes.
 *
 * /health/live runs no checks. /health/ready responds with 503 if a check that is needed for readiness is down, and
 * /health if any check is down. The details name only topics that the sender may describe.
 */

import type { HttpContext } from "../context.ts";
import { jsonResponse } from "../json.ts";
import { type Endpoint, get } from "../router.ts";
import type { Sender } from "../sender.ts";
import { TopicPermission } from "../../../common/security/acl/permissions.ts";

const visibleTo = (sender: Sender) => (topic: string) => sender.has(TopicPermission.DESCRIBE, topic);

export const healthEndpoints: readonly Endpoint<HttpContext>[] = [
  get("/health/live", [], () => jsonResponse({ status: "up" })),
  get("/health/ready", [], ({ sender }, { health }) => {
    const missing = health.checks(visibleTo(sender)).filter((one) =>
      one.isNeededForReady && one.status === "down"
    );
    const body = { status: missing.length === 0 ? "up" : "down", checks: missing };
    return jsonResponse(body, missing.length === 0 ? 200 : 503);
  }),
  get("/health", [], ({ sender }, { health, node }) => {
    const checks = health.checks(visibleTo(sender));
    const isUp = checks.every((one) => one.status === "up");
    const body = { status: isUp ? "up" : "down", nodeId: node.id, version: node.version, checks };
    return jsonResponse(body, isUp ? 200 : 503);
  }),
];
