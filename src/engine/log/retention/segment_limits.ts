/**
 * The size and the time span of a segment under retention. A segment holds about an eighth of what its log may keep, so
 * deleting whole segments is exact enough, and retention copies nothing.
 */

import type { LogConfig } from "../log_config.ts";

export const SEGMENTS_PER_LIMIT = 8;
/** Each roll costs several syncs, so very low limits get larger segments. */
const MIN_SEGMENT_BYTES = 64 * 1024;
const MIN_SEGMENT_MS = 1_000;
/**
 * A log can grow far beyond its limit between two retention checks, or behind an unfinished job. From this many
 * segments on, each is larger than the one before, so that the number of files stays small.
 */
const MANY_SEGMENTS = 32;
const SEGMENTS_PER_DOUBLING = 16;

/** The largest segment of a log that may keep `limitBytes`, where a negative value is no limit. */
export function segmentBytesUnder(limitBytes: number): number {
  return limitBytes < 0 ? Infinity : Math.max(MIN_SEGMENT_BYTES, Math.floor(limitBytes / SEGMENTS_PER_LIMIT));
}

/** The longest span of timestamps in a segment of a log that keeps records for `limitMs`, or for ever if negative. */
export function segmentMsUnder(limitMs: number): number {
  return limitMs < 0 ? Infinity : Math.max(MIN_SEGMENT_MS, limitMs / SEGMENTS_PER_LIMIT);
}

/** The size at which retention wants the active segment of a log with `segmentCount` segments to roll. */
export function retentionRollBytes(config: LogConfig, segmentCount = 0): number {
  return rollsForRetention(config)
    ? segmentBytesUnder(config.retentionBytes) * growth(segmentCount)
    : Infinity;
}

/** Like {@link retentionRollBytes}, for the span of timestamps. */
export function retentionRollMs(config: LogConfig, segmentCount = 0): number {
  return rollsForRetention(config) ? segmentMsUnder(config.retentionMs) * growth(segmentCount) : Infinity;
}

/** The segments of a tiered log are never split, and small ones would cost more requests to the object store. */
function rollsForRetention({ cleanupDelete, tier }: LogConfig): boolean {
  return cleanupDelete && tier === null;
}

function growth(segmentCount: number): number {
  return segmentCount <= MANY_SEGMENTS ? 1 : 2 ** ((segmentCount - MANY_SEGMENTS) / SEGMENTS_PER_DOUBLING);
}
