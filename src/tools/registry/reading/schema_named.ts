/** Finds the schema that a record refers to by id or GUID. */

import type { SchemaName } from "../../../common/schemas/wire_format.ts";
import type { StoredSchema } from "../records.ts";
import type { Registry } from "../registry.ts";
import type { RegistryState } from "../state.ts";
import { contextOf, topicOf } from "../subjects.ts";

/**
 * Finds a schema version by its id or GUID.
 *
 * Several versions can match, for example because each registry context has its own ids. A version whose subject
 * belongs to `topic` is preferred. If there is no such version, a search by id prefers the default context.
 */
export function schemaNamed(name: SchemaName, topic: string, state: RegistryState): StoredSchema | undefined {
  const all = typeof name === "string"
    ? state.byGuid(name)
    : state.contexts.flatMap((context) => state.byId(name, context));
  return all.find(({ subject }) => topicOf(subject) === topic) ?? all[0];
}

/**
 * Like {@link schemaNamed}, but searches a node's registry. Reads the latest records of the schemas topic only if the
 * id or GUID is not in memory.
 */
export async function findNamed(
  name: SchemaName,
  topic: string,
  registry: Registry,
): Promise<StoredSchema | undefined> {
  const known = async () => {
    if (typeof name === "string") await registry.indexGuids();
    return schemaNamed(name, topic, registry.known.state);
  };
  return await known() ?? await registry.newest().then(known);
}

/**
 * Returns the current versions, in any subject, that have the same id and the same text as `stored`. The text is
 * compared too, because ids are reused after the schemas topic is deleted.
 */
export function versionsLike(stored: StoredSchema, state: RegistryState): readonly StoredSchema[] {
  return state.byId(stored.id, contextOf(stored.subject)).filter(({ schema }) => schema === stored.schema);
}
