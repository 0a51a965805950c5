/**
 * Schemas for the inputs and outputs of operations. A schema does three things:
 * - It parses and validates a value.
 * - It describes the value in the OpenAPI document (JSON Schema 2020-12).
 * - It provides the value's TypeScript type.
 *
 * Parsing a valid value allocates only the result. The path of a field is built only for an error.
 *
 * We decided against the library @hono/zod-openapi 1.6, after trying it on the route that creates topics. It would save
 * about 200 of the 600 lines here and in openapi.ts, but it has these problems:
 * - It adds 400 kB to the executable.
 * - Loading it takes 47 ms of CPU time, compared with 4 ms for this code.
 * - It rounds 64-bit integers.
 * - It rejects other spellings of a field, such as `num_partitions`.
 * - Its error messages omit the value and the allowed range.
 */

import { UsageError } from "../../common/core/errors.ts";
import * as rules from "../../common/core/input/rules.ts";
import { isFields, longOf, plainNumber, printExact } from "../../common/core/text/exact_json.ts";
import { type Long, MAX_LONG, MIN_LONG, parseLong } from "../../common/core/bytes/long.ts";

/** The subset of JSON Schema that is used here. */
export type JsonSchema = { readonly [keyword: string | symbol]: unknown };

export type Json = null | boolean | number | string | readonly Json[] | { readonly [name: string]: Json };

/** Validates input values of type `T`, and describes that type as JSON Schema. */
export interface Schema<T> {
  readonly json: JsonSchema;
  /** Validates `value` and returns it, with defaults for missing fields. Throws {@link InvalidValue}. */
  read(value: unknown): T;
  /** Parses text from a path or a query. Throws {@link InvalidValue}. */
  parse?(text: string): T;
}

/** The type of the values of a schema. */
export type Infer<S> = S extends Schema<infer T> ? T : never;

/** The error for a value that does not match its schema. `message` names the value and says what was expected. */
export class InvalidValue extends Error {
  override readonly name = "InvalidValue";
  #path: (string | number)[] = [];

  /** Prepends the field name or list index `key` to the path of this error, and returns the error. */
  inside(key: string | number): this {
    this.#path.unshift(key);
    return this;
  }

  /** The location of the error: a JSON Pointer (RFC 6901), empty for the whole value. */
  get pointer(): string {
    return this.#path.map((key) => `/${String(key).replaceAll("~", "~0").replaceAll("/", "~1")}`).join("");
  }
}

const MAX_QUOTED = 60;

/** Formats a value for an error message, and shortens it if it is long. */
export function quoted(value: unknown): string {
  if (value === undefined) return "nothing";
  const text = printExact(value) ?? String(value);
  return text.length <= MAX_QUOTED ? text : `${text.slice(0, MAX_QUOTED)}...`;
}

function fault(value: unknown, wanted: string): InvalidValue {
  return new InvalidValue(
    value === undefined ? `is missing; expected ${wanted}` : `${quoted(value)} is not ${wanted}`,
  );
}

/** Creates a schema for a scalar that follows a rule. */
function scalar<T>(
  json: JsonSchema,
  [wanted, accepts]: rules.Rule,
  { convert, parse }: {
    /** Converts a JSON value before the rule tests it. */
    readonly convert?: (value: unknown) => unknown;
    /** Converts text from a URL path or query string to a value. Omitted if the text needs no conversion. */
    readonly parse?: (text: string) => unknown;
  } = {},
): Schema<T> {
  const read = (given: unknown): T => {
    const value = convert === undefined ? given : convert(given);
    if (!accepts(value)) throw fault(given, wanted);
    return value as T;
  };
  return { json, read, parse: (text) => read(parse?.(text) ?? text) };
}

