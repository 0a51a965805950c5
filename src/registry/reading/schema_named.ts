/** Finds the schema that a record names. */

import type { SchemaName } from "../../schemas/wire_format.ts";
import type { StoredSchema } from "../records.ts";
import type { Registry } from "../registry.ts";
import type { RegistryState } from "../state.ts";
import { contextOf, topicOf } from "../subjects.ts";

/**
 * A version that has this id or GUID. Each context has its own ids: the context of the topic's subjects is searched
 * first, then the default context.
 */
export function schemaNamed(name: SchemaName, topic: string, state: RegistryState): StoredSchema | undefined {
  const all = typeof name === "string"
    ? state.byGuid(name)
    : state.contexts.flatMap((context) => state.byId(name, context));
  return all.find(({ subject }) => topicOf(subject) === topic) ?? all[0];
}

/** Like {@link schemaNamed}, in a node's registry, which reads its topic only for an unknown name. */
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

/** The versions, in all subjects, that currently have this schema. Ids restart when the schemas topic is deleted. */
export function versionsLike(stored: StoredSchema, state: RegistryState): readonly StoredSchema[] {
  return state.byId(stored.id, contextOf(stored.subject)).filter(({ schema }) => schema === stored.schema);
}
