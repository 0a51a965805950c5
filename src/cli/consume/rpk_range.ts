/** Parses the ranges and times that `rpk topic consume -o` accepts, such as `:end`, `2:5` and `@-1h:-5m`. */

import type { Position } from "../../client/consumer/positions.ts";
import { parseDuration } from "../../common/config/units.ts";
import { parseMoment } from "../../common/core/text/moment.ts";

/** The values of --from and --until. */
export interface Range {
  readonly from?: Position;
  readonly until?: Position;
}

const START: Position = { at: "start" };
const END: Position = { at: "end" };
/** Two times and a colon. A time of day has colons too, but ends in Z. */
const TIMES = /^@([\d-]+T[^Z]*Z|[^:]*)(?::(.*))?$/;

/** Returns null for any other text. */
export function rpkRange(text: string): Range | null {
  if (text === "oldest") return { from: START };
  if (text === "newest") return { from: END };
  if (/^\+\d{1,15}$/.test(text)) return { from: { at: "head", count: Number(text) } };
  return text.startsWith("@") ? timeRange(text) : offsetRange(text);
}

function offsetRange(text: string): Range | null {
  const [, first, last] = /^(\d{0,15}):(\d{0,15}|end)$/.exec(text) ??
    /^(\d{1,15})-(\d{1,15}|end)$/.exec(text) ?? [];
  // A range such as 2026-01 that ends before it begins is a mistake.
  if ((!first && !last) || (last && Number(first) > Number(last))) return null;
  const at = (offset: string): Position => offset === "end" ? END : { at: "offset", offset: Number(offset) };
  return { ...first && { from: at(first) }, ...last && { until: at(last) } };
}

function timeRange(text: string): Range | null {
  const [, first, last] = TIMES.exec(text) ?? [];
  if (!first && !last) return null;
  const from = first ? timeOf(first) : START;
  if (from === null || !last) return from && { from };
  const until = last === "end" ? END : timeOf(last);
  // After a fixed time, a duration counts from that time instead of from now.
  if (from.at === "time" && until?.at === "ago") {
    return { from, until: { at: "time", timestampMs: Number(from.timestampMs) - until.ms } };
  }
  return until && { from, until };
}

/** Parses Unix seconds, Unix milliseconds, a date, or a duration from now such as `-1h30m`. */
function timeOf(text: string): Position | null {
  if (/^\d{10}$/.test(text)) return { at: "time", timestampMs: Number(text) * 1000 };
  const timestampMs = /^\d{13}$/.test(text) ? Number(text) : parseMoment(text);
  if (timestampMs !== null) return { at: "time", timestampMs };
  let ms = 0;
  for (const part of text.replace(/^[+-]/, "").split(/(?<=[a-z])(?=\d)/)) ms += parseDuration(part) ?? NaN;
  return Number.isNaN(ms) ? null : { at: "ago", ms: text.startsWith("-") ? ms : -ms };
}
