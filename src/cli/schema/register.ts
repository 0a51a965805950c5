/** `sluice schema register` and `sluice schema check`. */

import { linkImports } from "../../tools/admin/schemas/imports.ts";
import { planRegistration } from "../../tools/admin/schemas/change.ts";
import { incompatibilitiesOf } from "../../tools/admin/schemas/registry_api.ts";
import { CommandError } from "../../common/core/command_error.ts";
import { defineCommand } from "../command.ts";
import { print, sayOnTerminal } from "../context.ts";
import { dryRunFlag } from "../shared/connection/flags.ts";
import { runPlan } from "../shared/change.ts";
import { message, toggle } from "../shared/values/options.ts";
import { openRegistry } from "../../tools/access/schemas/registry.ts";
import { registryFlags } from "../shared/schemas/registry_url.ts";
import { bodyOf, schemaFlags, subjectToRead } from "../shared/schemas/schemas.ts";
import { outputFlags, printJson } from "../shared/terminal/output.ts";

export const registerCommand = defineCommand({
  options: {
    ...schemaFlags,
    normalize: toggle(
      "--normalize",
      message`Normalize the schema before it is stored, so that equivalent schemas get the same id.`,
    ),
    dryRun: dryRunFlag,
  },
  sharedOptions: { ...registryFlags, ...outputFlags },
  description:
    message`Registers a schema as the newest version of a subject, and prints its id. An already registered schema keeps its id. The file - is standard input.`,
  examples: [
    ["sluice schema register orders-value order.avsc", "Register the schema of a topic's values"],
    [
      "sluice schema register orders-value order.proto \\\n    --reference money.proto=money:1",
      "A schema that imports another one",
    ],
  ],
  async run(options, context) {
    const body = await bodyOf(options, context);
    const plan = await planRegistration(await openRegistry(options, context), { ...options, body });
    const show = (id: number) => context.isJson ? printJson(context, { id }) : print(context, `${id}\n`);
    return await runPlan(plan, { cluster: null, context, dryRun: options.dryRun, show });
  },
});

export const checkCommand = defineCommand({
  options: schemaFlags,
  sharedOptions: registryFlags,
  description:
    message`Checks whether a schema is compatible as the next version of a subject, and prints the incompatibilities. Registers nothing. Exits with 1 when it is incompatible.`,
  examples: [[
    "sluice schema check orders-value order.avsc",
    "Check compatibility before a release",
  ]],
  async run(options, context) {
    const given = await bodyOf(options, context);
    const registry = await openRegistry(options, context);
    const { body, missing: [missing] } = await linkImports(registry, given);
    if (missing !== undefined) {
      throw new CommandError([
        `cannot check ${options.file}: the subject "${missing.name}" does not have the file that it imports`,
        "Register that file under its import path first, or name a registered version with --reference.",
      ]);
    }
    const subject = await subjectToRead(registry, options.subject, context);
    const reasons = await incompatibilitiesOf(registry, { subject: options.subject, body });
    if (reasons === null) return await sayOnTerminal(context, `the schema is compatible with ${subject}`);
    throw new CommandError([`the schema is not compatible with ${subject}`, ...reasons]);
  },
});
