/** The shapes of records in pipes.ts: for each a generator, its schemas, and how many make a run of a few seconds. */

const avroOf = (name: string, fields: object) => ({
  type: "record",
  name,
  fields: Object.entries(fields).map(([field, type]) => ({ name: field, type })),
});
const jsonSchemaOf = (properties: object) => ({
  type: "object",
  properties,
  required: Object.keys(properties),
});
const typed = (type: string | string[]) => ({ type });

function withNote(count: number, noteOf: (id: number) => string) {
  return {
    count,
    valueOf: (id: number) => ({
      id,
      customer: `customer-${id * 7919 % 5000}`,
      total: (id * 104_729 % 100_000 | 1) / 100,
      count: id % 9,
      paid: id % 2 === 0,
      note: noteOf(id),
    }),
    avsc: avroOf("Order", {
      id: "long",
      customer: "string",
      total: "double",
      count: "int",
      paid: "boolean",
      note: "string",
    }),
    proto: `syntax = "proto3";
      message Order { int64 id = 1; string customer = 2; double total = 3; int32 count = 4; bool paid = 5; string note = 6; }`,
    json: jsonSchemaOf({
      id: typed("integer"),
      customer: typed("string"),
      total: typed("number"),
      count: typed("integer"),
      paid: typed("boolean"),
      note: typed("string"),
    }),
  };
}

const SENTENCE = "Bitte an der Hintertür abgeben. ";

export const SHAPES = {
  flat: withNote(300_000, (id) => `leave it at the door of house ${id}`),
  nested: {
    count: 200_000,
    valueOf: (id: number) => ({
      id,
      note: id % 2 === 0 ? null : "leave it at the door",
      state: id % 3 === 0 ? "OPEN" : "SENT",
      lines: [1, 2, 3].map((count) => ({ sku: `sku-${id * count % 9973}`, count })),
    }),
    avsc: avroOf("Order", {
      id: "long",
      note: ["null", "string"],
      state: { type: "enum", name: "State", symbols: ["OPEN", "SENT"] },
      lines: { type: "array", items: avroOf("Line", { sku: "string", count: "int" }) },
    }),
    proto: `syntax = "proto3"; enum State { OPEN = 0; SENT = 1; }
      message Order { int64 id = 1; optional string note = 2; State state = 3; repeated Line lines = 4; }
      message Line { string sku = 1; int32 count = 2; }`,
    json: jsonSchemaOf({
      id: typed("integer"),
      note: typed(["null", "string"]),
      state: { enum: ["OPEN", "SENT"] },
      lines: { type: "array", items: jsonSchemaOf({ sku: typed("string"), count: typed("integer") }) },
    }),
  },
  long: withNote(30_000, (id) => SENTENCE.repeat(100) + id),
  huge: withNote(100, (id) => SENTENCE.repeat(30_000) + id),
};
