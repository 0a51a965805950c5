/**
 * Reads the timestamp of a group's next record. Used to show lag as a time, and to check whether a reset skips records.
 */

import type { Cluster } from "../../../client/cluster.ts";
import { BRIEF_RETRY_MS, RangeReader } from "../../../client/consumer/range_reader.ts";
import { BrokerError, UnreachableError } from "../../../client/errors.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import { statesOf } from "../records/transaction_states.ts";

/** The sizes of the fetches. Each is needed only if those before it found nothing but markers and aborted records. */
const FETCH_BYTES = [4_096, 16_384, 65_536, 262_144, 1_048_576];

export interface NextTimestamp {
  /** In Unix milliseconds. Infinity if there is no record, and null if it cannot be read or has no timestamp. */
  readonly timestamp: number | null;
  /** False if a later record, or the end of a transaction, can change the result. */
  readonly isFinal: boolean;
}

/**
 * Returns the timestamp of the first record from `offset` to `endOffset` (exclusive). Aborted records are skipped,
 * because read_committed consumers never see them, and so may never commit past them. If the fetches run out before
 * `endOffset`, the timestamp of the first aborted record is returned instead.
 */
export async function nextTimestamp(
  cluster: Cluster,
  place: TopicPartition,
  { offset, endOffset }: { readonly offset: number; readonly endOffset: number },
): Promise<NextTimestamp> {
  let firstAborted: number | undefined;
  const found = (timestamp = -1, isFinal = true) => ({
    timestamp: timestamp < 0 ? null : timestamp,
    isFinal,
  });
  try {
    for (const maxBytes of FETCH_BYTES) {
      if (offset >= endOffset) break;
      const options = {
        from: offset,
        maxBytes,
        isolation: "read_uncommitted",
        emptyRetryMs: BRIEF_RETRY_MS,
      } as const;
      const fetched = await new RangeReader(cluster, place, options).next();
      if (fetched === null) return { timestamp: null, isFinal: false };
      const stateAt = await statesOf(cluster, fetched);
      for (const record of fetched.records()) {
        if (record.offset >= endOffset) break;
        const state = stateAt(record.offset);
        if (state !== "aborted") return found(Number(record.timestamp), state !== "pending");
        firstAborted ??= Number(record.timestamp);
      }
      offset = fetched.nextOffset;
    }
    // A record may be waiting behind all that was read, and a stuck group must not look as if it had caught up.
    return offset < endOffset ? found(firstAborted) : found(Infinity, false);
  } catch (error) {
    if (error instanceof BrokerError || error instanceof UnreachableError || error instanceof DecodeError) {
      return { timestamp: null, isFinal: false };
    }
    throw error;
  }
}
