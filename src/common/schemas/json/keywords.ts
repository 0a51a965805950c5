/** The keywords of JSON Schema that restrict data, and the valid values of each. */

import type { Draft } from "./unify.ts";

/** The JSON types that have type-specific keywords, such as `minLength` for strings. */
export type Group = "string" | "number" | "object" | "array";

type PlainForm = "count" | "number" | "flag" | "text" | "pattern" | "names" | "list" | "anything";
export type Form = PlainForm | "schema" | "schemas" | "schemasByName" | "schemasByPattern" | "namesByName";

export interface Keyword {
  readonly form: Form;
  /** The type of data that the keyword applies to. If omitted, it applies to all types. */
  readonly group?: Group;
  /** The first draft that has this keyword. Set for keywords that older drafts ignore. */
  readonly since?: Draft;
  /** The last draft in which this keyword constrains data. */
  readonly until?: Draft;
}

export const KEYWORDS: Readonly<Record<string, Keyword>> = {
  maxLength: { form: "count", group: "string" },
  minLength: { form: "count", group: "string" },
  pattern: { form: "pattern", group: "string" },
  format: { form: "text", group: "string", until: 7 },

  maximum: { form: "number", group: "number" },
  minimum: { form: "number", group: "number" },
  exclusiveMaximum: { form: "number", group: "number" },
  exclusiveMinimum: { form: "number", group: "number" },
  multipleOf: { form: "number", group: "number" },

  maxProperties: { form: "count", group: "object" },
  minProperties: { form: "count", group: "object" },
  required: { form: "names", group: "object" },
  properties: { form: "schemasByName", group: "object" },
  patternProperties: { form: "schemasByPattern", group: "object" },
  additionalProperties: { form: "schema", group: "object" },
  unevaluatedProperties: { form: "schema", group: "object", since: 2019 },
  propertyNames: { form: "schema", group: "object" },
  dependentRequired: { form: "namesByName", group: "object", since: 2019 },
  dependentSchemas: { form: "schemasByName", group: "object", since: 2019 },

  maxItems: { form: "count", group: "array" },
  minItems: { form: "count", group: "array" },
  uniqueItems: { form: "flag", group: "array" },
  prefixItems: { form: "schemas", group: "array", since: 2020 },
  items: { form: "schema", group: "array" },
  additionalItems: { form: "schema", group: "array", until: 2019 },
  unevaluatedItems: { form: "schema", group: "array", since: 2019 },
  contains: { form: "schema", group: "array" },
  maxContains: { form: "count", group: "array", since: 2019 },
  minContains: { form: "count", group: "array", since: 2019 },

  enum: { form: "list" },
  const: { form: "anything" },
  allOf: { form: "schemas" },
  anyOf: { form: "schemas" },
  oneOf: { form: "schemas" },
  not: { form: "schema" },
  if: { form: "schema" },
  then: { form: "schema" },
  else: { form: "schema" },
  default: { form: "anything" },
};

/** The valid values of the `type` keyword, each mapped to its group of keywords (null if it has none). */
export const TYPES: Readonly<Record<string, Group | null>> = {
  string: "string",
  number: "number",
  integer: "number",
  object: "object",
  array: "array",
  boolean: null,
  null: null,
};

/** A meta-schema, which validates schemas of any draft. It checks the keywords that all drafts agree on. */
export function metaSchema(): object {
  const self = { $ref: "#" };
  const byName = { type: "object", additionalProperties: self };
  const forms: { readonly [form in Form]?: object } = {
    count: { type: "integer", minimum: 0 },
    text: { type: "string" },
    pattern: { type: "string" },
    names: { type: "array", items: { type: "string" } },
    list: { type: "array" },
    schema: { anyOf: [self, { type: "array", items: self }] },
    schemas: { type: "array", items: self },
    schemasByName: byName,
    schemasByPattern: byName,
  };
  const keywords = Object.entries(KEYWORDS).map(([name, { form }]) => [name, forms[form] ?? true]);
  const name = { enum: Object.keys(TYPES) };
  const type = { anyOf: [name, { type: "array", items: name }] };
  return {
    type: ["object", "boolean"],
    properties: { ...Object.fromEntries(keywords), type, definitions: byName, $defs: byName },
  };
}
