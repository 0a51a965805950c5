/** Finds the parser for a schema type. Parsers are large, so each is loaded on first use. */

import { type ParseSchema, SCHEMA_TYPES, SchemaError, type SchemaType } from "./schema.ts";

/** Returns the parser of a type. Throws {@link SchemaError} for an unknown type. */
export type ParserOf = (type: string) => Promise<ParseSchema>;

const parsers: Readonly<Record<SchemaType, () => Promise<ParseSchema>>> = {
  AVRO: async () => (await import("./avro/avro.ts")).parseAvro,
  JSON: async () => (await import("./json/json_schema.ts")).parseJsonSchema,
  PROTOBUF: async () => (await import("./protobuf/protobuf.ts")).parseProtobuf,
};

export const parserOf: ParserOf = async (type) => {
  if (!Object.hasOwn(parsers, type)) {
    throw new SchemaError(`Invalid schema type ${type}; expected ${SCHEMA_TYPES.join(", ")}`);
  }
  return await parsers[type as SchemaType]();
};
