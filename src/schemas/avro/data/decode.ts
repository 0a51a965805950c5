/**
 * Converts Avro's binary encoding to JSON (specification 1.12, "Binary Encoding"). The avsc library is not used: it
 * rejects longs beyond 2^53. Also, writing JSON directly is faster than building values (scripts/bench/schemas.ts).
 */

import type { ByteReader } from "../../../core/bytes/byte_reader.ts";
import { parseExact, printExact } from "../../../core/text/exact_json.ts";
import { latin1Of } from "../../../core/text/text_file.ts";
import { decodeUtf8 } from "../../../core/bytes/utf8.ts";
import type { JsonOutput } from "../../json_output.ts";
import { readableBytes, readableNumber } from "./logical.ts";
import { shortestFloat } from "./scalars.ts";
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

const scratch = new DataView(new ArrayBuffer(8));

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
      return (reader, output) => {
        const byte = reader.readUint8();
        output.json(
          byte < 2 ? `${byte === 1}` : output.path.fail(`invalid boolean ${byte}; expected 0 or 1`),
        );
      };
    case "int":
    case "long":
      return integerCopier(type);
    case "float":
      return (reader, output) => {
        scratch.setInt32(0, reader.readInt32());
        output.float(shortestFloat(scratch.getFloat32(0, true)));
      };
    case "double":
      return (reader, output) => {
        scratch.setInt32(0, reader.readInt32());
        scratch.setInt32(4, reader.readInt32());
        output.float(scratch.getFloat64(0, true));
      };
    case "bytes":
    case "fixed":
      return bytesCopier(type);
    case "string":
      return (reader, output) => void copyString(reader, output);
    case "enum": {
      const symbols = type.symbols.map((symbol) => JSON.stringify(symbol));
      return (reader, output) => output.json(choose(symbols, "symbol", reader, output));
    }
    case "array":
      return itemsCopier(copierOf(type.items), { isMap: false });
    case "map":
      return itemsCopier(copierOf(type.values), { isMap: true });
    case "record":
      return recordCopier(type);
    case "union": {
      const branches = type.branches.map((_, index) => branchCopier(type, index));
      return (reader, output) => choose(branches, "branch", reader, output)(reader, output);
    }
  }
}

function integerCopier(type: PrimitiveType): Copy {
  const readable = readableNumber(type);
  return (reader, output) => {
    const value = reader.readVarlong();
    if (type.kind === "int" && value !== (Number(value) | 0)) {
      output.path.fail(`${value} is out of range for an int`);
    }
    const shown = readable?.show(value) ?? null;
    if (shown === null) output.long(value);
    else output.json(`"${shown}"`);
  };
}

/** Returns the decoder for `bytes` or `fixed`. Without a logical type, each byte becomes one JSON character. */
function bytesCopier(type: PrimitiveType | FixedType): Copy {
  const readable = readableBytes(type);
  return (reader, output) => {
    const bytes = reader.readView(type.kind === "fixed" ? type.size : readLength(reader, output));
    output.json(printExact(readable?.show(bytes, (reason) => output.remark(reason)) ?? latin1Of(bytes)));
  };
}

/** Copies a string to the output, and returns the start position of its bytes in the input. */
function copyString(reader: ByteReader, output: JsonOutput): number {
  const from = reader.take(readLength(reader, output));
  output.string(reader.bytes, from, reader.position);
  return from;
}

/**
 * Returns the decoder for an array or map, which Avro encodes in blocks. If a block's item count is negative, the
 * block's size in bytes follows. This decoder ignores that size.
 */
function itemsCopier(copy: Copy, { isMap }: { readonly isMap: boolean }): Copy {
  return (reader, output) => {
    output.json(isMap ? "{" : "[");
    let index = 0;
    for (let count = reader.readVarlong(); count !== 0; count = reader.readVarlong()) {
      if (count < 0) readLength(reader, output);
      for (let left = Math.abs(Number(count)); left > 0; left--, index++) {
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
    if (isPlain(union, index, parseExact(text.replace(/^"\\ud800(.*)"$/, "$1")))) return;
    output.position = start;
    output.json(`{${JSON.stringify(nameOf(union.branches[index]!))}:${text}}`);
  };
}

function choose<T>(choices: readonly T[], what: string, reader: ByteReader, output: JsonOutput): T {
  const index = reader.readVarlong();
  return choices[Number(index)] ?? output.path.fail(`unknown ${what} ${index}`);
}

function readLength(reader: ByteReader, output: JsonOutput): number {
  const length = reader.readVarlong();
  return length >= 0 ? Number(length) : output.path.fail(`invalid length ${length}`);
}
