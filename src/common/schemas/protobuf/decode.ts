/**
 * Converts Protobuf's binary encoding to its JSON mapping, with the Protobuf library's low-level wire reader. The
 * library's `fromBinary` misreads a field with an unexpected wire type. Its `toJson` rejects a whole message if one
 * field has no JSON form. Both functions are also slower, so only rare types use them.
 */

import {
  type DescMessage,
  fromBinary,
  type Registry,
  ScalarType as Scalar,
  toJson,
} from "@bufbuild/protobuf";
import { BinaryReader } from "@bufbuild/protobuf/wire";
import { AnySchema, FeatureSet_FieldPresence as Presence, isWrapperDesc } from "@bufbuild/protobuf/wkt";

import { toBase64 } from "../../core/bytes/base64.ts";
import type { ByteReader } from "../../core/bytes/byte_reader.ts";
import { concatenate } from "../../core/bytes/byte_writer.ts";
import { memoized } from "../../core/collections/maps.ts";
import { messageOf } from "../../core/errors.ts";
import { decodeUtf8 } from "../../core/bytes/utf8.ts";
import { shortestFloat } from "../floats.ts";
import type { JsonOutput } from "../json_output.ts";
import {
  eachItem,
  EMPTY,
  type Field,
  findFields,
  type Layout,
  layoutOfMessage,
  type Range,
  type Ranges,
  type Scan,
} from "./wire.ts";

/** Well-known types with a JSON form of their own. */
const SPECIAL = /^google\.protobuf\.(?:Timestamp|Duration|FieldMask|Struct|Value|ListValue)$/;
const VALID = { isBreach: false };

function formOf(type: DescMessage): "any" | "library" | "extensible" | "wrapper" | "fields" {
  if (type.typeName === AnySchema.typeName) return "any";
  if (SPECIAL.test(type.typeName)) return "library";
  if (type.proto.extensionRange.length > 0) return "extensible";
  return isWrapperDesc(type) ? "wrapper" : "fields";
}

const layoutWithForm = memoized((type: DescMessage) => ({ ...layoutOfMessage(type), form: formOf(type) }));

/** The decoding state is reused between records, because creating a reader costs more than decoding a record. */
let bytes: Uint8Array = new Uint8Array(0);
let reader = new BinaryReader(bytes);
let output: JsonOutput;
let types: Registry;

const scan: Scan = {
  get reader() {
    return reader;
  },
  get path() {
    return output.path;
  },
  onUnknown(number) {
    output.remark(`field ${number} is not in the schema and is skipped`, VALID);
    output.lose("field", `field ${number} is not in the schema and is dropped`);
  },
  onBreach: (reason) => output.remark(reason),
};

/** Decodes a message and writes its JSON to `to`. `registry` has the types that a `google.protobuf.Any` may contain. */
export function decodeMessage(type: DescMessage, registry: Registry, data: ByteReader, to: JsonOutput): void {
  if (data.bytes !== bytes) reader = new BinaryReader(bytes = data.bytes);
  output = to;
  types = registry;
  writeMessage(type, [{ from: data.position, to: data.end }]);
}

/** Writes a message as JSON. If `ranges` holds several occurrences of the message, they are merged. */
function writeMessage(type: DescMessage, ranges: Ranges): void {
  const layout = layoutWithForm(type);
  const isExtended = layout.form === "extensible" && hasUnknownFields(layout, ranges);
  if (isExtended) output.lose("number", "the 64-bit integers of a message with extensions are read as text");
  if ((layout.form === "library" || isExtended) && writeByLibrary(type, ranges)) return;
  const found = findFields(layout, ranges, scan);
  if (layout.form === "any") writeAny(found[0]?.at(-1), found[1]?.at(-1));
  else if (layout.form === "wrapper") writeValue(layout.fields[0]!, found[0]);
  else writeFields(layout.fields, found);
}

function hasUnknownFields(layout: Layout, ranges: Ranges): boolean {
  let isFound = false;
  findFields(layout, ranges, { reader, path: output.path, onUnknown: () => isFound = true, onBreach() {} });
  return isFound;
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
  let index = 0;
  const writeItem = (range: Range) => {
    output.json(",");
    output.enter(index++);
    writeValue(field, [range]);
    output.path.leave();
  };
  eachItem(field, ranges, scan, writeItem);
  enclose(start, "[]");
}

/** Writes a map field as JSON. If a key occurs more than once, the last entry wins. */
function writeMap(entry: Layout, ranges: Ranges = []): void {
  const [keyField, valueField] = entry.fields as [Field, Field];
  const values = new Map<string, Ranges | undefined>();
  const start = output.position;
  for (const range of ranges) {
    const [key, value] = findFields(entry, [range], scan);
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
  else if (typeof value === "number") output.float(scalar === Scalar.FLOAT ? shortestFloat(value) : value);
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
