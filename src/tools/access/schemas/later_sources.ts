/** Loads the schemas of records lazily, for commands that may never need a schema. */

import type { Cluster } from "../../../client/cluster.ts";
import type { Sandbox } from "../../registry/sandbox/sandbox.ts";
import type { Caller } from "../caller.ts";
import { openSandbox } from "./sandbox.ts";
import type { RegistryOptions } from "./registry.ts";
import type { SchemaFinder } from "../../registry/schema_finder.ts";

/** Returns a `SchemaFinder` that connects on its first request. If connecting fails, the next request tries again. */
export function openSchemasLazily(
  cluster: Cluster,
  options: RegistryOptions,
  context: Caller,
): SchemaFinder & { readonly sandbox: Sandbox } {
  const sandbox = openSandbox(context);
  let source: Promise<SchemaFinder> | null = null;
  const open = async () => {
    try {
      return await (await import("./sources.ts")).openSchemas({ cluster, sandbox }, options, context);
    } catch (error) {
      source = null;
      throw error;
    }
  };
  const opened = () => source ??= open();
  return {
    sandbox,
    find: async (name, column) => await (await opened()).find(name, column),
    newest: async (subject) => await (await opened()).newest(subject),
    register: async (subject, body) => await (await opened()).register(subject, body),
    close() {
      sandbox.close();
      source?.then((one) => one.close(), () => {});
    },
  };
}
