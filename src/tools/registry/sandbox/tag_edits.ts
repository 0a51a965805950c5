/** Finds and changes the tags of a parsed schema. */

import { type Schema, SchemaError } from "../../../common/schemas/schema.ts";
import type { EntityName } from "../../../common/schemas/tags.ts";

/** Tags on one record or field. */
export interface EntityTags {
  readonly entity: EntityName;
  readonly tags: readonly string[];
}

export interface TagEdit {
  readonly toAdd: readonly EntityTags[];
  readonly toRemove: readonly EntityTags[];
  /** Tags inherited from another version. They may name records and fields that no longer exist. */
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

/**
 * Returns the text of a schema with its tags edited. Throws {@link SchemaError} if the edit names an unknown record or
 * field.
 */
export function withEditedTags(schema: Schema, { toAdd, toRemove, inherited }: TagEdit): string {
  const keyOf = ({ path, type }: EntityName) => `${type} ${path}`;
  const byName = (list: readonly EntityTags[]) => Map.groupBy(list, ({ entity }) => keyOf(entity));
  const added = byName([...inherited, ...toAdd]);
  const removed = byName(toRemove);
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
