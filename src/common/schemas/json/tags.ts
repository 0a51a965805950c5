/**
 * Reads and edits tags in JSON Schema. A tag's path has one segment per nesting level. For example, if the array
 * "items" holds objects, the path of their property "price" is `object.items.array.object.price`.
 */

import { isFields, parseExact, printExact } from "../../core/text/exact_json.ts";
import { compareTexts } from "../../core/collections/lists.ts";
import { editObject, type EditTags, type EntityName } from "../tags.ts";

/** Calls `edit` for each record and field of a schema, and returns the resulting canonical text. */
export function editTags(canonical: string, edit: EditTags): string {
  const schema = parseExact(canonical);
  visit(schema, "", [], edit);
  return printExact(schema);
}

/**
 * Calls `edit` for each object and property within `schema`. `path` is the path of `schema`, with a trailing dot.
 * `names` is empty unless `schema` describes a property; it then holds that property's name.
 */
function visit(schema: unknown, path: string, names: readonly EntityName[], edit: EditTags): void {
  if (!isFields(schema)) return;
  const isRecord = kindOf(schema) === "object" || isFields(schema["properties"]);
  const all = isRecord ? [...names, { path: `${path}object`, type: "sr_record" } as const] : names;
  if (all.length > 0) editObject(schema, all, edit);
  for (const [name, property] of entriesOf(schema["properties"])) {
    const field = `${path}object.${name}`;
    visit(property, `${field}.`, [{ path: field, type: "sr_field" }], edit);
  }
  for (const place of ["definitions", "$defs"]) {
    for (const [name, one] of entriesOf(schema[place])) {
      visit(one, `${path}object.${place}.${name}.`, [], edit);
    }
  }
  visit(schema["items"], `${path}array.`, [], edit);
  visit(schema["not"], `${path}not.`, [], edit);
  for (const keyword of COMBINATIONS) {
    const parts = schema[keyword];
    if (!Array.isArray(parts)) continue;
    // Sorts the subschemas by kind before numbering them, as clients do. Sorting is needed because equivalent schemas
    // may list their subschemas in different orders.
    parts.toSorted((a, b) => compareTexts(kindOf(a), kindOf(b))).forEach((part, index) =>
      visit(part, `${path}${keyword.toLowerCase()}.${index}.`, [], edit)
    );
  }
}

const COMBINATIONS = ["anyOf", "allOf", "oneOf"];

/** Returns the kind of a schema, such as "object" or "enum". Registry clients sort subschemas by this name. */
function kindOf(schema: unknown): string {
  if (!isFields(schema)) return "empty";
  if (schema["$ref"] !== undefined) return "reference";
  if (schema["const"] !== undefined) return "const";
  if (schema["enum"] !== undefined) return "enum";
  if (COMBINATIONS.some((keyword) => schema[keyword] !== undefined)) return "combined";
  if (schema["not"] !== undefined) return "not";
  const type = schema["type"];
  if (Array.isArray(type)) return "combined";
  if (type === "integer") return "number";
  return typeof type === "string" ? type : isFields(schema["properties"]) ? "object" : "empty";
}

function entriesOf(fields: unknown): [string, unknown][] {
  return isFields(fields) ? Object.entries(fields) : [];
}
