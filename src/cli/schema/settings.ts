/**
 * `sluice schema compatibility` and `sluice schema mode`: show or change these settings for a subject or for the whole
 * registry.
 */

import { changesIn, type Plan } from "../../tools/admin/plan.ts";
import { planLevel, planMode } from "../../tools/admin/schemas/change.ts";
import { type RegistryApi, settingPath } from "../../tools/admin/schemas/registry_api.ts";
import { COMPATIBILITY_LEVELS } from "../../common/config/compatibility_levels.ts";
import { UsageError } from "../../common/core/errors.ts";
import { MODES } from "../../tools/registry/records.ts";
import { defineCommand } from "../command.ts";
import { type CliContext, ExitCode, print, sayOnTerminal } from "../context.ts";
import { dryRunFlag } from "../shared/connection/flags.ts";
import { runPlan } from "../shared/change.ts";
import { argument, choice, message, option, optional, string, toggle } from "../shared/values/options.ts";
import { outputFlags, printJson } from "../shared/terminal/output.ts";
import { openRegistry, type RegistryOptions } from "../../tools/access/schemas/registry.ts";
import { registryFlags } from "../shared/schemas/registry_url.ts";
import { subjectToRead } from "../shared/schemas/schemas.ts";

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
    dryRun: dryRunFlag,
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
  run: (options, context) =>
    showOrChange(
      { route: "config", field: "compatibilityLevel", ...options },
      context,
      (registry, subject) => planLevel(registry, { subject, level: options.to ?? null }),
    ),
});

export const modeCommand = defineCommand({
  options: {
    subject,
    to: optional(option("--to", choice(MODES, { metavar: "MODE", caseInsensitive: true }), {
      description: message`The new mode.`,
    })),
    unset,
    force: toggle("--force", message`Allow IMPORT even if schemas already exist.`),
    dryRun: dryRunFlag,
  },
  sharedOptions: { ...registryFlags, ...outputFlags },
  description:
    message`Prints or sets the mode of a subject: READWRITE, READONLY, or IMPORT to register schemas with given ids. Without a subject, it applies to the whole registry.`,
  examples: [
    ["sluice schema mode", "Show the mode of the registry"],
    ["sluice schema mode orders-value --to READONLY", "Make a subject read-only"],
    ["sluice schema mode orders-value --unset", "Return to the global mode"],
  ],
  async run({ force, ...options }, context) {
    if (force && options.to === undefined) throw new UsageError("--force requires --to");
    return await showOrChange(
      { route: "mode", field: "mode", ...options },
      context,
      (registry, subject) => planMode(registry, { subject, mode: options.to ?? null, force }),
    );
  },
});

interface Setting extends RegistryOptions {
  readonly route: "config" | "mode";
  /** The response field that contains the value. */
  readonly field: string;
  readonly subject: string | undefined;
  readonly to: string | undefined;
  readonly unset: boolean;
  readonly dryRun: boolean;
}

/** Prints a compatibility level or a mode, or runs the plan that sets or removes it. Resolves with the exit code. */
async function showOrChange(
  { route, field, subject, to, unset, dryRun, ...options }: Setting,
  context: CliContext,
  plan: (registry: RegistryApi, subject: string | null) => Promise<Plan>,
): Promise<number> {
  const changes = unset || to !== undefined;
  if (unset && to !== undefined) throw new UsageError("--to and --unset cannot be used together");
  if (changes && subject === "") {
    throw new UsageError("empty subject; to change the whole registry, name no subject");
  }
  if (dryRun && !changes) throw new UsageError("--dry-run requires --to or --unset");
  const registry = await openRegistry(options, context);
  if (changes) {
    const planned = await plan(registry, subject ?? null);
    const name = subject === undefined ? "the registry" : changesIn(planned)[0]?.name ?? subject;
    const show = () => sayOnTerminal(context, `changed ${name}`);
    return await runPlan(planned, { cluster: null, context, dryRun, show });
  }
  const owner = subject === undefined ? null : await subjectToRead(registry, subject, context);
  const path = `${settingPath(route, owner)}?defaultToGlobal=true`;
  const found = await registry.ask("GET", path) as Record<string, string>;
  await (context.isJson ? printJson(context, found) : print(context, `${found[field]}\n`));
  return ExitCode.DONE;
}
