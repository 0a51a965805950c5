/** The lag of a share group in one partition (KIP-1226), for responses and metrics alike. */

import type { StateWrite } from "./types.ts";

type Progress = Pick<StateWrite, "startOffset" | "deliveryCompleteCount">;

/** A stored value of -1 is unknown. For example, Kafka before 4.2 does not count the finished records. */
export function hasKnownProgress({ startOffset, deliveryCompleteCount }: Progress): boolean {
  return startOffset !== -1 && deliveryCompleteCount !== -1;
}

/** The number of unfinished offsets below `endOffset`; null if it is unknown. */
export function shareLag(progress: Progress, endOffset: number | undefined): number | null {
  if (endOffset === undefined || !hasKnownProgress(progress)) return null;
  return Math.max(0, endOffset - progress.startOffset - progress.deliveryCompleteCount);
}
