/** Compares schemas by meaning, because each registry formats their text in its own way. */

import { isDeepStrictEqual } from "node:util";
import { jsonOf } from "./http_registry.ts";
import { codeOf, idKey, type RegistryApi, type SchemaEntry, subjectPath } from "./registry_api.ts";

/** The statuses of a lookup for a schema that is unknown or invalid. */
const NO_MATCH = /^(404|422)/;

/**
 * Compares `entries` with the versions that `registry` has `stored` under the same ids. In the result's `entries`,
 * equivalent schemas have the stored text. `collisions` are the entries whose id belongs to a different schema.
 */
export async function matchStored<Entry extends SchemaEntry>(
  registry: RegistryApi,
  { entries, stored }: { readonly entries: readonly Entry[]; readonly stored: readonly SchemaEntry[] },
): Promise<{ readonly entries: Entry[]; readonly collisions: Entry[] }> {
  const owners = new Map(stored.map((one) => [idKey(one), one]));
  const result = { entries: [] as Entry[], collisions: [] as Entry[] };
  for (const entry of entries) {
    const owner = owners.get(idKey(entry));
    const isStored = owner !== undefined && await isEquivalent(registry, entry, owner);
    result.entries.push(isStored ? { ...entry, schema: owner.schema } : entry);
    if (owner !== undefined && !isStored) result.collisions.push(entry);
  }
  return result;
}

async function isEquivalent(
  registry: RegistryApi,
  entry: SchemaEntry,
  stored: SchemaEntry,
): Promise<boolean> {
  const { schema, schemaType = "AVRO", references = [] } = entry;
  if (schemaType !== (stored.schemaType ?? "AVRO")) return false;
  const hasSameReferences = isDeepStrictEqual(references, stored.references ?? []);
  if (hasSameReferences && isSameText(schema, stored.schema)) return true;
  // The registry has the parsers, so it decides the other cases.
  const body = { schema, schemaType, references, metadata: stored.metadata, ruleSet: stored.ruleSet };
  for (const normalize of [false, true]) {
    try {
      const path = `${subjectPath(stored.subject)}?deleted=true&normalize=${normalize}`;
      const found = await registry.ask("POST", path, body) as SchemaEntry;
      if (found.schema === stored.schema && (hasSameReferences || found.id === stored.id)) return true;
    } catch (error) {
      if (!NO_MATCH.test(String(codeOf(error)))) throw error;
    }
  }
  return false;
}

/** In JSON, white space and the order of keys do not count. */
function isSameText(one: string, other: string): boolean {
  return one === other || isDeepStrictEqual(jsonOf(one) ?? one, jsonOf(other) ?? other);
}
