/**
 * Converts Protobuf's binary encoding to its JSON mapping, with the Protobuf library's low-level wire reader. The
 * library's `fromBinary` misreads a field with an unexpected wire type. Its `toJson` rejects a whole message if one
 * field has no JSON form. Both functions are also slower, so only rare types use them.
 */

import {
  type DescField,
  type DescMessage,
  fromBinary,
  type Registry,
  ScalarType as Scalar,
  toJson,
} from "@bufbuild/protobuf";
import { BinaryReader, WireType } from "@bufbuild/protobuf/wire";
import { AnySchema, FeatureSet_FieldPresence as Presence, isWrapperDesc } from "@bufbuild/protobuf/wkt";

import { toBase64 } from "../../core/bytes/base64.ts";
import type { ByteReader } from "../../core/bytes/byte_reader.ts";
import { concatenate } from "../../core/bytes/byte_writer.ts";
import { messageOf } from "../../core/errors.ts";
import { decodeUtf8 } from "../../core/bytes/utf8.ts";
import type { JsonOutput } from "../json_output.ts";

/** Well-known types with a JSON form of their own. */
const SPECIAL = /^google\.protobuf\.(?:Timestamp|Duration|FieldMask|Struct|Value|ListValue)$/;
const VALID = { isBreach: false };

/** The byte range of one occurrence of a field in the data. */
type Range = Readonly<Record<"from" | "to", number>>;
type Ranges = readonly Range[];

const EMPTY: Range = { from: 0, to: 0 };

/** The precomputed information for decoding a field, or the key or value of a map. */
interface Field extends Pick<DescField, "number" | "oneof" | "message" | "enum" | "fieldKind" | "presence"> {
  readonly jsonName: string;
  readonly isStrictText: boolean;
  /** The scalar type of the field: int32 for an enum, and undefined for a message or map. */
  readonly scalar: Scalar | undefined;
  /** The name of the `BinaryReader` method that reads a numeric or boolean value of this field. */
  readonly read: "double" | "int64" | "bool";
  readonly wireType: WireType;
  /** The JSON text that precedes the field's value: a comma, the quoted name and a colon. */
  readonly label: string;
  /** For a map field, the layout of an entry (key and value); otherwise null. */
  readonly entry: Layout | null;
}

interface Layout {
  /** The fields, sorted by field number. */
  readonly fields: readonly Field[];
  readonly indexByNumber: ReadonlyMap<number, number>;
}

function layoutOf(fields: Field[]): Layout {
  fields.sort((a, b) => a.number - b.number);
  return { fields, indexByNumber: new Map(fields.map(({ number }, index) => [number, index])) };
}

function fieldOf(declared: DescField, part: Partial<Field> = {}): Field {
  const { number, oneof, message, enum: symbols, fieldKind, scalar: own } = { ...declared, ...part };
  const scalar = fieldKind === "map" ? undefined : symbols === undefined ? own : Scalar.INT32;
  const read = Scalar[scalar ?? Scalar.BYTES].toLowerCase() as Field["read"];
  const entry = declared.fieldKind !== "map" || fieldKind !== "map" ? null : layoutOf([
    fieldOf(declared, { number: 1, fieldKind: "scalar", scalar: declared.mapKey, enum: undefined }),
    fieldOf(declared, { number: 2, fieldKind: declared.mapKind }),
  ]);
  const { presence, jsonName, utf8Validation: isStrictText } = declared;
  const label = `,${JSON.stringify(jsonName)}:`;
  const written = { jsonName, label, read, wireType: wireTypeOf(read), entry };
  return { number, oneof, message, enum: symbols, fieldKind, presence, scalar, isStrictText, ...written };
}

function wireTypeOf(scalar: string): WireType {
  if (/string|bytes/.test(scalar)) return WireType.LengthDelimited;
  if (/double|fixed64/.test(scalar)) return WireType.Bit64;
  return /float|fixed32/.test(scalar) ? WireType.Bit32 : WireType.Varint;
}

function formOf(type: DescMessage): "any" | "library" | "wrapper" | "fields" {
  if (type.typeName === AnySchema.typeName) return "any";
  if (SPECIAL.test(type.typeName) || type.proto.extensionRange.length > 0) return "library";
  return isWrapperDesc(type) ? "wrapper" : "fields";
}

const layouts = new WeakMap<DescMessage, Layout & { readonly form: ReturnType<typeof formOf> }>();

/** The decoding state is reused between records, because creating a reader costs more than decoding a record. */
let bytes: Uint8Array = new Uint8Array(0);
let reader = new BinaryReader(bytes);
let output: JsonOutput;
let types: Registry;

