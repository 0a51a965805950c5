/** `sluice schema export` and `sluice schema import`: the schemas of a registry as lines of JSON. */

import { type ExportedSchema, exportSchemas, omissionsOf } from "../../tools/admin/schemas/export.ts";
import { planImport } from "../../tools/admin/schemas/import.ts";
import { withoutNulls } from "../../tools/admin/schemas/registry_reader.ts";
import { isFields, printExact } from "../../common/core/text/exact_json.ts";
import { defineCommand } from "../command.ts";
import { print, sayLine, sayOnTerminal, warn } from "../context.ts";
import { dryRunFlag } from "../shared/connection/flags.ts";
import { runPlan } from "../shared/change.ts";
import { fileFlag, readImport } from "../shared/terminal/input.ts";
import { argument, message, optional, string } from "../shared/values/options.ts";
import { openRegistry } from "../../tools/access/schemas/registry.ts";
import { registryFlags } from "../shared/schemas/registry_url.ts";
import { outputFlags } from "../shared/terminal/output.ts";

export const exportCommand = defineCommand({
  options: { prefix: optional(argument(string({ metavar: "PREFIX" }))) },
  sharedOptions: registryFlags,
  description:
    message`Prints all versions of all subjects, or of those with a prefix, one per line, in the format that import reads. Soft-deleted versions, compatibility levels and the other configs of subjects are included.`,
  examples: [
    ["sluice schema export > schemas.jsonl", "Save all schemas to a file"],
    [
      "sluice schema export --registry http://old:8081 | sluice schema import",
      "Copy schemas from another registry, with their ids",
    ],
  ],
  async run(options, context) {
    const registry = await openRegistry(options, context);
    const prefix = options.prefix ?? "";
    const found = await exportSchemas(registry, prefix);
    await warn(context, await omissionsOf(registry, { prefix, exported: found }));
    await print(context, found.map((one) => `${printExact(one)}\n`).join(""));
  },
});

export const importCommand = defineCommand({
  options: { file: fileFlag, dryRun: dryRunFlag },
  sharedOptions: { ...registryFlags, ...outputFlags },
  description:
    message`Registers schemas from the output of export, with the same subjects, versions and ids, so that existing records stay readable. Each subject must be empty or have the same schemas, and keeps its compatibility level. An empty registry also takes over the global level.`,
  examples: [["sluice schema import < schemas.jsonl", "Import the schemas in a file"]],
  async run(options, context) {
    const entries = await readImport(options.file, context, {
      what: "schema",
      fields: "subject, version, id and schema",
      parse: parseEntry,
    });
    const plan = await planImport(await openRegistry(options, context), entries);
    const show = async (globalLevel: string | null) => {
      if (globalLevel !== null) {
        await sayLine(context, `the global compatibility level is now ${globalLevel}`);
      }
      await sayOnTerminal(context, `${entries.length} schemas`);
    };
    return await runPlan(plan, {
      cluster: null,
      context,
      dryRun: options.dryRun,
      show,
      warnsOfRefusals: true,
    });
  },
});

function parseEntry(line: Readonly<Record<string, unknown>>): ExportedSchema | null {
  const fields = withoutNulls(line);
  const { subject, version, id, schema, deleted = false, config = {}, maxId = 0, defaultLevel = "" } = fields;
  const references = fields["references"] ?? [];
  const isWhole = Array.isArray(references) && references.every(isFields) && isFields(config) &&
    [subject, schema, defaultLevel].every((one) => typeof one === "string") &&
    [version, id, maxId].every(Number.isInteger) && typeof deleted === "boolean";
  return isWhole ? fields as unknown as ExportedSchema : null;
}
