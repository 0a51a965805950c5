/**
 * Calls the routes of the schema registry without HTTP, with the node's own permissions.
 *
 * A node uses it to import the schemas of a mirror's source cluster. Unlike the HTTP server, it resolves neither
 * `/contexts/` prefixes nor aliases in paths.
 */

import type { RegistryApi } from "../../admin/schemas/registry_api.ts";
import { isFields, printExact } from "../../../common/core/text/exact_json.ts";
import { RegistryError } from "../../registry/errors.ts";
import type { ChangeOptions, Registry } from "../../registry/registry.ts";
import { anybody } from "../sender.ts";
import { matchRegistryRoute } from "./routes/routes.ts";

export function localRegistryApi(
  registry: Registry,
  { clusterId, precondition }: { readonly clusterId: string } & Pick<ChangeOptions, "precondition">,
): RegistryApi {
  const asJson = (value: unknown) => JSON.parse(printExact(value ?? null));
  return {
    async ask(method, target, body) {
      const [path = "", query] = target.split("?");
      const found = matchRegistryRoute(method, path);
      if (!found?.entry) throw new RegistryError(404, "HTTP 404 Not Found");
      // An import that is refused halfway must still take its subjects out of IMPORT mode.
      const endsImport = path.startsWith("/mode/") && !(isFields(body) && body["mode"] === "IMPORT");
      const result = await found.entry.handle({
        clusterId,
        registry,
        sender: anybody,
        change: (decide) => registry.change(decide, endsImport ? {} : { precondition }),
        params: found.params,
        query: new URLSearchParams(query),
        body: asJson(body),
        isTolerant: false,
      });
      return result instanceof Response ? await result.json() : asJson(result);
    },
  };
}
