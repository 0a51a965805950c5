/**
 * Finds the fields of a message in Protobuf's binary encoding, for decoding to typed values and for converting between
 * schemas.
 */

import { type DescField, type DescMessage, ScalarType as Scalar } from "@bufbuild/protobuf";
import { type BinaryReader, WireType } from "@bufbuild/protobuf/wire";
import { FeatureSet_FieldPresence as Presence } from "@bufbuild/protobuf/wkt";

import { memoized } from "../../core/collections/maps.ts";
import type { Path } from "../path.ts";

/** The data that a decoder reads, and what it does about fields that it cannot use. */
export interface Scan {
  readonly reader: BinaryReader;
  readonly path: Path;
  /** Called for a field that the schema lacks. `range` includes its tag. */
  onUnknown(number: number, range: Range): void;
  /** Called for a field with the wrong wire type. The field is skipped unless this throws. */
  onBreach(reason: string): void;
}

/** The byte range of one occurrence of a field in the data. */
export type Range = Readonly<Record<"from" | "to", number>>;
export type Ranges = readonly Range[];

/** The precomputed information for decoding a field, or the key or value of a map. */
export interface Field
  extends Pick<DescField, "name" | "number" | "oneof" | "message" | "enum" | "fieldKind" | "presence"> {
  readonly jsonName: string;
  readonly isStrictText: boolean;
  readonly isRequired: boolean;
  /** Whether a message is written between two tags, and not after its length. */
  readonly isGroup: boolean;
  /** The scalar type of the field: int32 for an enum, and undefined for a message or map. */
  readonly scalar: Scalar | undefined;
  /** The name of the `BinaryReader` method that reads a numeric or boolean value of this field. */
  readonly read: "double" | "int64" | "bool";
  readonly wireType: WireType;
  readonly isPacked: boolean;
  /** For a map field, the layout of an entry (key and value); otherwise null. */
  readonly entry: Layout | null;
}

export interface Layout {
  /** The fields, sorted by field number. */
  readonly fields: readonly Field[];
  readonly indexByNumber: ReadonlyMap<number, number>;
}

export function layoutOf(fields: Field[]): Layout {
  fields.sort((a, b) => a.number - b.number);
  return { fields, indexByNumber: new Map(fields.map(({ number }, index) => [number, index])) };
}

export const layoutOfMessage = memoized((type: DescMessage) =>
  layoutOf(type.fields.map((one) => fieldOf(one)))
);

export function fieldOf(declared: DescField, part: Partial<Field> = {}): Field {
  const { number, oneof, message, enum: symbols, fieldKind, scalar: own } = { ...declared, ...part };
  const scalar = fieldKind === "map" ? undefined : symbols === undefined ? own : Scalar.INT32;
  const read = Scalar[scalar ?? Scalar.BYTES].toLowerCase() as Field["read"];
  const entry = declared.fieldKind !== "map" || fieldKind !== "map" ? null : layoutOf([
    fieldOf(declared, { number: 1, fieldKind: "scalar", scalar: declared.mapKey, enum: undefined }),
    fieldOf(declared, { number: 2, fieldKind: declared.mapKind }),
  ]);
  const { name, presence, jsonName, utf8Validation: isStrictText } = declared;
  const isPacked = "packed" in declared && declared.packed === true;
  const isRequired = presence === Presence.LEGACY_REQUIRED;
  const isGroup = "delimitedEncoding" in declared && declared.delimitedEncoding === true;
  const written = { name, jsonName, isPacked, read, wireType: wireTypeOf(read), entry, isRequired, isGroup };
  return { number, oneof, message, enum: symbols, fieldKind, presence, scalar, isStrictText, ...written };
}

function wireTypeOf(scalar: string): WireType {
  if (/string|bytes/.test(scalar)) return WireType.LengthDelimited;
  if (/double|fixed64/.test(scalar)) return WireType.Bit64;
  return /float|fixed32/.test(scalar) ? WireType.Bit32 : WireType.Varint;
}

/** Returns the byte ranges of each field, by field index. For a oneof, keeps only the field that came last. */
export function findFields(
  { fields, indexByNumber }: Layout,
  ranges: Ranges,
  scan: Scan,
): readonly (Ranges | undefined)[] {
  const { reader, path } = scan;
  const found = new Array<Range[] | undefined>(fields.length);
  for (const { from, to } of ranges) {
    for (reader.pos = from; reader.pos < to;) {
      const start = reader.pos;
      const tag = reader.uint32();
      const number = tag >>> 3 || path.fail("a field has the number 0");
      const wireType = tag & 7;
      const range = skipValue(wireType, scan);
      if (reader.pos > to) {
        path.fail(`field ${number} ends ${reader.pos - to} bytes after its message`);
      }
      const index = indexByNumber.get(number);
      if (index === undefined) {
        scan.onUnknown(number, { from: start, to: reader.pos });
        continue;
      }
      const field = fields[index]!;
      const isPacked = wireType === WireType.LengthDelimited && field.fieldKind === "list";
      const isGroup = wireType === WireType.StartGroup && field.scalar === undefined;
      if (wireType !== field.wireType && !isPacked && !isGroup) {
        scan.onBreach(`field ${number} has wire type ${wireType}; expected ${field.wireType}`);
        continue;
      }
      field.oneof?.fields.forEach((other) => {
        if (other.number !== number) found[indexByNumber.get(other.number)!] = undefined;
      });
      if (found[index]?.push(range) === undefined) found[index] = [range];
    }
  }
  return found;
}

/** Skips a value and returns its byte range, excluding the length prefix or the end tag of a group. */
function skipValue(wireType: WireType, { reader, path }: Scan): Range {
  const from = reader.pos;
  if (wireType === WireType.LengthDelimited) {
    const length = reader.uint32();
    return { from: reader.pos, to: reader.pos += length };
  }
  while (wireType === WireType.StartGroup) {
    const end = reader.pos;
    const [number, inner] = reader.tag();
    if (inner === WireType.EndGroup) return { from, to: end };
    reader.skip(inner, number);
  }
  if (wireType === WireType.Varint) reader.uint32();
  else if (wireType === WireType.Bit64) reader.pos += 8;
  else if (wireType === WireType.Bit32) reader.pos += 4;
  else path.fail(`wire type ${wireType} is invalid here`);
  return { from, to: reader.pos };
}

/**
 * Calls `visit` for each item of a repeated field. `visit` must read a numeric item, which moves the reader past it.
 */
export function eachItem(
  field: Field,
  ranges: Ranges,
  { reader, path }: Scan,
  visit: (range: Range) => void,
): void {
  const isSized = field.wireType === WireType.LengthDelimited;
  for (const { from, to } of ranges) {
    if (isSized) visit({ from, to });
    // Numeric values are packed, so one range can contain many values.
    else for (reader.pos = from; reader.pos < to;) visit({ from: reader.pos, to });
    if (!isSized && reader.pos > to) path.fail("the last packed number is incomplete");
  }
}
