/** Implements `Schema` for Protobuf. The input is the text of a .proto file, or a base64 FileDescriptorProto. */

import { type DescFile, type Registry, toBinary } from "@bufbuild/protobuf";
import { FileDescriptorProtoSchema } from "@bufbuild/protobuf/wkt";

import { toBase64 } from "../../core/bytes/base64.ts";
import { ByteReader } from "../../core/bytes/byte_reader.ts";
import { type Schema, totalLength } from "../schema.ts";
import { cellTypesOf } from "./cell_types.ts";
import { incompatibilities } from "./compatibility.ts";
import { maxCheapBytes } from "./cost.ts";
import {
  convertData,
  encodeData,
  encodeTyped,
  findMessage,
  jsonSurpriseOf,
  messageNamed,
  readType,
  readTyped,
} from "./data.ts";
import { decodeMessage } from "./decode.ts";
import { linkFile, typesOf } from "./files.ts";
import { normalize, withoutExtensions } from "./text/normalize.ts";
import { withMeaning } from "./text/options.ts";
import { printFile } from "./text/print.ts";
import { editTags } from "./tags.ts";

/** The longest text that is cheap to parse. */
const MAX_CHEAP_LENGTH = 8_192;

export function parseProtobuf(text: string, references: ReadonlyMap<string, string>): Schema<DescFile> {
  const { canonical, descriptor: file, flaw } = linkFile(text, references);
  let types: Registry | undefined;
  const allTypes = () => types ??= typesOf(file);
  return {
    type: "PROTOBUF",
    model: file,
    canonical,
    flaw,
    recordName: file.messages[0]?.typeName ?? null,
    hasSeveralMessages: file.messages.length > 1,
    fieldNames: file.messages[0]?.fields.map(({ name }) => name) ?? [],
    cellTypes: (message) => cellTypesOf(findMessage(file, message)),
    get normalized() {
      return printFile(normalize(file.proto));
    },
    get serialized() {
      return toBase64(toBinary(FileDescriptorProtoSchema, withMeaning(file.proto, allTypes())));
    },
    get withoutExtensions() {
      return withoutExtensions(canonical);
    },
    withTags: (edit) => editTags(canonical, edit),
    recordNameIn: (data) => readType(file, new ByteReader(data)).typeName,
    fullNameOf: (message) => messageNamed(file, message)?.typeName ?? null,
    incompatibilitiesWith: (writer) => incompatibilities(file, writer.model),
    writeJson: (data, output) => decodeMessage(readType(file, data), allTypes(), data, output),
    encode: (json, onRounding) => encodeData(findMessage(file), allTypes(), json, onRounding),
    encoderOf(message) {
      const type = findMessage(file, message);
      return (json, onRounding) => encodeData(type, allTypes(), json, onRounding);
    },
    readTyped: (data) => readTyped(file, data),
    typedEncoderOf(message) {
      const type = findMessage(file, message);
      return (value, onRounding) => encodeTyped(type, value, onRounding);
    },
    converterFrom: (writer) => (data) => convertData(file, writer.model, data),
    get maxCheapBytes() {
      return totalLength(text, references) > MAX_CHEAP_LENGTH ? -1 : maxCheapBytes(file);
    },
    get jsonSurprise() {
      return jsonSurpriseOf(file);
    },
  };
}
