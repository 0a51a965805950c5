/** Prepares JSON for the Protobuf library's `fromJson`, which would round some values and accept invalid ones. */

import type { DescExtension, DescField, DescMessage, JsonValue, Registry } from "@bufbuild/protobuf";
import { ScalarType } from "@bufbuild/protobuf";

import { memoized } from "../../core/collections/maps.ts";
import { isFields, plainNumber, setField, WrittenNumber } from "../../core/text/exact_json.ts";
import { roundingOf } from "../floats.ts";
import { quoted } from "../json/text.ts";
import { type OnRounding, SchemaError } from "../schema.ts";

type Field = DescField | DescExtension;

interface Context {
  readonly types: Registry;
  readonly onRounding: OnRounding | undefined;
  /** The names of the enclosing fields, as a prefix for messages. */
  readonly path?: string;
}

const GOOGLE = "google.protobuf.";
/** The well-known types that hold arbitrary JSON. They store all numbers as doubles. */
const ANY_JSON = new Set(["Value", "Struct", "ListValue"].map((name) => GOOGLE + name));
const BASE64 = /^[\w+/-]*={0,2}$/;
/** Matches text with no white space and no 0x, 0o or 0b prefix. The library detects most other invalid numbers. */
const NUMBER = /^(?!0[xob])\S+$/i;
const DURATION = /^-?\d+(?:\.\d{1,9})?s$/;

/**
 * Converts a value from `parseExact`, in place, into input for the Protobuf library's `fromJson`. `type` is undefined
 * for scalars and unknown fields. Throws {@link SchemaError} only for a value that `fromJson` would silently change;
 * `fromJson` reports the other errors.
 */
export function preparedJson(value: unknown, type: DescMessage | undefined, context: Context): JsonValue {
  const typeName = type?.typeName ?? "";
  if (ANY_JSON.has(typeName)) return withDoubles(value, context);
  if (typeof value === "string") checkTime(value, typeName);
  if (!isFields(value)) {
    return withChildren(value, (one) => preparedJson(one, undefined, context), withDigits);
  }
  if (typeName === `${GOOGLE}Any`) return preparedAny(value, context);
  return withChildren(
    value,
    (one, name) => preparedField(one, type && fieldOf(type, name, context.types), context),
  );
}

function preparedField(value: unknown, field: Field | undefined, context: Context): JsonValue {
  const isWrapper = field?.message?.file.proto.name === "google/protobuf/wrappers.proto";
  const scalar = isWrapper ? field.message!.fields[0]!.scalar : field?.scalar;
  const inner = { ...context, path: `${context.path ?? ""}${field?.name}: ` };
  const prepare = (one: unknown) => {
    if (typeof one === "string" && scalar !== undefined) checkScalar(one, scalar, field!);
    // In a bytes field, a large number is not converted to a string, because its digits would pass as base64.
    if (scalar === ScalarType.BYTES) return plainNumber(one) as JsonValue;
    if (scalar === ScalarType.FLOAT) checkDigits(one, "float", inner);
    if (scalar === ScalarType.DOUBLE) checkDigits(one, "double", inner);
    return preparedJson(one, field?.message, inner);
  };
  const hasMany = field?.fieldKind === "list" || field?.fieldKind === "map";
  return hasMany ? withChildren(value, prepare, withDigits) : prepare(value);
}

/**
 * Prepares the JSON of an `Any`. The fields of its message are normally directly in that JSON object. A well-known type
 * with a special JSON form is in the field `value` instead.
 */
function preparedAny(any: Readonly<Record<string, unknown>>, context: Context): JsonValue {
  const { types } = context;
  const url = any["@type"];
  const type = typeof url === "string" ? types.getMessage(url.slice(url.lastIndexOf("/") + 1)) : undefined;
  return withChildren(any, (one, name) => {
    const field = type && fieldOf(type, name, types);
    const isWhole = name === "value" && (field === undefined || type?.typeName === `${GOOGLE}Any`);
    return isWhole ? preparedJson(one, type, context) : preparedField(one, field, context);
  });
}

