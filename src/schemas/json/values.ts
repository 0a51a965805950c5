/** The typed values of JSON, and JSON in the shape of another schema. */

import { isFields, parseExact, plainNumber, WrittenNumber } from "../../core/text/exact_json.ts";
import { Decimal, fitsNumber } from "../decimal.ts";
import { pointerSteps } from "./text.ts";

/** How many references may follow each other. */
const MAX_HOPS = 32;

/** Converts the numbers of a value from `parseExact`. */
function mapNumbers(value: unknown, convert: (number: number | WrittenNumber) => unknown): unknown {
  if (typeof value === "number" || value instanceof WrittenNumber) return convert(value);
  if (Array.isArray(value)) return value.map((one) => mapNumbers(one, convert));
  if (!isFields(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, mapNumbers(one, convert)]));
}

/** Parses JSON. An integer from 2^53 on is a bigint, and any other number that JavaScript would round is a Decimal. */
export function typedValueOf(json: string): unknown {
  return mapNumbers(parseExact(json), (number) => {
    const text = typeof number === "number" ? String(number) : number.text;
    if (/^-?\d+$/.test(text) && !Number.isSafeInteger(Number(text))) return BigInt(text);
    return typeof number === "number" || fitsNumber(text) ? plainNumber(number) : new Decimal(text);
  });
}

/** Calls `visit` with the text of each number in `json` that JavaScript may round. */
export function eachLongNumber(json: string, visit: (text: string) => void): void {
  if (!/\d(?:[eE]|[\d.]{15})/.test(json)) return;
  mapNumbers(parseExact(json), (number) => number instanceof WrittenNumber && visit(number.text));
}

/**
 * Returns `value` with the defaults of the properties that it lacks, and without the properties that the schema neither
 * lists nor allows by a keyword. A part whose schema has alternatives, or is in another document, stays as it is.
 */
export function inShapeOf(root: unknown, value: unknown, given: unknown = root): unknown {
  let schema = given;
  for (let hops = 0; isFields(schema) && String(schema["$ref"]).startsWith("#") && hops < MAX_HOPS; hops++) {
    schema = pointerSteps(String(schema["$ref"]), decodeURIComponent)
      .reduce((at, step) => (at as Record<string, unknown> | undefined)?.[step], root);
  }
  if (!isFields(schema)) return value;
  const { items = true, properties, additionalProperties = false } = schema;
  if (Array.isArray(value)) return value.map((one) => inShapeOf(root, one, items));
  if (!isFields(value) || !isFields(properties)) return value;
  const listed = Object.entries(properties).flatMap(([name, one]) => {
    if (Object.hasOwn(value, name)) return [[name, inShapeOf(root, value[name], one)]];
    return isFields(one) && "default" in one ? [[name, one["default"]]] : [];
  });
  const isOpen = additionalProperties !== false ||
    ["patternProperties", "allOf", "anyOf", "oneOf", "if"].some((keyword) => keyword in schema);
  return { ...isOpen ? value : {}, ...Object.fromEntries(listed) };
}
