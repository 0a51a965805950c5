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
import { parseExact, setField, WrittenNumber } from "../../../core/text/exact_json.ts";
import { latin1Of } from "../../../core/text/text_file.ts";
import { Decimal } from "../../decimal.ts";
import { shortestFloat } from "../../floats.ts";
import { type JsonOutput, Label } from "../../json_output.ts";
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
  type UnionType,
} from "../types.ts";
import { dateUnitOf, readableBytes, readableNumber } from "./logical.ts";
import { bareClassesOf, type Choice, isAlwaysPlain, isPlain } from "./unions.ts";

/**
 * How many fields and items a value may have, in addition to two for each byte of its data. The limit is needed because
 * a few bytes can declare billions of nulls.
 */
const MAX_FREE_PARTS = 4_000_000;
/** The range of a `Date`, in milliseconds around 1970. */
const MAX_DATE_MS = 8.64e15;

/**
 * Walks through the data of one key or value. With `output`, the value is read to be printed there: a violation of the
 * schema is only a remark if the value can still be shown, and the cheapest form is kept:
 * a `Choice` for a union, a `TextRange` for a string, and the array of its fields for a record.
 */
export class TypedReader {
  readonly path: Path;
  readonly data: ByteReader;
  readonly output: JsonOutput | undefined;
  #partsLeft = 0;

  constructor(data: ByteReader, output?: JsonOutput) {
    this.data = data;
    this.output = output;
    this.path = output?.path ?? new Path();
  }

  onBreach(reason: string): void {
    if (this.output === undefined) this.path.fail(reason);
    this.output.remark(reason);
  }

  /** Runs `read`, and checks that it has used all data. */
  whole<T>(read: (source: TypedReader) => T): T {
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
    this.path.enter(step);
  }
}

type Read = (source: TypedReader) => unknown;

/** Each type is compiled once, however many paths lead to it. */
export const readerOf = memoized(compile);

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
      return (source) => source.output ? readRange(source) : readText(source);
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
        return (source) => {
          const value = read(source);
          return source.output ? { index, value } : isBare ? value : { [nameOf(branch)]: value };
        };
      });
      return (source) => choose(branches, "branch", source.data, source.path)(source);
    }
  }
}

/** The position of a string in the data. Creating strings only to print them would double the time of printing. */
export interface TextRange {
  readonly bytes: Uint8Array;
  readonly from: number;
  readonly to: number;
}

function readRange({ data, path }: TypedReader): TextRange {
  return { bytes: data.bytes, from: data.take(readLength(data, path)), to: data.position };
}

function readText(source: TypedReader): string {
  const { bytes, from, to } = readRange(source);
  return textIn(bytes, from, to, source);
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
    const record = source.output ? new Array<unknown>(fields.length) : {};
    for (let at = 0; at < fields.length; at++) {
      const { name, read } = fields[at]!;
      source.enter(name);
      if (Array.isArray(record)) record[at] = read(source);
      else setField(record, name, read(source));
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

const scratch = new DataView(new ArrayBuffer(8));

function readBoolean(reader: ByteReader, path: Path): boolean {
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

function readDouble(reader: ByteReader): number {
  scratch.setInt32(0, reader.readInt32());
  scratch.setInt32(4, reader.readInt32());
  return scratch.getFloat64(0, true);
}

function readLength(reader: ByteReader, path: Path): number {
  const length = reader.readVarlong();
  return length >= 0 ? Number(length) : path.fail(`invalid length ${length}`);
}

/** Returns a view of the content of a `bytes`, `string` or `fixed`. */
function readContent(type: PrimitiveType | FixedType, reader: ByteReader, path: Path): Uint8Array {
  return reader.readView(type.kind === "fixed" ? type.size : readLength(reader, path));
}

/** Returns the number of items in the next block of an array or map; 0 after the last block. */
function readBlockCount(reader: ByteReader, path: Path): number {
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

// Prints the typed values of Avro as JSON.

type Print = (value: never, output: JsonOutput) => void;

/** Each type is compiled once, however many paths lead to it. */
export const printerOf = memoized(compilePrinter) as (
  type: AvroType,
) => (value: unknown, output: JsonOutput) => void;

function compilePrinter(type: AvroType): Print {
  switch (type.kind) {
    case "null":
    case "boolean":
      return (value: boolean | null, output) => output.json(`${value}`);
    case "int":
    case "long":
      return integerPrinter(type);
    case "float":
    case "double":
      return (value: number, output) => output.float(value);
    case "string":
      return ({ bytes, from, to }: TextRange, output) => output.utf8(bytes, from, to);
    case "enum":
      return (symbol: string, output) => output.string(symbol);
    case "bytes":
    case "fixed":
      return (value: Uint8Array | Decimal | string, output) =>
        value instanceof Decimal
          ? output.json(`${value}`)
          : output.string(typeof value === "string" ? value : latin1Of(value));
    case "array": {
      const print = printerOf(type.items);
      return (items: unknown[], output) => output.array(items, print);
    }
    case "map": {
      const print = printerOf(type.values);
      return (entries: Map<string, unknown>, output) => output.object(entries, print);
    }
    case "record":
      return recordPrinter(type);
    case "union": {
      const branches = type.branches.map((_, index) => branchPrinter(type, index));
      return ({ index, value }: Choice, output) => branches[index]!(value, output);
    }
  }
}

function integerPrinter(type: PrimitiveType): Print {
  const readable = readableNumber(type);
  const unitMs = dateUnitOf(type) ?? 1;
  return (value: number | bigint | Date, output) => {
    const stored = typeof value === "object" ? value.getTime() / unitMs : value;
    const shown = readable?.show(stored) ?? null;
    if (shown === null) output.long(stored);
    else output.json(`"${shown}"`);
  };
}

/** The printers of the fields are created lazily, because a record can be recursive. */
function recordPrinter(type: RecordType): Print {
  const compileFields = () =>
    type.fields.map(({ name, type }) => ({ label: new Label(name), print: printerOf(type) }));
  let fields: ReturnType<typeof compileFields> | undefined;
  return (values: unknown[], output) => {
    const start = output.position;
    fields ??= compileFields();
    for (let at = 0; at < fields.length; at++) {
      output.member(fields[at]!.label);
      fields[at]!.print(values[at], output);
      output.path.leave();
    }
    output.enclose(start, "{}");
  };
}

/** A value is wrapped in the name of its branch only if the bare value is ambiguous. */
function branchPrinter(union: UnionType, index: number) {
  const print = printerOf(union.branches[index]!);
  if (isAlwaysPlain(union, index)) return print;
  return (value: unknown, output: JsonOutput) => {
    const start = output.position;
    print(value, output);
    const text = output.textFrom(start);
    if (isPlain(union, index, parseExact(text))) return;
    output.position = start;
    output.json(`{${JSON.stringify(nameOf(union.branches[index]!))}:${text}}`);
  };
}
