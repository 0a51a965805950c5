/** Implements `Schema` for Protobuf. The input is the text of a .proto file, or a base64 FileDescriptorProto. */

import {
  type DescField,
  type DescFile,
  type DescMessage,
  type Registry,
  ScalarType,
  toBinary,
} from "@bufbuild/protobuf";
import { nestedTypes } from "@bufbuild/protobuf/reflect";
import {
  type DescriptorProto,
  type FieldDescriptorProto,
  FileDescriptorProtoSchema,
} from "@bufbuild/protobuf/wkt";
import { ByteReader } from "../../core/bytes/byte_reader.ts";
import { reachable } from "../../core/collections/reachable.ts";
import { type CellType, type CellTypes, TEXT_CELL } from "../cell_types.ts";
import { bytesFrom } from "../encoding.ts";
import { fromJsonText } from "../json/input.ts";
import { CHEAP_COST, MAX_ESTIMATED_LENGTH, type Schema, totalLength } from "../schema.ts";
import type { EditTags, EntityName } from "../tags.ts";
import { prefixedEncoderOf } from "../wire_format.ts";
import { incompatibilities } from "./compatibility.ts";
import {
  convertData,
  findMessage,
  indexesOf,
  jsonSurpriseOf,
  messageNamed,
  partsOf,
  readType,
  readTyped,
  typedEncoderOf,
  writeJson,
} from "./data.ts";
import { Encoders } from "./encode.ts";
import { linkFile, typesOf } from "./files.ts";
import { Printers } from "./json.ts";
import { inScope } from "./names.ts";
import { normalize, printFile, withoutExtensions } from "./text/print.ts";
import { indent, parseFile, setOptions, type WrittenOption } from "./text/parser.ts";
import { withMeaning } from "./text/options.ts";
import { escapeString, unescapeString } from "./text/tokens.ts";

export function parseProtobuf(text: string, references: ReadonlyMap<string, string>): Schema<DescFile> {
  const { canonical, descriptor: file, flaw } = linkFile(text, references);
  let types: Registry | undefined;
  const allTypes = () => types ??= typesOf(file);
  let printers: Printers | undefined;
  let encoders: Encoders | undefined;
  const encoderOf = (message?: string): Schema["encode"] => {
    const write = prefixedEncoderOf(schema, { message });
    return (json, onRounding) => bytesFrom(write, json, { onRounding });
  };
  let encodeFirst: Schema["encode"] | undefined;
  const schema: Schema<DescFile> = {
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
      return toBinary(FileDescriptorProtoSchema, withMeaning(file.proto, allTypes())).toBase64();
    },
    get withoutExtensions() {
      return withoutExtensions(canonical);
    },
    withTags: (edit) => editTags(canonical, edit),
    recordNameIn: (data) => readType(file, new ByteReader(data)).typeName,
    indexesOf: (message) => indexesOf(findMessage(file, message)),
    fullNameOf: (message) => messageNamed(file, message)?.typeName ?? null,
    incompatibilitiesWith: (writer) => incompatibilities(file, writer.model),
    writeJson: (data, output) => writeJson(file, printers ??= new Printers(allTypes()), data, output),
    encode: (json, onRounding) => (encodeFirst ??= encoderOf())(json, onRounding),
    encoderOf,
    jsonEncoderOf: (message) =>
      fromJsonText((encoders ??= new Encoders(allTypes())).of(findMessage(file, message))),
    readTyped: (data) => readTyped(file, data),
    typedEncoderOf: (message) => typedEncoderOf(findMessage(file, message)),
    converterFrom: (writer) => (data) => convertData(file, writer.model, data),
    get maxCheapBytes() {
      return totalLength(text, references) > MAX_ESTIMATED_LENGTH ? -1 : maxCheapBytes(file);
    },
    get jsonSurprise() {
      return jsonSurpriseOf(file);
    },
  };
  return schema;
}

const JSON_CELL: CellType = { isText: false, empty: "missing" };

function cellTypesOf({ fields }: DescMessage): CellTypes {
  return {
    whole: JSON_CELL,
    fields: fields.flatMap((field) =>
      [field.name, field.jsonName].map((name) => [name, cellTypeOf(field)] as const)
    ),
  };
}

function cellTypeOf(field: DescField): CellType {
  if (field.fieldKind === "list" || field.fieldKind === "map") return JSON_CELL;
  const isWrapper = field.message?.file.proto.name === "google/protobuf/wrappers.proto";
  const { scalar } = isWrapper ? field.message!.fields[0]! : field;
  if (scalar !== ScalarType.STRING && scalar !== ScalarType.BYTES) return JSON_CELL;
  // Only one field of a oneof can be set.
  return field.oneof === undefined ? TEXT_CELL : { isText: true, empty: "missing" };
}

