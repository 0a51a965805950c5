/** The lag of a consumer group, as commands, REST, the dashboard and metrics show it. */

/**
 * The number of offsets that a group still has to read in a partition. Deleted records do not count, because nobody can
 * read them. The lag is 0 if the committed offset is beyond the log end, which can happen after a crash has lost
 * records. Without a commit (null), all records count: nothing shows that the group has read or skipped any.
 */
export function lagAt(committedOffset: number | null, startOffset: number, endOffset: number): number {
  return Math.max(0, endOffset - Math.max(committedOffset ?? 0, startOffset));
}

/** The sum of the known lags; null when none is known. */
export function totalLag(lags: readonly (number | null)[]): number | null {
  const known = lags.filter((lag) => lag !== null);
  return known.length === 0 ? null : known.reduce((sum, lag) => sum + lag, 0);
}

/** Whether {@link totalLag} covers all partitions. `lags` is undefined if the group's offsets are unavailable. */
export function isLagComplete(lags: readonly (number | null)[] | undefined): boolean {
  return lags !== undefined && !lags.includes(null);
}

/**
 * Whether a record's timestamp can tell its age. Producers also set counters, seconds or 0, which as Unix milliseconds
 * are all before the year 2000.
 */
export function isWallClockTime(timestamp: number): boolean {
  return timestamp >= Date.UTC(2000, 0);
}
