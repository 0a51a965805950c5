/** Finds the schema that a record names. */

import type { SchemaName } from "../../schemas/wire_format.ts";
import type { StoredSchema } from "../records.ts";
import type { Registry } from "../registry.ts";
import type { RegistryState } from "../state.ts";
import { contextOf, topicOf } from "../subjects.ts";

/**
 * A version that has this id or GUID. Each context has ids of its own: that of the topic's subjects goes first, then the
 * default one.
 */
export function schemaNamed(name: SchemaName, topic: string, state: RegistryState): StoredSchema | undefined {
  const all = typeof name === "string"
    ? state.byGuid(name)
    : state.contexts.flatMap((context) => state.byId(name, context));
  return all.find(({ subject }) => topicOf(subject) === topic) ?? all[0];
}

/** The same in a node's registry, which reads its topic only for a name that it does not know. */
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

/** The versions of all subjects that are this schema now. Ids start again when the topic of the schemas is deleted. */
export function versionsLike(stored: StoredSchema, state: RegistryState): readonly StoredSchema[] {
  return state.byId(stored.id, contextOf(stored.subject)).filter(({ schema }) => schema === stored.schema);
}
