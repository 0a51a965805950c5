/**
 * Builds the only batches that an importer writes itself: transaction markers, and empty batches for missing offsets.
 *
 * An importer copies batches with their offsets and producer ids. It needs batches of its own where the source has
 * deleted records, and before the topic accepts local producers.
 */

import { concatenate } from "../../common/core/bytes/bytes.ts";
import type { ProducerEntry } from "../../engine/log/producers/producer_entry.ts";
import { MAX_RELATIVE_OFFSET } from "../../engine/log/segments/offset_index.ts";
import type { Range } from "../../common/metadata/mirrors.ts";
import { NO_TIMESTAMP, setBaseOffset } from "../../common/records/batch.ts";
import { markedEmptyBatch } from "../../common/records/batch_builder.ts";
import { type TxnMarker, txnMarkerBatch } from "../../common/records/txn_marker.ts";

export type Abort = Omit<TxnMarker, "committed" | "timestamp">;

/** The markers that abort all open transactions. */
export function abortsOf(producers: Iterable<ProducerEntry>): Abort[] {
  return [...producers]
    .filter(({ currentTxnFirstOffset }) => currentTxnFirstOffset >= 0)
    .map(({ producerId, producerEpoch, coordinatorEpoch }) => ({
      producerId,
      producerEpoch,
      coordinatorEpoch: Math.max(0, coordinatorEpoch),
    }));
}

/**
 * The markers that clear the state of each mirrored producer whose id a local producer may have too, which is any id
 * outside `reserved`. A marker with a different epoch makes every replica drop the producer's sequences, and epoch 0
 * fences nobody. Kafka replays such markers in the same way. Once they are appended, the result is empty.
 */
export function resetsOf(producers: Iterable<ProducerEntry>, reserved: Range | undefined): Abort[] {
  return [...producers].flatMap(({ producerId, producerEpoch, coordinatorEpoch, batches }) => {
    if (reserved !== undefined && producerId >= reserved.from && producerId < reserved.to) return [];
    if (producerEpoch === 0 && coordinatorEpoch <= 0 && batches.length === 0) return [];
    const epochs = producerEpoch === 0 ? [1, 0] : [0];
    return epochs.map((epoch) => ({ producerId, producerEpoch: epoch, coordinatorEpoch: 0 }));
  });
}

export function markerBatches(aborts: readonly Abort[], baseOffset: number, timestamp: number): Uint8Array {
  return concatenate(aborts.map((abort, index) => {
    const batch = txnMarkerBatch({ ...abort, committed: false, timestamp });
    setBaseOffset(batch, 0, baseOffset + index);
    return batch;
  }));
}

/** An empty batch, like those that compaction leaves, which moves the log end offset to the end of a range. */
export function gapBatch({ from, to }: Range, timestamp: number): Uint8Array {
  const baseOffset = Math.max(from, to - MAX_RELATIVE_OFFSET);
  return markedEmptyBatch({
    baseOffset,
    lastOffset: to - 1,
    partitionLeaderEpoch: -1,
    mark: NO_TIMESTAMP,
    timestamp,
  });
}
