/**
 * Which changes of a JSON schema keep readers able to read: a table written from the rules that Confluent documents for
 * its registry, which all follow from one: what the writer's schema allows, the reader's has to allow as well.
 */

import assert from "node:assert/strict";
import { parseJsonSchema } from "../../../../../src/common/schemas/json/json_schema.ts";
import type { Incompatibility } from "../../../../../src/common/schemas/schema.ts";

type Change = readonly [writer: unknown, reader: unknown, rules: string];

function compare(writer: unknown, reader: unknown): readonly Incompatibility[] {
  const [before, after] = [writer, reader].map((schema) =>
    parseJsonSchema(JSON.stringify(schema), new Map())
  );
  return after!.incompatibilitiesWith(before!);
}

/** Rules and places, as in `MAXIMUM_ADDED #/maximum`; nothing for a reader that can read. */
function check(changes: readonly Change[]): void {
  for (const [writer, reader, rules] of changes) {
    const found = compare(writer, reader).map(({ rule, path }) => `${rule} ${path}`).join(", ");
    assert.equal(found, rules, `${JSON.stringify(writer)} read with ${JSON.stringify(reader)}`);
  }
}

const TEXT = { type: "string" };
const NUMBER = { type: "number" };
const INTEGER = { type: "integer" };

const open = (properties: object, more: object = {}) => ({ type: "object", properties, ...more });
const closed = (properties: object, more: object = {}) =>
  open(properties, { ...more, additionalProperties: false });
const partial = (properties: object, more: object = {}) =>
  open(properties, { ...more, additionalProperties: TEXT });

Deno.test("comparing a JSON Schema with itself, including a recursive one, reports no incompatibility", () => {
  for (
    const schema of [
      true,
      {},
      { type: ["string", "null"], maxLength: 5, enum: ["a", null] },
      open(
        { a: { $ref: "#" }, b: { type: "array", items: { $ref: "#/properties/a" } } },
        { required: ["a"] },
      ),
      { oneOf: [TEXT, NUMBER], not: { const: 5 }, if: TEXT, then: { minLength: 1 } },
    ]
  ) assert.deepEqual(compare(schema, schema), []);
});

Deno.test("types", () => {
  check([
    [TEXT, NUMBER, "TYPE_CHANGED #/"],
    [INTEGER, NUMBER, ""],
    [NUMBER, INTEGER, "TYPE_NARROWED #/"],
    [TEXT, {}, ""],
    [TEXT, { title: "anything" }, ""],
    [{}, TEXT, "TYPE_CHANGED #/"],
    [false, TEXT, ""],
    [TEXT, false, "TYPE_CHANGED #/"],
    [TEXT, { type: ["string", "null"] }, ""],
    [{ type: ["string", "null"] }, TEXT, "TYPE_CHANGED #/"],
    [{ type: ["string", "null"] }, { type: ["null", "string", "boolean"] }, ""],
    [{ type: ["string", "null"] }, { type: ["string"] }, "TYPE_CHANGED #/"],
    [{ type: "boolean" }, { type: "boolean", title: "Flag", description: "yes or no", default: true }, ""],
  ]);
});