/** Decodes a message and writes its JSON to `to`. `registry` has the types that a `google.protobuf.Any` may contain. */
export function decodeMessage(type: DescMessage, registry: Registry, data: ByteReader, to: JsonOutput): void {
  if (data.bytes !== bytes) reader = new BinaryReader(bytes = data.bytes);
  output = to;
  types = registry;
  writeMessage(type, [{ from: data.position, to: data.end }]);
}

/** Writes a message as JSON. If `ranges` holds several occurrences of the message, they are merged. */
function writeMessage(type: DescMessage, ranges: Ranges): void {
  let layout = layouts.get(type);
  if (layout === undefined) {
    layouts.set(type, layout = { ...layoutOf(type.fields.map((one) => fieldOf(one))), form: formOf(type) });
  }
  if (layout.form === "library" && writeByLibrary(type, ranges)) return;
  const found = findFields(layout, ranges);
  if (layout.form === "any") writeAny(found[0]?.at(-1), found[1]?.at(-1));
  else if (layout.form === "wrapper") writeValue(layout.fields[0]!, found[0]);
  else writeFields(layout.fields, found);
}

/** Returns the byte ranges of each field, by field index. For a oneof, keeps only the field that came last. */
function findFields({ fields, indexByNumber }: Layout, ranges: Ranges): readonly (Ranges | undefined)[] {
  const found = new Array<Range[] | undefined>(fields.length);
  for (const { from, to } of ranges) {
    for (reader.pos = from; reader.pos < to;) {
      const tag = reader.uint32();
      const number = tag >>> 3 || output.path.fail("a field has the number 0");
      const wireType = tag & 7;
      const range = skipValue(wireType);
      if (reader.pos > to) {
        output.path.fail(`field ${number} ends ${reader.pos - to} bytes after its message`);
      }
      const index = indexByNumber.get(number);
      if (index === undefined) {
        output.remark(`field ${number} is not in the schema and is skipped`, VALID);
        continue;
      }
      const field = fields[index]!;
      const isPacked = wireType === WireType.LengthDelimited && field.fieldKind === "list";
      const isGroup = wireType === WireType.StartGroup && field.scalar === undefined;
      if (wireType !== field.wireType && !isPacked && !isGroup) {
        output.remark(`field ${number} has wire type ${wireType}; expected ${field.wireType}`);
        continue;
      }
      field.oneof?.fields.forEach((other) => {
        if (other.number !== number) found[indexByNumber.get(other.number)!] = undefined;
      });
      if (found[index]?.push(range) === undefined) found[index] = [range];
    }
  }
  return found;
}

/** Skips a value and returns its byte range, excluding the length prefix or the end tag of a group. */
function skipValue(wireType: WireType): Range {
  const from = reader.pos;
  if (wireType === WireType.LengthDelimited) {
    const length = reader.uint32();
    return { from: reader.pos, to: reader.pos += length };
  }
  while (wireType === WireType.StartGroup) {
    const [end, [number, inner]] = [reader.pos, reader.tag()];
    if (inner === WireType.EndGroup) return { from, to: end };
    reader.skip(inner, number);
  }
  if (wireType === WireType.Varint) reader.uint32();
  else if (wireType === WireType.Bit64) reader.pos += 8;
  else if (wireType === WireType.Bit32) reader.pos += 4;
  else output.path.fail(`wire type ${wireType} is invalid here`);
  return { from, to: reader.pos };
}

function writeFields(fields: readonly Field[], found: readonly (Ranges | undefined)[]): void {
  const start = output.position;
  for (let index = 0; index < fields.length; index++) {
    const field = fields[index]!;
    const { presence, jsonName } = field;
    if (found[index] === undefined && (presence !== Presence.IMPLICIT || output.purpose === "check")) {
      if (presence === Presence.LEGACY_REQUIRED) output.remark(`the required field ${jsonName} is missing`);
      continue;
    }
    output.json(field.label);
    output.enter(jsonName);
    if (field.fieldKind === "list") writeList(field, found[index]);
    else if (field.entry !== null) writeMap(field.entry, found[index]);
    else writeValue(field, found[index]);
    output.path.leave();
  }
  enclose(start, "{}");
}

/** Puts brackets around the members written since `start`. The opening bracket replaces the first comma. */
function enclose(start: number, brackets: "{}" | "[]"): void {
  if (output.position === start) return output.json(brackets);
  output.buffer[start] = brackets.charCodeAt(0);
  output.json(brackets[1]!);
}

