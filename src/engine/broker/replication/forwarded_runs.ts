/**
 * Merges the responses that a leader has pushed to a follower and that arrive together, so that a partition usually
 * needs only one write. A "flow" is the stream of one partition's batches, and a "run" is the data for one append.
 */

import type { forward } from "../../../common/protocol/own/forward.ts";
import type { Decoded } from "../../../common/protocol/schema.ts";
import { BatchCursor } from "../../../common/records/batch.ts";

export type ForwardResponse = Decoded<typeof forward.response>;

/** Consecutive batches of one flow, with the latest offsets that the leader has sent. */
export interface ForwardedRun {
  readonly id: number;
  readonly parts: Uint8Array[];
  sizeBytes: number;
  highWatermark: number;
  logStartOffset: number;
  /** Whether the leader has stated for each part that it has no delayed job. */
  isUndelayed: boolean;
}

/** Bounds the buffer in which the parts of a run are joined. */
const MAX_RUN_BYTES = 1024 * 1024;

/**
 * Returns the runs of `responses`; those of one flow are in order. `freeBytes` tells how much the active segment of a
 * flow can still take. Parts beyond that are not merged, so that the follower rolls a full segment where the leader
 * did.
 */
export function forwardedRuns(
  responses: readonly ForwardResponse[],
  freeBytes: (id: number) => number,
): ForwardedRun[] {
  const runs: ForwardedRun[] = [];
  /** The first run of each flow; null once a second one has begun. */
  const open = responses.length > 1 ? new Map<number, ForwardedRun | null>() : undefined;
  for (let responseAt = 0; responseAt < responses.length; responseAt++) {
    const { flows } = responses[responseAt]!;
    for (let at = 0; at < flows.length; at++) {
      const { id, records, highWatermark, logStartOffset, isUndelayed } = flows[at]!;
      let run = open?.get(id);
      if (run === undefined || run === null || !canExtend(run, records, freeBytes(id))) {
        const isFirst = run === undefined;
        run = { id, parts: [], sizeBytes: 0, highWatermark, logStartOffset, isUndelayed: true };
        runs.push(run);
        open?.set(id, isFirst ? run : null);
      }
      run.highWatermark = highWatermark;
      run.logStartOffset = logStartOffset;
      if (records === null) continue;
      run.parts.push(records);
      run.isUndelayed &&= isUndelayed;
      run.sizeBytes += records.length;
    }
  }
  return runs;
}

function canExtend(
  { parts, sizeBytes }: ForwardedRun,
  records: Uint8Array | null,
  freeBytes: number,
): boolean {
  if (records === null || parts.length === 0) return true;
  if (sizeBytes + records.length > Math.min(freeBytes, MAX_RUN_BYTES)) return false;
  let endOffset = -1;
  const earlier = new BatchCursor(parts.at(-1)!);
  while (earlier.next()) endOffset = earlier.nextOffset;
  const next = new BatchCursor(records);
  return next.next() && next.baseOffset === endOffset;
}
