/** Converts the numbers in default values to their declared types. For a double, 0 and 0.0 are the same default. */

import { isFields, plainNumber, WrittenNumber } from "../../core/text/exact_json.ts";
import { shortestFloat } from "../floats.ts";
import type { AvroType } from "./types.ts";

/** Converts floats and doubles to floating-point notation, because Avro's Java library prints them that way. */
export function typedDefault(type: AvroType, value: unknown): unknown {
  switch (type.kind) {
    case "float":
    case "double": {
      const number = plainNumber(value);
      if (typeof number !== "number") return value;
      const stored = type.kind === "float" ? shortestFloat(Math.fround(number)) : number;
      return Number.isFinite(stored) ? new WrittenNumber(stored.toExponential()) : value;
    }
    case "array":
      return Array.isArray(value) ? value.map((item) => typedDefault(type.items, item)) : value;
    case "map":
      return mapFields(value, (one) => typedDefault(type.values, one));
    case "record":
      return mapFields(value, (one, name) => {
        const field = type.fields.find((field) => field.name === name);
        return field === undefined ? one : typedDefault(field.type, one);
      });
    case "union":
      // The default of a union belongs to its first branch.
      return type.branches.length === 0 ? value : typedDefault(type.branches[0]!, value);
    default:
      return value;
  }
}

function mapFields(value: unknown, map: (one: unknown, name: string) => unknown): unknown {
  if (!isFields(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, map(one, name)]));
}
