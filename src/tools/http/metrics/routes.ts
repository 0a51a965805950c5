/**
 * /metrics for Prometheus. It needs DESCRIBE on the cluster and on all topics, unless `http.open` exempts it. It omits
 * the groups that the sender may not describe.
 */

import { runSteps } from "../../../common/core/work/runner.ts";
import type { GroupSample } from "../../../common/metrics/samples.ts";
import { within } from "../../../common/platform/time/within.ts";
import type { HttpContext } from "../context.ts";
import { collect } from "./collect.ts";
import {
  ClusterPermission,
  GroupPermission,
  TopicPermission,
} from "../../../common/security/acl/permissions.ts";
import { type Endpoint, get, withContext } from "../router.ts";
import { anybody, type Sender } from "../sender.ts";
import { metricsPage } from "./page.ts";
import { type SeesGroup, SharedPages } from "./shared_pages.ts";
import { contentTypes, formatFor } from "../../../common/metrics/text.ts";

const NEEDS = [ClusterPermission.DESCRIBE, TopicPermission.DESCRIBE];
/** How long a scrape waits for a round of reads. After that, it shows the lags that are known or estimated. */
const LAG_WAIT = { leastMs: 1_000, perGroupMs: 2, mostMs: 3_000 };

export const metricsEndpoints: readonly Endpoint<SharedPages>[] = [
  get("/metrics", NEEDS, async ({ request, sender }, pages) => {
    const format = formatFor(request.headers.get("accept"));
    const headers = { "content-type": contentTypes[format], "cache-control": "no-store" };
    const page = sender === anybody ? pages.next(format) : pages.own(format, seenBy(sender));
    return new Response(streamOf(await page), { headers });
  }),
];

/** The endpoints of a node's metrics. */
export function openMetrics(context: HttpContext): Endpoint[] {
  const pages = new SharedPages(async (format, seesGroup) => {
    const page = metricsPage(context, format, { groups: await sampleGroups(context), seesGroup });
    return await runSteps(page, { loop: context, what: "GET /metrics" });
  });
  return withContext(metricsEndpoints, pages);
}

/**
 * Samples the groups. If data for their lags is missing, reads it and samples again, at most twice: first for the end
 * offsets of partitions, then for the timestamps of records.
 */
export async function sampleGroups(
  context: Pick<HttpContext, "metrics" | "clock" | "timers">,
): Promise<GroupSample[]> {
  const { metrics, clock, timers } = context;
  for (let round = 0;; round++) {
    const sinceMs = clock.monotonicMs();
    const groups = await runSteps(collect(metrics.groups()), { loop: context, what: "GET /metrics" });
    const reading = round < 2 ? metrics.readMissingLags(sinceMs) : null;
    if (reading === null) return groups;
    await within(
      timers,
      Math.min(LAG_WAIT.leastMs + LAG_WAIT.perGroupMs * groups.length, LAG_WAIT.mostMs),
      reading,
    );
  }
}

function seenBy(sender: Sender): SeesGroup {
  return (groupId) => sender.has(GroupPermission.DESCRIBE, groupId);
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
