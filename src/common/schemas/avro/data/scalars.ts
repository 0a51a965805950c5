/**
 * Converts JSON and JavaScript values to the stored form of Avro's primitive, enum and fixed types, for the encoder.
 * Also describes types and lossy or ambiguous conversions for its messages.
 */

import { Buffer } from "node:buffer";
import type { Long } from "../../../core/bytes/long.ts";
import { memoized } from "../../../core/collections/maps.ts";
import { longOf, plainNumber, WrittenNumber } from "../../../core/text/exact_json.ts";
import { isNotFinite } from "../../floats.ts";
import { AS_BASE64, typeOf } from "../../typed.ts";
import { dateUnitOf, readableBytes, readableNumber } from "./logical.ts";
import { type AvroType, type EnumType, type FixedType, nameOf, type PrimitiveType } from "../types.ts";

export type ScalarType = PrimitiveType | EnumType | FixedType;

type Stored = null | boolean | Long | string | Uint8Array | undefined;

/** Describes a type for an error message. */
export function describe(type: AvroType): string {
  if (type.kind === "union") return type.branches.map(describe).join(" or ");
  const logical = type.attributes.get("logicalType");
  if (logical === "decimal" && (type.kind === "bytes" || type.kind === "fixed")) {
    const [precision, scale = 0] = ["precision", "scale"].map((name) => type.attributes.get(name));
    if (readableBytes(type)) return `${nameOf(type)} (decimal of precision ${precision}, scale ${scale})`;
    return `${nameOf(type)} (not a decimal: Avro ignores one with an invalid precision or a scale above it)`;
  }
  return typeof logical === "string" ? `${nameOf(type)} (${logical})` : nameOf(type);
}

/** Converts a value to the one that Avro stores; undefined if it does not match the type. */
type Store = (value: unknown) => Stored;

/** Compiles the conversion for `type`. It also takes the objects among typed values, such as dates and bytes. */
export const storeOf = memoized((type: ScalarType): Store => {
  const ofJson = jsonStoreOf(type, false);
  const unitMs = type.kind === "int" || type.kind === "long" ? dateUnitOf(type) : null;
  const ofObject: Store = (value) => {
    switch (typeOf(value)) {
      case "BigInt":
      case "SluiceDecimal":
        return ofJson(new WrittenNumber(String(value)));
      case "Date":
        if (Number.isNaN(Number(value))) return undefined;
        return ofJson(unitMs === null ? (value as Date).toISOString() : Number(value) / unitMs);
      case "Uint8Array": {
        const bytes = value as Uint8Array;
        if (type.kind === "bytes" || (type.kind === "fixed" && type.size === bytes.length)) return bytes;
        return type.kind === "string" ? bytes.toBase64() : undefined;
      }
    }
    return undefined;
  };
  return (value) =>
    typeof value === "bigint" ||
      (typeof value === "object" && value !== null && !(value instanceof WrittenNumber))
      ? ofObject(value)
      : ofJson(value);
});

/**
 * Like {@link storeOf}, for the default of a field. It must give a logical type in its stored form: a date must be a
 * number, for example, and not a text.
 */
export const defaultStoreOf = memoized((type: ScalarType) => jsonStoreOf(type, true));

function jsonStoreOf(type: ScalarType, isDefault: boolean): Store {
  switch (type.kind) {
    case "null":
      return (value) => value === null ? null : undefined;
    case "boolean":
      return (value) => typeof value === "boolean" ? value : undefined;
    case "int":
    case "long": {
      const readable = isDefault ? null : readableNumber(type);
      const isInt = type.kind === "int";
      return (value) => {
        const stored = readable?.read(value) ?? longOf(value);
        return stored === null || (isInt && stored !== (Number(stored) | 0)) ? undefined : stored;
      };
    }
    case "float":
    case "double": {
      const isFloat = type.kind === "float";
      return (value) => {
        const stored = isNotFinite(value) ? Number(value) : plainNumber(value);
        if (typeof stored !== "number") return undefined;
        const isTooLarge = Number.isFinite(stored)
          ? isFloat && !Number.isFinite(Math.fround(stored))
          : !isDefault && value instanceof WrittenNumber;
        return isTooLarge ? undefined : stored;
      };
    }
    case "string":
      // Rejects unpaired surrogates: JSON escapes can express them, but UTF-8 cannot encode them.
      return (value) => typeof value === "string" && value.isWellFormed() ? value : undefined;
    case "enum": {
      const indexes = new Map<unknown, number>(type.symbols.map((symbol, index) => [symbol, index]));
      return (value) => indexes.get(value);
    }
    case "bytes":
    case "fixed": {
      const readable = isDefault ? null : readableBytes(type);
      if (readable !== null) return (value) => readable.read(value) ?? undefined;
      const size = type.kind === "fixed" ? type.size : null;
      // Each character stands for one byte.
      return (value) =>
        typeof value !== "string" || /[\u0100-\uffff]/.test(value) || value.length !== (size ?? value.length)
          ? undefined
          : Buffer.from(value, "latin1");
    }
  }
}

/** Describes how {@link storeOf} turns an accepted typed value into another kind of value; null if it does not. */
export function conversionOf(type: ScalarType, value: unknown): string | null {
  if (type.kind !== "string" && type.kind !== "bytes" && type.kind !== "fixed") return null;
  const given = typeof value === "string" ? "String" : typeOf(value);
  if (given === "Date") return "a Date is written as text";
  if (type.kind === "string") return given === "Uint8Array" ? AS_BASE64 : null;
  if (readableBytes(type) === null) {
    return given === "String" ? "a string is written as one byte for each character, not as UTF-8" : null;
  }
  const isDecimal = type.attributes.get("logicalType") === "decimal";
  return isDecimal && given === "Uint8Array" ? "a Uint8Array is written as the raw bytes of a decimal" : null;
}

/**
 * Avro's JSON encoding wraps the value of a union, and writes a decimal as a string with one character for each byte.
 * Returns a message with both amounts if such a string is also a valid decimal as text; otherwise returns null.
 */
export function ambiguousDecimal(type: AvroType, value: unknown): string | null {
  if (typeof value !== "string" || (type.kind !== "bytes" && type.kind !== "fixed")) return null;
  const readable = readableBytes(type);
  const bytes = defaultStoreOf(type)(value);
  if (!readable?.read(value) || !(bytes instanceof Uint8Array)) return null;
  const amount = readable.show(bytes);
  if (!(amount instanceof WrittenNumber) || readable.read(amount) === null) return null;
  return `it is ${value} as text, and ${amount.text} in Avro's JSON encoding; write the amount as a number`;
}
