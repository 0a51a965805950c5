/** Parses log positions as users write them, such as `start`, `-10` or `-15m`. */

import type { Position } from "../../../client/consumer/positions.ts";
import { parseDuration } from "../../../config/units.ts";
import { UsageError } from "../../../core/errors.ts";
import { parseLong } from "../../../core/bytes/long.ts";
import { parseMoment } from "../../../core/text/moment.ts";
import { valueOf } from "./options.ts";

/** A position, or a time relative to now. */
export type RelativePosition = Position | { readonly at: "ago"; readonly ms: number };

/** Like {@link positionOf}, but throws {@link UsageError} for an invalid position. */
export function parsePosition(text: string): RelativePosition {
  const position = positionOf(text);
  if (position !== null) return position;
  throw new UsageError(
    `invalid position "${text}"; expected start, end, an offset, -N (N records before the end), a time ` +
      "such as 2026-01-31T12:00:00Z, or a relative time such as -15m",
  );
}

/**
 * Parses a position: `start`, `end`, an offset, `-N` records before the end, `-15m` before now, or a time. A time in
 * milliseconds is `@MS`, or `s@MS` as in kcat. Returns null for any other text.
 */
export function positionOf(text: string): RelativePosition | null {
  if (text === "start" || text === "beginning" || text === "earliest") return { at: "start" };
  if (text === "end" || text === "latest") return { at: "end" };
  const number = parseLong(text);
  if (number !== null) {
    const value = Number(number);
    return text.startsWith("-") ? { at: "tail", count: -value } : { at: "offset", offset: value };
  }
  if (text.startsWith("-")) {
    const ms = parseDuration(text.slice(1));
    if (ms !== null) return { at: "ago", ms };
  }
  const time = text.replace(/^s?@/, "");
  const isMs = time !== text && /^\d+$/.test(time);
  const timestampMs = isMs ? parseLong(time) : parseMoment(time);
  return timestampMs === null ? null : { at: "time", timestampMs };
}

export const position = valueOf("POSITION", parsePosition);

/** The position, with a relative time converted to an absolute time. */
export function absolutePosition(position: RelativePosition, nowMs: number): Position {
  return position.at === "ago" ? { at: "time", timestampMs: nowMs - position.ms } : position;
}
