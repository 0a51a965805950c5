/** Formats numbers, sizes and times for display. */

import { humanBytes } from "../../../../common/core/text/amounts.ts";
import { inWords } from "../../../../common/core/text/durations.ts";
import { lagPrefix } from "../../../../common/core/lag.ts";
import { sum } from "../../../../common/core/collections/lists.ts";

const whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const short = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 });

/** Shown for unknown values. */
export const UNKNOWN = "–";

type Amount = number | null | undefined;

const isKnown = (value: Amount): value is number => Number.isFinite(value) && value! >= 0;

/** Formats a count with thousands separators, such as `12,345`. */
export const count = (value: Amount): string => isKnown(value) ? whole.format(value) : UNKNOWN;

/** Formats a number in compact form, such as `12.3K`, for narrow spaces. */
export const compact = (value: Amount): string => isKnown(value) ? short.format(value) : UNKNOWN;

/** Formats a size in bytes, such as `3.4 MiB`. */
export const bytes = (value: Amount): string => isKnown(value) ? humanBytes(value) : UNKNOWN;

/** Formats a byte rate, such as `3.4 MiB/s`. */
export const byteRate = (value: Amount): string => isKnown(value) ? `${bytes(value)}/s` : UNKNOWN;

/** Formats a rate per second, such as `12.3K/s`. */
export const rate = (value: Amount): string => isKnown(value) ? `${compact(value)}/s` : UNKNOWN;

/** Formats a duration given in milliseconds, such as `0.4 ms`, `120 ms`, `4.2 s`, or as the commands do `1h 40m`. */
export function duration(ms: Amount): string {
  if (!isKnown(ms)) return UNKNOWN;
  if (ms < 1) return `${Number(ms.toPrecision(2))} ms`;
  if (ms < 10) return `${ms.toFixed(1)} ms`;
  if (ms < 1_000) return `${Math.round(ms)} ms`;
  return ms < 60_000 ? `${Number((ms / 1_000).toFixed(1))} s` : inWords(ms);
}

/**
 * Returns the number of sub-millisecond digits in a timestamp: 0 for milliseconds, 3 for microseconds, 6 for
 * nanoseconds. Some producers send microseconds or nanoseconds.
 */
function digitsBehindMs(value: number | bigint): number {
  if (value >= 1e18) return 6;
  return value >= 1e15 && value < 1e16 ? 3 : 0;
}

/**
 * Formats a record's timestamp as `2026-11-20 14:03:07.123 UTC`. Fields, filters and commands accept this form, and read a
 * time without a zone as UTC too.
 * - A very large value is taken as microseconds or nanoseconds, which some producers send. It gets more digits.
 * - A value that cannot be a time is shown as a plain number.
 */
export function timestamp(value: number | bigint | null | undefined): string {
  if (value === null || value === undefined || value < 0) return UNKNOWN;
  const digits = digitsBehindMs(value);
  const whole = String(BigInt(value));
  const at = new Date(Number(whole.slice(0, whole.length - digits)));
  if (Number.isNaN(at.getTime())) return whole;
  return `${at.toISOString().slice(0, -1).replace("T", " ")}${whole.slice(whole.length - digits)} UTC`;
}

/** Formats the sum of sizes, of which the negative or null ones are unknown. */
export function totalBytes(sizes: readonly (number | null)[]): string {
  const known = sizes.filter(isKnown);
  if (known.length === sizes.length) return bytes(sum(known));
  return known.length === 0 ? UNKNOWN : `at least ${bytes(sum(known))}`;
}

/** Formats Unix milliseconds as a time of day in UTC, such as `14:03:07`. */
export const clock = (ms: number): string => new Date(ms).toISOString().slice(11, 19);

/** Formats a count with its noun, such as `1 partition` or `3 partitions`. */
export function plural(amount: number, one: string, many = `${one}s`): string {
  return `${whole.format(amount)} ${amount === 1 ? one : many}`;
}

/** Formats a lag as a lower bound if partitions are unavailable or hidden, and as an upper bound for a share group. */
export function lagText(
  { lag, isLagComplete, lacksOffsets, type }: {
    readonly lag: number | null;
    readonly isLagComplete: boolean;
    readonly lacksOffsets?: boolean | undefined;
    readonly type: string;
  },
  format = count,
): string {
  // Records without a commit count in `lag`, but the client may skip them, so it is not even a lower bound.
  if (lacksOffsets) return "unknown";
  const prefix = lagPrefix(type, lag);
  if (isLagComplete || lag === null) return prefix + format(lag);
  if (lag === 0) return UNKNOWN;
  return prefix === "" ? `at least ${format(lag)}` : `${prefix}${format(lag)} in the known partitions`;
}
