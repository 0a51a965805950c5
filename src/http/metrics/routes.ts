/** /metrics for Prometheus, and /live for live charts. */

import { runSteps } from "../../core/work/runner.ts";
import type { HttpContext } from "../context.ts";
import { jsonTextSteps } from "../json.ts";
import { ClusterRight, GroupRight, TopicRight } from "../../security/acl/rights.ts";
import { type Endpoint, get, withContext } from "../router.ts";
import { anybody, type Sender } from "../sender.ts";
import { metricsPage } from "./page.ts";
import { type SeesGroup, SharedPages } from "./shared_pages.ts";
import { contentTypes, formatFor } from "../../metrics/text.ts";

const NEEDS = [ClusterRight.DESCRIBE, TopicRight.DESCRIBE];

export const metricsEndpoints: readonly Endpoint<
  { readonly context: HttpContext; readonly pages: SharedPages }
>[] = [
  get("/metrics", NEEDS, async ({ request, sender }, { pages }) => {
    const format = formatFor(request.headers.get("accept"));
    const headers = { "content-type": contentTypes[format], "cache-control": "no-store" };
    const page = sender === anybody ? pages.next(format) : pages.own(format, seenBy(sender));
    return new Response(streamOf(await page), { headers });
  }),
  get("/live", NEEDS, async ({ sender }, { context }) => {
    const { groups, ...live } = await context.live();
    const seesGroup = seenBy(sender);
    const seen = { ...live, groups: groups.filter(({ groupId }) => seesGroup(groupId)) };
    const text = await runSteps(jsonTextSteps(seen), { loop: context, what: "GET /live" });
    return new Response(text, {
      headers: { "content-type": "application/json", "cache-control": "no-store" },
    });
  }),
];

/** The endpoints of a node's metrics. */
export function openMetrics(context: HttpContext): Endpoint[] {
  const pages = new SharedPages((format, seesGroup) =>
    runSteps(metricsPage(context, format, seesGroup), { loop: context, what: "GET /metrics" })
  );
  return withContext(metricsEndpoints, { context, pages });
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
