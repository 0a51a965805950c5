/** What JSON schemas may look like, and what is said about those that cannot be used. */

import assert from "node:assert/strict";
import { parseJsonSchema } from "../../../../../src/common/schemas/json/json_schema.ts";
import { type Schema, SchemaError } from "../../../../../src/common/schemas/schema.ts";

/** References are the schemas that it refers to, by name. */
function parse(schema: unknown, references: Readonly<Record<string, unknown>> = {}): Schema {
  const texts = Object.entries(references).map(([name, text]) => [name, JSON.stringify(text)] as const);
  return parseJsonSchema(JSON.stringify(schema), new Map(texts));
}

function accepts(schema: Schema, value: unknown): boolean {
  try {
    schema.encode(JSON.stringify(value));
    return true;
  } catch (error) {
    if (error instanceof SchemaError) return false;
    throw error;
  }
}

/** What is wrong with a schema. */
function problemOf(schema: unknown, references: Readonly<Record<string, unknown>> = {}): string {
  try {
    parse(schema, references);
  } catch (error) {
    if (error instanceof SchemaError) return error.message;
    throw error;
  }
  return "nothing";
}

const DRAFT_4 = "http://json-schema.org/draft-04/schema#";
const DRAFT_6 = "http://json-schema.org/draft-06/schema#";
const DRAFT_7 = "http://json-schema.org/draft-07/schema#";
const DRAFT_2019 = "https://json-schema.org/draft/2019-09/schema";
const DRAFT_2020 = "https://json-schema.org/draft/2020-12/schema";

Deno.test("the canonical text keeps the content and order of the input, without white space", () => {
  const text = `{ "title" : "a \\u0041\\/ b",
    "properties": { "b": {"maximum": 1.50}, "200": true, "a": {"enum": [12345678901234567890, 1E5]} } }`;
  const schema = parseJsonSchema(text, new Map());
  assert.equal(
    schema.canonical,
    `{"title":"a A/ b","properties":{"b":{"maximum":1.50},"200":true,"a":{"enum":[12345678901234567890,1E5]}}}`,
  );
  assert.equal(
    schema.normalized,
    `{"properties":{"200":true,"a":{"enum":[12345678901234567890,1E5]},"b":{"maximum":1.50}},"title":"a A/ b"}`,
  );
  assert.equal(parseJsonSchema(schema.canonical, new Map()).canonical, schema.canonical);
});

Deno.test("the record name of a JSON Schema is its title, or null if it has no title", () => {
  assert.equal(parse({ title: "Order", $id: "http://example.com/order.json" }).recordName, "Order");
  assert.equal(parse({ $id: "http://example.com/order.json" }).recordName, null);
  assert.equal(parse(true).recordName, null);
});

Deno.test("data is validated by the rules of the draft named in $schema, such as draft 4's boolean exclusiveMaximum", () => {
  const cases: readonly (readonly [schema: object, good: unknown, bad: unknown])[] = [
    [{ $schema: DRAFT_4, maximum: 5, exclusiveMaximum: true }, 4, 5],
    [{ $schema: DRAFT_4, minimum: 5, exclusiveMinimum: false }, 5, 4],
    [
      { $schema: DRAFT_4, id: "http://a/b", $ref: "#/definitions/c", definitions: { c: { type: "null" } } },
      null,
      1,
    ],
    [{ $schema: DRAFT_6, exclusiveMaximum: 5 }, 4, 5],
    [{ $schema: DRAFT_6, const: 1 }, 1, 2],
    [{ $schema: DRAFT_7, if: { minimum: 1 }, then: { multipleOf: 2 } }, 4, 3],
    [
      { $schema: DRAFT_7, items: [{ type: "string" }], additionalItems: { type: "number" } },
      ["a", 1],
      ["a", "b"],
    ],
    [{ $schema: DRAFT_7, format: "email" }, "a@example.com", "a"],
    [{ dependencies: { a: ["b"], c: { required: ["d"] } } }, { a: 1, b: 1 }, { a: 1 }],
    [{ dependencies: { a: ["b"], c: { required: ["d"] } } }, { c: 1, d: 1 }, { c: 1 }],
    [{ $schema: DRAFT_2019, dependentRequired: { a: ["b"] } }, { b: 1 }, { a: 1 }],
    [{ $schema: DRAFT_2019, $ref: "#/$defs/a", maximum: 5, $defs: { a: { type: "number" } } }, 4, 6],
    [
      { $schema: DRAFT_2019, allOf: [{ properties: { a: true } }], unevaluatedProperties: false },
      { a: 1 },
      { b: 1 },
    ],
    [{ $schema: DRAFT_2020, prefixItems: [{ type: "string" }], items: false }, ["a"], ["a", 1]],
    [{ $schema: DRAFT_2020, contains: { type: "string" }, minContains: 2 }, ["a", "b"], ["a", 1]],
  ];
  for (const [schema, good, bad] of cases) {
    assert.equal(
      accepts(parse(schema), good),
      true,
      `${JSON.stringify(schema)} takes ${JSON.stringify(good)}`,
    );
    assert.equal(
      accepts(parse(schema), bad),
      false,
      `${JSON.stringify(schema)} refuses ${JSON.stringify(bad)}`,
    );
  }
});

