/** Rewrites data of one schema as data of another one (specification 1.12, "Schema Resolution"). */

import { ByteWriter, concatenate } from "../../../core/bytes/byte_writer.ts";
import { roundingOf } from "../../floats.ts";
import { Pairs } from "../../pairs.ts";
import { hasName, isPromoted } from "../compatibility.ts";
import {
  type AvroType,
  type EnumType,
  type Field,
  isNamed,
  nameOf,
  type PrimitiveType,
  type RecordType,
} from "../types.ts";
import { encodeValue } from "./encode.ts";
import { describe } from "./scalars.ts";
import { choose, readFloat, readInteger, type TypedReader } from "./typed.ts";

const STRING: PrimitiveType = { kind: "string", attributes: new Map() };

/** Returns the data of `writer` in `source` as data of `reader`. Throws if the reader cannot hold this value. */
export function resolve(reader: AvroType, writer: AvroType, source: TypedReader): Uint8Array {
  return source.whole(() => convert(reader, writer, source));
}

function varlong(value: number): Uint8Array {
  const writer = new ByteWriter(10);
  writer.writeVarlong(value);
  return writer.written;
}

/** The unit of a number, or the meaning of bytes; null for a type without a logical type. */
function meaningOf(type: AvroType): string | null {
  const logical = type.kind === "union" ? undefined : type.attributes.get("logicalType");
  if (type.kind === "union" || logical === undefined) return null;
  return logical === "decimal" ? `decimal ${type.attributes.get("scale") ?? 0}` : String(logical);
}

/** Whether the types match, apart from their parts. The same number in another unit or scale would be another value. */
function matches(reader: AvroType, writer: AvroType): boolean {
  const wanted = meaningOf(reader);
  const given = meaningOf(writer);
  if (wanted !== null && given !== null && wanted !== given) return false;
  // Avro promotes text to bytes and back, but the bytes of a decimal are a number, not its digits.
  if (reader.kind !== writer.kind && (wanted ?? given)?.startsWith("decimal")) return false;
  if (reader.kind !== writer.kind) return isPromoted(reader, writer);
  if (reader.kind === "fixed" && writer.kind === "fixed" && reader.size !== writer.size) return false;
  return !isNamed(reader) || !isNamed(writer) || hasName(reader, writer);
}

function convert(reader: AvroType, writer: AvroType, source: TypedReader): Uint8Array {
  const { data, path } = source;
  if (writer.kind === "union") return convert(reader, choose(writer.branches, "branch", data, path), source);
  const fitting = (reader.kind === "union" ? reader.branches : [reader]).filter((one) =>
    matches(one, writer)
  );
  const isSame = (one: AvroType) => one.kind === writer.kind && nameOf(one) === nameOf(writer);
  const type = fitting.find(isSame) ?? fitting[0] ??
    path.fail(`cannot read ${describe(writer)} as ${describe(reader)}`);
  const converted = convertMatching(type, writer, source);
  return reader.kind === "union"
    ? concatenate([varlong(reader.branches.indexOf(type)), converted])
    : converted;
}

function convertMatching(reader: AvroType, writer: AvroType, source: TypedReader): Uint8Array {
  const { data, path } = source;
  if (reader.kind === "record") return convertRecord(reader, writer as RecordType, source);
  if (reader.kind === "enum") {
    const symbol = source.value(writer as EnumType) as string;
    const index = reader.symbols.indexOf(reader.symbols.includes(symbol) ? symbol : reader.default ?? "");
    return index >= 0
      ? varlong(index)
      : path.fail(`${reader.fullName} has no symbol ${symbol} and no default`);
  }
  if (reader.kind === "array" || reader.kind === "map") {
    const items: Uint8Array[] = [];
    source.eachItem(writer as typeof reader, (itemType, key) => {
      const item = convert(reader.kind === "map" ? reader.values : reader.items, itemType, source);
      items.push(key === null ? item : concatenate([encodeValue(STRING, key, "typed"), item]));
    });
    return concatenate([...items.length > 0 ? [varlong(items.length)] : [], ...items, varlong(0)]);
  }
  if (reader.kind !== writer.kind && (reader.kind === "float" || reader.kind === "double")) {
    const number = writer.kind === "float"
      ? readFloat(data)
      : readInteger(writer as PrimitiveType, data, path);
    const rounding = writer.kind === "float" ? null : roundingOf(number, reader.kind);
    return rounding === null ? encodeValue(reader, number, "typed") : path.fail(rounding.text);
  }
  // The other types that match have the same encoding.
  const from = data.position;
  source.value(writer);
  return data.bytes.subarray(from, data.position);
}

/** For each field of a writer, the reader's field that takes its value. */
const targets = new Pairs<readonly (Field | undefined)[]>();

function convertRecord(reader: RecordType, writer: RecordType, source: TypedReader): Uint8Array {
  const targetOf = ({ name }: Field) =>
    reader.fields.find((one) => one.name === name) ??
      reader.fields.find((one) =>
        one.aliases.includes(name) && !writer.fields.some(({ name }) => name === one.name)
      );
  const fields = targets.get(reader, writer) ?? targets.set(reader, writer, writer.fields.map(targetOf));
  const found = new Map<Field, Uint8Array>();
  writer.fields.forEach(({ name, type }, index) => {
    const target = fields[index];
    source.enter(name);
    if (target) found.set(target, convert(target.type, type, source));
    else source.value(type);
    source.path.leave();
  });
  return concatenate(reader.fields.map((field) =>
    found.get(field) ??
      (field.default === undefined
        ? source.path.fail(`the field ${field.name} is missing and has no default`)
        : encodeValue(field.type, field.default, "default"))
  ));
}
