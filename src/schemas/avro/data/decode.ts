/**
 * Converts Avro's binary encoding to JSON (specification 1.12, "Binary Encoding"). The avsc library is not used: it
 * rejects longs beyond 2^53. Also, writing JSON directly is faster than building values (scripts/bench/schemas/schemas.ts).
 */

import type { ByteReader } from "../../../core/bytes/byte_reader.ts";
import { parseExact, printExact, WrittenNumber } from "../../../core/text/exact_json.ts";
import { latin1Of } from "../../../core/text/text_file.ts";
import { decodeUtf8 } from "../../../core/bytes/utf8.ts";
import { shortestFloat } from "../../floats.ts";
import { type JsonOutput, withoutMarks } from "../../json_output.ts";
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
import { readableBytes, readableNumber } from "./logical.ts";
import {
  type AvroType,
  type FixedType,
  nameOf,
  type PrimitiveType,
  type RecordType,
  type UnionType,
} from "../types.ts";
import { isAlwaysPlain, isPlain } from "./unions.ts";

/** Reads one value and writes its JSON. */
type Copy = (reader: ByteReader, output: JsonOutput) => void;

/** Each record type is compiled once, however many paths lead to it. */
const recordCopiers = new WeakMap<RecordType, Copy>();

export function decoderOf(type: AvroType): Copy {
  let copy: Copy | undefined;
  return (reader, output) => {
    (copy ??= copierOf(type))(reader, output);
    if (reader.remaining > 0) output.remark(`${reader.remaining} unexpected bytes after the value`);
  };
}

function copierOf(type: AvroType): Copy {
  switch (type.kind) {
    case "null":
      return (_, output) => output.json("null");
    case "boolean":
      return (reader, output) => output.json(readBoolean(reader, output.path) ? "true" : "false");
    case "int":
    case "long":
      return integerCopier(type);
    case "float":
      return (reader, output) => output.float(shortestFloat(readFloat(reader)));
    case "double":
      return (reader, output) => output.float(readDouble(reader));
    case "bytes":
    case "fixed":
      return bytesCopier(type);
    case "string":
      return (reader, output) => void copyString(reader, output);
    case "enum": {
      const symbols = type.symbols.map((symbol) => JSON.stringify(symbol));
      return (reader, output) => output.json(choose(symbols, "symbol", reader, output.path));
    }
    case "array":
      return itemsCopier(copierOf(type.items), { isMap: false });
    case "map":
      return itemsCopier(copierOf(type.values), { isMap: true });
    case "record":
      if (!recordCopiers.has(type)) recordCopiers.set(type, recordCopier(type));
      return recordCopiers.get(type)!;
    case "union": {
      const branches = type.branches.map((_, index) => branchCopier(type, index));
      return (reader, output) => choose(branches, "branch", reader, output.path)(reader, output);
    }
  }
}

function integerCopier(type: PrimitiveType): Copy {
  const readable = readableNumber(type);
  return (reader, output) => {
    const value = readInteger(type, reader, output.path);
    const shown = readable?.show(value) ?? null;
    if (shown === null) output.long(value);
    else output.json(`"${shown}"`);
  };
}

/** Returns the decoder for `bytes` or `fixed`. Without a logical type, each byte becomes one JSON character. */
function bytesCopier(type: PrimitiveType | FixedType): Copy {
  const readable = readableBytes(type);
  return (reader, output) => {
    const bytes = readContent(type, reader, output.path);
    const shown = readable?.show(bytes, (reason) => output.remark(reason)) ?? latin1Of(bytes);
    if (shown instanceof WrittenNumber) output.checkDigits(shown.text);
    output.json(printExact(shown));
  };
}

/** Copies a string to the output, and returns the start position of its bytes in the input. */
function copyString(reader: ByteReader, output: JsonOutput): number {
  const from = reader.take(readLength(reader, output.path));
  output.string(reader.bytes, from, reader.position);
  return from;
}

/** Returns the decoder for an array or map. */
function itemsCopier(copy: Copy, { isMap }: { readonly isMap: boolean }): Copy {
  return (reader, output) => {
    output.json(isMap ? "{" : "[");
    let index = 0;
    for (let left; (left = readBlockCount(reader, output.path)) > 0;) {
      for (; left > 0; left--, index++) {
        if (index > 0) output.json(",");
        output.enter(isMap ? decodeUtf8(reader.bytes, copyString(reader, output), reader.position) : index);
        if (isMap) output.json(":");
        copy(reader, output);
        output.path.leave();
      }
    }
    output.json(isMap ? "}" : "]");
  };
}

/** Returns the decoder for a record. Its field decoders are created lazily, because a record can be recursive. */
function recordCopier(type: RecordType): Copy {
  let fields:
    | readonly { readonly name: string; readonly label: string; readonly copy: Copy }[]
    | undefined;
  return (reader, output) => {
    fields ??= type.fields.map(({ name, type }, at) => ({
      name,
      label: `${at === 0 ? "{" : ","}${JSON.stringify(name)}:`,
      copy: copierOf(type),
    }));
    for (const { name, label, copy } of fields) {
      output.json(label);
      output.enter(name);
      copy(reader, output);
      output.path.leave();
    }
    output.json(fields.length === 0 ? "{}" : "}");
  };
}

function branchCopier(union: UnionType, index: number): Copy {
  const copy = copierOf(union.branches[index]!);
  if (isAlwaysPlain(union, index)) return copy;
  return (reader, output) => {
    const start = output.position;
    copy(reader, output);
    const text = output.textFrom(start);
    if (isPlain(union, index, parseExact(withoutMarks(text)))) return;
    output.position = start;
    output.json(`{${JSON.stringify(nameOf(union.branches[index]!))}:${text}}`);
  };
}
