/** Parses dates and times that users enter, such as `2026-01-31 12:00`. */

const FORM =
  /^(\d{4})-(\d{2})-(\d{2})(?:[T ](\d{2}):(\d{2})(?::(\d{2})(?:[.,](\d{1,9}))?)?\s?(Z|[+-]\d{2}(?::?\d{2})?)?)?$/i;

/** The accepted date and time format, as a regular expression for JSON schemas. */
export const MOMENT_PATTERN =
  "\\d{4}-\\d{2}-\\d{2}([Tt ]\\d{2}:\\d{2}(:\\d{2}([.,]\\d{1,9})?)?\\s?(UTC|GMT)?([Zz]|[+\\-]\\d{2}(:?\\d{2})?)?( UTC)?)?";

/**
 * Parses a date or time, such as `2026-01-31`, `2026-01-31 12:00 UTC` or `2026-01-31T12:00:00+01:00`, into Unix
 * milliseconds. Returns null for any other text, and for dates and hours that do not exist.
 *
 * A date without a time means midnight. The default time zone is UTC, as in Kafka's tools.
 */
export function parseMoment(text: string): number | null {
  const parts = FORM.exec(text.replace(/ ?(UTC|GMT)(?=$|[+-])/i, ""));
  if (parts === null) return null;
  const [year, month, day, hour, minute, second] = parts.slice(1, 7).map((part) => Number(part ?? 0));
  const ms = Math.trunc(Number(`0.${parts[7] ?? 0}`) * 1000);
  const moment = new Date(0);
  moment.setUTCFullYear(year!, month! - 1, day!);
  moment.setUTCHours(hour!, minute!, second!, ms);
  // Detects a date that does not exist: `Date` rolls it over into the next day, hour or minute.
  const isReal = moment.getUTCMonth() === month! - 1 && moment.getUTCDate() === day! &&
    moment.getUTCHours() === hour! && moment.getUTCMinutes() === minute! &&
    moment.getUTCSeconds() === second!;
  const zone = offsetMinutes(parts[8]);
  return isReal && zone !== null ? moment.getTime() - zone * 60_000 : null;
}

function offsetMinutes(zone: string | undefined): number | null {
  if (zone === undefined || zone.toUpperCase() === "Z") return 0;
  const hours = Number(zone.slice(1, 3));
  const minutes = Number(zone.slice(3).replace(":", ""));
  if (hours > 18 || minutes > 59) return null;
  return (zone.startsWith("-") ? -1 : 1) * (hours * 60 + minutes);
}
