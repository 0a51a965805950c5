/**
 * Writes decoded records as JSON in UTF-8. Terminal control characters and bidirectional text controls are escaped, so
 * that the JSON keeps its value and is safe to print.
 */

import { ByteReader } from "../core/bytes/byte_reader.ts";
import { ByteWriter, concatenate } from "../core/bytes/byte_writer.ts";
import { messageOf } from "../core/errors.ts";
import type { Long } from "../core/bytes/long.ts";
import { decodeUtf8, encodeUtf8, encodeUtf8Into } from "../core/bytes/utf8.ts";
import { POINT, QUOTE } from "../core/text/json_characters.ts";
import { JsonStringWriter } from "../core/text/json_string.ts";
import { visible } from "../core/text/visible.ts";
import { Path } from "./path.ts";
import { MAX_JSON_BYTES, type Schema, SchemaError } from "./schema.ts";
import { textIn } from "./typed.ts";
import { exactValueOf, ownValueOf } from "./json/values.ts";

/** Above this length, the runtime copies text faster than a loop over its characters. */
const MAX_LOOP_LENGTH = 256;

/** A warning about data that could still be decoded. */
export interface Remark {
  readonly text: string;
  /** Whether the data violate their schema. If false, the data are valid and only their JSON is unusual. */
  readonly isBreach: boolean;
}

/** Information that is lost when record data is decoded to a plain JavaScript value. */
export interface Loss {
  readonly kind: "number" | "field";
  readonly text: string;
}

/** The JSON text before the value of a field: a comma, its name and a colon. It is copied four bytes at a time. */
export class Label {
  readonly length: number;
  readonly words: Int32Array;

  constructor(name: string) {
    const bytes = encodeUtf8(visible(`,${JSON.stringify(name)}:`));
    const reader = new ByteReader(concatenate([bytes, new Uint8Array(3)]));
    this.length = bytes.length;
    this.words = Int32Array.from({ length: Math.ceil(bytes.length / 4) }, () => reader.readInt32());
  }
}

export class JsonOutput extends ByteWriter {
  readonly path = new Path();
  /**
   * What the JSON is for. "text" is for display. "check" is for validation only, and is discarded. "value" is for
   * {@link decodeValue}, which needs 64-bit integers written as numbers.
   */
  purpose: "text" | "value" | "check" = "text";
  /** The size limit for the JSON of one key or value, in bytes. */
  maxBytes = MAX_JSON_BYTES;
  /** The first loss of the last {@link append}. It is recorded only for the purpose "value". */
  loss: Loss | null = null;
  readonly #strings = new JsonStringWriter("visible");
  #limit = 0;
  #remark: Remark | null = null;

  /** Appends the JSON of `data`, and returns the most serious remark. Throws {@link SchemaError}. */
  append(schema: Schema, data: ByteReader): Remark | null {
    this.#limit = this.position + this.maxBytes;
    this.#remark = this.loss = null;
    this.path.clear();
    try {
      schema.writeJson(data, this);
      this.#checkSize();
      return this.#remark;
    } catch (error) {
      // Removes the byte position from the error message. The position is misleading, because it is relative to a
      // buffer that may contain other records.
      const reason = messageOf(error).replace(/ (?:ending )?at \d+:/, ":");
      throw error instanceof SchemaError ? error : new SchemaError(this.path.describe(reason));
    }
  }

  /** Checks the size limit, then adds a field or item to the error path. Call `path.leave` to remove it. */
  enter(step: string | number): void {
    this.#checkSize();
    this.path.enter(step);
  }

  #checkSize(): void {
    if (this.position > this.#limit) this.path.fail(`its JSON is larger than ${this.maxBytes} bytes`);
  }

