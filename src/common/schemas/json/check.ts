/**
 * Validates data with the library @cfworker/json-schema, and describes the errors. That library interprets schemas
 * instead of compiling them. Ajv is not used, because it needs almost a minute to compile 3,000 properties. Ajv also
 * handles `unevaluatedItems` incorrectly.
 */

import { format as formats, type OutputUnit, type Schema, validate } from "@cfworker/json-schema";

import { messageOf } from "../../core/errors.ts";
import { SchemaError } from "../schema.ts";
import { KEYWORDS } from "./keywords.ts";
import { finderOf, unicodeSource } from "./pattern.ts";
import { pointerSteps, quoted } from "./text.ts";
import type { Definitions, Fields, Subschema } from "./unify.ts";

/** Returns a value's validation error, or null. Throws {@link SchemaError} if the value cannot be checked. */
export type Check = (value: unknown) => string | null;

/** The values of `format` that are validated. Any other format is treated as user-defined and ignored. */
const FORMATS = /^(?:date|time|date-time|email|hostname|ipv4|ipv6|uri|uuid|regex)$/;

export function checkerOf(definitions: Definitions): Check {
  const lookup = Object.fromEntries(
    definitions.map((one, index) => [`#/$defs/${index}`, prepared(one) as Schema]),
  );
  return (value) => {
    try {
      const { valid, errors } = validate(value, lookup["#/$defs/0"]!, "2020-12", lookup);
      return valid ? null : describe(errors, lookup, value);
    } catch (error) {
      throw new SchemaError(`cannot validate the data against the schema: ${messageOf(error)}`);
    }
  };
}

/** Converts a schema to the form that the validation library expects. */
function prepared(schema: Subschema): Subschema {
  if (typeof schema === "boolean") return schema;
  const { format, pattern, $ref, ...copy } = schema as Record<string, unknown>;
  for (const [name, value] of Object.entries(copy)) {
    const form = KEYWORDS[name]?.form;
    if (form === "schema") copy[name] = prepared(value as Subschema);
    else if (form === "schemas") copy[name] = (value as Subschema[]).map(prepared);
    else if (form === "schemasByName" || form === "schemasByPattern") {
      const keyOf = (key: string) => form === "schemasByName" ? key : unicodeSource(key) ?? key;
      const entries = Object.entries(value as Record<string, Subschema>);
      copy[name] = Object.fromEntries(entries.map(([key, one]) => [keyOf(key), prepared(one)]));
    }
  }
  // These `if` keywords reject nothing. They only run each pattern, so that excessive backtracking throws an error.
  const patterns = Object.keys(copy["patternProperties"] ?? {});
  const apart: Fields[] = patterns.map((one) => ({ propertyNames: { if: { format: formatOf(one) } } }));
  const isKnown = typeof format === "string" && FORMATS.test(format);
  if (typeof pattern === "string") copy["format"] = formatOf(pattern);
  if (isKnown && pattern === undefined) copy["format"] = format;
  else if (isKnown) apart.push({ format });
  // Moves `$ref` into an `allOf`. Otherwise the library would let the keywords next to `$ref` see which properties and
  // items the referenced schema has evaluated.
  if ($ref !== undefined) apart.push({ $ref });
  if ($ref !== undefined && Object.keys(schema).length === 1) return schema;
  return apart.length === 0 ? copy : { ...copy, allOf: [...apart, ...copy["allOf"] as Subschema[] ?? []] };
}

/** Registers a pattern as a format, because the library accepts custom functions only as formats. */
function formatOf(pattern: string): string {
  formats[`/${pattern}`] ??= finderOf(pattern)!;
  return `/${pattern}`;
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
  if (keyword === "format" && `${limit}`.startsWith("/")) return `match ${`${limit}`.slice(1, 200)}`;
  if (keyword === "format") return `be a ${limit}`;
  return WANTED[keyword]?.replace("%", () => quoted(limit)) ?? `fit "${keyword}": ${error}`;
}
