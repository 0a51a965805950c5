/** Durations (`5s`, `7d`) and sizes (`10MiB`, `1GB`) as people write them. Strict: a number, a unit, nothing else. */

import type { Unit } from "./definition.ts";
import { UsageError } from "../core/errors.ts";

const msPer: Readonly<Record<string, number>> = {
  ms: 1,
  s: 1000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
  w: 604_800_000,
};

const bytesPer: Readonly<Record<string, number>> = {
  B: 1,
  kB: 1000,
  KB: 1000,
  MB: 1000 ** 2,
  GB: 1000 ** 3,
  TB: 1000 ** 4,
  KiB: 1024,
  MiB: 1024 ** 2,
  GiB: 1024 ** 3,
  TiB: 1024 ** 4,
};

/** The number of milliseconds in each time unit of a config. */
const unitMs: Readonly<Partial<Record<Unit, number>>> = {
  ms: 1,
  seconds: 1000,
  minutes: 60_000,
  hours: 3_600_000,
};

/** Splits text such as `1.5h` into its number and the factor of its unit. */
function partsOf(
  text: string,
  factors: Readonly<Record<string, number>>,
): [amount: number, factor: number] | null {
  const [, amount, suffix = ""] = /^(\d+(?:\.\d+)?)([A-Za-z]+)$/.exec(text) ?? [];
  return Object.hasOwn(factors, suffix) ? [Number(amount), factors[suffix]!] : null;
}

/**
 * Parses a duration such as `500ms`, `5s`, `10m`, `12h`, `7d`, `2w` into milliseconds. Returns null for an invalid
 * duration.
 */
export function parseDuration(text: string): number | null {
  const [amount, factor] = partsOf(text, msPer) ?? [NaN, NaN];
  // The product may have a rounding error, as for 1.1h. The division shows whether the nearest integer is meant.
  const ms = Math.round(amount * factor);
  return Number.isSafeInteger(ms) && ms / factor === amount ? ms : null;
}

/**
 * Parses a size such as `512B`, `10MiB` or `1GB` (units without the i are 1000-based), and rounds it to whole bytes.
 * Returns null for an invalid size.
 */
export function parseSize(text: string): number | null {
  const [amount, factor] = partsOf(text, bytesPer) ?? [NaN, NaN];
  const bytes = Math.round(amount * factor);
  // A size of 0 often has a special meaning, so no other size is rounded to it.
  return Number.isSafeInteger(bytes) && (bytes > 0 || amount === 0) ? bytes : null;
}

/**
 * Converts a duration or size to the config's own unit. Returns null if `text` is neither, or if a duration is not a
 * whole number of that unit.
 */
export function parseWithUnit(text: string, unit: Unit): number | null {
  if (unit === "none") return null;
  if (unit === "bytes") return parseSize(text);
  const ms = parseDuration(text);
  if (ms === null) return null;
  const value = ms / (unitMs[unit] ?? 1);
  return Number.isInteger(value) ? value : null;
}

/** Converts `value` from the time unit `unit` to milliseconds. */
export function toMs(value: number, unit: Unit): number {
  return value * (unitMs[unit] ?? 1);
}

/** Parses a rate in bytes per second: `50MiB`, `1GB`, or a plain number. */
export function parseRate(text: string): number {
  const bytes = /^\d{1,15}$/.test(text) ? Number(text) : parseSize(text.replace(/\/s$/, ""));
  if (bytes !== null && bytes > 0) return bytes;
  throw new UsageError(`invalid rate "${text}"; expected bytes per second, such as 50MiB`);
}

/** The value of a config in the largest unit that keeps it exact, as it may also be typed: `30d`, `10MiB`. */
export function withUnit(config: string, value: string): string {
  const amount = /^[1-9]\d*$/.test(value) ? Number(value) : NaN;
  const inLargest = (units: readonly string[], factors: Readonly<Record<string, number>>) => {
    const unit = units.find((one) => amount % factors[one]! === 0)!;
    return `${amount / factors[unit]!}${unit}`;
  };
  if (!Number.isSafeInteger(amount)) return value;
  if (config.endsWith(".ms")) return inLargest(["d", "h", "m", "s", "ms"], msPer);
  return config.endsWith(".bytes") ? inLargest(["TiB", "GiB", "MiB", "KiB", "B"], bytesPer) : value;
}
