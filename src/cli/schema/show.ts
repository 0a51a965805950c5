/** `sluice schema show`. */

import { type SchemaEntry, versionsPath } from "../../tools/admin/schemas/registry_api.ts";
import { UsageError } from "../../common/core/errors.ts";
import { parseGiven, printExact } from "../../common/core/text/exact_json.ts";
import { defineCommand } from "../command.ts";
import { print } from "../context.ts";
import { argument, integer, message, option, optional, string } from "../shared/values/options.ts";
import { outputFlags, printJson } from "../shared/terminal/output.ts";
import { openRegistry } from "../../tools/access/schemas/registry.ts";
import { registryFlags } from "../shared/schemas/registry_url.ts";
import { subjectToRead, versionFlag } from "../shared/schemas/schemas.ts";

export const showCommand = defineCommand({
  options: {
    subject: optional(argument(string({ metavar: "SUBJECT" }))),
    version: versionFlag("the latest"),
    id: optional(option("--id", integer({ min: 0, metavar: "NUMBER" }), {
      description: message`The schema id, as found at the start of a record.`,
    })),
  },
  sharedOptions: { ...registryFlags, ...outputFlags },
  description: message`Prints the text of a schema, by subject (the latest or a given version) or by id.`,
  examples: [
    ["sluice schema show orders-value", "The latest schema of a topic's values"],
    ["sluice schema show orders-value --version 1 > old.avsc", "Keep an old version in a file"],
    ["sluice schema show --id 7", "The schema with a given id"],
  ],
  async run({ subject, version, id, ...options }, context) {
    if ((subject === undefined) === (id === undefined) || (id !== undefined && version !== undefined)) {
      throw new UsageError("pass either a subject (with an optional version) or --id");
    }
    const registry = await openRegistry(options, context);
    if (subject !== undefined) await subjectToRead(registry, subject, context);
    const path = subject === undefined
      ? `/schemas/ids/${id}`
      : `${versionsPath(subject)}/${version ?? "latest"}`;
    const found = await registry.ask("GET", path) as Partial<SchemaEntry>;
    if (context.isJson) await printJson(context, found);
    else await print(context, readable(found));
  },
});

/**
 * Returns the text of a schema for printing. JSON schemas are indented, because the registry stores them on one line.
 */
function readable({ schema = "", schemaType }: Partial<SchemaEntry>): string {
  const text = schemaType === "PROTOBUF" ? schema : printExact(parseGiven(schema), 2);
  return text.endsWith("\n") ? text : `${text}\n`;
}
