/** Schemas and records that are small, but take much CPU time or memory to decode or validate. */

import { concatenate } from "../../../../src/common/core/bytes/byte_writer.ts";
import { encodeUtf8 } from "../../../../src/common/core/bytes/utf8.ts";
import type { SchemaType } from "../../../../src/common/schemas/schema.ts";

interface CostlyRecord {
  readonly schemaType: SchemaType;
  readonly schema: string;
  data(): Uint8Array;
}

const numbered = <T>(count: number, make: (index: number) => T) =>
  Array.from({ length: count }, (_, index) => make(index));
const json = (schema: object, text: () => string): CostlyRecord => ({
  schemaType: "JSON",
  schema: JSON.stringify(schema),
  data: () => encodeUtf8(text()),
});
const twice = (index: number) => ({ allOf: numbered(2, () => ({ $ref: `#/definitions/${index}` })) });

export const costlyRecords = {
  "an Avro array that claims four billion nulls": {
    schemaType: "AVRO",
    schema: `{"type":"array","items":"null"}`,
    data: () => concatenate([Uint8Array.of(0x80, 0xa0, 0xd9, 0xe6, 0x1d), new Uint8Array(30_000_000)]),
  },
  "60 MB of compressed JSON": json({ type: "array" }, () => `[${"{},".repeat(20_000_000)}{}]`),
  "a JSON Schema that doubles allOf 60 times": json(
    { ...twice(0), definitions: { ...numbered(60, (index) => twice(index + 1)), 60: { type: "number" } } },
    () => "1",
  ),
  "a JSON Schema with 100 long patterns": json(
    { properties: { ...numbered(100, (index) => ({ pattern: "[a-z]{1000}".repeat(90) + index })) } },
    () => JSON.stringify({ ...numbered(100, () => "a") }),
  ),
  "a Protobuf record of 900 KB with empty items": {
    schemaType: "PROTOBUF",
    schema: `syntax = "proto3"; message M { repeated Item items = 1; } message Item { ${
      numbered(200, (index) => `string field_${index} = ${index + 1};`).join(" ")
    } }`,
    data: () => Uint8Array.from({ length: 900_001 }, (_, at) => at % 2 === 1 ? 0x0a : 0),
  },
} as const satisfies Readonly<Record<string, CostlyRecord>>;
