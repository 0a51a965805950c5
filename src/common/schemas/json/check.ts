/**
 * Validates data with a compiled schema, and describes the errors with the library @cfworker/json-schema, which
 * interprets schemas. Ajv is not used, because it generates code from a schema, and needs almost a minute for 3,000
 * properties. Ajv also handles `unevaluatedItems` incorrectly.
 */

import { type OutputUnit, type Schema, Validator } from "@cfworker/json-schema";

import { messageOf } from "../../core/errors.ts";
import { SchemaError } from "../schema.ts";
import { compileSchema } from "./compile.ts";
import { KEYWORDS } from "./keywords.ts";
import { finderOf } from "./pattern.ts";
import { pointerSteps, quoted } from "./text.ts";
import type { Definitions, Fields, Subschema } from "./unify.ts";

/**
 * Returns a value's validation error, or null. Throws {@link SchemaError} if the value cannot be checked. The message
 * quotes `shown`, which may differ from the checked schemas and value only in its numbers.
 */
export type Check = (
  value: unknown,
  shown?: { readonly definitions: Definitions; readonly data: unknown },
) => string | null;

/** The values of `format` that are validated. Any other format is treated as user-defined and ignored. */
const FORMATS = /^(?:date|time|date-time|email|hostname|ipv4|ipv6|uri|uuid|regex)$/;

/** The rules of RFC 1123. The library also applies those of international names, which refuse `r3---sn.example.com`. */
function isHostName(name: string): boolean {
  return name.length <= 253 && name.split(".").every((label) => /^(?!-)[a-z\d-]{1,63}(?<!-)$/i.test(label));
}

export function checkerOf(definitions: Definitions): Check {
  const schemas = definitions.map((one) => mapSubschemas(one, withKnownFormat));
  const patterns = new Map<string, { test(text: string): boolean }>();
  const options = {
    formats: { hostname: isHostName },
    regExp: (pattern: string) => patterns.getOrInsertComputed(pattern, () => ({ test: finderOf(pattern)! })),
  };
  let validator: Validator | undefined;
  const interpret = (value: unknown, schema: Subschema) =>
    (validator ??= new Validator({ $defs: Object.fromEntries(schemas.entries()) } as Schema, options))
      .validateAt(value, schema as Schema);
  const isValid = compileSchema(schemas, {
    ofSubschema: (schema) => (value) => interpret(value, schema).valid,
    ofKeyword(schema) {
      const own = new Validator(schema as Schema, options);
      return (value) => own.is(value);
    },
  });
  return (value, shown = { definitions, data: value }) => {
    try {
      if (isValid(value)) return null;
      const { errors } = interpret(value, schemas[0]!);
      const lookup = Object.fromEntries(shown.definitions.map((one, index) => [`#/$defs/${index}`, one]));
      return describe(errors, lookup, shown.data);
    } catch (error) {
      throw new SchemaError(`cannot validate the data against the schema: ${messageOf(error)}`);
    }
  };
}

/** Removes the other formats, which the library would validate too. */
function withKnownFormat({ format, ...schema }: Fields): Fields {
  return typeof format === "string" && FORMATS.test(format) ? { ...schema, format } : schema;
}

/** Returns a copy in which `change` has replaced the schema and each schema within it. */
export function mapSubschemas(schema: Subschema, change: (schema: Fields) => Fields): Subschema {
  if (typeof schema === "boolean") return schema;
  const copy = { ...change(schema) };
  const map = (one: Subschema) => mapSubschemas(one, change);
  for (const [name, value] of Object.entries(copy)) {
    const form = KEYWORDS[name]?.form;
    if (form === "schema") copy[name] = map(value as Subschema);
    else if (form === "schemas") copy[name] = (value as Subschema[]).map(map);
    else if (form === "schemasByName" || form === "schemasByPattern") {
      const entries = Object.entries(value as Record<string, Subschema>);
      copy[name] = Object.fromEntries(entries.map(([key, one]) => [key, map(one)]));
    }
  }
  return copy;
}

/**
 * Builds one message from the library's most deeply nested error. In an `anyOf` or `oneOf`, the deepest error comes
 * from the best-matching alternative, which the user probably intended.
 */
function describe(errors: readonly OutputUnit[], lookup: Fields, data: unknown): string {
  // Keeps only the root causes. In the library's list, each error is followed by the errors that caused it.
  const causes = errors.filter(({ keywordLocation }, at) => {
    const next = errors[at + 1];
    return next === undefined ||
      !(next.keyword === "false" || `${next.keywordLocation}/`.startsWith(`${keywordLocation}/`));
  });
  const depthOf = (error: OutputUnit) => error.instanceLocation.split("/").length;
  const deepest = causes.reduce((one, other) => depthOf(other) > depthOf(one) ? other : one);
  const isAlternative = ({ instanceLocation, keywordLocation }: OutputUnit) =>
    instanceLocation === deepest.instanceLocation && /\/(?:any|one)Of\/\d+\/[^/]+$/.test(keywordLocation);
  const alternatives = isAlternative(deepest) ? causes.filter(isAlternative) : [deepest];
  const wanted = [...new Set(alternatives.map((one) => wantedBy(one, lookup)))].join(", or ");
  const path = decodeURIComponent(deepest.instanceLocation.slice(1));
  const steps = pointerSteps(deepest.instanceLocation, decodeURIComponent);
  const value = steps.reduce((at, step) => (at as Fields)[step], data);
  return `${path === "" ? "the value" : `"${path}"`} is ${quoted(value)}, but must ${wanted}`;
}

/** Completes the error message "the value must ..." for each keyword. `%` stands for the keyword's value. */
const WANTED: Readonly<Record<string, string>> = {
  const: "be %",
  minimum: "be at least %",
  maximum: "be at most %",
  exclusiveMinimum: "be more than %",
  exclusiveMaximum: "be less than %",
  multipleOf: "be a multiple of %",
  minLength: "have at least % characters",
  maxLength: "have at most % characters",
  minItems: "have at least % items",
  maxItems: "have at most % items",
  minProperties: "have at least % fields",
  maxProperties: "have at most % fields",
  uniqueItems: "have no duplicate items",
  false: "be absent",
  not: 'not match the schema in "not"',
};

function wantedBy({ keyword, keywordLocation, error }: OutputUnit, lookup: Fields): string {
  const limit = pointerSteps(keywordLocation, decodeURIComponent).reduce((at, step) => {
    const next = (at as Fields | undefined)?.[step];
    return step === "$ref" && typeof next === "string" ? lookup[next] : next;
  }, lookup["#/$defs/0"]);
  if (keyword === "type") return `be of type ${(limit as string[]).join(" or ")}`;
  if (keyword === "required") return `have the field ${error.slice(error.indexOf('"'), -1)}`;
  if (keyword === "enum") return `be one of ${(limit as unknown[]).slice(0, 20).map(quoted).join(", ")}`;
  if (keyword === "pattern") return `match ${`${limit}`.slice(0, 199)}`;
  if (keyword === "format") return `be a ${limit}`;
  return WANTED[keyword]?.replace("%", () => quoted(limit)) ?? `fit "${keyword}": ${error}`;
}
