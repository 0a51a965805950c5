/** The fields `keySchema` and `valueSchema` of a record in JSON, and the schemas that they select. */

import { refusals } from "../../registry/errors.ts";
import type { Column, FoundSchema } from "../../registry/reading/found_schemas.ts";
import type { SchemaFinder } from "../../registry/schema_finder.ts";
import { SCHEMA_TYPES, SchemaError } from "../../../common/schemas/schema.ts";
import { boolean, type Infer, integer, named, oneOf, optional, string, struct } from "../schema.ts";

/** The part of a request that selects the schema for encoding a key or value. */
export const schemaChoice = named(
  "SchemaChoice",
  struct({
    id: optional(integer({ description: "Its id in the schema registry.", minimum: 0 })),
    subject: optional(string({ description: "The newest version of a subject, unless `version` is given." })),
    version: optional(integer({ minimum: 1 })),
    schema: optional(string({
      description:
        "The text of a schema. A new one is registered under `subject`, or else under the topic's.",
    })),
    type: optional(oneOf(SCHEMA_TYPES, { description: "The type of `schema`; AVRO by default." })),
    message: optional(
      string({
        description:
          "The message of a Protobuf schema. Default: that of a record that was read, or else the first.",
      }),
    ),
    exact: optional(boolean({
      description:
        "Takes the JSON of a record that was read as it is written, even if a number looks rounded or a part of the original is lost.",
    })),
    required: optional(
      boolean({
        description:
          "Refuses a record that was read if this schema cannot be used. Otherwise its original bytes are stored, with a warning.",
      }),
    ),
  }, {
    description: "The schema to write with, by its id, by its subject, or as a text.",
    aliases: { schema_id: "id", schema_version: "version", schemaType: "type", schema_type: "type" },
    atLeastOne: ["id", "subject", "schema"],
  }),
);
export type SchemaChoice = Infer<typeof schemaChoice>;

/** Finds or registers a schema in the registry of a remote cluster. */
export async function remoteSchema(
  choice: SchemaChoice,
  schemas: Pick<SchemaFinder, "find" | "newest" | "version" | "register">,
  column: Column,
): Promise<FoundSchema> {
  const { subject = `${column.topic}-${column.part}`, schema, type: schemaType = "AVRO" } = choice;
  if (choice.version !== undefined && schema !== undefined) {
    throw new SchemaError("cannot use a schema text together with a schema version; pass only one of them");
  }
  const id = choice.id ??
    (schema === undefined ? null : await schemas.register(subject, { schema, schemaType, references: [] }));
  const found =
    await (id !== null
      ? schemas.find(id, column)
      : choice.version === undefined
      ? schemas.newest(subject)
      : schemas.version(subject, choice.version));
  const isOther = found === null || (choice.type ?? found.schema.source.type) !== found.schema.source.type ||
    (choice.subject !== undefined && !found.subjects().includes(subject));
  if (isOther) throw refusals.noSchema(JSON.stringify(choice));
  return found;
}
