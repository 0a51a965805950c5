/**
 * Converts Avro's binary encoding (specification 1.12) to typed values. A typed value is the lossless JavaScript form
 * that applications use:
 * a long is a bigint, a map is a Map, a decimal is a Decimal, and a date or `timestamp-millis` is a Date.
 *
 * The avsc library keeps 64-bit integers with a custom long type, and builds values three times as fast. But version
 * 5.7.9 reads invalid UTF-8 as U+FFFD, accepts an int of 33 bits, drops the map key `__proto__`, and allocates 400 MB
 * for
 * four bytes that declare an array. Printing its values with their bigints takes longer than reading and printing here.
 */

import { ByteReader } from "../../../core/bytes/byte_reader.ts";
import type { Long } from "../../../core/bytes/long.ts";
import { memoized } from "../../../core/collections/maps.ts";
import { setField, WrittenNumber } from "../../../core/text/exact_json.ts";
import { Decimal } from "../../decimal.ts";
import { shortestFloat } from "../../floats.ts";
import type { JsonOutput } from "../../json_output.ts";
import { Path } from "../../path.ts";
import { textIn } from "../../typed.ts";
import {
  type ArrayType,
  type AvroType,
  type FixedType,
  type MapType,
  nameOf,
  type PrimitiveType,
  type RecordType,
} from "../types.ts";
import { dateUnitOf, readableBytes } from "./logical.ts";
import { bareClassesOf } from "./unions.ts";

/**
 * How many fields and items a value may have, in addition to two for each byte of its data. The limit is needed because
 * a few bytes can declare billions of nulls.
 */
const MAX_FREE_PARTS = 4_000_000;
/** The range of a `Date`, in milliseconds around 1970. */
const MAX_DATE_MS = 8.64e15;

/**
 * Walks through the data of one key or value. With `output`, the value is printed there, and a violation of the schema
 * is only a remark if the value can still be shown.
 */
export class TypedReader<Output extends JsonOutput | undefined = JsonOutput | undefined> {
  readonly path: Path;
  readonly data: ByteReader;
  readonly output: Output;
  #partsLeft = 0;

  constructor(data: ByteReader, output?: Output) {
    this.data = data;
    this.output = output as Output;
    this.path = output?.path ?? new Path();
  }

  onBreach(reason: string): void {
    if (this.output === undefined) this.path.fail(reason);
    this.output.remark(reason);
  }

  /** Runs `read`, and checks that it has used all data. */
  whole<T>(read: (source: this) => T): T {
    this.path.clear();
    this.#partsLeft = MAX_FREE_PARTS + 2 * this.data.remaining;
    const value = read(this);
    const { remaining } = this.data;
    if (remaining > 0) this.onBreach(`${remaining} unexpected bytes after the value`);
    return value;
  }

  value(type: AvroType): unknown {
    return readerOf(type)(this);
  }

  /** Calls `read` at each item of an array, whose key is null, or of a map. */
  eachItem(type: ArrayType | MapType, read: (itemType: AvroType, key: string | null) => void): void {
    for (let index = 0, left; (left = readBlockCount(this.data, this.path)) > 0;) {
      for (; left > 0; left--, index++) {
        const key = type.kind === "map" ? readText(this) : null;
        this.enter(key ?? index);
        read(type.kind === "map" ? type.values : type.items, key);
        this.path.leave();
      }
    }
  }

  /** Begins a field or an item. `path.leave` ends it. */
  enter(step: string | number): void {
    if (--this.#partsLeft < 0) this.path.fail(`the value has more than ${MAX_FREE_PARTS} parts`);
    if (this.output === undefined) this.path.enter(step);
    else this.output.enter(step);
  }
}

type Read = (source: TypedReader) => unknown;

/** Each type is compiled once, however many paths lead to it. */
const readerOf = memoized(compile);

function compile(type: AvroType): Read {
  switch (type.kind) {
    case "null":
      return () => null;
    case "boolean":
      return ({ data, path }) => readBoolean(data, path);
    case "int":
    case "long":
      return integerReader(type);
    case "float":
      return ({ data }) => shortestFloat(readFloat(data));
    case "double":
      return ({ data }) => readDouble(data);
    case "string":
      return readText;
    case "bytes":
    case "fixed":
      return bytesReader(type);
    case "enum":
      return ({ data, path }) => choose(type.symbols, "symbol", data, path);
    case "array": {
      const read = readerOf(type.items);
      return (source) => {
        const items: unknown[] = [];
        source.eachItem(type, () => items.push(read(source)));
        return items;
      };
    }
    case "map": {
      const read = readerOf(type.values);
      return (source) => {
        const items = new Map<unknown, unknown>();
        source.eachItem(type, (_, key) => items.set(key, read(source)));
        return items;
      };
    }
    case "record":
      return recordReader(type);
    case "union": {
      const branches = type.branches.map((branch, index): Read => {
        const read = readerOf(branch);
        const isBare = bareClassesOf(type)[index] !== null;
        return isBare ? read : (source) => ({ [nameOf(branch)]: read(source) });
      });
      return (source) => choose(branches, "branch", source.data, source.path)(source);
    }
  }
}

function readText(source: TypedReader): string {
  const { data, path } = source;
  return textIn(data.bytes, data.take(readLength(data, path)), data.position, source);
}

function integerReader(type: PrimitiveType): Read {
  const unitMs = dateUnitOf(type) ?? NaN;
  return ({ data, path }) => {
    const value = readInteger(type, data, path);
    const ms = Number(value) * unitMs;
    return Math.abs(ms) <= MAX_DATE_MS ? new Date(ms) : type.kind === "int" ? value : BigInt(value);
  };
}

function bytesReader(type: PrimitiveType | FixedType): Read {
  const readable = readableBytes(type);
  return (source) => {
    const bytes = readContent(type, source.data, source.path);
    const shown = readable?.show(bytes, (reason) => source.onBreach(reason)) ?? new Uint8Array(bytes);
    return shown instanceof WrittenNumber ? new Decimal(shown.text) : shown;
  };
}

/** The readers of the fields are created lazily, because a record can be recursive. */
function recordReader(type: RecordType): Read {
  let fields: readonly { readonly name: string; readonly read: Read }[] | undefined;
  return (source) => {
    fields ??= type.fields.map(({ name, type }) => ({ name, read: readerOf(type) }));
    const record = {};
    for (let at = 0; at < fields.length; at++) {
      const { name, read } = fields[at]!;
      source.enter(name);
      setField(record, name, read(source));
      source.path.leave();
    }
    return record;
  };
}

/** Small inputs are copied into this buffer, because creating a reader costs more than decoding them. */
const small = new Uint8Array(1_024);
const smallSource = new TypedReader(new ByteReader(small));

/** Decodes the data of one key or value. Throws if they violate `type`. */
export function readTyped(type: AvroType, data: Uint8Array): unknown {
  if (data.length > small.length) return new TypedReader(new ByteReader(data)).whole(readerOf(type));
  small.set(data);
  smallSource.data.restart(small, 0, data.length);
  return smallSource.whole(readerOf(type));
}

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
  return reader.view.getFloat32(reader.take(4), true);
}

export function readDouble(reader: ByteReader): number {
  return reader.view.getFloat64(reader.take(8), true);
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
