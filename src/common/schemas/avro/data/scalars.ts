/**
 * Converts JSON and JavaScript values to the stored form of Avro's primitive, enum and fixed types, for the encoder.
 * Also describes types and lossy or ambiguous conversions for its messages.
 */

import { Buffer } from "node:buffer";
import type { Long } from "../../../core/bytes/long.ts";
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

/**
 * Converts a JSON value to the value that Avro stores; undefined if it does not match `type`. A field default
 * (`isDefault`) must give a logical type in its stored form: a date must be a number, for example, and not a text.
 */
export function storedOf(type: ScalarType, value: unknown, isDefault = false): Stored {
  if (typeof value === "bigint") return storedOf(type, new WrittenNumber(String(value)));
  if (typeof value === "object" && value !== null && !(value instanceof WrittenNumber)) {
    return storedOfObject(type, value);
  }
  switch (type.kind) {
    case "null":
      return value === null ? null : undefined;
    case "boolean":
      return typeof value === "boolean" ? value : undefined;
    case "int":
    case "long": {
      const stored = (isDefault ? null : readableNumber(type)?.read(value)) ?? longOf(value);
      return stored === null || (type.kind === "int" && stored !== (Number(stored) | 0)) ? undefined : stored;
    }
    case "float":
    case "double": {
      const stored = isNotFinite(value) ? Number(value) : plainNumber(value);
      if (typeof stored !== "number") return undefined;
      const isTooLarge = Number.isFinite(stored)
        ? type.kind === "float" && !Number.isFinite(Math.fround(stored))
        : !isDefault && value instanceof WrittenNumber;
      return isTooLarge ? undefined : stored;
    }
    case "string":
      // Rejects unpaired surrogates: JSON escapes can express them, but UTF-8 cannot encode them.
      return typeof value === "string" && value.isWellFormed() ? value : undefined;
    case "enum":
      return typeof value === "string" && type.symbols.includes(value) ? value : undefined;
    case "bytes":
    case "fixed": {
      const readable = isDefault ? null : readableBytes(type);
      if (readable !== null) return readable.read(value) ?? undefined;
      // Each character stands for one byte.
      if (typeof value !== "string" || /[\u0100-\uffff]/.test(value)) return undefined;
      return type.kind === "fixed" && value.length !== type.size ? undefined : Buffer.from(value, "latin1");
    }
  }
}

/** Like {@link storedOf}, for the objects among typed values. A `string` takes dates and bytes as JSON has them. */
function storedOfObject(type: ScalarType, value: object): Stored {
  switch (typeOf(value)) {
    case "SluiceDecimal":
      return storedOf(type, new WrittenNumber(String(value)));
    case "Date": {
      const unitMs = type.kind === "int" || type.kind === "long" ? dateUnitOf(type) : null;
      if (Number.isNaN(Number(value))) return undefined;
      return storedOf(type, unitMs === null ? (value as Date).toISOString() : Number(value) / unitMs);
    }
    case "Uint8Array": {
      const bytes = value as Uint8Array;
      if (type.kind === "bytes" || (type.kind === "fixed" && type.size === bytes.length)) return bytes;
      return type.kind === "string" ? bytes.toBase64() : undefined;
    }
  }
  return undefined;
}

/** Describes how {@link storedOf} turns an accepted typed value into another kind of value; null if it does not. */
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
  const bytes = storedOf(type, value, true);
  if (!readable?.read(value) || !(bytes instanceof Uint8Array)) return null;
  const amount = readable.show(bytes);
  if (!(amount instanceof WrittenNumber) || readable.read(amount) === null) return null;
  return `it is ${value} as text, and ${amount.text} in Avro's JSON encoding; write the amount as a number`;
}
