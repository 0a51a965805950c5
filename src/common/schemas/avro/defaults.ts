/** Validates the default values of fields. A default is JSON, in which a union value does not name its branch. */

import { isFields, longOf, plainNumber, WrittenNumber } from "../../core/text/exact_json.ts";
import { isNotFinite } from "../floats.ts";
import { Pairs } from "../pairs.ts";
import type { AvroType, RecordType } from "./types.ts";

/** Caches results by record type and value. Otherwise unions of recursive records would take exponential time. */
const known = new Pairs<boolean>();

/** Whether `value` is a valid default for `type`. As in Avro's Java library, symbols and sizes are not checked. */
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

/** Whether each field of a record either has a valid value in `value` or has a default. */
function hasValidFields({ fields }: RecordType, value: Readonly<Record<string, unknown>>): boolean {
  return fields.every((field) =>
    Object.hasOwn(value, field.name)
      ? isValidDefault(field.type, value[field.name])
      : field.default !== undefined
  );
}
