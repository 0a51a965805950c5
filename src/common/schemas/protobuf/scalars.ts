/** Compiles the encoders of Protobuf's scalar types and enums, for typed values. */

import type { DescEnum } from "@bufbuild/protobuf";

import type { ByteWriter } from "../../core/bytes/byte_writer.ts";
import type { Long } from "../../core/bytes/long.ts";
import { memoized } from "../../core/collections/maps.ts";
import { WrittenNumber } from "../../core/text/exact_json.ts";
import { Decimal, isDecimal } from "../decimal.ts";
import type { Sink } from "../encoding.ts";
import { typeOf } from "../typed.ts";
import type { Field } from "./wire.ts";

/** Validates and writes a value without its tag. Returns whether it is the zero value, which many fields omit. */
type WriteScalar = (value: unknown, sink: Sink) => boolean;

export function scalarEncoderOf({ enum: symbols, read }: Field): WriteScalar {
  if (symbols !== undefined) return enumEncoder(symbols);
  const type: string = read;
  switch (type) {
    case "string":
      return (value, sink) => {
        if (typeof value !== "string" || !value.isWellFormed()) return sink.path.refuse(type, value);
        sink.text(value, 1);
        return value === "";
      };
    case "bytes":
      return (value, { path, writer }) => {
        const bytes = typeOf(value) === "Uint8Array" ? value as Uint8Array : path.refuse(type, value);
        writer.writeUvarint(bytes.length);
        writer.writeRaw(bytes);
        return bytes.length === 0;
      };
    case "bool":
      return (value, { path, writer }) => {
        writer.writeBool(typeof value === "boolean" ? value : path.refuse(type, value));
        return !value;
      };
    case "float":
    case "double":
      return floatEncoder(type);
    default:
      return integerEncoder(type);
  }
}

const enumEncoder = memoized(({ values, typeName }: DescEnum): WriteScalar => {
  const numbers = new Map(values.map(({ name, number }) => [name, number]));
  const write = integerEncoder("int32");
  return (value, sink) => {
    if (typeof value === "string") {
      return write(numbers.get(value) ?? sink.path.refuse(typeName, value), sink);
    }
    return write(typeof value === "number" ? value : sink.path.refuse("int32", value), sink);
  };
});

function floatEncoder(type: "float" | "double"): WriteScalar {
  return (value, sink) => {
    const number = typeof value === "number" ? value : Number(digitsOf(value) ?? NaN);
    if (typeof value !== "number" && !Number.isFinite(number)) sink.path.refuse(type, value);
    sink.checkRounding(value, type);
    if (type === "float" && Number.isFinite(number) && !Number.isFinite(Math.fround(number))) {
      sink.path.fail(`invalid float32: ${number}`);
    }
    sink.float(number, type);
    return Object.is(number, 0);
  };
}

/** `type` is a name such as "sint32" or "fixed64". */
function integerEncoder(type: string): WriteScalar {
  const isWide = type.endsWith("64");
  const isUnsigned = /^(?:uint|fixed)/.test(type);
  const range = `${isUnsigned ? "uint" : "int"}${isWide ? 64 : 32}`;
  const end = 2 ** ((isWide ? 64 : 32) - (isUnsigned ? 0 : 1));
  const start = isUnsigned ? 0 : -end;
  const [isZigzag, isFixed] = [type.startsWith("sint"), type.includes("fixed")];
  return (value, { path, writer }) => {
    const isNumber = typeof value === "number" && (!isWide || Number.isSafeInteger(value));
    const integer = isNumber ? value : exactIntegerOf(value) ?? path.refuse(type, value);
    if (!(integer >= start && integer < end) || (isNumber && !Number.isInteger(value))) {
      path.fail(`invalid ${range}: ${isWide ? integer : Number(integer)}`);
    }
    if (isFixed) writeFixed(writer, integer, isWide);
    else if (isZigzag) writer.writeVarlong(integer);
    else writeVarint(writer, integer);
    return Object.is(integer, 0);
  };
}

function writeFixed(writer: ByteWriter, integer: Long, isWide: boolean): void {
  const at = writer.reserve(isWide ? 8 : 4);
  if (isWide) writer.view.setBigInt64(at, BigInt(integer), true);
  else writer.view.setInt32(at, Number(integer), true);
}

/** A negative number is written as its 64 bits, also in an int32. */
function writeVarint(writer: ByteWriter, integer: Long): void {
  let rest = integer;
  if (typeof rest === "bigint" || rest < 0) {
    // Two bytes later, the rest fits in a number.
    const bits = BigInt.asUintN(64, BigInt(rest));
    const low = Number(bits & 0x3fffn);
    writer.writeUint8(low & 127 | 128);
    writer.writeUint8(low >> 7 | 128);
    rest = Number(bits >> 14n);
  }
  for (; rest > 127; rest = Math.floor(rest / 128)) writer.writeUint8(rest & 127 | 128);
  writer.writeUint8(rest);
}

/** The text of a bigint, a decimal or a number of JSON; null for any other value. */
function digitsOf(value: unknown): string | null {
  if (value instanceof WrittenNumber) return value.text;
  return typeof value === "bigint" || typeOf(value) === "SluiceDecimal" ? String(value) : null;
}

/** Converts a bigint, a decimal or a number of JSON to a number if that is safe, or else to a bigint. Null for a fraction. */
function exactIntegerOf(value: unknown): number | bigint | null {
  const integer = typeof value === "bigint" ? value : parseInteger(digitsOf(value) ?? "");
  return integer !== null && Number.isSafeInteger(Number(integer)) ? Number(integer) : integer;
}

function parseInteger(text: string): bigint | null {
  if (/^-?\d{1,20}$/.test(text)) return BigInt(text);
  if (!isDecimal(text)) return null;
  const { unscaled, scale } = new Decimal(text);
  const unit = unscaled === 0n ? 1n : 10n ** BigInt(scale);
  return unscaled % unit === 0n ? unscaled / unit : null;
}
