/**
 * Creates the `Sandbox` of a command, which runs schema jobs in a helper process with time and memory limits. The
 * limits come from the same environment variables as on a broker.
 */

import { schemaRegistryConfigs } from "../../../common/config/table/schema_registry.ts";
import { parseHumanValue } from "../../../common/config/sources/human_values.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { Sandbox } from "../../registry/sandbox/sandbox.ts";
import type { Caller } from "../caller.ts";

/**
 * Creates a `Sandbox`, which runs schema jobs in a helper process. That process starts with the first job. The caller
 * must close the sandbox.
 */
export function openSandbox({ platform, process }: Caller): Sandbox {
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
  return new Sandbox({ platform, limits });
}
