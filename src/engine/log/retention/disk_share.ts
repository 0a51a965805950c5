/**
 * Divides a percentage of a disk among the logs on that disk (`retention.disk.percent`). Each log gets an equal share.
 * The space that small logs do not use goes to the larger logs. When a partition is added, only the largest logs have
 * to shrink.
 */

/**
 * Returns a size limit that applies to every log. It is the highest limit at which all logs together fit into `budget`
 * (max-min fairness). Returns Infinity if the sum of `sizes` already fits.
 */
export function fairCap(sizes: readonly number[], budget: number): number {
  const ascending = [...sizes].sort((a, b) => a - b);
  let left = budget;
  for (const [index, size] of ascending.entries()) {
    const share = left / (ascending.length - index);
    if (size > share) return Math.max(0, Math.floor(share));
    left -= size;
  }
  return Infinity;
}

/** A log that shares the space of one disk with other logs. */
export interface SharedLog {
  readonly sizeBytes: number;
  readonly topic: string;
  /** The `retention.disk.percent` of the log's topic; null if the topic has no such limit. */
  readonly topicPercent: number | null;
  /** Whether the limit of the whole disk neither counts nor shrinks this log. */
  readonly isExempt?: boolean;
}

/**
 * Returns the size limit in bytes of each log on one disk, in the order of `logs`; Infinity for a log without a limit.
 *
 * The limits keep all logs together within `disk.percent` of the disk, and the logs of each topic within that topic's
 * percentage.
 */
export function diskShares(
  logs: readonly SharedLog[],
  disk: { readonly totalBytes: number; readonly percent: number | null },
): number[] {
  const budgetOf = (percent: number) => disk.totalBytes * percent / 100;
  const nodeCap = disk.percent === null
    ? Infinity
    : fairCap(logs.filter((log) => !log.isExempt).map((log) => log.sizeBytes), budgetOf(disk.percent));
  const topicCaps = new Map<string, number>();
  for (const { topic, topicPercent } of logs) {
    if (topicPercent === null || topicCaps.has(topic)) continue;
    const sizes = logs.filter((log) => log.topic === topic).map((log) => log.sizeBytes);
    topicCaps.set(topic, fairCap(sizes, budgetOf(topicPercent)));
  }
  return logs.map(({ topic, isExempt }) =>
    Math.min(isExempt ? Infinity : nodeCap, topicCaps.get(topic) ?? Infinity)
  );
}