Deno.test("changed string and number constraints are compatible only if they are looser", () => {
  const limits: readonly (readonly [keyword: string, rule: string, type: object])[] = [
    ["maxLength", "MAX_LENGTH", TEXT],
    ["maximum", "MAXIMUM", NUMBER],
    ["exclusiveMaximum", "EXCLUSIVE_MAXIMUM", NUMBER],
    ["maxItems", "MAX_ITEMS", { type: "array" }],
    ["maxProperties", "MAX_PROPERTIES", { type: "object" }],
    ["minLength", "MIN_LENGTH", TEXT],
    ["minimum", "MINIMUM", NUMBER],
    ["exclusiveMinimum", "EXCLUSIVE_MINIMUM", NUMBER],
    ["minItems", "MIN_ITEMS", { type: "array" }],
    ["minProperties", "MIN_PROPERTIES", { type: "object" }],
  ];
  for (const [keyword, rule, type] of limits) {
    const [five, six] = [{ ...type, [keyword]: 5 }, { ...type, [keyword]: 6 }];
    const isLeast = rule.includes("MIN");
    check([
      [type, five, `${rule}_ADDED #/${keyword}`],
      [five, type, ""],
      [five, six, isLeast ? `${rule}_INCREASED #/${keyword}` : ""],
      [six, five, isLeast ? "" : `${rule}_DECREASED #/${keyword}`],
    ]);
  }
  check([
    [TEXT, { ...TEXT, pattern: "a" }, "PATTERN_ADDED #/pattern"],
    [{ ...TEXT, pattern: "a" }, TEXT, ""],
    [{ ...TEXT, pattern: "a" }, { ...TEXT, pattern: "b" }, "PATTERN_CHANGED #/pattern"],
    [NUMBER, { ...NUMBER, multipleOf: 2 }, "MULTIPLE_OF_ADDED #/multipleOf"],
    [{ ...NUMBER, multipleOf: 2 }, NUMBER, ""],
    [{ ...NUMBER, multipleOf: 0.3 }, { ...NUMBER, multipleOf: 0.1 }, ""],
    [{ ...NUMBER, multipleOf: 2 }, { ...NUMBER, multipleOf: 4 }, "MULTIPLE_OF_EXPANDED #/multipleOf"],
    [{ ...NUMBER, multipleOf: 2 }, { ...NUMBER, multipleOf: 3 }, "MULTIPLE_OF_CHANGED #/multipleOf"],
    [
      { ...NUMBER, maximum: 5, minimum: 1 },
      { ...NUMBER, maximum: 4, minimum: 2 },
      "MAXIMUM_DECREASED #/maximum, MINIMUM_INCREASED #/minimum",
    ],
  ]);
});

Deno.test("a changed enum is compatible only if it keeps all values", () => {
  check([
    [{ enum: ["a"] }, { enum: ["b", "a"] }, ""],
    [{ enum: ["a", "b"] }, { enum: ["a"] }, "ENUM_ARRAY_NARROWED #/enum"],
    [{ enum: ["a", "b"] }, { enum: ["a", "c"] }, "ENUM_ARRAY_CHANGED #/enum"],
    [{ enum: [{ a: 1, b: 2 }] }, { enum: [{ b: 2, a: 1 }] }, ""],
    [{ const: 1 }, { const: 2 }, "ENUM_ARRAY_CHANGED #/const"],
    [{ const: 1 }, { enum: [1, 2] }, ""],
    [{ ...TEXT, enum: ["a"] }, { ...TEXT, enum: ["a", "b"] }, ""],
    [
      { ...TEXT, enum: ["a", "b"] },
      { ...TEXT, enum: ["a"] },
      "COMBINED_TYPE_SUBSCHEMAS_CHANGED #/, ENUM_ARRAY_NARROWED #/enum",
    ],
    [{ ...TEXT, enum: ["a"] }, TEXT, ""],
    [TEXT, { ...TEXT, enum: ["a"] }, "TYPE_CHANGED #/"],
  ]);
});

Deno.test("adding a typed property is incompatible for an open content model, and an optional one is compatible for a closed model", () => {
  const required = { required: ["a"] };
  check([
    [open({}), open({ a: TEXT }), "PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL #/properties/a"],
    [open({}), open({ a: true }), ""],
    [closed({}), closed({ a: TEXT }), ""],
    [
      closed({}),
      closed({ a: TEXT }, required),
      "REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL #/properties/a",
    ],
    [closed({}), closed({ a: { ...TEXT, default: "b" } }, required), ""],
    [partial({}), partial({ a: TEXT }), ""],
    [
      partial({}),
      partial({ a: NUMBER }),
      "TYPE_CHANGED #/properties/a, PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL #/properties/a",
    ],
    [
      closed({}, { patternProperties: { "^a": TEXT } }),
      closed({ a: TEXT }, { patternProperties: { "^a": TEXT } }),
      "",
    ],
  ]);
});

Deno.test("removing a property is compatible for an open content model and incompatible for a closed one", () => {
  check([
    [open({ a: TEXT }), open({}), ""],
    [closed({ a: TEXT }), closed({}), "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL #/properties/a"],
    [closed({ a: false }), closed({}), ""],
    [partial({ a: TEXT }), partial({}), ""],
    [
      partial({ a: NUMBER }),
      partial({}),
      "TYPE_CHANGED #/properties/a, PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL #/properties/a",
    ],
  ]);
});

