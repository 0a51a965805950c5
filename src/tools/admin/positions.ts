/** Reads offsets and times as users write them. Commands, REST and the dashboard all read them here. */

import type { Position } from "../../client/consumer/positions.ts";
import { parseDuration } from "../../common/config/units.ts";
import { parseLong } from "../../common/core/bytes/long.ts";
import { UsageError } from "../../common/core/errors.ts";
import { parseMoment } from "../../common/core/text/moment.ts";

/** A bare number in this range is Unix milliseconds, of the years 2008 to 2286. No partition has so many records. */
export const FIRST_MS = 1.2e12;
export const LAST_MS = 1e13;

export const POSITION_FORMS = "start, end, an offset, -N (N records before the end), a time such as " +
  "2026-01-31T12:00:00Z or in Unix milliseconds, or a relative time such as -15m";

export type Time = Extract<Position, { at: "time" | "ago" }>;

/** Like {@link positionOf}, but throws {@link UsageError} for an invalid position. */
export function parsePosition(text: string): Position {
  const position = positionOf(text);
  if (position !== null) return position;
  throw new UsageError(`invalid position "${text}"; expected ${POSITION_FORMS}`);
}

/** Parses one of the {@link POSITION_FORMS}; null for any other text. */
export function positionOf(text: string): Position | null {
  if (text === "start" || text === "beginning" || text === "earliest") return { at: "start" };
  if (text === "end" || text === "latest") return { at: "end" };
  const number = parseLong(text);
  if (number === null || (number >= FIRST_MS && number < LAST_MS)) return timeOf(text);
  return text.startsWith("-")
    ? { at: "tail", count: -Number(number) }
    : { at: "offset", offset: Number(number) };
}

/** Parses a date, `-15m` before now, or Unix milliseconds, also as `@MS` or kcat's `s@MS`; null for any other text. */
function timeOf(text: string): Time | null {
  const ms = /^-.*\D$/.test(text) ? parseDuration(text.slice(1)) : null;
  if (ms !== null) return { at: "ago", ms };
  const time = text.replace(/^s?@/, "");
  const timestampMs = /^\d+$/.test(time) ? parseLong(time) : parseMoment(time);
  return timestampMs === null ? null : { at: "time", timestampMs };
}

/** Parses a date such as 20260131 to Unix milliseconds; null unless it is a date from 2008 to 2286. */
export function compactDate(text: string): number | null {
  const ms = parseMoment(text.replace(/^(\d{4})(\d\d)(\d\d)$/, "$1-$2-$3"));
  return /^\d{8}$/.test(text) && ms !== null && ms >= FIRST_MS && ms < LAST_MS ? ms : null;
}

/** Parses a time where no offset is possible, so that a number is Unix milliseconds. Throws {@link UsageError}. */
export function parseTime(text: string): Time {
  const time = timeOf(text);
  const date = compactDate(text);
  if (date !== null) {
    const day = new Date(date).toISOString().slice(0, 10);
    throw new UsageError(
      `${text} looks like a date; for that time write ${day}, or @${text} for milliseconds`,
    );
  }
  if (time !== null && (time.at === "ago" || time.timestampMs >= 0)) return time;
  throw new UsageError(
    `"${text}" is not a time from 1970 on; expected Unix milliseconds or a time such as 2026-01-31T12:00:00Z`,
  );
}

/** The Unix milliseconds of an optional time. */
export function millisecondsOf(time: Time | undefined, nowMs: number): number | undefined {
  return time && (time.at === "ago" ? nowMs - time.ms : Number(time.timestampMs));
}
