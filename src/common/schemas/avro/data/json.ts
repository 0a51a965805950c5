/** Compiles Avro types into functions that read the binary encoding, and write its JSON without building a value. */

import type { ByteReader } from "../../../core/bytes/byte_reader.ts";
import { memoized } from "../../../core/collections/maps.ts";
import { parseExact, WrittenNumber } from "../../../core/text/exact_json.ts";
import { latin1Of } from "../../../core/text/text_file.ts";
import { shortestFloat } from "../../floats.ts";
import { type JsonOutput, Label } from "../../json_output.ts";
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
import { readableBytes, readableNumber } from "./logical.ts";
import {
  choose,
  readBlockCount,
  readBoolean,
  readContent,
  readDouble,
  readFloat,
  readInteger,
  readLength,
  TypedReader,
} from "./typed.ts";
import { isAlwaysPlain, isPlain } from "./unions.ts";

const COMMA = 0x2c;

type Source = TypedReader<JsonOutput>;
type Print = (source: Source) => void;

/** Each type is compiled once, however many paths lead to it. */
const printerOf = memoized(compile);

/** Implements `Schema.writeJson`. */
export function jsonWriterOf(root: AvroType): (data: ByteReader, output: JsonOutput) => void {
  let print: Print | undefined;
  return (data, output) => new TypedReader(data, output).whole(print ??= printerOf(root));
}

function compile(type: AvroType): Print {
  switch (type.kind) {
    case "null":
      return ({ output }) => output.json("null");
    case "boolean":
      return ({ data, path, output }) => output.json(readBoolean(data, path) ? "true" : "false");
    case "int":
    case "long":
      return integerPrinter(type);
    case "float":
      return ({ data, output }) => output.float(shortestFloat(readFloat(data)));
    case "double":
      return ({ data, output }) => output.float(readDouble(data));
    case "string":
      return ({ data, path, output }) =>
        output.utf8(data.bytes, data.take(readLength(data, path)), data.position);
    case "enum":
      return ({ data, path, output }) => output.string(choose(type.symbols, "symbol", data, path));
    case "bytes":
    case "fixed":
      return bytesPrinter(type);
    case "array":
      return arrayPrinter(type);
    case "map":
      return mapPrinter(type);
    case "record":
      return recordPrinter(type);
    case "union": {
      const branches = type.branches.map((_, index) => branchPrinter(type, index));
      return (source) => choose(branches, "branch", source.data, source.path)(source);
    }
  }
}

function integerPrinter(type: PrimitiveType): Print {
  const readable = readableNumber(type);
  return ({ data, path, output }) => {
    const stored = readInteger(type, data, path);
    const shown = readable?.show(stored) ?? null;
    if (shown === null) output.long(stored);
    else output.json(`"${shown}"`);
  };
}

function bytesPrinter(type: PrimitiveType | FixedType): Print {
  const readable = readableBytes(type);
  return (source) => {
    const bytes = readContent(type, source.data, source.path);
    const shown = readable?.show(bytes, (reason) => source.onBreach(reason)) ?? latin1Of(bytes);
    if (shown instanceof WrittenNumber) source.output.json(shown.text);
    else source.output.string(shown as string);
  };
}

function arrayPrinter(type: ArrayType): Print {
  const print = printerOf(type.items);
  return (source) => {
    const { data, path, output } = source;
    const start = output.position;
    for (let index = 0, left; (left = readBlockCount(data, path)) > 0;) {
      for (; left > 0; left--, index++) {
        output.writeUint8(COMMA);
        source.enter(index);
        print(source);
        path.leave();
      }
    }
    output.enclose(start, "[]");
  };
}

/** If a key occurs twice, its last value takes the place of the first, as in the typed value. */
function mapPrinter(type: MapType): Print {
  const print = printerOf(type.values);
  return (source) => {
    const { output } = source;
    const start = output.position;
    const members = new Map<string | null, readonly [from: number, to: number]>();
    let count = 0;
    source.eachItem(type, (_, key) => {
      const from = output.position;
      output.json(`,${JSON.stringify(key)}:`);
      print(source);
      members.set(key, [from - start, output.position - start]);
      count++;
    });
    if (members.size < count) {
      const all = output.buffer.slice(start, output.position);
      output.position = start;
      for (const [from, to] of members.values()) output.writeRaw(all.subarray(from, to));
    }
    output.enclose(start, "{}");
  };
}

/** The printers of the fields are created lazily, because a record can be recursive. */
function recordPrinter(type: RecordType): Print {
  const compileFields = () =>
    type.fields.map(({ name, type }) => ({ name, label: new Label(name), print: printerOf(type) }));
  let fields: ReturnType<typeof compileFields> | undefined;
  return (source) => {
    const { output } = source;
    const start = output.position;
    fields ??= compileFields();
    for (let at = 0; at < fields.length; at++) {
      const { name, label, print } = fields[at]!;
      output.label(label);
      source.enter(name);
      print(source);
      source.path.leave();
    }
    output.enclose(start, "{}");
  };
}

/** A value is wrapped in the name of its branch only if the bare value is ambiguous. */
function branchPrinter(union: UnionType, index: number): Print {
  const print = printerOf(union.branches[index]!);
  if (isAlwaysPlain(union, index)) return print;
  const name = JSON.stringify(nameOf(union.branches[index]!));
  return (source) => {
    const { output } = source;
    const start = output.position;
    print(source);
    const text = output.textFrom(start);
    if (isPlain(union, index, parseExact(text))) return;
    output.position = start;
    output.json(`{${name}:${text}}`);
  };
}
