/** Reads offsets and times as users write them. Commands, REST and the dashboard all read them here. */

import type { Position } from "../client/consumer/positions.ts";
import { parseDuration } from "../config/units.ts";
import { parseLong } from "../core/bytes/long.ts";
import { UsageError } from "../core/errors.ts";
import { parseMoment } from "../core/text/moment.ts";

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
export function timeOf(text: string): Time | null {
  const ms = /^-.*\D$/.test(text) ? parseDuration(text.slice(1)) : null;
  if (ms !== null) return { at: "ago", ms };
  const time = text.replace(/^s?@/, "");
  const timestampMs = /^\d+$/.test(time) ? parseLong(time) : parseMoment(time);
  return timestampMs === null ? null : { at: "time", timestampMs };
}
