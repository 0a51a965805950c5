/** `sluice schema list`. */

import { schemasOf } from "../../tools/admin/schemas/registry_reader.ts";
import { defineCommand } from "../command.ts";
import { argument, message, optional, string, toggle } from "../shared/values/options.ts";
import { outputFlags, printResult } from "../shared/terminal/output.ts";
import { openRegistry } from "../../tools/access/schemas/registry.ts";
import { registryFlags } from "../shared/schemas/registry_url.ts";

export const listCommand = defineCommand({
  options: {
    prefix: optional(argument(string({ metavar: "PREFIX" }))),
    all: toggle("--all", message`Show every version, not only the latest of each subject.`),
  },
  sharedOptions: { ...registryFlags, ...outputFlags },
  description: message`Lists the subjects of a schema registry, optionally filtered by a prefix.`,
  examples: [
    ["sluice schema list", "List all subjects"],
    ["sluice schema list orders- --all", "All versions of the schemas of a topic"],
  ],
  async run(options, context) {
    const registry = await openRegistry(options, context);
    const found = await schemasOf(registry, options.prefix ?? "", { newestOnly: !options.all });
    await printResult(context, found, {
      SUBJECT: "subject",
      VERSION: "version",
      ID: "id",
      TYPE: (one) => one.schemaType ?? "AVRO",
    });
  },
});
