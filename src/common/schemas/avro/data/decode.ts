/**
 * Converts Avro's binary encoding to JSON (specification 1.12, "Binary Encoding"). Writing JSON directly is
 * faster than building values with the avsc library and printing them (scripts/bench/schemas/schemas.ts).
 */

import type { ByteReader } from "../../../core/bytes/byte_reader.ts";
import { memoized } from "../../../core/collections/maps.ts";
import { parseExact, printExact } from "../../../core/text/exact_json.ts";
import { latin1Of } from "../../../core/text/text_file.ts";
import { decodeUtf8 } from "../../../core/bytes/utf8.ts";
import { shortestFloat } from "../../floats.ts";
import { type JsonOutput, Label } from "../../json_output.ts";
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
type Transcoder = (reader: ByteReader, output: JsonOutput) => void;

const NULL = new Label("null");
const TRUE = new Label("true");
const FALSE = new Label("false");
const COMMA = 0x2c;
const COLON = 0x3a;
const OPEN_ARRAY = 0x5b;
const CLOSE_ARRAY = 0x5d;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;

/** Each record type is compiled once, however many paths lead to it. */
const cachedRecordTranscoder = memoized(recordTranscoder);

export function decoderOf(type: AvroType): Transcoder {
  let copy: Transcoder | undefined;
  return (reader, output) => {
    (copy ??= transcoderOf(type))(reader, output);
    if (reader.remaining > 0) output.remark(`${reader.remaining} unexpected bytes after the value`);
  };
}

function transcoderOf(type: AvroType): Transcoder {
  switch (type.kind) {
    case "null":
      return (_, output) => output.label(NULL);
    case "boolean":
      return (reader, output) => output.label(readBoolean(reader, output.path) ? TRUE : FALSE);
    case "int":
    case "long":
      return integerTranscoder(type);
    case "float":
      return (reader, output) => output.float(shortestFloat(readFloat(reader)));
    case "double":
      return (reader, output) => output.float(readDouble(reader));
    case "bytes":
    case "fixed":
      return bytesTranscoder(type);
    case "string":
      return (reader, output) => void copyString(reader, output);
    case "enum": {
      const symbols = type.symbols.map((symbol) => new Label(JSON.stringify(symbol)));
      return (reader, output) => output.label(choose(symbols, "symbol", reader, output.path));
    }
    case "array":
      return itemsTranscoder(transcoderOf(type.items), { isMap: false });
    case "map":
      return itemsTranscoder(transcoderOf(type.values), { isMap: true });
    case "record":
      return cachedRecordTranscoder(type);
    case "union": {
      const branches = type.branches.map((_, index) => branchTranscoder(type, index));
      return (reader, output) => choose(branches, "branch", reader, output.path)(reader, output);
    }
  }
}

function integerTranscoder(type: PrimitiveType): Transcoder {
  const readable = readableNumber(type);
  return (reader, output) => {
    const value = readInteger(type, reader, output.path);
    const shown = readable?.show(value) ?? null;
    if (shown === null) output.long(value);
    else output.json(`"${shown}"`);
  };
}

/** Returns the decoder for `bytes` or `fixed`. Without a logical type, each byte becomes one JSON character. */
function bytesTranscoder(type: PrimitiveType | FixedType): Transcoder {
  const readable = readableBytes(type);
  return (reader, output) => {
    const bytes = readContent(type, reader, output.path);
    const shown = readable?.show(bytes, (reason) => output.remark(reason)) ?? latin1Of(bytes);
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
function itemsTranscoder(copy: Transcoder, { isMap }: { readonly isMap: boolean }): Transcoder {
  return (reader, output) => {
    output.writeUint8(isMap ? OPEN_OBJECT : OPEN_ARRAY);
    let index = 0;
    for (let left; (left = readBlockCount(reader, output.path)) > 0;) {
      for (; left > 0; left--, index++) {
        if (index > 0) output.writeUint8(COMMA);
        output.enter(isMap ? decodeUtf8(reader.bytes, copyString(reader, output), reader.position) : index);
        if (isMap) output.writeUint8(COLON);
        copy(reader, output);
        output.path.leave();
      }
    }
    output.writeUint8(isMap ? CLOSE_OBJECT : CLOSE_ARRAY);
  };
}

/** Returns the decoder for a record. Its field decoders are created lazily, because a record can be recursive. */
function recordTranscoder(type: RecordType): Transcoder {
  let fields:
    | readonly { readonly name: string; readonly label: Label; readonly copy: Transcoder }[]
    | undefined;
  return (reader, output) => {
    fields ??= type.fields.map(({ name, type }, at) => ({
      name,
      label: new Label(`${at === 0 ? "{" : ","}${JSON.stringify(name)}:`),
      copy: transcoderOf(type),
    }));
    for (let at = 0; at < fields.length; at++) {
      const { name, label, copy } = fields[at]!;
      output.label(label);
      output.enter(name);
      copy(reader, output);
      output.path.leave();
    }
    if (fields.length === 0) output.writeUint8(OPEN_OBJECT);
    output.writeUint8(CLOSE_OBJECT);
  };
}

/**
 * Returns the decoder for a union branch. It wraps the value in the branch name only if the bare value is ambiguous.
 */
function branchTranscoder(union: UnionType, index: number): Transcoder {
  const copy = transcoderOf(union.branches[index]!);
  if (isAlwaysPlain(union, index)) return copy;
  return (reader, output) => {
    const start = output.position;
    copy(reader, output);
    const text = output.textFrom(start);
    if (isPlain(union, index, parseExact(text))) return;
    output.position = start;
    output.json(`{${JSON.stringify(nameOf(union.branches[index]!))}:${text}}`);
  };
}
