/** /metrics for Prometheus, and /live for live charts. */

import { runSteps } from "../../core/work/runner.ts";
import type { App } from "../app.ts";
import type { HttpContext } from "../context.ts";
import { jsonTextSteps } from "../json.ts";
import { GroupRight } from "../../security/acl/rights.ts";
import { anybody, type Sender } from "../sender.ts";
import { metricsPage } from "./page.ts";
import { type SeesGroup, SharedPages } from "./shared_pages.ts";
import { contentTypes, formatFor } from "../../metrics/text.ts";

/** Registers the routes of the metrics. */
export function registerMetrics(app: App, context: HttpContext): void {
  const pages = new SharedPages((format, seesGroup) =>
    runSteps(metricsPage(context, format, seesGroup), { loop: context, what: "GET /metrics" })
  );
  app.get("/metrics", async (c) => {
    const format = formatFor(c.req.header("accept") ?? null);
    const headers = { "content-type": contentTypes[format], "cache-control": "no-store" };
    const { sender = anybody } = c.env;
    const page = sender === anybody ? pages.next(format) : pages.own(format, seenBy(sender));
    return new Response(streamOf(await page), { headers });
  });
  app.get("/live", async (c) => {
    const { groups, ...live } = await context.live();
    const seesGroup = seenBy(c.env.sender ?? anybody);
    const seen = { ...live, groups: groups.filter(({ groupId }) => seesGroup(groupId)) };
    const text = await runSteps(jsonTextSteps(seen), { loop: context, what: "GET /live" });
    return c.body(text, { headers: { "content-type": "application/json", "cache-control": "no-store" } });
  });
}

function seenBy(sender: Sender): SeesGroup {
  return (groupId) => sender.has(GroupRight.DESCRIBE, groupId);
}

/** Creates a stream that sends each chunk only when the client has read the previous one. */
function streamOf(pieces: readonly Uint8Array<ArrayBuffer>[]): ReadableStream<Uint8Array<ArrayBuffer>> {
  const left = pieces.values();
  return new ReadableStream({
    pull(controller) {
      const { value, done } = left.next();
      if (done === true) controller.close();
      else controller.enqueue(value);
    },
  });
}
