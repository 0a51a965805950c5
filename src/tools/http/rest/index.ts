/** The REST interface: topics, records, consumer groups and the cluster as resources, described at /openapi.json. */

import { VERSION } from "../../../common/core/version.ts";
import { lazily } from "../../../common/core/work/lazily.ts";
import type { ConsoleContext } from "../context.ts";
import { jsonText } from "../json.ts";
import { openApiOf } from "./openapi.ts";
import { type Endpoint, get, withContext } from "../router.ts";
import { routes } from "./routes.ts";
import { serve } from "./serve.ts";
import { UserContexts } from "./user_contexts.ts";

const openApiText = lazily(() => jsonText(openApiOf(routes, { version: VERSION })));

export const restEndpoints: readonly Endpoint<UserContexts>[] = [
  ...routes.map((route): Endpoint<UserContexts> => ({
    method: route.method,
    path: route.path,
    needs: route.needs,
    handle: (call, contexts) => contexts.use(call.sender, (rest) => serve(route, call, rest)),
  })),
  get(
    "/openapi.json",
    [],
    () => new Response(openApiText(), { headers: { "content-type": "application/json" } }),
  ),
];

export function openRest(context: ConsoleContext): Endpoint[] {
  return withContext(restEndpoints, new UserContexts(context));
}
