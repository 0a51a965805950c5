/** How far a mirror has come, for `status` and the broker's log. */

import { sum } from "../../../common/core/collections/lists.ts";
import { humanBytes } from "../../../common/core/text/amounts.ts";
import type { MirrorDescription, PartitionProgress } from "../../../common/protocol/own/mirrors.ts";

interface Progress {
  readonly percent: number | null;
  readonly bytesPerSecond: number | null;
  readonly remainingMs: number | null;
}

export const UNKNOWN_PROGRESS: Progress = { percent: null, bytesPerSecond: null, remainingMs: null };

export function progressOf(
  { partitions, copyRate, remainingMs }: Pick<MirrorDescription, "copyRate" | "remainingMs"> & {
    readonly partitions: readonly PartitionProgress[];
  },
): Progress {
  if (partitions.length === 0 || partitions.some(({ lag }) => lag < 0)) return UNKNOWN_PROGRESS;
  const lag = sum(partitions.map((one) => one.lag));
  if (lag === 0) return { percent: 100, bytesPerSecond: null, remainingMs: 0 };
  const copied = sum(partitions.map(({ endOffset, firstOffset }) => endOffset - firstOffset));
  return {
    percent: Math.floor(100 * copied / (copied + lag)),
    bytesPerSecond: copyRate < 0 ? null : copyRate,
    remainingMs: remainingMs > 0 ? remainingMs : null,
  };
}

/** For example "40% copied, 3.4 MiB/s, about 5 min remaining". */
export function progressText({ percent, bytesPerSecond, remainingMs }: Progress): string {
  if (percent === null) return "progress unknown";
  const parts = [`${percent}% copied`];
  if (bytesPerSecond !== null) parts.push(`${humanBytes(bytesPerSecond)}/s`);
  if (remainingMs === null) parts.push("remaining time unknown");
  else if (remainingMs > 0) parts.push(`about ${roughDuration(remainingMs)} remaining`);
  return parts.join(", ");
}

function roughDuration(ms: number): string {
  const seconds = Math.ceil(ms / 1_000);
  if (seconds < 120) return `${seconds} s`;
  return seconds < 7_200 ? `${Math.round(seconds / 60)} min` : `${Math.round(seconds / 3_600)} h`;
}
