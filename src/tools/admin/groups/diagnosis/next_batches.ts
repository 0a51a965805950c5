/** Reads what a group's consumers would receive at an offset. Only the headers of the batches are used. */

import { topicsAllowing } from "../../../../client/admin/access/permissions.ts";
import type { Cluster } from "../../../../client/cluster.ts";
import { RangeReader } from "../../../../client/consumer/range_reader.ts";
import { BrokerError, isConnectionError, UnreachableError } from "../../../../client/errors.ts";
import { keyOf } from "../../../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../../../client/leaders.ts";
import { DecodeError } from "../../../../common/core/errors.ts";
import { LimitedRuns } from "../../../../common/core/work/limited_runs.ts";
import { type CompressionName, compressionName } from "../../../../common/records/compression/codec.ts";
import { AclOperation } from "../../../../common/security/acl/names.ts";

/** Each position costs a fetch. */
const FETCHES_AT_ONCE = 100;
const FETCH_BYTES = 65_536;

export interface Position extends TopicPartition {
  readonly offset: number;
}

export interface NextBatch {
  readonly compression: CompressionName | undefined;
  /** Whether the position is that of the partition's last record, after which at most markers follow. */
  readonly isLastRecord: boolean;
  readonly maxTimestamp: number;
}

/** Returns null if no record follows, apart from markers and aborted records, and undefined if that is unknown. */
export type NextBatches = (position: Position) => NextBatch | null | undefined;

export function positionText(position: Position): string {
  return `${keyOf(position)} at offset ${position.offset}`;
}

/** Reads only from the topics that the user may read. */
export async function readNextBatches(
  cluster: Cluster,
  positions: readonly Position[],
): Promise<NextBatches> {
  const distinct = [...new Map(positions.map((one) => [positionText(one), one])).values()];
  const readable = await topicsAllowing(
    cluster,
    [...new Set(distinct.map(({ topic }) => topic))],
    AclOperation.READ,
  );
  const runs = new LimitedRuns(FETCHES_AT_ONCE);
  const found = new Map(
    await Promise.all(
      distinct.filter(({ topic }) => readable.has(topic)).map(async (one) =>
        [positionText(one), await runs.run(() => nextBatchAt(cluster, one))] as const
      ),
    ),
  );
  return (position) => found.get(positionText(position));
}

async function nextBatchAt(cluster: Cluster, position: Position): Promise<NextBatch | null | undefined> {
  const { offset } = position;
  try {
    const reader = new RangeReader(cluster, position, {
      from: offset,
      maxBytes: FETCH_BYTES,
      isolation: "read_committed",
      errorRetryMs: 0,
      emptyRetryMs: 0,
    });
    const [first, second] = (await reader.next())?.batches ?? [];
    const hasReachedEnd = reader.offset >= reader.highWatermark;
    if (first === undefined) return hasReachedEnd ? null : undefined;
    return {
      compression: compressionName(first.compressionId),
      isLastRecord: hasReachedEnd && second === undefined && first.lastOffset === offset,
      maxTimestamp: Number(first.maxTimestamp),
    };
  } catch (error) {
    const isUnreadable = [BrokerError, UnreachableError, DecodeError].some((type) => error instanceof type);
    if (isUnreadable || isConnectionError(error)) return undefined;
    throw error;
  }
}
