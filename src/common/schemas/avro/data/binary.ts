/** Reads the parts of Avro's binary encoding that all decoders share (specification 1.12, "Binary Encoding"). */

import type { ByteReader } from "../../../core/bytes/byte_reader.ts";
import type { Long } from "../../../core/bytes/long.ts";
import type { Path } from "../../path.ts";
import type { FixedType, PrimitiveType } from "../types.ts";

const scratch = new DataView(new ArrayBuffer(8));

export function readBoolean(reader: ByteReader, path: Path): boolean {
  const byte = reader.readUint8();
  return byte < 2 ? byte === 1 : path.fail(`invalid boolean ${byte}; expected 0 or 1`);
}

export function readInteger({ kind }: PrimitiveType, reader: ByteReader, path: Path): Long {
  const value = reader.readVarlong();
  if (kind === "int" && value !== (Number(value) | 0)) path.fail(`${value} is out of range for an int`);
  return value;
}

export function readFloat(reader: ByteReader): number {
  scratch.setInt32(0, reader.readInt32());
  return scratch.getFloat32(0, true);
}

export function readDouble(reader: ByteReader): number {
  scratch.setInt32(0, reader.readInt32());
  scratch.setInt32(4, reader.readInt32());
  return scratch.getFloat64(0, true);
}

export function readLength(reader: ByteReader, path: Path): number {
  const length = reader.readVarlong();
  return length >= 0 ? Number(length) : path.fail(`invalid length ${length}`);
}

/** Returns a view of the content of a `bytes`, `string` or `fixed`. */
export function readContent(type: PrimitiveType | FixedType, reader: ByteReader, path: Path): Uint8Array {
  return reader.readView(type.kind === "fixed" ? type.size : readLength(reader, path));
}

/** Returns the number of items in the next block of an array or map; 0 after the last block. */
export function readBlockCount(reader: ByteReader, path: Path): number {
  const count = Number(reader.readVarlong());
  // A negative count is followed by the block's size in bytes.
  if (count < 0) readLength(reader, path);
  return Math.abs(count);
}

/** Reads the index of an enum symbol or a union branch, and returns that one of `choices`. */
export function choose<T>(choices: readonly T[], what: string, reader: ByteReader, path: Path): T {
  const index = reader.readVarlong();
  return choices[Number(index)] ?? path.fail(`unknown ${what} ${index}`);
}
