/** Compares schemas of strings and numbers, and lists of allowed values. */

import type { Fields } from "../unify.ts";
import { compareLimits, finding, type Findings, NOTHING } from "./finding.ts";
import type { Shape } from "./shapes.ts";

export function compareStrings(writer: Fields, reader: Fields): Findings {
  const before = writer["pattern"];
  const after = reader["pattern"];
  return [
    ...compareLimits(writer, reader, ["maxLength", "minLength"]),
    ...after === undefined || after === before
      ? NOTHING
      : finding(before === undefined ? "PATTERN_ADDED" : "PATTERN_CHANGED", "pattern"),
  ];
}

export function compareNumbers(writer: Fields, reader: Fields): Findings {
  const [before, after] = [writer, reader].map((schema) => schema["multipleOf"] as number | undefined);
  return [
    ...compareLimits(writer, reader, ["maximum", "minimum", "exclusiveMaximum", "exclusiveMinimum"]),
    ...compareMultiples(before, after),
    ...reader["type"] === "integer" && writer["type"] !== "integer" ? finding("TYPE_NARROWED") : NOTHING,
  ];
}

function compareMultiples(before: number | undefined, after: number | undefined): Findings {
  if (after === undefined) return NOTHING;
  if (before === undefined) return finding("MULTIPLE_OF_ADDED", "multipleOf");
  if (isMultiple(before, after)) return NOTHING;
  return finding(isMultiple(after, before) ? "MULTIPLE_OF_EXPANDED" : "MULTIPLE_OF_CHANGED", "multipleOf");
}

/** Whether `number` is a multiple of `of`, with a tolerance, because floats such as 0.1 are inexact. */
function isMultiple(number: number, of: number): boolean {
  const times = number / of;
  return Math.abs(times - Math.round(times)) <= 1e-9 * Math.max(1, Math.abs(times) * 1e-6);
}

type Values = Shape & { readonly kind: "enum" };

export function compareValues(writer: Values, reader: Values): Findings {
  const before = Array.from(writer.values);
  const after = Array.from(reader.values);
  if (before.every((value) => reader.values.has(value))) return NOTHING;
  const isNarrowed = after.every((value) => writer.values.has(value));
  return finding(isNarrowed ? "ENUM_ARRAY_NARROWED" : "ENUM_ARRAY_CHANGED", reader.keyword);
}
