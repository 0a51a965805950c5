/** `sluice schema register` and `sluice schema check`. */

import { isFields } from "../../core/text/exact_json.ts";
import { defineCommand } from "../command.ts";
import { print, tell } from "../context.ts";
import { CommandError } from "../exit.ts";
import { message, toggle } from "../shared/values/options.ts";
import { openRegistry, registryFlags } from "../shared/schemas/registry.ts";
import { RegistryRefusal } from "../shared/schemas/registry_client.ts";
import { bodyOf, schemaFlags, versionsPath } from "../shared/schemas/schemas.ts";

/**
 * The registry's error code for an unknown subject. Such a subject has no versions, so any schema counts as compatible.
 */
const NO_SUBJECT = 40401;

export const registerCommand = defineCommand({
  options: {
    ...schemaFlags,
    normalize: toggle(
      "--normalize",
      message`Normalize the schema before it is stored, so that equivalent schemas get the same id.`,
    ),
  },
  sharedOptions: registryFlags,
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
    const registry = await openRegistry(options, context);
    const path = `${versionsPath(options.subject)}?normalize=${options.normalize}`;
    const { id } = await registry.ask("POST", path, body) as { readonly id: number };
    await print(context, `${id}\n`);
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
    const body = await bodyOf(options, context);
    const registry = await openRegistry(options, context);
    const path = `/compatibility${versionsPath(options.subject)}?verbose=true`;
    const answer = await registry.ask("POST", path, body).catch((error) => {
      if (error instanceof RegistryRefusal && error.code === NO_SUBJECT) return { is_compatible: true };
      throw error;
    });
    const { is_compatible: isCompatible, messages } = isFields(answer) ? answer : {};
    if (isCompatible === true) return await tell(context, `the schema is compatible with ${options.subject}`);
    throw new CommandError([
      `the schema is not compatible with ${options.subject}`,
      ...(Array.isArray(messages) ? messages.map(String) : []),
    ]);
  },
});
