/** Logical types (Avro specification 1.12): the readable forms of numbers and bytes. */

import { Buffer } from "node:buffer";
import { WrittenNumber } from "../../../core/text/exact_json.ts";
import { type Long, toLong } from "../../../core/bytes/long.ts";
import { parseMoment } from "../../../core/text/moment.ts";
import { javaUuid } from "../../../core/bytes/uuid.ts";
import { decimalText } from "../../decimal.ts";
import type { FixedType, PrimitiveType } from "../types.ts";

/** Converts between the stored value of a logical type and its human-readable JSON form, such as a date string. */
export interface Readable<Stored> {
  /**
   * Returns the readable form of `stored`, or null if it has none (such as a date after the year 9999). The caller then
   * shows the raw value. Calls `onInvalid` with the reason if the value is invalid for the type.
   */
  show(stored: Stored, onInvalid?: (reason: string) => void): unknown;
  /** Parses a readable form into the stored value. Returns null if `value` is not in that form. */
  read(value: unknown): Stored | null;
}

const DAY_MS = 86_400_000;
/** The maximum number of digits of a decimal. A huge decimal would take minutes to print. */
const MAX_DIGITS = 1000;

/** Returns the converter for an `int` or `long` that holds a date or time. Returns null for a plain number. */
export function readableNumber(type: PrimitiveType): Readable<Long> | null {
  return NUMBERS.get(`${type.kind} ${type.attributes.get("logicalType")}`) ?? null;
}

/** For a type whose typed value is a `Date`, returns the milliseconds of its unit; otherwise null. */
export function dateUnitOf(type: PrimitiveType): number | null {
  const name = `${type.kind} ${type.attributes.get("logicalType")}`;
  return name === "int date" ? DAY_MS : name === "long timestamp-millis" ? 1 : null;
}

/** Returns the converter for a `bytes` or `fixed` type that holds a uuid or decimal; null for plain bytes. */
export function readableBytes(type: PrimitiveType | FixedType): Readable<Uint8Array> | null {
  const name = type.attributes.get("logicalType");
  const size = type.kind === "fixed" ? type.size : null;
  if (name === "uuid" && size === 16) return UUID;
  const precision = type.attributes.get("precision");
  const scale = type.attributes.get("scale") ?? 0;
  const isDecimal = name === "decimal" && typeof precision === "number" && typeof scale === "number" &&
    precision > 0 && precision <= MAX_DIGITS && scale >= 0 && scale <= precision;
  return isDecimal ? decimal(precision, scale, size) : null;
}

const DATE: Readable<Long> = {
  show: (days) => dateOf(Number(days) * DAY_MS)?.slice(0, 10) ?? null,
  read(value) {
    const ms = typeof value === "string" && value.length === 10 ? parseMoment(value) : null;
    return ms === null ? null : ms / DAY_MS;
  },
};

const UUID: Readable<Uint8Array> = {
  show: (bytes) => javaUuid(bytes),
  read(value) {
    if (typeof value !== "string" || !/^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i.test(value)) return null;
    return Buffer.from(value.replaceAll("-", ""), "hex");
  },
};

/** Returns the converter for a time-of-day type. `digits` is the number of fractional digits of a second. */
function time(digits: number): Readable<Long> {
  const { show } = timestamp(digits, "");
  return {
    show: (count) => count < 0 || count >= DAY_MS * 10 ** (digits - 3) ? null : `${show(count)}`.slice(11),
    read(value) {
      const isTime = typeof value === "string" && /^\d\d:\d\d(:\d\d([.,]\d+)?)?$/.test(value);
      return isTime ? countOf(`1970-01-01T${value}`, digits) : null;
    },
  };
}

function timestamp(digits: number, zone: "Z" | ""): Readable<Long> {
  return {
    show(count) {
      if (digits === 3) return dateOf(Number(count))?.slice(0, 23).concat(zone) ?? null;
      const second = 10n ** BigInt(digits);
      const fraction = ((BigInt(count) % second) + second) % second;
      const seconds = (BigInt(count) - fraction) / second;
      const date = dateOf(Number(seconds) * 1000);
      return date === null ? null : `${date.slice(0, 19)}.${String(fraction).padStart(digits, "0")}${zone}`;
    },
    read(value) {
      if (typeof value !== "string" || value.length < 16) return null;
      const hasZone = /(?:Z|[+-]\d\d(?::?\d\d)?)$/i.test(value.slice(16));
      return hasZone && zone === "" ? null : countOf(value, digits);
    },
  };
}

