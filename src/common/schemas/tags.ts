/** Tags on records and fields. They are part of a schema's text; rules and users rely on them. */

/** The name by which registry clients identify a record or a field. */
export interface EntityName {
  readonly path: string;
  readonly type: "sr_record" | "sr_field";
}

export interface TaggedEntity {
  /** The names of the record or field. If there are two, the first is the display name. */
  readonly names: readonly EntityName[];
  readonly tags: readonly string[];
}

/** Is called for each record and field, and returns its new tags. */
export type EditTags = (entity: TaggedEntity) => readonly string[];

/** The property that holds the tags in Avro and JSON schemas. */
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
