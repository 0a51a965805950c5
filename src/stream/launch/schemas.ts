/** Gives stream applications access to the schema registry, and converts retriable failures to `RegistryOutage`. */

import type { Caller } from "../../tools/access/caller.ts";
import type { Cluster } from "../../client/cluster.ts";
import { CommandError, ExitCode } from "../../common/core/command_error.ts";
import { messageOf } from "../../common/core/errors.ts";
import type { FoundSchema } from "../../tools/registry/reading/found_schemas.ts";
import { parserOf } from "../../common/schemas/parse.ts";
import type { Schema } from "../../common/schemas/schema.ts";
import { RegistryOutage, type SchemaRegistry } from "../../common/serdes/schemas.ts";
import type { SchemaText } from "../../common/serdes/serde.ts";
import type { RegistryOptions } from "../../tools/access/schemas/registry.ts";
import { openSchemasLazily } from "../../tools/access/schemas/later_sources.ts";

/** Returns the schema registry for a stream application. It connects only when the first record needs a schema. */
export function registryOf(
  cluster: Cluster,
  options: RegistryOptions,
  context: Caller,
): SchemaRegistry & { register(subject: string, text: SchemaText): Promise<number>; close(): void } {
  const schemas = openSchemasLazily(cluster, options, context);
  const orOutage = (error: unknown): never => {
    if (!isRetriable(error)) throw error;
    throw new RegistryOutage(`the schema registry does not respond: ${messageOf(error)}`);
  };
  return {
    find: (name, topic) => schemas.find(name, { topic, part: "value" }).then(parsed, orOutage),
    newest: (subject) => schemas.newest(subject).then(parsed, orOutage),
    register: (subject, { type: schemaType, schema }) =>
      schemas.register(subject, { schemaType, schema, references: [] }).catch(orOutage),
    close: schemas.close,
  };
}

/**
 * Parses a schema in this process. Other commands use a helper process to guard against malicious schemas, but that
 * would be too slow for a stream application. Such a schema can harm only the application's own process, which has
 * resource limits if it is deployed.
 */
async function parsed(
  found: FoundSchema | null,
): Promise<{ readonly id: number; readonly parsed: Schema } | null> {
  if (found === null) return null;
  const { source: { type, text, references }, failure } = found.schema;
  if (failure !== null) throw failure;
  return { id: found.id, parsed: (await parserOf(type))(text, new Map(references)) };
}

/** Whether a retry may succeed: the registry or a broker is unavailable or busy, or has an internal failure. */
function isRetriable(error: unknown): boolean {
  if (error instanceof CommandError && error.exitCode === ExitCode.UNREACHABLE) return true;
  const { name, code, retriable } = error as Partial<Error> & {
    readonly code?: unknown;
    readonly retriable?: boolean;
  };
  if (retriable !== undefined) return retriable;
  return name === "UnreachableError" || name === "NetworkError" || /^(5\d\d|408|429)/.test(String(code));
}
