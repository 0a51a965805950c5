/** Where tags are in schemas of each type. */

import assert from "node:assert/strict";
import { parserOf } from "../../../../src/common/schemas/parse.ts";
import type { SchemaType } from "../../../../src/common/schemas/schema.ts";

/** Gives each record and field its own path as a tag, next to those that it has. */
async function tagged(
  type: SchemaType,
  text: string,
): Promise<{ readonly text: string; readonly paths: string[] }> {
  const schema = (await parserOf(type))(text, new Map());
  const paths: string[] = [];
  const result = schema.withTags(({ names, tags }) => {
    paths.push(names.map(({ path, type }) => `${type.slice(3)} ${path}`).join(", "));
    return [...tags, String(paths.length)];
  });
  const again = (await parserOf(type))(result, new Map());
  assert.equal(again.withTags(({ tags }) => tags), again.canonical, "the same tags are the same text");
  assert.equal(
    again.withTags(({ tags }) => tags.slice(0, -1)),
    schema.canonical,
    "without them it is as it was",
  );
  return { text: result, paths };
}

Deno.test("tagging an Avro schema identifies each record and field by its fully qualified name, and appends to confluent:tags", async () => {
  const inner = {
    type: "record",
    name: "B",
    fields: [{ name: "x", type: "int", "confluent:tags": ["PII"] }],
  };
  const list = { type: "array", items: ["null", inner] };
  const text = JSON.stringify({
    type: "record",
    name: "A",
    namespace: "n",
    fields: [{ name: "b", type: list }],
  });
  const { text: result, paths } = await tagged("AVRO", text);
  assert.deepEqual(paths, ["record n.A", "field n.A.b", "record n.B", "field n.B.x"]);
  assert.match(result, /"confluent:tags":\["PII","4"\]/);
});

Deno.test("tags: the tag path of a nested JSON Schema property has one component per nesting level", async () => {
  const price = { type: "number" };
  const text = JSON.stringify({
    type: "object",
    properties: {
      items: { type: "array", items: { type: "object", properties: { price } } },
      "a.b": { not: { type: "object", properties: { price } } },
      one: { oneOf: [{ type: "string" }, { type: "object", properties: { price } }, { type: "boolean" }] },
      inner: { type: "object", properties: { price } },
    },
    definitions: { d: { type: "object" } },
  });
  const { paths } = await tagged("JSON", text);
  assert.deepEqual(paths, [
    "record object",
    "field object.items",
    "record object.items.array.object",
    "field object.items.array.object.price",
    "field object.a.b",
    "record object.a.b.not.object",
    "field object.a.b.not.object.price",
    "field object.one",
    "record object.one.oneof.1.object",
    "field object.one.oneof.1.object.price",
    "field object.inner, record object.inner.object",
    "field object.inner.object.price",
    "record object.definitions.d.object",
  ]);
});

Deno.test("tags: tags added to a Protobuf schema are written as options in its text", async () => {
  const { text, paths } = await tagged(
    "PROTOBUF",
    `syntax = "proto3";
package shop;

message Order {
  int32 id = 1 [(confluent.field_meta) = {
    doc: "a, \\"b\\"",
    tags: [
      "PII"
    ]
  }];
  map<string, int32> parts = 2;

  message Item {}
}
`,
  );
  assert.deepEqual(paths, [
    "record Order",
    "field Order.id",
    "field Order.parts",
    "record Order.Item",
  ]);
  assert.equal(
    text,
    `syntax = "proto3";
package shop;

message Order {
  option (confluent.message_meta) = {
    tags: [
      "1"
    ]
  };

  int32 id = 1 [(confluent.field_meta) = {
    doc: "a, \\"b\\"",
    tags: [
      "PII",
      "2"
    ]
  }];
  map<string, int32> parts = 2 [(confluent.field_meta) = {
    tags: [
      "3"
    ]
  }];

  message Item {
    option (confluent.message_meta) = {
      tags: [
        "4"
      ]
    };
  }
}
`,
  );
});
