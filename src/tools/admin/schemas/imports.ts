/**
 * Turns the files that a local .proto file imports into references. Each file is a subject that is named by its import
 * path, as Confluent's serializers register it.
 */

import { importsOf, type SchemaBody, type SchemaImport } from "../../registry/schema_finder.ts";
import type { SchemaReference } from "../../registry/records.ts";
import { type RegistryApi, type SchemaEntry, subjectPath, unlessMissing } from "./registry_api.ts";

/** A schema as the registry takes it, once the files that it imports are registered. */
interface Linked {
  /** It lacks the references to the `missing` files. */
  readonly body: SchemaBody;
  /** The imported files that their subjects do not have, in dependency order. */
  readonly missing: readonly SchemaImport[];
}

/** Looks up the versions of the files that `root` imports. `register` is called for each one that is missing. */
export async function linkImports(
  registry: RegistryApi,
  root: SchemaBody,
  register?: (subject: string, body: SchemaBody) => Promise<unknown>,
): Promise<Linked> {
  // The body of a request goes to the registry as it is, which validates it.
  if (root.imports === undefined) return { body: root, missing: [] };
  const found = new Map<string, SchemaReference>();
  const missing: SchemaImport[] = [];
  const linked = ({ imports = [], ...body }: SchemaBody): SchemaBody => ({
    ...body,
    references: [...body.references, ...imports.flatMap(({ name }) => found.get(name) ?? [])],
  });
  for (const file of importsOf(root)) {
    const { name } = file;
    const body = linked(file.body);
    const lookUp = () => registry.ask("POST", subjectPath(name), body) as Promise<SchemaEntry>;
    const isComplete = (file.body.imports ?? []).every((one) => found.has(one.name));
    let entry = isComplete ? await unlessMissing<SchemaEntry>(lookUp()) : undefined;
    if (entry === undefined && register !== undefined) entry = await register(name, body).then(lookUp);
    if (entry === undefined) missing.push(file);
    else found.set(name, { name, subject: name, version: entry.version });
  }
  return { body: linked(root), missing };
}
