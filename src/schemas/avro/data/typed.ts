/** Converts Avro's binary encoding to typed values. */

import { ByteReader } from "../../../core/bytes/byte_reader.ts";
import { textOf } from "../../../core/bytes/utf8.ts";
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

/** How many parts a value may have besides those that take bytes. A few bytes can claim billions of nulls. */
const MAX_FREE_PARTS = 4_000_000;
/** The range of a `Date`, in milliseconds around 1970. */
const MAX_DATE_MS = 8.64e15;

/** Walks through the data of one key or value. */
export class TypedReader {
  readonly path = new Path();
  readonly data: ByteReader;
  #partsLeft: number;

  constructor(data: Uint8Array) {
    this.data = new ByteReader(data);
    this.#partsLeft = MAX_FREE_PARTS + 2 * data.length;
  }

  /** Runs `read`, and checks that it has used all data. */
  whole<T>(read: () => T): T {
    const value = read();
    const { remaining } = this.data;
    return remaining === 0 ? value : this.path.fail(`${remaining} unexpected bytes after the value`);
  }

  value(type: AvroType): unknown {
    const { data, path } = this;
    switch (type.kind) {
      case "null":
        return null;
      case "boolean":
        return readBoolean(data, path);
      case "int":
      case "long":
        return this.#integer(type);
      case "float":
        return shortestFloat(readFloat(data));
      case "double":
        return readDouble(data);
      case "string":
        return this.#text();
      case "bytes":
      case "fixed":
        return this.#bytes(type);
      case "enum":
        return choose(type.symbols, "symbol", data, path);
      case "array":
      case "map": {
        const items: unknown[] = [];
        const read = (itemType: AvroType, key: string | null) =>
          items.push(key === null ? this.value(itemType) : [key, this.value(itemType)]);
        this.eachItem(type, read);
        return type.kind === "array" ? items : new Map(items as [string, unknown][]);
      }
      case "record": {
        const record = {};
        for (const field of type.fields) {
          this.part(field.name, () => setField(record, field.name, this.value(field.type)));
        }
        return record;
      }
      case "union": {
        const branch = choose(type.branches, "branch", data, path);
        const isBare = bareClassesOf(type)[type.branches.indexOf(branch)] !== null;
        return isBare ? this.value(branch) : { [nameOf(branch)]: this.value(branch) };
      }
    }
  }

  /** Calls `read` at each item of an array, whose key is null, or of a map. */
  eachItem(type: ArrayType | MapType, read: (itemType: AvroType, key: string | null) => void): void {
    for (let index = 0, left; (left = readBlockCount(this.data, this.path)) > 0;) {
      for (; left > 0; left--, index++) {
        const key = type.kind === "map" ? this.#text() : null;
        this.part(key ?? index, () => read(type.kind === "map" ? type.values : type.items, key));
      }
    }
  }

  /** Calls `read` for a field or an item. */
  part(step: string | number, read: () => void): void {
    if (--this.#partsLeft < 0) this.path.fail(`the value has more than ${MAX_FREE_PARTS} parts`);
    this.path.enter(step);
    read();
    this.path.leave();
  }

  #text(): string {
    return textOf(this.data.readView(readLength(this.data, this.path))) ??
      this.path.fail("the text is not UTF-8");
  }

  #integer(type: PrimitiveType): number | bigint | Date {
    const value = readInteger(type, this.data, this.path);
    const ms = Number(value) * (dateUnitOf(type) ?? NaN);
    return Math.abs(ms) <= MAX_DATE_MS ? new Date(ms) : type.kind === "int" ? value : BigInt(value);
  }

  #bytes(type: PrimitiveType | FixedType): unknown {
    const bytes = readContent(type, this.data, this.path);
    const shown = readableBytes(type)?.show(bytes, (reason) => this.path.fail(reason)) ??
      new Uint8Array(bytes);
    return shown instanceof WrittenNumber ? new Decimal(shown.text) : shown;
  }
}

/** Decodes the data of one key or value. Throws if they violate `type`. */
export function readTyped(type: AvroType, data: Uint8Array): unknown {
  const reader = new TypedReader(data);
  return reader.whole(() => reader.value(type));
}
