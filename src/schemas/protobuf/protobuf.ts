/** Schemas of Protobuf: the text of a .proto file, or the base64 of a FileDescriptorProto. */

import { type Registry, toBinary } from "@bufbuild/protobuf";
import { FileDescriptorProtoSchema } from "@bufbuild/protobuf/wkt";

import { toBase64 } from "../../core/base64.ts";
import type { ByteReader } from "../../core/byte_reader.ts";
import { decodeText, type JsonOutput } from "../json_output.ts";
import type { Incompatibility, ParseSchema, Schema } from "../schema.ts";
import type { EditTags } from "../tags.ts";
import { incompatibilities } from "./compatibility.ts";
import { decodeData, encodeData, findMessage, firstMessage, typeNameIn } from "./data.ts";
import { Decoder } from "./decode.ts";
import { type LinkedFile, linkFile, typesOf } from "./files.ts";
import { normalize, withoutExtensions } from "./normalize.ts";
import { withMeaning } from "./options.ts";
import { printFile } from "./print.ts";
import { editTags } from "./tags.ts";

export const parseProtobuf: ParseSchema = (text, references) =>
  new ProtobufSchema(linkFile(text, references));

class ProtobufSchema implements Schema {
  readonly type = "PROTOBUF";
  readonly canonical: string;
  readonly recordName: string | null;
  readonly #file: LinkedFile;
  #types: Registry | null = null;
  #decoder: Decoder | null = null;

  constructor(file: LinkedFile) {
    this.#file = file;
    this.canonical = file.canonical;
    this.recordName = file.descriptor.messages[0]?.typeName ?? null;
  }

  get fieldNames(): readonly string[] {
    return this.#file.descriptor.messages[0]?.fields.map(({ name }) => name) ?? [];
  }

  get flaw(): string | null {
    return this.#file.flaw;
  }

  get normalized(): string {
    return printFile(normalize(this.#file.descriptor.proto));
  }

  get serialized(): string {
    const file = withMeaning(this.#file.descriptor.proto, this.#allTypes());
    return toBase64(toBinary(FileDescriptorProtoSchema, file));
  }

  get withoutExtensions(): string {
    return withoutExtensions(this.canonical);
  }

  withTags(edit: EditTags): string {
    return editTags(this.canonical, edit);
  }

  recordNameIn(data: Uint8Array): string {
    return typeNameIn(this.#file.descriptor, data);
  }

  incompatibilitiesWith(writer: Schema): readonly Incompatibility[] {
    if (!(writer instanceof ProtobufSchema)) {
      throw new TypeError(`cannot compare Protobuf with ${writer.type}`);
    }
    return incompatibilities(this.#file.descriptor, writer.#file.descriptor);
  }

  decode(data: Uint8Array): string {
    return decodeText(this, data);
  }

  writeJson(data: ByteReader, output: JsonOutput): void {
    decodeData(this.#file.descriptor, this.#decoder ??= new Decoder(this.#allTypes()), data, output);
  }

  encode(json: string): Uint8Array {
    return encodeData(firstMessage(this.#file.descriptor), this.#allTypes(), json);
  }

  encoderOf(message: string): (json: string) => Uint8Array {
    const found = findMessage(this.#file.descriptor, message);
    return (json) => encodeData(found, this.#allTypes(), json);
  }

  /** The types that a `google.protobuf.Any` and options may refer to. */
  #allTypes(): Registry {
    return this.#types ??= typesOf(this.#file.descriptor);
  }
}
