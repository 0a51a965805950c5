/**
 * Records an operator's decision to accept the loss of missing records. An empty segment is stored in place of the
 * records. It looks like a segment that compaction has emptied, so every reader of the store skips these offsets.
 */

import type { NodeId } from "../../../common/core/ids.ts";
import type { OffsetRange } from "../../log/offset_range.ts";
import { LeaderEpochCache } from "../../log/files/leader_epoch_cache.ts";
import { ProducerSnapshotWriter } from "../../log/producers/producer_snapshot.ts";
import type { Clock } from "../../../common/platform/platform.ts";
import { INDEXES, LOG, MANIFEST, type TieredPartition } from "../catalogue/object_keys.ts";
import { contentOf, type ObjectStore } from "../store/object_store.ts";
import { joinIndexes } from "../segment_copy.ts";
import { encodeManifest, type TieredSegment } from "../catalogue/segment_manifest.ts";
import { lastEpoch, type SegmentInForce } from "../catalogue/segments_in_force.ts";
import type { StoredSegments } from "../catalogue/stored_segments.ts";

export interface LossParts {
  readonly store: ObjectStore;
  readonly partition: TieredPartition;
  readonly stored: StoredSegments;
  readonly brokerId: NodeId;
  readonly clock: Clock;
  readonly isEncoding: boolean;
}

/**
 * Records the loss of an offset range by storing an empty segment for it. If no segment precedes the range, raises the
 * start offset instead. Throws StoreError.
 */
export async function recordLoss(
  parts: LossParts,
  { from, to }: OffsetRange,
  inForce: readonly SegmentInForce[],
): Promise<void> {
  const { store, partition, stored, brokerId, clock } = parts;
  const before = inForce.findLast((part) => part.to <= from)?.segment;
  if (before === undefined) return await stored.raiseStart(to);
  const none = new Uint8Array(0);
  const epochs = [{ epoch: lastEpoch(before), startOffset: from }];
  const { indexes, ranges } = joinIndexes({
    offset: none,
    timestamp: none,
    transaction: none,
    producerSnapshot: new ProducerSnapshotWriter(0).toBytes(),
    leaderEpoch: new LeaderEpochCache(epochs).encode(),
  });
  const segment: TieredSegment = {
    id: stored.newId(),
    baseOffset: from,
    endOffset: to,
    sizeBytes: 0,
    epochs,
    brokerId,
    indexes: ranges,
    maxTimestampMs: before.maxTimestampMs,
    copiedMs: clock.wallMs(),
    hasAborted: false,
    isEncoded: parts.isEncoding,
  };
  const key = stored.keyOf(segment);
  await store.put(key + LOG, contentOf(none));
  await store.put(key + INDEXES, indexes);
  await store.put(key + MANIFEST, contentOf(encodeManifest(partition, segment)));
  stored.add(segment);
}