  /** Records a warning. Only the first is kept, except that a schema violation replaces a harmless warning. */
  remark(reason: string, { isBreach } = { isBreach: true }): void {
    if (this.#remark !== null && (this.#remark.isBreach || !isBreach)) return;
    this.#remark = { text: this.path.describe(reason), isBreach };
  }

  lose(kind: Loss["kind"], reason: string): void {
    if (this.purpose === "value") this.loss ??= { kind, text: this.path.describe(reason) };
  }

  /** Writes JSON text without line breaks. */
  json(text: string): void {
    if (text.length > MAX_LOOP_LENGTH && !/[\x7f-\uffff]/.test(text)) {
      return void encodeUtf8Into(text, this.claim(text.length));
    }
    this.ensure(text.length);
    const { buffer, position } = this;
    for (let at = 0; at < text.length; at++) {
      const code = text.charCodeAt(at);
      if (code > 0x7e) return this.writeRaw(encodeUtf8(visible(text)));
      buffer[position + at] = code;
    }
    this.position += text.length;
  }

  /** Writes the text before the value of a field. {@link enclose} ends the object. */
  label({ length, words }: Label): void {
    const { position } = this;
    this.ensure(length + 3);
    for (let at = 0; at < words.length; at++) this.setInt32(position + 4 * at, words[at]!);
    this.position = position + length;
  }

  /** Puts brackets around the members written since `start`. The opening bracket replaces the first comma. */
  enclose(start: number, brackets: "{}" | "[]"): void {
    if (this.position === start) return this.json(brackets);
    this.buffer[start] = brackets.charCodeAt(0);
    this.writeUint8(brackets.charCodeAt(1));
  }

  string(text: string): void {
    if (/[^ !#-[\]-~]/.test(text)) return this.json(JSON.stringify(text));
    this.writeUint8(QUOTE);
    this.json(text);
    this.writeUint8(QUOTE);
  }

  /** Writes UTF-8 bytes as a JSON string. Invalid UTF-8 becomes replacement characters and causes a remark. */
  utf8(bytes: Uint8Array, from: number, to: number, invalid?: Pick<Remark, "isBreach">): void {
    if (this.#strings.write(this, bytes, from, to)) return;
    this.string(textIn(bytes, from, to, { onBreach: (reason) => this.remark(reason, invalid) }));
  }

  /**
   * Writes a float. NaN and the infinities become strings, because JSON has no numbers for them. Negative zero is
   * written as -0.0, because JavaScript would drop its sign.
   */
  float(value: number): void {
    const scaled = Math.round(value * 1000);
    if (scaled > 0 && scaled < 2 ** 31 && scaled / 1000 === value) return this.#thousandths(scaled | 0);
    if (!Number.isFinite(value)) this.lose("number", `the number ${value} is read as the text "${value}"`);
    // Without an exponent, a large float would be read as a bigint.
    if (this.purpose === "value" && Number.isInteger(value) && !Number.isSafeInteger(value)) {
      return this.json(value.toExponential());
    }
    this.json(!Number.isFinite(value) ? `"${value}"` : Object.is(value, -0) ? "-0.0" : `${value}`);
  }

  long(value: Long): void {
    this.writeDecimal(value);
  }

  /** Writes a number with at most three decimals, such as a price, without making a string of it. */
  #thousandths(scaled: number): void {
    this.writeDecimal((scaled / 1000) | 0);
    let rest = scaled % 1000;
    if (rest > 0) this.writeUint8(POINT);
    for (; rest > 0; rest = rest % 100 * 10) this.writeUint8(0x30 + ((rest / 100) | 0));
  }

  /** Returns the JSON text written since `position`. */
  textFrom(position: number): string {
    return decodeUtf8(this.buffer, position, this.position);
  }
}

/** The JSON text of a record's data. Throws {@link SchemaError} when the data violate the schema. */
export function decodeText(schema: Schema, data: Uint8Array, output = new JsonOutput()): string {
  const remark = output.append(schema, new ByteReader(data));
  if (remark?.isBreach) throw new SchemaError(remark.text);
  return output.textFrom(0);
}

/** Like {@link decodeText}, but 64-bit integers are JSON numbers in all formats, as applications get them. */
export function decodeNumbers(schema: Schema, data: Uint8Array, onLoss?: (loss: Loss) => void): string {
  const output = Object.assign(new JsonOutput(), { purpose: "value" as const });
  const text = decodeText(schema, data, output);
  if (output.loss !== null) onLoss?.(output.loss);
  return text;
}

/** Like {@link decodeText}, but returns a value. A number that JavaScript cannot hold becomes a bigint or a Decimal. */
export function decodeValue(schema: Schema, data: Uint8Array, onLoss?: (loss: Loss) => void): unknown {
  return (schema.type === "JSON" ? exactValueOf : ownValueOf)(decodeNumbers(schema, data, onLoss));
}
