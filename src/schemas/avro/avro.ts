/** Avro schemas behind the interface of src/schemas/schema.ts. */

import { messageOf } from "../../core/errors.ts";
import { parseExact } from "../../core/exact_json.ts";
import type { ByteReader } from "../../core/byte_reader.ts";
import { decodeText, type JsonOutput } from "../json_output.ts";
import { type Incompatibility, type ParseSchema, type Schema, SchemaError } from "../schema.ts";
import type { EditTags } from "../tags.ts";
import { findIncompatibilities } from "./compatibility.ts";
import { decoderOf } from "./decode.ts";
import { encode } from "./encode.ts";
import { Parser } from "./parse.ts";
import { printNormalized, printType } from "./print.ts";
import { editTags } from "./tags.ts";
import { type AvroType, isNamed } from "./types.ts";

export const parseAvro: ParseSchema = (text, references) => {
  const parser = new Parser();
  const referred = [...references.values()].map((reference) => parser.parse(reference));
  parser.flaw = null;
  const root = parser.parse(text);
  return new AvroSchema(root, referred.filter(isNamed).map((type) => type.fullName), parser.flaw);
};

class AvroSchema implements Schema {
  readonly type = "AVRO";
  readonly canonical: string;
  readonly recordName: string | null;
  readonly flaw: string | null;
  readonly #root: AvroType;
  /** Names of types that other schemas define. */
  readonly #referred: readonly string[];
  #decode: Schema["writeJson"] | null = null;

  constructor(root: AvroType, referred: readonly string[], flaw: string | null) {
    this.#root = root;
    this.#referred = referred;
    this.flaw = flaw;
    this.canonical = printType(root, referred);
    this.recordName = root.kind === "record" ? root.fullName : null;
  }

  get fieldNames(): readonly string[] {
    return this.#root.kind === "record" ? this.#root.fields.map(({ name }) => name) : [];
  }

  get normalized(): string {
    return printNormalized(this.#root, this.#referred);
  }

  get resolved(): string {
    return printType(this.#root, []);
  }

  withTags(edit: EditTags): string {
    return editTags(this.canonical, edit);
  }

  isSameInFull(other: Schema): boolean {
    return other instanceof AvroSchema &&
      printNormalized(this.#root, []) === printNormalized(other.#root, []);
  }

  incompatibilitiesWith(writer: Schema): readonly Incompatibility[] {
    if (!(writer instanceof AvroSchema)) {
      throw new SchemaError("Incompatible because of different schema type");
    }
    return findIncompatibilities(this.#root, writer.#root);
  }

  decode(data: Uint8Array): string {
    return decodeText(this, data);
  }

  writeJson(data: ByteReader, output: JsonOutput): void {
    (this.#decode ??= decoderOf(this.#root))(data, output);
  }

  encode(json: string): Uint8Array {
    let value: unknown;
    try {
      value = parseExact(json);
    } catch (error) {
      throw new SchemaError(`The value is not JSON: ${messageOf(error)}`);
    }
    return encode(this.#root, value);
  }
}
