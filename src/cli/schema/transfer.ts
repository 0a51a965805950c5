/** `sluice schema export` and `sluice schema import`: the schemas of a registry as lines of JSON. */

import { isFields, printExact } from "../../core/text/exact_json.ts";
import { contextOf, parseSubject, subjectSeenFrom, subjectText } from "../../registry/subjects.ts";
import { defineCommand } from "../command.ts";
import { print, tell } from "../context.ts";
import { fileFlag, readImport } from "../shared/terminal/input.ts";
import { argument, message, optional, string } from "../shared/values/options.ts";
import { openRegistry, registryFlags } from "../shared/schemas/registry.ts";
import { type RegistryClient, RegistryRefusal, type SchemaEntry } from "../shared/schemas/registry_client.ts";
import { schemasOf, versionsPath } from "../shared/schemas/schemas.ts";

const NO_MODE = 40409;

export const exportCommand = defineCommand({
  options: { prefix: optional(argument(string({ metavar: "PREFIX" }))) },
  sharedOptions: registryFlags,
  description:
    message`Prints all versions of all subjects, or of those with a prefix, one per line, in the format that import reads.`,
  examples: [
    ["sluice schema export > schemas.jsonl", "Save all schemas to a file"],
    [
      "sluice schema export --registry http://old:8081 | sluice schema import",
      "Copy schemas from another registry, with their ids",
    ],
  ],
  async run(options, context) {
    const registry = await openRegistry(options, context);
    const found = await schemasOf(registry, options.prefix ?? "", { newestOnly: false });
    // Sorts by id, so that referenced schemas are registered before the schemas that use them.
    found.sort((a, b) => a.id - b.id);
    await print(context, found.map((one) => `${printExact(one)}\n`).join(""));
  },
});

export const importCommand = defineCommand({
  options: { file: fileFlag },
  sharedOptions: registryFlags,
  description:
    message`Registers schemas from the output of export, with the same subjects, versions and ids, so that existing records stay readable. Each subject must be empty or have the same schemas.`,
  examples: [["sluice schema import < schemas.jsonl", "Import the schemas in a file"]],
  async run(options, context) {
    const entries = await readImport(options.file, context, {
      what: "schema",
      fields: "subject, version, id and schema",
      parse: parseEntry,
    });
    const registry = await openRegistry(options, context);
    const bySubject = Map.groupBy(entries, ({ subject }) => subject);
    const modes = new Map<string, string | null>();
    try {
      for (const { subject, ...schema } of referencesFirst(entries)) {
        if (!modes.has(subject)) {
          const mode = await modeOf(registry, subject);
          await allowImport(registry, subject, bySubject.get(subject)!);
          modes.set(subject, mode);
        }
        await registry.ask("POST", versionsPath(subject), schema);
      }
    } catch (error) {
      // Ignores a failure to restore the modes, so that the user sees the original error of the import.
      await restoreModes(registry, modes).catch(() => {});
      throw error;
    }
    await restoreModes(registry, modes);
    await tell(context, `${entries.length} schemas`);
  },
});

/**
 * Puts each schema after the schemas that it references. The input may have any order, because exports of several
 * subjects may be concatenated.
 */
function referencesFirst(entries: readonly SchemaEntry[]): Iterable<SchemaEntry> {
  const nameOf = (subject: string, version: number) => `${version} ${subjectText(parseSubject(subject))}`;
  const byName = new Map(entries.map((one) => [nameOf(one.subject, one.version), one]));
  const met = new Set<SchemaEntry>();
  const ordered = new Set<SchemaEntry>();
  const add = (entry: SchemaEntry) => {
    if (met.has(entry)) return;
    met.add(entry);
    for (const { subject, version } of entry.references ?? []) {
      const referred = byName.get(nameOf(subjectSeenFrom(contextOf(entry.subject), subject), version));
      if (referred !== undefined) add(referred);
    }
    ordered.add(entry);
  };
  entries.forEach(add);
  return ordered;
}

/**
 * Sets a subject to IMPORT mode. If the subject already has versions, the mode is forced, but only if all of them are
 * in `entries`, as after an interrupted import.
 */
async function allowImport(
  registry: RegistryClient,
  subject: string,
  entries: readonly SchemaEntry[],
): Promise<void> {
  const mode = { mode: "IMPORT" };
  try {
    await registry.ask("PUT", modePath(subject), mode);
  } catch (error) {
    const found = await schemasOf(registry, subject, { newestOnly: false });
    const others = found.filter((one) =>
      one.subject === subject &&
      !entries.some(({ version, id, schema }) =>
        version === one.version && id === one.id && schema === one.schema
      )
    );
    if (others.length > 0) throw error;
    await registry.ask("PUT", `${modePath(subject)}?force=true`, mode);
  }
}

/** Restores the previous mode of each subject. Continues after a failure, and throws the first error at the end. */
async function restoreModes(
  registry: RegistryClient,
  modes: ReadonlyMap<string, string | null>,
): Promise<void> {
  const errors: unknown[] = [];
  for (const [subject, mode] of modes) {
    const restored = mode === null
      ? registry.ask("DELETE", modePath(subject))
      : registry.ask("PUT", modePath(subject), { mode });
    await restored.catch((error) => errors.push(error));
  }
  if (errors.length > 0) throw errors[0];
}

function modePath(subject: string): string {
  return `/mode/${encodeURIComponent(subject)}`;
}

/** Returns the subject's own mode; null if the subject inherits its mode. */
async function modeOf(registry: RegistryClient, subject: string): Promise<string | null> {
  try {
    const { mode } = await registry.ask("GET", modePath(subject)) as { readonly mode: string };
    return mode;
  } catch (error) {
    if (error instanceof RegistryRefusal && error.code === NO_MODE) return null;
    throw error;
  }
}

function parseEntry(fields: Readonly<Record<string, unknown>>): SchemaEntry | null {
  const { subject, version, id, schema } = fields;
  const references = fields["references"] ?? [];
  const isWhole = Array.isArray(references) && references.every(isFields) && typeof subject === "string" &&
    typeof schema === "string" &&
    Number.isInteger(version) && Number.isInteger(id);
  return isWhole ? fields as unknown as SchemaEntry : null;
}
