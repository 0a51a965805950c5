/**
 * The dashboard's routes: the HTML page at `/`, its static files, its session, the manual, the history for its charts,
 * and its stream of live events.
 */

import { promisify } from "node:util";
import { gzip } from "node:zlib";
import { manualPages, pageNamed, readPage } from "../../../manual/pages.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { ANONYMOUS } from "../../../common/security/principal.ts";
import type { ConsoleContext } from "../context.ts";
import { jsonResponse } from "../json.ts";
import { type Endpoint, get, withContext } from "../router.ts";
import { identityOf, type Sender, userOf } from "../sender.ts";
import { Problem } from "../../admin/problem.ts";
import type { Session } from "./snapshot.ts";
import { seriesFilter } from "./acl_filter.ts";
import { Watch } from "./watch.ts";
import type { HttpRequest, HttpResponse } from "../../../common/platform/http_messages.ts";

/** Loads the static files on first use, because they are large and many nodes never serve them. */
const assets = () => import("./assets.ts");

/**
 * Declares an endpoint that needs DESCRIBE on the cluster or on any one topic. Its handler must itself remove the
 * topics and groups that the user may not describe.
 */
function getForAnyTopicUser<Context>(path: string, handle: Endpoint<Context>["handle"]): Endpoint<Context> {
  return { ...get(path, [ClusterPermission.DESCRIBE], handle), orAnyTopic: true };
}

/** The endpoints that need no cluster: the HTML page, its files, its session and the manual. */
export const pageEndpoints: readonly Endpoint<Session>[] = [
  getForAnyTopicUser("/", async ({ request }) => (await assets()).pageResponse(request)),
  get("/assets/{file}", [], async ({ request, params }) => {
    const response = (await assets()).assetResponse(request, params["file"]!);
    if (response === null) throw new Problem(404, "the dashboard has no such file; reload the page");
    return response;
  }),
  get("/dashboard/session", [], ({ sender }, session) => {
    const { principal } = identityOf(sender);
    return jsonResponse({ ...session, user: principal === ANONYMOUS ? undefined : principal.name });
  }),
  get("/dashboard/manual", [], () => jsonResponse(manualPages.map(({ name, brief }) => ({ name, brief })))),
  get("/dashboard/manual/{page}", [], async ({ params }) => {
    const page = pageNamed(params["page"]!);
    if (page === undefined) throw new Problem(404, "the manual has no such page");
    return jsonResponse(await readPage(page));
  }),
];

/** The endpoints that serve the dashboard's live updates and the history for its charts. */
export const activityEndpoints: readonly Endpoint<
  { readonly context: ConsoleContext; readonly watch: Watch }
>[] = [
  getForAnyTopicUser(
    "/dashboard/history",
    ({ request, sender }, { context }) => historyResponse(request, context, sender),
  ),
  getForAnyTopicUser("/dashboard/events", ({ sender }, { watch }) => {
    const events = watch.open(sender);
    if (events === null) {
      throw new Problem(
        503,
        "cannot serve the dashboard: it is open in too many tabs, or the node is stopping",
      );
    }
    return new Response(events, {
      headers: { "content-type": "text/event-stream", "cache-control": "no-store" },
    });
  }),
];

/** All endpoints of the dashboard. */
export function openDashboard(context: ConsoleContext, session: Session): Endpoint[] {
  return [
    ...withContext(pageEndpoints, session),
    ...withContext(activityEndpoints, { context, watch: new Watch(context) }),
  ];
}

const compress = promisify(gzip);

/**
 * Responds with the history of the last hour. The response is compressed, because it consists mostly of digits, which
 * compress well.
 */
async function historyResponse(
  { headers }: HttpRequest,
  { past, load }: ConsoleContext,
  sender: Sender,
): Promise<HttpResponse> {
  const { times, series } = past();
  const isVisible = seriesFilter(sender, Object.keys(series));
  const seen = Object.entries(series).filter(([name]) => isVisible(name));
  const rounded = (_name: string, value: unknown) => typeof value === "number" ? shortened(value) : value;
  const text = `${JSON.stringify({ times, series: Object.fromEntries(seen) }, rounded)}\n`;
  const responseHeaders = { "content-type": "application/json", "cache-control": "no-store" };
  if (!/\bgzip\b/.test(headers.get("accept-encoding") ?? "")) {
    return load.respond([text], { user: userOf(sender), headers: responseHeaders });
  }
  return new Response(new Uint8Array(await compress(text)), {
    headers: { ...responseHeaders, "content-encoding": "gzip" },
  });
}

/**
 * Rounds a value for the history response. Integers stay exact. Other values keep four significant digits, or become
 * integers above a million, as times do.
 */
function shortened(value: number): number {
  return Number.isInteger(value) || value > 1e6 ? Math.round(value) : Number(value.toPrecision(4));
}
