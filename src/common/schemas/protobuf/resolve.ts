/**
 * Rewrites a message of one schema as a message of another one, by field numbers. Each field is read with the type that
 * it was written with, because the same bytes mean another number in another type. Fields that the reader's schema
 * lacks are dropped.
 */

import { type DescMessage, ScalarType as Scalar } from "@bufbuild/protobuf";
import { BinaryReader, BinaryWriter, WireType } from "@bufbuild/protobuf/wire";

import { concatenate } from "../../core/bytes/byte_writer.ts";
import { textOf } from "../../core/bytes/utf8.ts";
import { shortestFloat } from "../floats.ts";
import { Pairs } from "../pairs.ts";
import { Path } from "../path.ts";
import {
  eachItem,
  type Field,
  findFields,
  type Layout,
  layoutOf,
  layoutOfMessage,
  type Range,
  type Ranges,
  type Scan,
} from "./wire.ts";

/** Returns the message of `writer` in `bytes` as one of `reader`. Throws if the reader cannot hold a value. */
export function resolve(reader: DescMessage, writer: DescMessage, bytes: Uint8Array): Uint8Array {
  const resolver = new Resolver(bytes);
  resolver.message(layoutOfMessage(reader), layoutOfMessage(writer), [{ from: 0, to: bytes.length }]);
  return resolver.writer.finish();
}

const layouts = new Pairs<Layout>();

/** The writer's fields, and those that only the reader has. A writer may pass on fields that it does not know. */
function sourceLayout(wanted: Layout, written: Layout): Layout {
  const added = () => wanted.fields.filter(({ number }) => !written.indexByNumber.has(number));
  return layouts.get(wanted, written) ??
    layouts.set(wanted, written, layoutOf([...written.fields, ...added()]));
}

const hasMany = ({ fieldKind }: Field) => fieldKind === "list" || fieldKind === "map";
const isFloat = ({ scalar }: Field) => scalar === Scalar.FLOAT || scalar === Scalar.DOUBLE;
const isNumber = ({ wireType }: Field) => wireType !== WireType.LengthDelimited;

/** The fields of a message or of a map's entry; undefined for a scalar. */
function partsOf({ scalar, entry, message }: Field): Layout | undefined {
  return scalar === undefined ? entry ?? layoutOfMessage(message!) : undefined;
}

function describe({ entry, fieldKind, scalar, message, enum: symbols, read }: Field): string {
  if (entry !== null) return `map<${entry.fields.map(describe).join(", ")}>`;
  const name = (scalar === undefined ? message : symbols)?.typeName ?? read;
  return fieldKind === "list" ? `repeated ${name}` : name;
}

/** Returns the same number as the library writes it for `to`; undefined if `to` has no such number. */
function numberFor(to: Field, from: Field, value: number | bigint | boolean): unknown {
  if (to.scalar === from.scalar) return value;
  if (isFloat(to) !== isFloat(from)) return undefined;
  if (to.scalar === Scalar.DOUBLE) return shortestFloat(value as number);
  if (to.scalar === Scalar.FLOAT) {
    const float = Math.fround(value as number);
    return Object.is(float, value) || shortestFloat(float) === value ? float : undefined;
  }
  const integer = BigInt(value);
  if (to.scalar === Scalar.BOOL) return integer === 0n || integer === 1n ? integer === 1n : undefined;
  const bits = to.read.endsWith("64") ? 64 : 32;
  const held = /^(uint|fixed)/.test(to.read) ? BigInt.asUintN(bits, integer) : BigInt.asIntN(bits, integer);
  return held !== integer ? undefined : bits === 64 ? integer : Number(integer);
}

class Resolver implements Scan {
  readonly path = new Path();
  readonly reader: BinaryReader;
  readonly writer = new BinaryWriter();
  readonly #bytes: Uint8Array;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    this.reader = new BinaryReader(bytes);
  }

  onUnknown(): void {}

  onBreach(reason: string): void {
    this.path.fail(reason);
  }

  /** The key and the value of a map's entry (`isEntry`) have no names of their own for errors. */
  message(wanted: Layout, written: Layout, ranges: Ranges, isEntry = false): void {
    const source = sourceLayout(wanted, written);
    const found = findFields(source, ranges, this);
    const chosen: Field[] = [];
    for (const to of wanted.fields) {
      const index = source.indexByNumber.get(to.number)!;
      if (found[index] === undefined) {
        if (to.isRequired) this.path.fail(`the required field ${to.name} is missing`);
        continue;
      }
      if (to.oneof !== undefined) {
        const other = chosen.find(({ oneof }) => oneof === to.oneof);
        if (other) {
          this.path.fail(`${other.name} and ${to.name} are set, but ${to.oneof.name} takes only one`);
        }
        chosen.push(to);
      }
      if (!isEntry) this.path.enter(to.name);
      this.#field(to, source.fields[index]!, found[index]);
      if (!isEntry) this.path.leave();
    }
  }

  #field(to: Field, from: Field, ranges: Ranges): void {
    if (!hasMany(from)) return this.#value(to, from, ranges);
    let count = 0;
    eachItem(from, ranges, this, (range) => {
      if (++count > 1 && !hasMany(to)) this.#refuse(to, from, "several values of ");
      this.#value(to, from, [range]);
    });
    if (to.entry === null || from.entry !== null) return;
    const keys = new Set(ranges.map((range) => this.#keyIn(partsOf(from) ?? to.entry!, range)));
    if (keys.size < count) this.#refuse(to, from, "equal keys of ");
  }

  /** The bytes of field 1, which is the key when a message is read as the entry of a map. */
  #keyIn(layout: Layout, range: Range): string {
    const key = findFields(layout, [range], this)[layout.indexByNumber.get(1) ?? -1]?.at(-1);
    return key === undefined ? "" : this.#bytes.subarray(key.from, key.to).join();
  }

  #value(to: Field, from: Field, ranges: Ranges): void {
    if (isNumber(from)) return this.#number(to, from, ranges.at(-1)!);
    const { writer } = this;
    const wanted = partsOf(to);
    const written = partsOf(from);
    // The occurrences of a message are merged. Of text and bytes, the last one counts.
    const used = written === undefined ? ranges.slice(-1) : ranges;
    if (wanted !== undefined && from.scalar !== Scalar.STRING) {
      if (to.isGroup) writer.tag(to.number, WireType.StartGroup);
      else writer.tag(to.number, WireType.LengthDelimited).fork();
      this.message(wanted, written ?? wanted, used, to.entry !== null);
      return void (to.isGroup ? writer.tag(to.number, WireType.EndGroup) : writer.join());
    }
    const isText = to.scalar === Scalar.STRING && written === undefined;
    if (!isText && to.scalar !== Scalar.BYTES) this.#refuse(to, from);
    const bytes = concatenate(used.map((range) => this.#bytes.subarray(range.from, range.to)));
    if (isText && textOf(bytes) === null) this.#refuse(to, from, "the invalid UTF-8 of ");
    writer.tag(to.number, WireType.LengthDelimited).bytes(bytes);
  }

  #number(to: Field, from: Field, range: Range): void {
    this.reader.pos = range.from;
    const value = this.reader[from.read]() as number | bigint | boolean;
    const number = isNumber(to) ? numberFor(to, from, value) : undefined;
    if (number === undefined) this.#refuse(to, from, `the value ${value} of `);
    this.writer.tag(to.number, to.wireType)[to.read](number as never);
  }

  #refuse(to: Field, from: Field, what = ""): never {
    return this.path.fail(
      `cannot read ${what}${describe(from)} as ${
        describe(to)
      }; give the field the writer's type in the reader`,
    );
  }
}