/** Creates a schema for a string. A `pattern` must be written to match the whole string. */
export function string(options: {
  readonly description?: string;
  readonly minLength?: number;
  readonly maxLength?: number;
  readonly pattern?: RegExp;
  readonly format?: string;
  readonly examples?: readonly string[];
  /** Describes the valid values in an error message, instead of the lengths and the pattern. */
  readonly expected?: string;
} = {}): Schema<string> {
  const { pattern, expected, ...rest } = options;
  const { minLength = 0, maxLength = Infinity } = rest;
  const wanted = expected ?? [
    "text",
    ...(minLength > 0 ? [`of at least ${minLength} character${minLength === 1 ? "" : "s"}`] : []),
    ...(maxLength < Infinity ? [`of at most ${maxLength} characters`] : []),
    ...(pattern === undefined ? [] : [`that matches ${pattern.source}`]),
  ].join(" ");
  const accepts = (value: unknown) =>
    typeof value === "string" && value.length >= minLength && value.length <= maxLength &&
    pattern?.test(value) !== false;
  return scalar({ type: "string", ...rest, ...(pattern && { pattern: pattern.source }) }, [wanted, accepts], {
    convert: wellFormed,
  });
}

/** Throws for a string with an unpaired surrogate. JSON and YAML can express one, but UTF-8 would store U+FFFD. */
function wellFormed<T>(value: T): T {
  if (typeof value !== "string" || value.isWellFormed()) return value;
  throw new InvalidValue("contains an unpaired surrogate");
}

/**
 * Creates a schema for text that the function `parse` converts to a value. That function throws `UsageError` for
 * invalid text.
 */
export function parsed<T>(parse: (text: string) => T, options: Parameters<typeof string>[0]): Schema<T> {
  const text = string(options);
  const read = (value: unknown) => {
    try {
      return parse(text.read(value));
    } catch (error) {
      throw error instanceof UsageError ? new InvalidValue(error.message) : error;
    }
  };
  return { json: text.json, read, parse: read };
}

/** Creates a schema for an integer. The default range is that of JavaScript's safe integers. */
export function integer(options: {
  readonly description?: string;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly examples?: readonly number[];
  /** A form also takes such a value with a unit, as in `10MiB`. */
  readonly format?: "byte-rate";
} = {}): Schema<number> {
  const { minimum = Number.MIN_SAFE_INTEGER, maximum = Number.MAX_SAFE_INTEGER } = options;
  const json = { type: "integer", ...options, minimum, maximum };
  const range = rules.integer(
    Math.max(minimum, Number.MIN_SAFE_INTEGER),
    Math.min(maximum, Number.MAX_SAFE_INTEGER),
  );
  return scalar(json, rules.described(`a whole number from ${minimum} to ${maximum}`, range), {
    convert: plainNumber,
    parse: (text) => /^-?\d{1,16}$/.test(text) ? Number(text) : undefined,
  });
}

/** Creates a schema for a 64-bit integer. */
export function long(
  options: { readonly description?: string; readonly minimum?: number } = {},
): Schema<Long> {
  const minimum = options.minimum ?? MIN_LONG;
  const json = { type: "integer", format: "int64", ...options };
  const accepts = (value: unknown) => value !== null && value as Long >= minimum;
  return scalar(json, [`a whole number from ${minimum} to ${MAX_LONG}`, accepts], {
    convert: longOf,
    parse: parseLong,
  });
}

/** Creates a schema for a finite number. */
export function number(options: { readonly description?: string } = {}): Schema<number> {
  return scalar({ type: "number", ...options }, ["a number", Number.isFinite], {
    convert: plainNumber,
    parse: (text) => /^-?\d+(\.\d+)?$/.test(text) ? Number(text) : undefined,
  });
}

export function boolean(options: { readonly description?: string } = {}): Schema<boolean> {
  return scalar({ type: "boolean", ...options }, rules.BOOLEAN, {
    parse: (text) => text === "true" || (text === "false" ? false : undefined),
  });
}

/** Creates a schema for a string that must be one of `values`. */
export function oneOf<const T extends string>(
  values: readonly T[],
  options: { readonly description?: string } = {},
): Schema<T> {
  const rule = rules.described(`one of ${values.join(", ")}`, rules.oneOf(...values));
  return scalar({ type: "string", enum: values, ...options }, rule);
}

export function anyJson(options: { readonly description?: string } = {}): Schema<Json> {
  return {
    json: { ...options },
    read: (value) => {
      if (value === undefined) throw fault(value, "a JSON value");
      return value as Json;
    },
  };
}

