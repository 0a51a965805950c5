/** Finds the values of fields in Protobuf's binary encoding ("Encoding" in its programming guides). */

import { ScalarType as Scalar } from "@bufbuild/protobuf";

import { DecodeError } from "../../core/errors.ts";
import type { Long } from "../../core/long.ts";
import type { JsonOutput } from "../json_output.ts";

const [VARINT, FIXED64, SIZED, GROUP, GROUP_END, FIXED32] = [0, 1, 2, 3, 4, 5];

export interface WireField {
  readonly number: number;
  /** Undefined for a message; an enum is an int32. */
  readonly scalar: Scalar | undefined;
  readonly isRepeated: boolean;
  /** The same object for all members of a oneof. */
  readonly oneof: object | undefined;
}

/** The bytes of one value. */
export interface Span<Field> {
  readonly field: Field;
  readonly from: number;
  readonly to: number;
}

/** The values of a message, by the numbers of their fields and then as they came. Of a oneof the last member stays. */
export function spansOf<Field extends WireField>(
  fields: ReadonlyMap<number, Field>,
  { data, from, to }: { readonly data: Uint8Array; readonly from: number; readonly to: number },
  output: JsonOutput,
): Span<Field>[] {
  let spans: Span<Field>[] = [];
  let isOrdered = true;
  let last = 0;
  for (let at = from; at < to;) {
    const tag = sizeAt(data, at);
    const number = tag >>> 3;
    const type = tag & 7;
    if (number === 0) throw new DecodeError("a field has the number 0");
    const start = endOf(VARINT, data, at, to);
    at = endOf(type, data, start, to);
    const field = fields.get(number);
    if (field === undefined) {
      output.remark(`field ${number} is not in the schema and is skipped`, { isBreach: false });
      continue;
    }
    if (field.oneof !== undefined) {
      spans = spans.filter((one) => one.field === field || one.field.oneof !== field.oneof);
    }
    isOrdered &&= number >= last;
    last = number;
    const wanted = wireTypeOf(field.scalar);
    const first = type === SIZED ? endOf(VARINT, data, start, to) : start;
    if (type === wanted) spans.push({ field, from: first, to: at });
    else if (type === GROUP && field.scalar === undefined) {
      spans.push({ field, from: first, to: groupEnd(data, first, to) });
    } else if (type === SIZED && field.isRepeated) {
      for (let item = first; item < at;) {
        spans.push({ field, from: item, to: item = endOf(wanted, data, item, at) });
      }
    } else output.remark(`field ${number} has wire type ${type}; expected ${wanted}`);
  }
  return isOrdered ? spans : spans.sort((a, b) => a.field.number - b.field.number);
}

function wireTypeOf(scalar: Scalar | undefined): number {
  if (scalar === undefined || scalar === Scalar.STRING || scalar === Scalar.BYTES) return SIZED;
  if (scalar === Scalar.DOUBLE || scalar === Scalar.FIXED64 || scalar === Scalar.SFIXED64) return FIXED64;
  return scalar === Scalar.FLOAT || scalar === Scalar.FIXED32 || scalar === Scalar.SFIXED32
    ? FIXED32
    : VARINT;
}

/** Where the value ends that begins at `from`. */
function endOf(type: number, data: Uint8Array, from: number, to: number): number {
  let end = from;
  if (type === VARINT || type === SIZED) {
    while (data[end++]! >= 0x80) {
      if (end - from === 10) throw new DecodeError("a varint has more than 64 bits");
    }
    if (type === SIZED) end += sizeAt(data, from);
  } else if (type === GROUP) end = endOf(VARINT, data, groupEnd(data, from, to), to);
  else if (type === FIXED64 || type === FIXED32) end += type === FIXED64 ? 8 : 4;
  else throw new DecodeError(`wire type ${type} is invalid here`);
  if (end > to) throw new DecodeError(`a value needs ${end - from} bytes, but only ${to - from} remain`);
  return end;
}

/** Where the tag is that ends a group. */
function groupEnd(data: Uint8Array, at: number, to: number): number {
  for (let depth = 0;;) {
    const [type, start] = [data[at]! & 7, endOf(VARINT, data, at, to)];
    if (type === GROUP_END && depth-- === 0) return at;
    if (type === GROUP) depth++;
    at = type === GROUP || type === GROUP_END ? start : endOf(type, data, start, to);
  }
}

/** The value of a varint; exact up to 7 bytes. */
function sizeAt(data: Uint8Array, at: number): number {
  let value = data[at]! & 0x7f;
  for (let factor = 128; data[at++]! >= 0x80; factor *= 128) value += (data[at]! & 0x7f) * factor;
  return value;
}

const scratch = new Uint8Array(8);
const view = new DataView(scratch.buffer);

/** The number that some bytes stand for. No bytes stand for zero. */
export function numberOf(scalar: Scalar, data: Uint8Array, from: number, to: number): Long {
  if (from === to) return 0;
  if (wireTypeOf(scalar) !== VARINT) {
    for (let at = from; at < to; at++) scratch[at - from] = data[at]!;
    if (scalar === Scalar.DOUBLE) return view.getFloat64(0, true);
    if (scalar === Scalar.FLOAT) return view.getFloat32(0, true);
    if (to - from === 4) return scalar === Scalar.FIXED32 ? view.getUint32(0, true) : view.getInt32(0, true);
    return narrowed(scalar === Scalar.FIXED64 ? view.getBigUint64(0, true) : view.getBigInt64(0, true));
  }
  const is32 = scalar === Scalar.INT32 || scalar === Scalar.UINT32 || scalar === Scalar.SINT32;
  const isZigzag = scalar === Scalar.SINT32 || scalar === Scalar.SINT64;
  if (to - from <= (is32 ? 4 : 7)) {
    const value = sizeAt(data, from);
    return !isZigzag ? value : value % 2 === 0 ? value / 2 : -(value + 1) / 2;
  }
  let bits = 0n;
  for (let at = to - 1; at >= from; at--) bits = bits << 7n | BigInt(data[at]! & 0x7f);
  bits = BigInt.asUintN(is32 ? 32 : 64, bits);
  if (isZigzag) return narrowed(bits >> 1n ^ -(bits & 1n));
  return narrowed(
    scalar === Scalar.INT32 || scalar === Scalar.INT64 ? BigInt.asIntN(is32 ? 32 : 64, bits) : bits,
  );
}

function narrowed(value: bigint): Long {
  return Number.isSafeInteger(Number(value)) ? Number(value) : value;
}