function writeList(field: Field, ranges: Ranges = []): void {
  const start = output.position;
  const isSized = field.wireType === WireType.LengthDelimited;
  let index = 0;
  const writeItem = (range: Range) => {
    output.json(",");
    output.enter(index++);
    writeValue(field, [range]);
    output.path.leave();
  };
  for (const { from, to } of ranges) {
    if (isSized) writeItem({ from, to });
    // Numeric values are packed, so one range can contain many values.
    else for (reader.pos = from; reader.pos < to;) writeItem({ from: reader.pos, to });
    if (!isSized && reader.pos > to) output.path.fail("the last packed number is incomplete");
  }
  enclose(start, "[]");
}

/** Writes a map field as JSON. If a key occurs more than once, the last entry wins. */
function writeMap(entry: Layout, ranges: Ranges = []): void {
  const [keyField, valueField] = entry.fields as [Field, Field];
  const values = new Map<string, Ranges | undefined>();
  const start = output.position;
  for (const range of ranges) {
    const [key, value] = findFields(entry, [range]);
    writeValue(keyField, key);
    const text = output.textFrom(start);
    values.set(keyField.scalar === Scalar.STRING ? text : `"${text.replace(/"|\\ud800/g, "")}"`, value);
    output.position = start;
  }
  for (const [name, value] of values) {
    output.json(`,${name}:`);
    output.enter(name.slice(1, -1));
    writeValue(valueField, value);
    output.path.leave();
  }
  enclose(start, "{}");
}

/** Writes one value as JSON. If a scalar occurs twice, the last one wins. A missing scalar gets its zero value. */
function writeValue(
  { message, scalar, enum: symbols, read, isStrictText }: Field,
  ranges: Ranges = [],
): void {
  if (scalar === undefined) return writeMessage(message!, ranges);
  const { from, to } = ranges[ranges.length - 1] ?? EMPTY;
  if (scalar === Scalar.BYTES) return output.json(`"${toBase64(bytes.subarray(from, to))}"`);
  if (scalar === Scalar.STRING) return output.string(bytes, from, to, isStrictText);
  reader.pos = from;
  const value = from < to ? reader[read]() : read.endsWith("64") ? 0n : 0;
  if (symbols?.typeName === "google.protobuf.NullValue") output.json("null");
  else if (symbols !== undefined) {
    output.json(JSON.stringify(symbols.value[Number(value)]?.jsonName ?? value));
  } else if (scalar === Scalar.BOOL) output.json(value ? "true" : "false");
  else if (typeof value === "number") output.float(value);
  else if (output.purpose === "value") {
    output.long(Number.isSafeInteger(Number(value)) ? Number(value) : value as bigint);
  } else output.json(`"${value}"`);
}

/** Writes a `google.protobuf.Any` as JSON. Its value is written as base64 if the schema lacks the value's type. */
function writeAny(name = EMPTY, { from, to } = EMPTY): void {
  const url = decodeUtf8(bytes, name.from, name.to);
  if (url === "" && from === to) return output.json("{}");
  const type = types.getMessage(url.slice(url.lastIndexOf("/") + 1));
  output.json('{"@type":');
  output.string(bytes, name.from, name.to);
  if (type === undefined) {
    output.remark(
      `the schema does not import the type "${url.slice(0, 200)}", so its value is shown as base64`,
      VALID,
    );
    return output.json(`,"value":"${toBase64(bytes.subarray(from, to))}"}`);
  }
  const isNested = SPECIAL.test(type.typeName) || isWrapperDesc(type) || formOf(type) === "any";
  if (isNested) output.json(',"value":');
  const start = output.position;
  output.enter("value");
  writeMessage(type, [{ from, to }]);
  output.path.leave();
  // For most types, the message's fields belong in the same JSON object as "@type". So the opening brace that
  // `writeMessage` wrote is overwritten with a comma.
  if (!isNested && output.position > start + 2) return void (output.buffer[start] = 0x2c);
  if (!isNested) output.position = start;
  output.json("}");
}

/**
 * Writes a message with the Protobuf library's JSON conversion. Returns false if the JSON mapping cannot represent the
 * value, such as a time after the year 9999.
 */
function writeByLibrary(type: DescMessage, ranges: Ranges): boolean {
  const parts = ranges.map(({ from, to }) => bytes.subarray(from, to));
  const message = fromBinary(type, parts.length === 1 ? parts[0]! : concatenate(parts));
  try {
    output.json(JSON.stringify(toJson(type, message, { registry: types, alwaysEmitImplicit: true })));
    return true;
  } catch (error) {
    output.remark(`${messageOf(error)}; its fields are shown`, VALID);
    return false;
  }
}
