/**
 * Converts Protobuf's binary encoding to typed values. A typed value is the lossless JavaScript form that applications
 * use: a 64-bit integer is a bigint, a map is a Map, and unknown fields are kept as bytes. Well-known types are
 * messages like any other.
 */

import { type DescMessage, ScalarType as Scalar } from "@bufbuild/protobuf";
import { BinaryReader } from "@bufbuild/protobuf/wire";
import { FeatureSet_FieldPresence as Presence } from "@bufbuild/protobuf/wkt";

import { concatenate } from "../../core/bytes/byte_writer.ts";
import { textOf } from "../../core/bytes/utf8.ts";
import { setField } from "../../core/text/exact_json.ts";
import { shortestFloat } from "../floats.ts";
import { Path } from "../path.ts";
import {
  eachItem,
  EMPTY,
  type Field,
  findFields,
  layoutOfMessage,
  type Range,
  type Ranges,
  type Scan,
} from "./wire.ts";

/**
 * The property with the bytes of the fields that a message's type lacks, such as extensions. No field has this name.
 */
export const UNKNOWN = "$unknown";

export class TypedReader implements Scan {
  readonly path = new Path();
  readonly reader: BinaryReader;
  readonly #bytes: Uint8Array;
  readonly #unknown: Uint8Array[] = [];

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    this.reader = new BinaryReader(bytes);
  }

  onUnknown(_: number, { from, to }: Range): void {
    this.#unknown.push(this.#bytes.subarray(from, to));
  }

  onBreach(reason: string): void {
    this.path.fail(reason);
  }

  /** Reads a message. If `ranges` holds several occurrences of it, they are merged. */
  message(type: DescMessage, ranges: Ranges): Record<string, unknown> {
    const layout = layoutOfMessage(type);
    this.#unknown.length = 0;
    const found = findFields(layout, ranges, this);
    const unknown = this.#unknown.splice(0);
    const message: Record<string, unknown> = {};
    layout.fields.forEach((field, index) => {
      if (found[index] === undefined && field.presence !== Presence.IMPLICIT) {
        if (field.isRequired) {
          this.path.fail(`the required field ${field.name} is missing`);
        }
        return;
      }
      this.path.enter(field.name);
      setField(message, field.name, this.#field(field, found[index] ?? []));
      this.path.leave();
    });
    if (unknown.length > 0) message[UNKNOWN] = new Uint8Array(concatenate(unknown));
    return message;
  }

  #field(field: Field, ranges: Ranges): unknown {
    const { entry } = field;
    if (entry !== null) {
      return new Map(ranges.map((range) => {
        const found = findFields(entry, [range], this);
        return entry.fields.map((one, index) => this.#value(one, found[index] ?? [])) as [unknown, unknown];
      }));
    }
    if (field.fieldKind !== "list") return this.#value(field, ranges);
    const items: unknown[] = [];
    eachItem(field, ranges, this, (range) => items.push(this.#value(field, [range])));
    return items;
  }

  #value({ message, scalar, enum: symbols, read }: Field, ranges: Ranges): unknown {
    if (scalar === undefined) return this.message(message!, ranges);
    const { from, to } = ranges.at(-1) ?? EMPTY;
    if (scalar === Scalar.BYTES) return new Uint8Array(this.#bytes.subarray(from, to));
    if (scalar === Scalar.STRING) {
      return textOf(this.#bytes.subarray(from, to)) ?? this.path.fail("the text is not UTF-8");
    }
    this.reader.pos = from;
    const value = from < to ? this.reader[read]() : 0;
    if (symbols !== undefined) return symbols.value[Number(value)]?.name ?? value;
    if (scalar === Scalar.BOOL) return Boolean(value);
    if (scalar === Scalar.FLOAT) return shortestFloat(value as number);
    return read.endsWith("64") ? BigInt(value) : value;
  }
}
