/** Settings that follow from the options of `sluice consume`. */

import type { Position } from "../../client/consumer/positions.ts";
import type { Isolation } from "../../client/offsets.ts";
import type { Long } from "../../core/bytes/long.ts";
import type { ConsumeOptions } from "./command.ts";

/** Whether every partition is read up to an end only. */
export function hasEnds({ exit, until }: ConsumeOptions): boolean {
  return exit || until !== undefined;
}

/** The time up to which records are read that have not come yet, by the wall clock; Infinity without one. */
export function endOfWaiting({ exit, until }: ConsumeOptions, nowMs: number): Long {
  return !exit && until?.at === "time" && until.timestampMs > nowMs ? until.timestampMs : Infinity;
}

/** The default start: a command that ends by itself reads existing records; one that continues waits for new ones. */
export function defaultPosition(options: ConsumeOptions): Position {
  return { at: hasEnds(options) || options.count !== undefined ? "start" : "end" };
}

export function isolationOf({ committed }: ConsumeOptions): Isolation {
  return committed ? "read_committed" : "read_uncommitted";
}
