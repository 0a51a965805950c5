/** Tags on records and fields. They are part of a schema's text; rules and users go by them. */

import { type Schema, SchemaError } from "./schema.ts";

/** A record or a field, as clients of a registry name it. */
export interface EntityName {
  readonly path: string;
  readonly type: "sr_record" | "sr_field";
}

export interface TaggedEntity {
  /** Some have two names: the first is the one to show. */
  readonly names: readonly EntityName[];
  readonly tags: readonly string[];
}

/** Gets each record and field, and returns the tags that it is to have. */
export type EditTags = (entity: TaggedEntity) => readonly string[];

/** The property with the tags in schemas that are JSON. */
const PROPERTY = "confluent:tags";

/** Edits the tags of a JSON object, in place. */
export function editObject(
  object: Readonly<Record<string, unknown>>,
  names: readonly EntityName[],
  edit: EditTags,
): void {
  const found = object[PROPERTY];
  const tags = edit({ names, tags: Array.isArray(found) ? found.map(String) : [] });
  if (tags.length > 0) (object as Record<string, unknown>)[PROPERTY] = tags;
  else delete (object as Record<string, unknown>)[PROPERTY];
}

/** Tags on one record or field. */
export interface EntityTags {
  readonly entity: EntityName;
  readonly tags: readonly string[];
}

export interface TagEdit {
  readonly toAdd: readonly EntityTags[];
  readonly toRemove: readonly EntityTags[];
  /** The tags of another version, whose records and fields may be gone. */
  readonly inherited: readonly EntityTags[];
}

export function tagsIn(schema: Schema): EntityTags[] {
  const found: EntityTags[] = [];
  schema.withTags(({ names: [entity], tags }) => {
    if (tags.length > 0) found.push({ entity: entity!, tags });
    return tags;
  });
  return found;
}

/** The text of a schema with other tags. Throws {@link SchemaError} for records and fields that it does not have. */
export function withEditedTags(schema: Schema, { toAdd, toRemove, inherited }: TagEdit): string {
  const keyOf = ({ path, type }: EntityName) => `${type} ${path}`;
  const byName = (list: readonly EntityTags[]) => Map.groupBy(list, ({ entity }) => keyOf(entity));
  const [added, removed] = [byName([...inherited, ...toAdd]), byName(toRemove)];
  const missing = byName([...toAdd, ...toRemove]);
  const text = schema.withTags(({ names, tags }) => {
    const keys = names.map(keyOf);
    for (const key of keys) missing.delete(key);
    const of = (map: typeof added) => keys.flatMap((key) => map.get(key) ?? []).flatMap((one) => one.tags);
    const unwanted = of(removed);
    return [...new Set([...tags, ...of(added)])].filter((tag) => !unwanted.includes(tag));
  });
  for (const [one] of missing.values()) {
    throw new SchemaError(`No matching path '${one!.entity.path}' found in the schema`);
  }
  return text;
}