Deno.test("tightening required, dependencies or other object keywords is incompatible, and loosening them is compatible", () => {
  const needs = (...names: string[]) => ({ type: "object", dependencies: { a: names } });
  check([
    [open({ a: TEXT }), open({ a: TEXT }, { required: ["a"] }), "REQUIRED_ATTRIBUTE_ADDED #/required/a"],
    [open({ a: TEXT }, { required: ["a"] }), open({ a: TEXT }), ""],
    [open({ a: TEXT }), open({ a: { ...TEXT, default: "" } }, { required: ["a"] }), ""],
    [
      open({ a: open({ b: TEXT }) }),
      open({ a: open({ b: NUMBER }) }),
      "TYPE_CHANGED #/properties/a/properties/b",
    ],
    [open({}), closed({}), "ADDITIONAL_PROPERTIES_REMOVED #/additionalProperties"],
    [closed({}), open({}), ""],
    [open({}), partial({}), "ADDITIONAL_PROPERTIES_NARROWED #/additionalProperties"],
    [partial({}), open({}), ""],
    [closed({}), partial({}), ""],
    [needs("b"), needs("b", "c"), "DEPENDENCY_ARRAY_EXTENDED #/dependencies/a"],
    [needs("b", "c"), needs("b"), ""],
    [needs("b"), needs("c"), "DEPENDENCY_ARRAY_CHANGED #/dependencies/a"],
    [{ type: "object" }, needs("b"), "DEPENDENCY_ARRAY_ADDED #/dependencies/a"],
    [needs("b"), { type: "object" }, ""],
    [
      { type: "object" },
      { type: "object", dependencies: { a: open({ b: TEXT }) } },
      "DEPENDENCY_SCHEMA_ADDED #/dependencies/a",
    ],
  ]);
});

Deno.test("narrowing the items of an array or tuple is incompatible, and widening them is compatible", () => {
  const list = (items: unknown) => ({ type: "array", items });
  const tuple = (items: unknown[], additionalItems: unknown = true) => ({
    type: "array",
    items,
    additionalItems,
  });
  check([
    [list(INTEGER), list(NUMBER), ""],
    [list(NUMBER), list(INTEGER), "TYPE_NARROWED #/items"],
    [{ type: "array" }, list(TEXT), "SCHEMA_ADDED #/items"],
    [list(TEXT), { type: "array" }, ""],
    [{ type: "array" }, { type: "array", uniqueItems: true }, "UNIQUE_ITEMS_ADDED #/uniqueItems"],
    [tuple([TEXT]), tuple([NUMBER]), "TYPE_CHANGED #/items/0"],
    [tuple([TEXT]), tuple([TEXT, TEXT]), "ITEM_ADDED_TO_OPEN_CONTENT_MODEL #/items/1"],
    [tuple([TEXT], false), tuple([TEXT, TEXT], false), ""],
    [tuple([TEXT], TEXT), tuple([TEXT, TEXT], TEXT), ""],
    [
      tuple([TEXT], TEXT),
      tuple([TEXT, NUMBER], TEXT),
      "TYPE_CHANGED #/items/1, ITEM_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL #/items/1",
    ],
    [tuple([TEXT, TEXT]), tuple([TEXT]), ""],
    [tuple([TEXT, TEXT], false), tuple([TEXT], false), "ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL #/items/1"],
    [
      tuple([TEXT, NUMBER], TEXT),
      tuple([TEXT], TEXT),
      "TYPE_CHANGED #/items/1, ITEM_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL #/items/1",
    ],
    [tuple([TEXT]), tuple([TEXT], false), "ADDITIONAL_ITEMS_REMOVED #/additionalItems"],
    [tuple([TEXT]), tuple([TEXT], TEXT), "ADDITIONAL_ITEMS_NARROWED #/additionalItems"],
    [
      { type: "array" },
      { type: "array", additionalItems: false },
      "ADDITIONAL_ITEMS_REMOVED #/additionalItems",
    ],
  ]);
});

