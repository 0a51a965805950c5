/** Schemas that are a list of field names, for tests of the registry itself: a field is new, and old ones may go. */

import { TEXT_CELL } from "../../../../src/common/schemas/cell_types.ts";
import { type ParseSchema, type Schema, SchemaError } from "../../../../src/common/schemas/schema.ts";
import type { EditTags } from "../../../../src/common/schemas/tags.ts";

class PlainSchema implements Schema {
  readonly maxCheapBytes = -1;
  readonly readTyped = (data: Uint8Array) => data;
  readonly converterFrom = () => this.readTyped;
  readonly cellTypes = () => ({ whole: TEXT_CELL, fields: [] });
  readonly type = "AVRO";
  readonly model = null;
  readonly recordName = null;
  readonly canonical: string;
  readonly normalized: string;
  readonly fields: readonly string[];
  get fieldNames() {
    return this.fields;
  }

  constructor(fields: readonly string[]) {
    this.fields = fields;
    this.canonical = fields.join(",");
    this.normalized = fields.toSorted().join(",");
  }

  /** A field that ends with a question mark may be missing. */
  incompatibilitiesWith(writer: Schema) {
    const written = (writer as PlainSchema).fields;
    const missing = this.fields.filter((one) => !one.endsWith("?") && !written.includes(one));
    return missing.map((path) => ({ rule: "MISSING", path, description: `The field '${path}' is missing` }));
  }

  /** Each field may have tags behind it: `a#PII#GDPR`. */
  withTags(edit: EditTags): string {
    return this.fields.map((field) => {
      const [path, ...tags] = field.split("#") as [string, ...string[]];
      return [path, ...edit({ names: [{ path, type: "sr_field" }], tags })].join("#");
    }).join(",");
  }

  decode(): string {
    throw new SchemaError("there is no data");
  }

  writeJson(): void {
    throw new SchemaError("there is no data");
  }

  jsonEncoderOf() {
    return this.encode;
  }

  encode(): Uint8Array {
    throw new SchemaError("there is no data");
  }
}

/** `@NAME` stands for the fields of a schema that is referred to. */
export const parsePlain: ParseSchema = (text, references) => {
  if (text.includes("!")) throw new SchemaError("there is a ! in it");
  const fields = text.split(",").map((one) => one.trim()).filter((one) => one !== "");
  for (const field of fields) {
    if (field.startsWith("@") && !references.has(field.slice(1))) {
      throw new SchemaError(`${field} is not known`);
    }
  }
  return new PlainSchema(fields);
};