const fieldsByName = memoized((type: DescMessage) =>
  new Map(type.fields.flatMap((one) => [[one.name, one], [one.jsonName, one]]))
);

function fieldOf(type: DescMessage, name: string, types: Registry): Field | undefined {
  return fieldsByName(type).get(name) ??
    (name.startsWith("[") ? types.getExtension(name.slice(1, -1)) : undefined);
}

/** Applies `convert` to each item of an array or each field of an object. Applies `convertLeaf` to any other value. */
function withChildren(
  value: unknown,
  convert: (child: unknown, name: string) => JsonValue,
  convertLeaf = (leaf: unknown) => leaf as JsonValue,
): JsonValue {
  if (Array.isArray(value)) return value.map((one) => convert(one, ""));
  if (!isFields(value)) return convertLeaf(value);
  for (const name of Object.keys(value)) setField(value, name, convert(value[name], name));
  return value as JsonValue;
}

/** Converts integers beyond the safe range to strings, so that they keep all their digits. */
function withDigits(value: unknown): JsonValue {
  const number = value instanceof WrittenNumber ? Number(value.text) : value;
  if (!Number.isInteger(number) || Number.isSafeInteger(number)) return number as JsonValue;
  // Prefers the original digits, because JavaScript rounds when printing: it prints 1152921504606846976 as
  // 1152921504606847000.
  return integerDigits(value) ?? (Math.abs(number as number) <= 2 ** 64 ? String(number) : number as number);
}

function checkDigits(value: unknown, type: "float" | "double", { onRounding, path = "" }: Context): void {
  const rounding = isFields(value) || Array.isArray(value) ? null : roundingOf(value, type);
  if (rounding?.isRefused) throw new SchemaError(path + rounding.text);
  if (rounding !== null) onRounding?.(path + rounding.text);
}

function withDoubles(value: unknown, context: Context): JsonValue {
  // The library checks the strings of other types, but would write U+FFFD here.
  const invalid = (isFields(value) ? Object.keys(value) : [value])
    .find((one) => typeof one === "string" && !one.isWellFormed());
  if (invalid !== undefined) throw new SchemaError(`${quoted(invalid)} is not valid Unicode`);
  if (!(value instanceof WrittenNumber)) return withChildren(value, (one) => withDoubles(one, context));
  const number = Number(value.text);
  const digits = integerDigits(value);
  if (digits === undefined) checkDigits(value, "double", context);
  if (Number.isFinite(number) && (digits === undefined || BigInt(digits) === BigInt(number))) return number;
  throw new SchemaError(`${quoted(value)} does not fit in ${GOOGLE}Value (a double); put it in quotes`);
}

function integerDigits(value: unknown): string | undefined {
  return value instanceof WrittenNumber ? /^(-?\d+)(?:\.0+)?$/.exec(value.text)?.[1] : undefined;
}

/** Validates bytes and numbers in quotes. The library would skip spaces in base64, and read "0x10" as 16. */
function checkScalar(text: string, scalar: ScalarType, field: Field): void {
  const [form, wanted] = scalar === ScalarType.BYTES ? [BASE64, "base64"] : [NUMBER, "a decimal number"];
  if (scalar === ScalarType.STRING || scalar === ScalarType.BOOL || form.test(text)) return;
  throw new SchemaError(`invalid value ${quoted(text)} of the ${field}; expected ${wanted}`);
}

/** Validates a Duration or Timestamp. The library would read February 30 as a day in March, and "1s500ms" as "1s". */
function checkTime(text: string, typeName: string): void {
  if (typeName === `${GOOGLE}Duration` && !DURATION.test(text)) {
    throw new SchemaError(`invalid ${typeName} ${quoted(text)}; expected seconds such as "1.5s"`);
  }
  if (typeName !== `${GOOGLE}Timestamp`) return;
  const day = text.slice(0, 10);
  const midnight = new Date(`${day}T00:00:00Z`);
  if (Number.isNaN(midnight.getTime()) || !midnight.toISOString().startsWith(day)) {
    throw new SchemaError(`invalid ${typeName} ${quoted(text)}; expected a valid RFC 3339 date`);
  }
}