Deno.test("validation ignores the keywords of later drafts, and the siblings of $ref under the default draft", () => {
  assert.equal(accepts(parse({ unevaluatedProperties: false }), { a: 1 }), true);
  assert.equal(accepts(parse({ $schema: DRAFT_2019, prefixItems: [false] }), [1]), true);
  assert.equal(accepts(parse({ $schema: DRAFT_2020, format: "email" }), "a"), true);
  const schema = { $ref: "#/definitions/a", maximum: 5, definitions: { a: { type: "number" } } };
  assert.equal(accepts(parse(schema), 6), true);
});

Deno.test("$ref resolves to referenced schemas, definitions, anchors and the root schema", () => {
  const text = { type: "string" };
  const cases: readonly (readonly [schema: object, references: Readonly<Record<string, unknown>>])[] = [
    [{ $ref: "text.json" }, { "text.json": text }],
    [{ $ref: "./text.json" }, { "text.json": text }],
    [{ $ref: "com.example.Text" }, { "com.example.Text": text }],
    [{ $ref: "all.json#/definitions/a~1b%20c" }, { "all.json": { definitions: { "a/b c": text } } }],
    [{ $id: "http://example.com/root.json", allOf: [{ $ref: "text.json" }] }, { "text.json": text }],
    [
      { $id: "http://example.com/root.json", allOf: [{ $ref: "http://example.com/text.json" }] },
      { "text.json": text },
    ],
    [{ $ref: "http://example.com/text" }, { any: { $id: "http://example.com/text", ...text } }],
    [{ $ref: "first" }, { second: text, first: { $ref: "second" } }],
    [{ $ref: "#a", definitions: { a: { $id: "#a", ...text } } }, {}],
    [{ $schema: DRAFT_2020, $ref: "#a", $defs: { a: { $anchor: "a", ...text } } }, {}],
    [{ $ref: "inner.json", definitions: { a: { $id: "inner.json", ...text } } }, {}],
    [{ $ref: "#/items/0", items: [text] }, {}],
  ];
  for (const [schema, references] of cases) {
    assert.equal(accepts(parse(schema, references), "a"), true, JSON.stringify(schema));
    assert.equal(accepts(parse(schema, references), 1), false, JSON.stringify(schema));
  }
  const list = parse({ type: "object", properties: { next: { $ref: "#" } }, additionalProperties: false });
  assert.equal(accepts(list, { next: { next: {} } }), true);
  assert.equal(accepts(list, { next: { next: { last: 1 } } }), false);
});

Deno.test("parsing an invalid JSON Schema throws an error with the path of the bad keyword and the expected value", () => {
  const cases: readonly (readonly [schema: unknown, problem: RegExp])[] = [
    [1, /^# is 1, but must be a schema/],
    [{ type: "strnig" }, /^#\/type is "strnig", but must be one or more of string, number/],
    [{ properties: { a: { type: [] } } }, /^#\/properties\/a\/type is \[\]/],
    [{ type: "string", maxLength: "5" }, /^#\/maxLength is "5", but must be a non-negative integer/],
    [{ required: true }, /^#\/required is true, but must be a list of names/],
    [{ pattern: "(" }, /^#\/pattern is "\(", but must be a regular expression/],
    [{ patternProperties: { "[": true } }, /^#\/patternProperties is "\[", but/],
    [{ properties: [] }, /^#\/properties is \[\], but must be an object/],
    [{ anyOf: [] }, /^#\/anyOf is \[\], but must be a list of schemas/],
    [{ anyOf: [{}, "a"] }, /^#\/anyOf\/1 is "a", but must be a schema/],
    [
      { items: { $ref: "other.json" } },
      /^#\/items\/\$ref: "other.json" refers to an unknown schema; add that schema/,
    ],
    [
      { $ref: "#/definitions/a" },
      /^#\/\$ref: "#\/definitions\/a" refers to a definition that does not exist/,
    ],
    [{ $ref: "#/definitions/a", definitions: { a: { enum: 1 } } }, /^#\/definitions\/a\/enum is 1, but/],
  ];
  for (const [schema, problem] of cases) assert.match(problemOf(schema), problem);
  assert.throws(() => parseJsonSchema("{", new Map()), /SchemaError: the schema is not valid JSON/);
  assert.throws(
    () => parseJsonSchema("{}", new Map([["a.json", "}"]])),
    /SchemaError: the schema "a.json" is not valid JSON/,
  );
});

Deno.test("an invalid keyword that does not apply to the declared type, such as required: true on a string, is ignored", () => {
  // Many schemas have the `required: true` of draft 3.
  assert.equal(problemOf({ properties: { a: { type: "string", required: true } } }), "nothing");
});
