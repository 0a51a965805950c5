/**
 * `sluice schema compatibility` and `sluice schema mode`: show or change these settings for a subject or for the whole
 * registry.
 */

import { COMPATIBILITY_LEVELS } from "../../config/table/schema_registry.ts";
import { UsageError } from "../../core/errors.ts";
import { MODES } from "../../registry/records.ts";
import { defineCommand } from "../command.ts";
import { type CliContext, print, tell } from "../context.ts";
import { argument, choice, message, option, optional, string, toggle } from "../shared/values/options.ts";
import { outputFlags, printJson } from "../shared/terminal/output.ts";
import { openRegistry, registryFlags, type RegistryOptions } from "../shared/schemas/registry.ts";
import { RegistryRefusal } from "../shared/schemas/registry_client.ts";

/** The registry's error code when the setting to remove does not exist. */
const NOT_SET = 40401;

const subject = optional(argument(string({ metavar: "SUBJECT" })));
const unset = toggle(
  "--unset",
  message`Remove the setting, so that the registry's global setting applies again.`,
);

export const compatibilityCommand = defineCommand({
  options: {
    subject,
    to: optional(
      option("--to", choice(COMPATIBILITY_LEVELS, { metavar: "LEVEL", caseInsensitive: true }), {
        description: message`The new level.`,
      }),
    ),
    unset,
  },
  sharedOptions: { ...registryFlags, ...outputFlags },
  description:
    message`Prints or sets the compatibility level that new versions of a subject must meet. Without a subject, it applies to the whole registry.`,
  examples: [
    ["sluice schema compatibility orders-value", "The level that applies to a subject"],
    [
      "sluice schema compatibility orders-value --to FULL",
      "Allow upgrading consumers and producers in any order",
    ],
    ["sluice schema compatibility --to BACKWARD_TRANSITIVE", "For all subjects without a level of their own"],
  ],
  async run({ to, ...options }, context) {
    const body = to === undefined ? null : { compatibility: to };
    await showOrChange("config", "compatibilityLevel", { ...options, body }, context);
  },
});

export const modeCommand = defineCommand({
  options: {
    subject,
    to: optional(option("--to", choice(MODES, { metavar: "MODE", caseInsensitive: true }), {
      description: message`The new mode.`,
    })),
    unset,
    force: toggle("--force", message`Allow IMPORT even if schemas already exist.`),
  },
  sharedOptions: { ...registryFlags, ...outputFlags },
  description:
    message`Prints or sets the mode of a subject: READWRITE, READONLY, or IMPORT to register schemas with given ids. Without a subject, it applies to the whole registry.`,
  examples: [
    ["sluice schema mode", "Show the mode of the registry"],
    ["sluice schema mode orders-value --to READONLY", "Make a subject read-only"],
    ["sluice schema mode orders-value --unset", "Return to the global mode"],
  ],
  async run({ to, force, ...options }, context) {
    if (force && to === undefined) throw new UsageError("--force requires --to");
    const body = to === undefined ? null : { mode: to };
    await showOrChange("mode", "mode", { ...options, body, query: force ? "?force=true" : "" }, context);
  },
});

interface Setting extends RegistryOptions {
  readonly subject: string | undefined;
  readonly unset: boolean;
  /** The request body with the new value; null when there is no new value. */
  readonly body: object | null;
  readonly query?: string;
}

/** Prints, sets or removes a compatibility level or a mode. `field` is the response field that contains the value. */
async function showOrChange(
  route: "config" | "mode",
  field: string,
  { subject, unset, body, query = "", ...options }: Setting,
  context: CliContext,
): Promise<void> {
  if (unset && body !== null) throw new UsageError("--to and --unset cannot be used together");
  const registry = await openRegistry(options, context);
  const path = `/${route}${subject === undefined ? "" : `/${encodeURIComponent(subject)}`}`;
  const of = subject ?? "the registry";
  if (body !== null) {
    await registry.ask("PUT", path + query, body);
    return await tell(context, `changed ${of}`);
  }
  if (unset) {
    await registry.ask("DELETE", path).catch((error) => {
      if (!(error instanceof RegistryRefusal && error.code === NOT_SET)) throw error;
    });
    return await tell(context, `changed ${of}`);
  }
  const found = await registry.ask("GET", `${path}?defaultToGlobal=true`) as Record<string, string>;
  if (context.isJson) await printJson(context, found);
  else await print(context, `${found[field]}\n`);
}
