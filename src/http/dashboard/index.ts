/** The dashboard's routes: the HTML page at `/`, its static files, and its stream of live events. */

import { promisify } from "node:util";
import { gzip } from "node:zlib";
import { manualPages, pageNamed, readPage } from "../../manual/pages.ts";
import type { App } from "../app.ts";
import type { ConsoleContext } from "../context.ts";
import { jsonAnswer } from "../json.ts";
import { assetResponse, pageResponse } from "./assets.ts";
import { anybody, type Sender } from "../sender.ts";
import { Problem } from "../rest/problem.ts";
import type { Session } from "./picture.ts";
import { seriesFilter } from "./sight.ts";
import { Watch } from "./watch.ts";

/** Registers the pages of the dashboard. */
export function registerDashboard(app: App, context: ConsoleContext, session: Session): void {
  const watch = new Watch(context);
  registerAssets(app, session);
  app.get("/dashboard/history", ({ req, env }) => historyResponse(req.raw, context, env.sender));
  app.get("/dashboard/events", ({ env }) => {
    const events = watch.open(env.sender);
    if (events === null) {
      throw new Problem(
        503,
        "cannot serve the dashboard: it is open in too many tabs, or the node is stopping",
      );
    }
    return new Response(events, {
      headers: { "content-type": "text/event-stream", "cache-control": "no-store" },
    });
  });
}

const compress = promisify(gzip);

/**
 * Responds with the history of the last hour. The response is compressed, because it consists mostly of digits, which
 * compress well.
 */
async function historyResponse(
  { headers }: Request,
  { past, load }: ConsoleContext,
  sender: Sender = anybody,
): Promise<Response> {
  const { times, series } = past();
  const isVisible = seriesFilter(sender, Object.keys(series));
  const seen = Object.entries(series).filter(([name]) => isVisible(name));
  const rounded = (_name: string, value: unknown) => typeof value === "number" ? shortened(value) : value;
  const text = `${JSON.stringify({ times, series: Object.fromEntries(seen) }, rounded)}\n`;
  const said = { "content-type": "application/json", "cache-control": "no-store" };
  if (!/\bgzip\b/.test(headers.get("accept-encoding") ?? "")) return load.answer(text, { headers: said });
  return new Response(new Uint8Array(await compress(text)), {
    headers: { ...said, "content-encoding": "gzip" },
  });
}

/**
 * Rounds a value for the history response. Small fractional rates keep four significant digits; offsets and times
 * become whole numbers.
 */
function shortened(value: number): number {
  return Number.isInteger(value) || value > 1e6 ? Math.round(value) : Number(value.toPrecision(4));
}

/** Registers the routes of the page, its files and its session. */
export function registerAssets(app: App, session: Session): void {
  app.get("/", ({ req }) => pageResponse(req.raw));
  app.get("/assets/:name", (c) => assetResponse(c.req.raw, c.req.param("name")) ?? c.notFound());
  app.get("/dashboard/session", () => jsonAnswer(session));
  app.get("/dashboard/manual", () => jsonAnswer(manualPages.map(({ name, brief }) => ({ name, brief }))));
  app.get("/dashboard/manual/:page", async ({ req }) => {
    const page = pageNamed(req.param("page"));
    if (page === undefined) throw new Problem(404, "the manual has no such page");
    return jsonAnswer(await readPage(page));
  });
}
