/** JSON Schema behind the interface of src/schemas/schema.ts. */

import { checkNesting, isFields, parseExact } from "../../core/exact_json.ts";
import { messageOf } from "../../core/errors.ts";
import { placeOfError } from "../../core/json_syntax.ts";
import { textOf } from "../../core/utf8.ts";
import type { ByteReader } from "../../core/byte_reader.ts";
import { decodeText, type JsonOutput } from "../json_output.ts";
import { type Incompatibility, type ParseSchema, type Schema, SchemaError } from "../schema.ts";
import type { EditTags } from "../tags.ts";
import { type Check, checkerOf } from "./check.ts";
import { findIncompatibilities } from "./compare/compare.ts";
import { editTags } from "./tags.ts";
import { compactJson, sortedJson } from "./text.ts";
import { type Definitions, unify } from "./unify.ts";

export const parseJsonSchema: ParseSchema = (text, references) => {
  const documents = new Map<string, unknown>();
  for (const [name, reference] of references) {
    documents.set(name, parseJson(reference, `the schema "${name}"`));
  }
  const schema = parseJson(text, "the schema");
  const title = isFields(schema) ? schema["title"] : null;
  return new JsonSchema(text, typeof title === "string" ? title : null, unify(schema, documents));
};

/** Throws {@link SchemaError}, which says `what` is wrong. */
function parseJson(text: string, what: string): unknown {
  try {
    checkNesting(text);
    return JSON.parse(text);
  } catch (error) {
    throw new SchemaError(`${what} is not valid JSON${placeOfError(text)}: ${messageOf(error)}`);
  }
}

class JsonSchema implements Schema {
  readonly type = "JSON";
  readonly canonical: string;
  /** The title: clients name subjects after it. */
  readonly recordName: string | null;
  readonly #definitions: Definitions;
  #check: Check | null = null;

  constructor(text: string, recordName: string | null, definitions: Definitions) {
    this.canonical = compactJson(text);
    this.recordName = recordName;
    this.#definitions = definitions;
  }

  get fieldNames(): readonly string[] {
    const [root] = this.#definitions;
    return typeof root === "object" ? Object.keys(root["properties"] ?? {}) : [];
  }

  get normalized(): string {
    return sortedJson(parseExact(this.canonical));
  }

  withTags(edit: EditTags): string {
    return editTags(this.canonical, edit);
  }

  incompatibilitiesWith(writer: Schema): readonly Incompatibility[] {
    if (!(writer instanceof JsonSchema)) {
      throw new SchemaError("only schemas of the same type can be compared");
    }
    return findIncompatibilities(writer.#definitions, this.#definitions);
  }

  decode(data: Uint8Array): string {
    return decodeText(this, data);
  }

  writeJson(data: ByteReader, output: JsonOutput): void {
    const text = textOf(data.readView(data.remaining)) ?? output.path.fail("the data is not UTF-8");
    const problem = this.#problemOf(text);
    if (problem !== null) output.remark(problem);
    output.json(compactJson(text));
  }

  encode(json: string): Uint8Array {
    const problem = this.#problemOf(json);
    if (problem !== null) throw new SchemaError(problem);
    return new TextEncoder().encode(compactJson(json));
  }

  /** Null for data that match the schema. Throws {@link SchemaError} when they are not JSON. */
  #problemOf(json: string): string | null {
    return (this.#check ??= checkerOf(this.#definitions))(parseJson(json, "the data"));
  }
}
