/** Changes the tags on the records and fields of schemas. */

import type { TagEdit } from "../sandbox/tag_edits.ts";
import type { StoredSchema } from "../records.ts";
import type { Basis } from "../registry.ts";
import { refusing } from "../parsed.ts";
import { canonical, type SentSchema } from "./sent.ts";

export interface TagChanges extends Omit<TagEdit, "inherited"> {
  /** Whether the schema also gets the tags of the previous version. */
  readonly areInherited: boolean;
}

/**
 * Applies the requested tags to a schema. Throws `RegistryError` if they name records or fields that the schema lacks.
 */
export async function withTags(
  sent: SentSchema,
  previous: StoredSchema | undefined,
  basis: Basis,
): Promise<SentSchema> {
  const { toAdd, toRemove, areInherited } = sent.tagging!;
  const { parsed } = await canonical(sent, basis, "without");
  const hasFormer = areInherited && previous?.schemaType === sent.schemaType;
  const inherited = hasFormer ? await refusing(basis.schemas.stored(previous, basis.state).tags()) : [];
  const schema = await refusing(parsed.withTags({ toAdd, toRemove, inherited }));
  // If the request changes tags but has no version number, `version` is set to -1. For -1, the registry assigns the
  // next free number and writes that number into the schema's metadata.
  return { ...sent, schema, version: sent.version ?? (toAdd.length + toRemove.length > 0 ? -1 : null) };
}