Deno.test("a change of allOf, anyOf or oneOf is incompatible if it narrows the accepted values, and compatible if it widens them", () => {
  const oneOf = (...schemas: object[]) => ({ oneOf: schemas });
  const anyOf = (...schemas: object[]) => ({ anyOf: schemas });
  const allOf = (...schemas: object[]) => ({ allOf: schemas });
  const [short, long] = [{ ...TEXT, maxLength: 5 }, { ...TEXT, minLength: 2 }];
  check([
    [TEXT, oneOf(NUMBER, TEXT), ""],
    [oneOf(TEXT), TEXT, ""],
    [oneOf(TEXT, INTEGER), oneOf(NUMBER, TEXT), ""],
    [oneOf(TEXT, NUMBER), oneOf(TEXT, NUMBER, { type: "null" }), ""],
    [oneOf(TEXT, NUMBER), oneOf(TEXT), "SUM_TYPE_NARROWED #/"],
    [oneOf(TEXT, NUMBER), oneOf(TEXT, { type: "null" }), "COMBINED_TYPE_SUBSCHEMAS_CHANGED #/"],
    [oneOf(TEXT, NUMBER), anyOf(TEXT, NUMBER), ""],
    [anyOf(TEXT, NUMBER), oneOf(TEXT, NUMBER), "COMBINED_TYPE_CHANGED #/"],
    [allOf(short, long), allOf(long), ""],
    [allOf(short), allOf(long, short), "PRODUCT_TYPE_EXTENDED #/"],
    [allOf(short, long), TEXT, ""],
    [{ not: TEXT }, { not: { ...TEXT, maxLength: 5 } }, ""],
    [{ not: { ...TEXT, maxLength: 5 } }, { not: TEXT }, "NOT_TYPE_EXTENDED #/not"],
  ]);
});

Deno.test("compatibility of a $ref is decided by its target schema, also for recursive references", () => {
  const to = (schema: object) => ({
    definitions: { a: schema },
    ...open({ a: { $ref: "#/definitions/a" } }),
  });
  check([
    [to(TEXT), open({ a: TEXT }), ""],
    [to(TEXT), to(NUMBER), "TYPE_CHANGED #/properties/a"],
  ]);
  const list = (value: object) => open({ value, next: { $ref: "#" } });
  check([
    [list(INTEGER), list(NUMBER), ""],
    [list(NUMBER), list(INTEGER), "TYPE_NARROWED #/properties/value"],
  ]);
});

Deno.test("a narrowed type at the end of a chain of 500 $refs is reported as TYPE_NARROWED with its full path", () => {
  const chain = (last: object) => {
    const steps = Array.from(
      { length: 500 },
      (_, index) => [index, open({ a: { $ref: `#/definitions/${index + 1}` } })],
    );
    return { $ref: "#/definitions/0", definitions: { ...Object.fromEntries(steps), 500: last } };
  };
  assert.deepEqual(compare(chain(INTEGER), chain(NUMBER)), []);
  const found = compare(chain(NUMBER), chain(INTEGER));
  assert.deepEqual(found.map(({ rule }) => rule), ["TYPE_NARROWED"]);
  assert.equal(found[0]!.path, `#/${"properties/a/".repeat(500).slice(0, -1)}`);
});

Deno.test("a TYPE_CHANGED incompatibility has the property's path and a description that mentions the reader and writer schemas", () => {
  assert.deepEqual(compare(open({ a: TEXT }), open({ a: NUMBER })), [{
    rule: "TYPE_CHANGED",
    path: "#/properties/a",
    description: "At '#/properties/a' the reader schema has a different type than the writer schema",
  }]);
});

Deno.test("with unevaluatedProperties set to false, adding an optional property is compatible and removing a property is not", () => {
  const closed = (...names: string[]) => {
    const properties = Object.fromEntries(names.map((name) => [name, { type: "string" }]));
    const schema = {
      $schema: "https://json-schema.org/draft/2020-12/schema",
      type: "object",
      properties,
      unevaluatedProperties: false,
    };
    return parseJsonSchema(JSON.stringify(schema), new Map());
  };
  assert.deepEqual(closed("a", "b").incompatibilitiesWith(closed("a")), []);
  assert.deepEqual(closed("a").incompatibilitiesWith(closed("a", "b")).map(({ rule }) => rule), [
    "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL",
  ]);
});