/** Creates a schema that accepts null as well as the values of `schema`. */
export function nullable<T>(schema: Schema<T>): Schema<T | null> {
  const { type } = schema.json;
  const json = typeof type === "string" && !("enum" in schema.json)
    ? { ...schema.json, type: [type, "null"] }
    : { anyOf: [schema.json, { type: "null" }] };
  return { json, read: (value) => value === null ? null : schema.read(value) };
}

/** Creates a schema for an array whose items match `element`. */
export function list<T>(
  element: Schema<T>,
  options: { readonly description?: string; readonly minItems?: number; readonly maxItems?: number } = {},
): Schema<readonly T[]> {
  const { minItems = 0, maxItems = Infinity } = options;
  const bounds = [
    ...(minItems > 0 ? [`at least ${minItems}`] : []),
    ...(maxItems < Infinity ? [`at most ${maxItems}`] : []),
  ].join(" and ");
  return {
    json: { type: "array", items: element.json, ...options },
    read: (value) => {
      if (!Array.isArray(value)) throw fault(value, "a list");
      if (value.length < minItems || value.length > maxItems) {
        throw new InvalidValue(`has ${value.length} elements; expected ${bounds}`);
      }
      return value.map((one, index) => readAt(index, element, one));
    },
    // In a URL query, a list is written by repeating the parameter, as in `a=1&a=2`. So each text is one element.
    ...element.parse && { parse: (text: string) => [element.parse!(text)] },
  };
}

/** Creates a schema for an object with arbitrary keys, whose values match `element`. */
export function mapOf<T>(
  element: Schema<T>,
  options: { readonly description?: string; readonly maxProperties?: number } = {},
): Schema<{ readonly [name: string]: T }> {
  const { maxProperties = Infinity } = options;
  return {
    json: { type: "object", additionalProperties: element.json, ...options },
    read: (value) => {
      const fields = objectOf(value);
      const names = Object.keys(fields);
      if (names.length > maxProperties) {
        throw new InvalidValue(`has ${names.length} fields; expected at most ${maxProperties}`);
      }
      return Object.fromEntries(names.map((name) => [name, readAt(name, element, fields[name])]));
    },
  };
}

function objectOf(value: unknown): Readonly<Record<string, unknown>> {
  if (!isFields(value)) throw fault(value, "an object");
  return value;
}

/** Reads an element of a list or a field of an object. */
function readAt<T>(key: string | number, schema: Schema<T>, value: unknown): T {
  try {
    return schema.read(value);
  } catch (error) {
    throw error instanceof InvalidValue ? error.inside(key) : error;
  }
}

/** A field that may be omitted, with or without a default value. */
export interface OptionalSchema<T> extends Schema<T> {
  readonly isOptional: true;
}

/** Makes a field optional. An omitted field is read as undefined, not as null. */
export function optional<T>(schema: Schema<T>): OptionalSchema<T | undefined> {
  return {
    ...schema,
    isOptional: true,
    read: (value) => value === undefined ? undefined : schema.read(value),
  };
}

export function withDefault<T extends Json>(schema: Schema<T>, value: T): OptionalSchema<T> {
  return {
    ...schema,
    json: { ...schema.json, default: value },
    isOptional: true,
    read: (given) => given === undefined ? value : schema.read(given),
  };
}

/** The schemas of an object's fields, by field name. */
export type Shape = { readonly [name: string]: Schema<unknown> };

type OptionalKeys<F extends Shape> = {
  [K in keyof F]: undefined extends Infer<F[K]> ? K : never;
}[keyof F];

/** The type of an object with these fields. */
export type ShapeOf<F extends Shape> =
  & { readonly [K in Exclude<keyof F, OptionalKeys<F>>]: Infer<F[K]> }
  & { readonly [K in OptionalKeys<F>]?: Infer<F[K]> | undefined };

