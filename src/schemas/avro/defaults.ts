/** Default values of fields: JSON in which a value of a union is written without its branch. */

import { isFields, longOf, plainNumber, WrittenNumber } from "../../core/text/exact_json.ts";
import { Pairs } from "../pairs.ts";
import type { AvroType, RecordType } from "./types.ts";

/**
 * Caches results by record type and JSON object. Without the cache, unions of recursive records would take exponential
 * time.
 */
const known = new Pairs<boolean>();

/** Whether a JSON value has the type. Like Avro's library, it does not check enum symbols or fixed sizes. */
export function isValidDefault(type: AvroType, value: unknown): boolean {
  switch (type.kind) {
    case "null":
      return value === null;
    case "boolean":
      return typeof value === "boolean";
    case "int":
    case "long": {
      const long = value instanceof WrittenNumber && /[.eE]/.test(value.text) ? null : longOf(value);
      return long !== null && (type.kind === "long" || long === (Number(long) | 0));
    }
    case "float":
    case "double":
      return typeof plainNumber(value) === "number" || isNotFinite(value);
    case "string":
    case "bytes":
    case "enum":
    case "fixed":
      return typeof value === "string";
    case "array":
      return Array.isArray(value) && value.every((item) => isValidDefault(type.items, item));
    case "map":
      return isFields(value) && Object.values(value).every((one) => isValidDefault(type.values, one));
    case "union":
      return type.branches.some((branch) => isValidDefault(branch, value));
    case "record":
      return isFields(value) &&
        (known.get(type, value) ?? known.set(type, value, hasValidFields(type, value)));
  }
}

/** The defaults of the record's own fields are not validated here, but together with those fields. */
function hasValidFields({ fields }: RecordType, value: Readonly<Record<string, unknown>>): boolean {
  return fields.every((field) =>
    Object.hasOwn(value, field.name)
      ? isValidDefault(field.type, value[field.name])
      : field.default !== undefined
  );
}

/** Whether a value is one of the strings for non-finite numbers, which JSON cannot represent. */
export function isNotFinite(value: unknown): boolean {
  return value === "NaN" || value === "Infinity" || value === "-Infinity";
}
