/** What the compiled encoders of Avro and Protobuf share: their output, and how they write text. */

import { Buffer } from "node:buffer";
import { ByteWriter } from "../core/bytes/byte_writer.ts";
import { encodeUtf8Into } from "../core/bytes/utf8.ts";
import { roundingOf } from "./floats.ts";
import { Path } from "./path.ts";
import type { OnRounding } from "./schema.ts";

/** Up to this length, copying characters in a loop is cheaper than calling the runtime's encoder. */
const MAX_LOOP_LENGTH = 160;

/** Validates a value, and appends its encoding to `sink`. Throws `SchemaError`. */
export type Write = (value: unknown, sink: Sink) => void;

/** The destination of an encoder, and the path of the part that it is writing. */
export class Sink {
  readonly writer: ByteWriter;
  readonly path: Path;
  readonly onRounding: OnRounding | undefined;

  constructor(writer: ByteWriter, onRounding?: OnRounding, path = new Path()) {
    this.writer = writer;
    this.onRounding = onRounding;
    this.path = path;
  }

  warn(reason: string, hint?: string): void {
    this.onRounding?.(this.path.describe(reason), hint);
  }

  /** Refuses an exact number that loses digits in a field of `type`, and warns about any other. */
  checkRounding(value: unknown, type: "float" | "double"): void {
    const rounding = roundingOf(value, type);
    if (rounding?.isRefused) this.path.fail(rounding.text);
    if (rounding !== null) this.warn(rounding.text);
  }

  /** Writes a little-endian float. */
  float(value: number, type: "float" | "double"): void {
    const { writer } = this;
    const at = writer.reserve(type === "float" ? 4 : 8);
    if (type === "float") writer.view.setFloat32(at, value, true);
    else writer.view.setFloat64(at, value, true);
  }

  /**
   * Writes text in UTF-8, after a varint with `factor` times its size. The factor is 2 for Avro's zigzag encoding, and 0
   * for text without a size.
   */
  text(text: string, factor: 0 | 1 | 2): void {
    const { writer } = this;
    const { length } = text;
    if (length <= MAX_LOOP_LENGTH) {
      const start = writer.position;
      if (factor > 0) writer.writeUvarint(factor * length);
      const from = writer.reserve(length);
      const { buffer } = writer;
      let all = 0;
      for (let at = 0; at < length; at++) all |= buffer[from + at] = text.charCodeAt(at);
      if (all < 0x80) return;
      writer.position = start;
    }
    const size = Buffer.byteLength(text);
    if (factor > 0) writer.writeUvarint(factor * size);
    encodeUtf8Into(text, writer.claim(size));
  }
}

/** Returns the bytes that `write` writes for one value. */
export function bytesFrom<T>(
  write: (value: T, sink: Sink) => void,
  value: T,
  { onRounding, path }: { readonly onRounding?: OnRounding | undefined; readonly path?: Path } = {},
): Uint8Array {
  const sink = new Sink(new ByteWriter(), onRounding, path);
  write(value, sink);
  return sink.writer.toBytes();
}
