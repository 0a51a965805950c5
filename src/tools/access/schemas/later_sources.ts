/** Loads the schemas of records lazily, for commands that may never need a schema. */

import type { Cluster } from "../../../client/cluster.ts";
import { parseHumanValue } from "../../../common/config/sources/human_values.ts";
import { schemaRegistryConfigs } from "../../../common/config/table/schema_registry.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { Sandbox } from "../../registry/sandbox/sandbox.ts";
import type { SchemaFinder } from "../../registry/schema_finder.ts";
import type { Caller } from "../caller.ts";
import type { RegistryOptions } from "./registry.ts";

/** Returns a `SchemaFinder` that connects on its first request. If connecting fails, the next request tries again. */
export function openSchemasLazily(
  cluster: Cluster,
  options: RegistryOptions & SandboxOptions,
  context: Caller,
): SchemaFinder & { readonly sandbox: Sandbox } {
  const sandbox = openSandbox(context, options);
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
    version: async (subject, version) => await (await opened()).version(subject, version),
    register: async (subject, body) => await (await opened()).register(subject, body),
    close() {
      sandbox.close();
      source?.then((one) => one.close(), () => {});
    },
  };
}

// Creates the `Sandbox` of a command, which runs schema jobs in a helper process with time and memory limits. The
// limits come from the same environment variables as on a broker.

interface SandboxOptions {
  /** Whether the command serves clients, as the dashboard does. It then does as little work itself as a broker. */
  readonly isServer?: boolean;
}

/**
 * Creates a `Sandbox`, whose helper process starts with the first job that can be expensive. The caller must close the
 * sandbox.
 */
export function openSandbox(
  { platform, process }: Caller,
  { isServer = false }: SandboxOptions = {},
): Sandbox {
  const limit = (name: "schema.job.max.ms" | "schema.job.max.memory.bytes") => {
    const variable = `SLUICE_${name.replaceAll(".", "_").toUpperCase()}`;
    const definition = schemaRegistryConfigs[name];
    const text = process.env(variable);
    if (!text) return definition.fallback;
    const parsed = parseHumanValue(name, definition, text);
    if (!parsed.ok) throw new UsageError(`${variable}: ${parsed.problem}`);
    return parsed.value as number;
  };
  const limits = { maxMs: limit("schema.job.max.ms"), maxMemoryBytes: limit("schema.job.max.memory.bytes") };
  return new Sandbox({ platform, limits, isCommand: !isServer });
}