/** Creates a schema for an object with the given fields. Unknown fields are rejected. */
export function struct<F extends Shape>(
  fields: F,
  options: {
    readonly description?: string;
    /** Alternative names that are accepted for a field. */
    readonly aliases?: Readonly<Record<string, keyof F & string>>;
    /** At least one of these fields is required. */
    readonly atLeastOne?: readonly (keyof F & string)[];
  } = {},
): Schema<ShapeOf<F>> & { readonly fields: F } {
  const { description, atLeastOne, aliases = {} } = options;
  const names = Object.keys(fields);
  const known = new Set(names);
  const required = names.filter((name) => !isOptional(fields[name]!));
  const properties = Object.fromEntries(names.map((name) => [name, fields[name]!.json]));
  // Records have many optional fields and come by the million, so only the given ones are read and assigned.
  const omitted = Object.fromEntries(
    names.map((name) => [name, required.includes(name) ? undefined : fields[name]!.read(undefined)]),
  );
  const readers = names.map((name) => ({ name, schema: fields[name]!, isRequired: required.includes(name) }));
  return {
    fields,
    json: {
      type: "object",
      ...(description === undefined ? {} : { description }),
      properties,
      ...(atLeastOne === undefined ? {} : { anyOf: atLeastOne.map((name) => ({ required: [name] })) }),
      ...(required.length === 0 ? {} : { required }),
      additionalProperties: false,
    },
    read: (value) => {
      let given = objectOf(value);
      for (const name in given) {
        if (known.has(name)) continue;
        given = respelled(given, names, aliases);
        break;
      }
      if (atLeastOne !== undefined && atLeastOne.every((name) => given[name] === undefined)) {
        throw new InvalidValue(`is missing; expected ${atLeastOne.join(" or ")}`).inside(atLeastOne[0]!);
      }
      const result = { ...omitted };
      for (const { name, schema, isRequired } of readers) {
        const field = given[name];
        if (field !== undefined || isRequired) result[name] = readAt(name, schema, field);
      }
      return result as ShapeOf<F>;
    },
  };
}

const plain = (name: string) => name.replaceAll(/[_-]/g, "").toLowerCase();

/** Finds `name` in `names`, ignoring case, underscores and hyphens. For example, `member_id` finds `memberId`. */
export function sameName(name: string, names: readonly string[]): string | undefined {
  const wanted = plain(name);
  return names.find((one) => plain(one) === wanted);
}

/**
 * Returns a copy of `given` in which aliases and other spellings are replaced by the declared field names. Throws
 * {@link InvalidValue} for an unknown field.
 */
function respelled(
  given: Readonly<Record<string, unknown>>,
  names: readonly string[],
  aliases: Readonly<Record<string, string>>,
): Readonly<Record<string, unknown>> {
  const result: Record<string, unknown> = {};
  for (const [name, value] of Object.entries(given)) {
    const known = aliases[name] ?? sameName(name, names);
    if (known === undefined) throw unknownField(name, names);
    if (Object.hasOwn(result, known)) throw new InvalidValue(`${known} is given twice`).inside(name);
    result[known] = value;
  }
  return result;
}

export function unknownField(name: string, names: readonly string[]): InvalidValue {
  return new InvalidValue(`is an unknown field; expected ${names.join(", ")}`).inside(name);
}

export function isOptional(schema: Schema<unknown>): boolean {
  return (schema as Partial<OptionalSchema<unknown>>).isOptional === true;
}

/** A union: uses the first schema that accepts the value. `wanted` describes the values of all the schemas. */
export function either<const S extends readonly Schema<unknown>[]>(
  wanted: string,
  schemas: S,
): Schema<Infer<S[number]>> {
  return {
    json: { anyOf: schemas.map((one) => one.json) },
    read: (value) => {
      for (const schema of schemas) {
        try {
          return schema.read(value) as Infer<S[number]>;
        } catch (error) {
          if (!(error instanceof InvalidValue)) throw error;
        }
      }
      throw fault(value, wanted);
    },
  };
}

/** A `$ref` object stores its target schema under this key. The key is a symbol, so it is not serialized to JSON. */
export const COMPONENT: unique symbol = Symbol("component");

/** A named schema. The OpenAPI document defines it once and refers to it with `$ref`. */
export interface Component {
  readonly name: string;
  readonly json: JsonSchema;
}

/** Gives a schema a name, so that the OpenAPI document defines it once and refers to it with `$ref`. */
export function named<S extends Schema<unknown>>(name: string, schema: S): S {
  const component: Component = { name, json: schema.json };
  return { ...schema, json: { $ref: `#/components/schemas/${name}`, [COMPONENT]: component } };
}
