/** The schema registry on the HTTP port of a node. */

import type { App } from "../app.ts";
import type { HttpContext } from "../context.ts";
import { BodyReader } from "../rest/body/body.ts";
import { anybody } from "../sender.ts";
import { REGISTRY_PATHS } from "./paths.ts";
import { RegistryServer } from "./server.ts";

/** Registers the routes of the schema registry. */
export function registerRegistry(app: App, http: HttpContext): void {
  const bodies = new BodyReader(http);
  const server = new RegistryServer(http, bodies);
  http.stopping.addEventListener("abort", () => bodies.close());
  for (const path of REGISTRY_PATHS) {
    for (const pattern of [path, `${path}/*`]) {
      app.all(pattern, (c) => server.answer(c.req.raw, c.env.sender ?? anybody));
    }
  }
}
