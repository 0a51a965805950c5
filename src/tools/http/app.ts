/**
 * Assembles the endpoints of a node: health, metrics, REST, the dashboard and the schema registry.
 *
 * `gate.ts` calls the app after the origin check, authentication and the request limits. A path that no endpoint has
 * goes to the schema registry if it is a registry path, and gets a 404 otherwise.
 */

import type { HttpContext } from "./context.ts";
import { openDashboard } from "./dashboard/index.ts";
import { openProbes } from "./probes.ts";
import { isRegistryPath } from "./registry/paths.ts";
import { RegistryServer } from "./registry/server.ts";
import { pathOf } from "./origin/url.ts";
import { openRest } from "./rest/index.ts";
import { notFound } from "./rest/serve.ts";
import { routerOf } from "./router.ts";
import type { SentHandler } from "./sender.ts";

/** Creates all endpoints. Resources are opened when the first request needs them. */
export function createApp(context: HttpContext): SentHandler {
  const registry = new RegistryServer(context);
  return routerOf(
    [
      ...openRest(context),
      ...openProbes(context),
      ...openDashboard(context, { demo: context.demo !== null }),
    ],
    (request, sender) =>
      isRegistryPath(pathOf(request.url)) ? registry.handle(request, sender) : notFound(request),
  );
}
