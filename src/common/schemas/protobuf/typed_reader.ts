/**
 * Converts Protobuf's binary encoding to typed values. A typed value is the lossless JavaScript form that applications
 * use: a 64-bit integer is a bigint, a map is a Map, and unknown fields are kept as bytes. Well-known types are
 * messages like any other.
 *
 * The library's `fromBinary` is not used, because version 2.17 ignores the wire type of a known field: it reads a nested
 * message in an int32 field as that number and as further fields, without an error.
 */

import { type DescMessage, ScalarType as Scalar } from "@bufbuild/protobuf";
import { BinaryReader } from "@bufbuild/protobuf/wire";
import { FeatureSet_FieldPresence as Presence } from "@bufbuild/protobuf/wkt";

import { concatenate } from "../../core/bytes/byte_writer.ts";
import { setField } from "../../core/text/exact_json.ts";
import { shortestFloat } from "../floats.ts";
import type { JsonOutput } from "../json_output.ts";
import { Path } from "../path.ts";
import { textIn } from "../typed.ts";
import {
  eachItem,
  type Field,
  findFields,
  type Layout,
  layoutOfMessage,
  type Range,
  type Ranges,
  type Scan,
} from "./wire.ts";

/**
 * The property with the bytes of the fields that a message's type lacks, such as extensions. No field has this name.
 */
export const UNKNOWN = "$unknown";

export type TypedMessage = Record<string, unknown>;

/**
 * With `output`, a message is read to be printed there. A violation of the schema is then only a remark if the message
 * can still be shown, absent fields are left out, and bytes are not copied.
 */
export class TypedReader implements Scan {
  readonly path: Path;
  readonly reader: BinaryReader;
  readonly bytes: Uint8Array;
  readonly output: JsonOutput | undefined;
  #unknown: Uint8Array[] | undefined;
  /** Proto2 allows any bytes in a string, but JavaScript cannot hold them. */
  readonly #looseText = { onBreach: (reason: string) => this.onBreach(reason, false) };

  constructor(bytes: Uint8Array, output?: JsonOutput) {
    this.bytes = bytes;
    this.reader = new BinaryReader(bytes);
    this.output = output;
    this.path = output?.path ?? new Path();
  }

  onUnknown(_: number, { from, to }: Range): void {
    this.#unknown ??= [];
    this.#unknown.push(this.bytes.subarray(from, to));
  }

  onBreach(reason: string, isBreach = true): void {
    if (this.output === undefined) this.path.fail(reason);
    this.output.remark(reason, { isBreach });
  }

  /** Like {@link findFields}, and notes the fields that `layout` lacks. */
  find(layout: Layout, ranges: Ranges): readonly (Ranges | undefined)[] {
    this.#unknown = undefined;
    return findFields(layout, ranges, this);
  }

  /** Whether the last {@link find} has met a field that the schema lacks. */
  get hasUnknown(): boolean {
    return this.#unknown !== undefined;
  }

  /** Reports the first such field as missing from the JSON. */
  remarkUnknown(): void {
    if (this.#unknown === undefined) return;
    const number = new BinaryReader(this.#unknown[0]!).uint32() >>> 3;
    this.output?.remark(`field ${number} is not in the schema and is skipped`, { isBreach: false });
    this.output?.lose("field", `field ${number} is not in the schema and is dropped`);
  }

  /** Reads a message. If `ranges` holds several occurrences of it, they are merged. */
  message(type: DescMessage, ranges: Ranges): TypedMessage {
    const layout = layoutOfMessage(type);
    const found = this.find(layout, ranges);
    const unknown = this.#unknown;
    const message: TypedMessage = {};
    for (let index = 0; index < found.length; index++) {
      const field = layout.fields[index]!;
      const occurrences = found[index];
      if (occurrences !== undefined) {
        this.path.enter(field.name);
        setField(message, field.name, this.#field(field, occurrences));
        this.path.leave();
      } else if (field.isRequired) this.onBreach(`the required field ${field.name} is missing`);
      else if (field.presence === Presence.IMPLICIT && !this.output) {
        setField(message, field.name, zeroOf(field));
      }
    }
    if (unknown !== undefined) message[UNKNOWN] = concatenate(unknown);
    return message;
  }

  #field(field: Field, ranges: Ranges): unknown {
    const { entry } = field;
    if (entry !== null) {
      return new Map(ranges.map((range) => {
        const found = this.find(entry, [range]);
        this.remarkUnknown();
        return entry.fields.map((one, index) => this.value(one, found[index] ?? [])) as [unknown, unknown];
      }));
    }
    if (field.fieldKind !== "list") return this.value(field, ranges);
    const items: unknown[] = [];
    eachItem(field, ranges, this, (range) => {
      this.path.enter(items.length);
      items.push(this.value(field, [range]));
      this.path.leave();
    });
    return items;
  }

  /** If a scalar occurs twice, the last one wins. */
  value(field: Field, ranges: Ranges): unknown {
    const { scalar, enum: symbols } = field;
    if (scalar === undefined) return this.message(field.message!, ranges);
    if (ranges.length === 0) return zeroOf(field);
    const { from, to } = ranges[ranges.length - 1]!;
    if (scalar === Scalar.STRING) {
      return textIn(this.bytes, from, to, field.isStrictText ? this : this.#looseText);
    }
    if (scalar === Scalar.BYTES) {
      const view = this.bytes.subarray(from, to);
      return this.output ? view : new Uint8Array(view);
    }
    this.reader.pos = from;
    const value = this.reader[field.read]();
    if (symbols !== undefined) return symbols.value[Number(value)]?.name ?? value;
    return scalar === Scalar.FLOAT ? shortestFloat(value as number) : value;
  }
}

/** The value of an absent field without presence. */
function zeroOf({ fieldKind, enum: symbols, scalar, read }: Field): unknown {
  if (fieldKind === "list" || fieldKind === "map") return fieldKind === "list" ? [] : new Map();
  if (symbols !== undefined) return symbols.value[0]?.name ?? 0;
  if (scalar === Scalar.STRING || scalar === Scalar.BYTES) {
    return scalar === Scalar.STRING ? "" : new Uint8Array(0);
  }
  return scalar === Scalar.BOOL ? false : read.endsWith("64") ? 0n : 0;
}
