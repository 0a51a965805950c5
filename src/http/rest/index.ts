/** The REST interface: topics, records, consumer groups and the cluster as resources, described at /openapi.json. */

import { VERSION } from "../../core/version.ts";
import type { App } from "../app.ts";
import type { ConsoleContext } from "../context.ts";
import { jsonText } from "../json.ts";
import { RestContext } from "./context.ts";
import { openApiOf } from "./openapi.ts";
import { quickProduce } from "./records/write/quick_produce.ts";
import { pathOf } from "../origin/url.ts";
import { matchRoute, routes } from "./routes.ts";
import { otherMethod, RouteServer } from "./serve.ts";

/**
 * Registers the routes of the REST interface. Returns a fast-path handler for produce requests, which are the most
 * frequent.
 */
export function registerRest(app: App, context: ConsoleContext): NonNullable<App["quick"]> {
  const rest = new RestContext(context);
  app.use(async ({ req, env }, next) => {
    const match = matchRoute(req.method, pathOf(req.url));
    if (match === null) return await next();
    if (match.entry === null) return otherMethod(req.raw, match.methods);
    return await new RouteServer(match.entry, rest).answer(req.raw, match.params, env.sender);
  });
  let document: string | undefined;
  app.get("/openapi.json", () => {
    document ??= jsonText(openApiOf(routes, { version: VERSION }));
    return new Response(document, { headers: { "content-type": "application/json" } });
  });
  return quickProduce(rest);
}
