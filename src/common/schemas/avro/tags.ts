/** Reads and edits the tags on the records and fields of Avro schemas. */

import { isFields, parseExact } from "../../core/text/exact_json.ts";
import { editObject, type EditTags } from "../tags.ts";
import { printJson } from "./print.ts";

/** Calls `edit` for each record and field of a schema, and returns the resulting canonical text. */
export function editTags(canonical: string, edit: EditTags): string {
  const schema = parseExact(canonical);
  visit(schema, "", edit);
  return printJson(schema);
}

/** Calls `edit` for each record and field within `type`. `outer` is the namespace of the enclosing record. */
function visit(type: unknown, outer: string, edit: EditTags): void {
  if (Array.isArray(type)) { for (const one of type) visit(one, outer, edit); }
  if (!isFields(type)) return;
  if (type["type"] !== "record" && type["type"] !== "error") {
    for (const part of ["type", "items", "values"]) visit(type[part], outer, edit);
    return;
  }
  const namespace = String(type["namespace"] ?? outer);
  const path = namespace === "" ? String(type["name"]) : `${namespace}.${type["name"]}`;
  editObject(type, [{ path, type: "sr_record" }], edit);
  for (const field of type["fields"] as readonly Readonly<Record<string, unknown>>[]) {
    editObject(field, [{ path: `${path}.${field["name"]}`, type: "sr_field" }], edit);
    visit(field["type"], namespace, edit);
  }
}