// Estimates the worst-case cost of decoding or encoding Protobuf data, from the schema alone. Data that cost at most `CHEAP_COST`
// (a millisecond or two) are "cheap": they need no sandboxed helper process. One unit of cost is about the work of
// writing one byte of JSON.

/** The cost of a field besides its name, and of a message that the library converts, such as a time. */
const FIELD_COST = 8;
const LIBRARY_COST = 200;

/** Returns the size up to which all data of `file` are cheap to decode; negative if there is none. */
function maxCheapBytes(file: DescFile): number {
  const types = [...reachable([...nestedTypes(file)].filter((type) => type.kind === "message"), partsOf)];
  const nesting = new Map<DescMessage, boolean>();
  const canNest = (type: DescMessage): boolean => {
    if (nesting.has(type)) return nesting.get(type)!;
    // A recursive type finds this entry.
    nesting.set(type, true);
    if (type.typeName === "google.protobuf.Any" || type.proto.extensionRange.length > 0) return true;
    for (const part of partsOf(type)) if (canNest(part)) return true;
    nesting.set(type, false);
    return false;
  };
  if (types.some(canNest)) return -1;
  const costOf = ({ fields, typeName }: DescMessage) =>
    typeName.startsWith("google.protobuf.")
      ? LIBRARY_COST
      : fields.reduce((sum, one) =>
        sum + one.jsonName.length + FIELD_COST + Math.max(
          0,
          ...one.enum?.values.map(({ name }) => name.length) ?? [],
        ), FIELD_COST);
  // Each byte can begin a message, which shows all its fields. Each enclosing group reads that byte again.
  return Math.floor(CHEAP_COST / (Math.max(1, ...types.map(costOf)) + types.length)) - 1;
}

// Reads and edits tags in Protobuf schemas. Tags are stored in the options that `confluent/meta.proto` declares.

/** Calls `edit` for each message and field, with paths that omit the package. Returns the new canonical text. */
function editTags(canonical: string, edit: EditTags): string {
  const file = parseFile(canonical);
  for (const message of file.messageType) visit(message, "", edit);
  return printFile(file);
}

function visit(message: DescriptorProto, scope: string, edit: EditTags): void {
  if (message.options?.mapEntry) return;
  const path = inScope(scope, message.name);
  editElement(message, { path, type: "sr_record" }, edit);
  for (const field of message.field) {
    editElement(field, { path: `${path}.${field.name}`, type: "sr_field" }, edit);
  }
  for (const nested of message.nestedType) visit(nested, path, edit);
}

function editElement(
  element: DescriptorProto | FieldDescriptorProto,
  name: EntityName,
  edit: EditTags,
): void {
  const options: readonly WrittenOption[] = element.options?.uninterpretedOption ?? [];
  const meta = name.type === "sr_record" ? "message_meta" : "field_meta";
  const found = options.find(({ name: [part, ...others] }) =>
    others.length === 0 && part?.isExtension && part.namePart.replace(/^\./, "") === `confluent.${meta}`
  );
  const fields = fieldsIn(found?.identifierValue ?? "{\n}");
  const former = fields.filter(isTags).flatMap(textsIn);
  const tags = edit({ names: [name], tags: former });
  if (tags.join("\n") === former.join("\n")) return;
  const texts = tags.map((tag) => `"${escapeString(tag)}"`);
  const wanted = [
    ...fields.filter((field) => !isTags(field)),
    ...(texts.length === 0 ? [] : [`tags: [\n${indent(texts.join(",\n"))}]`]),
  ];
  const others = options.filter((option) => option !== found);
  if (wanted.length === 0) return setOptions(element, others);
  const option = {
    name: found?.name ?? [{ namePart: `confluent.${meta}`, isExtension: true }],
    identifierValue: `{\n${indent(wanted.join(",\n"))}}`,
  };
  setOptions(element, found ? options.with(options.indexOf(found), option) : [...options, option]);
}

/** Splits a message-valued option into its top-level fields. Nested fields are recognized by their indentation. */
function fieldsIn(message: string): string[] {
  const lines = message.slice(2, -1).replace(/\n$/, "").replace(/^ {2}/gm, "");
  return lines === "" ? [] : lines.split(/,\n(?=[^\s\]}])/);
}

const isTags = (field: string) => field.startsWith("tags:");

function textsIn(field: string): string[] {
  return [...field.matchAll(/"((?:[^"\\]|\\.)*)"/g)].map(([, text]) => unescapeString(text!));
}
