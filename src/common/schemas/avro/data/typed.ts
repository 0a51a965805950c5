/**
 * Converts Avro's binary encoding to typed values. A typed value is the lossless JavaScript form that applications use:
 * a long is a bigint, a map is a Map, a decimal is a Decimal, and a date or `timestamp-millis` is a Date.
 */

import { ByteReader } from "../../../core/bytes/byte_reader.ts";
import { decodeUtf8, textOf } from "../../../core/bytes/utf8.ts";
import { memoized } from "../../../core/collections/maps.ts";
import { setField, WrittenNumber } from "../../../core/text/exact_json.ts";
import { Decimal } from "../../decimal.ts";
import { shortestFloat } from "../../floats.ts";
import { Path } from "../../path.ts";
import {
  type ArrayType,
  type AvroType,
  type FixedType,
  type MapType,
  nameOf,
  type PrimitiveType,
  type RecordType,
} from "../types.ts";
import {
  choose,
  readBlockCount,
  readBoolean,
  readContent,
  readDouble,
  readFloat,
  readInteger,
  readLength,
} from "./binary.ts";
import { dateUnitOf, readableBytes } from "./logical.ts";
import { bareClassesOf } from "./unions.ts";

/**
 * How many fields and items a value may have, in addition to two for each byte of its data. The limit is needed because
 * a few bytes can declare billions of nulls.
 */
const MAX_FREE_PARTS = 4_000_000;
/** The range of a `Date`, in milliseconds around 1970. */
const MAX_DATE_MS = 8.64e15;

/** Walks through the data of one key or value. */
export class TypedReader {
  readonly path = new Path();
  readonly data: ByteReader;
  #partsLeft = 0;

  constructor(data: Uint8Array) {
    this.data = new ByteReader(data);
  }

  /** Runs `read`, and checks that it has used all data. */
  whole<T>(read: (source: TypedReader) => T): T {
    this.path.clear();
    this.#partsLeft = MAX_FREE_PARTS + 2 * this.data.remaining;
    const value = read(this);
    const { remaining } = this.data;
    return remaining === 0 ? value : this.path.fail(`${remaining} unexpected bytes after the value`);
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
        return bareClassesOf(type)[index] !== null ? read : (source) => ({ [nameOf(branch)]: read(source) });
      });
      return (source) => choose(branches, "branch", source.data, source.path)(source);
    }
  }
}

function readText({ data, path }: TypedReader): string {
  const from = data.take(readLength(data, path));
  const text = decodeUtf8(data.bytes, from, data.position);
  const isValid = !text.includes("\uFFFD") || textOf(data.bytes.subarray(from, data.position)) !== null;
  return isValid ? text : path.fail("the text is not UTF-8");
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
  return ({ data, path }) => {
    const bytes = readContent(type, data, path);
    const shown = readable?.show(bytes, (reason) => path.fail(reason)) ?? new Uint8Array(bytes);
    return shown instanceof WrittenNumber ? new Decimal(shown.text) : shown;
  };
}

/** The readers of the fields are created lazily, because a record can be recursive. */
function recordReader(type: RecordType): Read {
  let fields: readonly { readonly name: string; readonly read: Read }[] | undefined;
  return (source) => {
    fields ??= type.fields.map(({ name, type }) => ({ name, read: readerOf(type) }));
    const record = {};
    for (const { name, read } of fields) {
      source.enter(name);
      setField(record, name, read(source));
      source.path.leave();
    }
    return record;
  };
}

/** Small inputs are copied into this buffer, because creating a reader costs more than decoding them. */
const small = new Uint8Array(1_024);
const smallSource = new TypedReader(small);

/** Decodes the data of one key or value. Throws if they violate `type`. */
export function readTyped(type: AvroType, data: Uint8Array): unknown {
  if (data.length > small.length) return new TypedReader(data).whole(readerOf(type));
  small.set(data);
  smallSource.data.restart(small, 0, data.length);
  return smallSource.whole(readerOf(type));
}