const NUMBERS: ReadonlyMap<string, Readable<Long>> = new Map([
  ["int date", DATE],
  ["int time-millis", time(3)],
  ["long time-micros", time(6)],
  ...([["millis", 3], ["micros", 6], ["nanos", 9]] as const).flatMap(([unit, digits]) => [
    [`long timestamp-${unit}`, timestamp(digits, "Z")] as const,
    [`long local-timestamp-${unit}`, timestamp(digits, "")] as const,
  ]),
]);

/** Formats Unix milliseconds in ISO 8601. Returns null outside the years 0 to 9999. */
function dateOf(ms: number): string | null {
  const date = new Date(ms);
  const year = date.getUTCFullYear();
  return year >= 0 && year <= 9999 ? date.toISOString() : null;
}

/**
 * Parses a timestamp into the number of units since 1970, where a unit is 10^-`digits` seconds. Returns null if the
 * text is invalid or more precise than the unit.
 */
function countOf(text: string, digits: number): Long | null {
  const fraction = /[.,](\d{1,9})/.exec(text)?.[1] ?? "";
  const ms = parseMoment(fraction === "" ? text : text.replace(/[.,]\d{1,9}/, ""));
  if (ms === null || /[1-9]/.test(fraction.slice(digits))) return null;
  const count = BigInt(ms / 1000) * 10n ** BigInt(digits) +
    BigInt(fraction.slice(0, digits).padEnd(digits, "0"));
  return count === BigInt.asIntN(64, count) ? toLong(count) : null;
}

/** Returns the converter for a decimal. `size` is the byte length of a fixed type, or null for a bytes type. */
function decimal(precision: number, scale: number, size: number | null): Readable<Uint8Array> {
  return {
    show(bytes, onInvalid) {
      if (bytes.length === 0 || bytes.length > MAX_DIGITS) {
        onInvalid?.(`invalid decimal of ${bytes.length} bytes`);
        return null;
      }
      const value = BigInt.asIntN(bytes.length * 8, BigInt(`0x${bytes.toHex()}`));
      const { length } = String(value < 0n ? -value : value);
      if (length > precision) {
        onInvalid?.(`the decimal's precision is ${precision} digits, but the value has ${length}`);
      }
      return new WrittenNumber(decimalText(value, scale));
    },
    read(value) {
      if (Array.isArray(value)) return null;
      const unscaled = unscaledOf(value instanceof WrittenNumber ? value.text : String(value), scale);
      if (unscaled === null || String(unscaled).replace("-", "").length > precision) return null;
      // The length includes one extra bit for the sign.
      const magnitude = unscaled < 0n ? -unscaled - 1n : unscaled;
      const length = size ?? Math.floor(magnitude === 0n ? 0 : magnitude.toString(2).length / 8) + 1;
      if (magnitude >> BigInt(length * 8 - 1) !== 0n) return null;
      return Buffer.from(BigInt.asUintN(length * 8, unscaled).toString(16).padStart(length * 2, "0"), "hex");
    },
  };
}

/** Parses a decimal into its unscaled integer. Returns null if it is invalid or has too many decimal places. */
function unscaledOf(text: string, scale: number): bigint | null {
  const parts = /^(-?)(\d+)(?:\.(\d+))?(?:[eE]([+-]?\d{1,4}))?$/.exec(text);
  if (parts === null || text.length > 2 * MAX_DIGITS) return null;
  const fraction = parts[3] ?? "";
  const shift = scale - fraction.length + Number(parts[4] ?? 0);
  if (shift > MAX_DIGITS) return null;
  const digits = BigInt(`${parts[1]}${parts[2]}${fraction}`);
  if (digits === 0n || -shift > text.length) return digits === 0n ? digits : null;
  const factor = 10n ** BigInt(Math.abs(shift));
  return shift >= 0 ? digits * factor : digits % factor === 0n ? digits / factor : null;
}
