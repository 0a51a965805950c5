/**
 * Reads the transaction markers in a part of a log, to tell which transactions were aborted. Compaction removes aborted
 * records at once, and keeps the earlier values of their keys. A marker counts only when it is durable, because the
 * transaction could end differently if a crash lost the marker.
 */

import { addTo, partitionPoint } from "../../core/collections/lists.ts";
import type { ByteQuota } from "../../core/work/byte_quota.ts";
import type { Long } from "../../core/bytes/long.ts";
import { type Steps, waitFor } from "../../core/work/steps.ts";
import type { BatchView } from "../../records/batch.ts";
import type { PartitionLog } from "../partition_log.ts";
import { endTxnMarkerOf } from "../producers/producer_state.ts";
import { BatchReader } from "./batch_reader.ts";

interface Marker {
  readonly offset: number;
  readonly aborted: boolean;
}

const WINDOW_BYTES = 256 * 1024;

export class TxnOutcomes {
  readonly #markers = new Map<Long, Marker[]>();
  readonly #from: number;

  private constructor(from: number) {
    this.#from = from;
  }

  /**
   * Reads all markers of `log` from `offset` on, because a transaction may end long after it began. Throws DiskError.
   */
  static *load(log: PartitionLog, offset: number, quota: ByteQuota | undefined): Steps<TxnOutcomes> {
    const outcomes = new TxnOutcomes(offset);
    const { segments } = log;
    const end = Math.min(log.highWatermark, log.flushedOffset);
    for (const segment of segments.list.slice(segments.indexOf(offset))) {
      if (segment.baseOffset >= end) break;
      const { offsets } = yield* waitFor(segments.ensureIndexes(segment, log.config.indexIntervalBytes));
      const from = offsets.positionFor(offset);
      const reader = new BatchReader(log, segment, { from, windowBytes: WINDOW_BYTES });
      // Ignores damaged batches here. Compaction reports the damage when it needs those batches.
      while (yield* waitFor(reader.fill())) {
        while (reader.next()) {
          if (reader.batch.lastOffset < end) outcomes.#note(reader.batch);
          yield;
        }
      }
      quota?.record(reader.bytesRead);
    }
    return outcomes;
  }

  #note(batch: BatchView): void {
    if (!batch.isControl || batch.producerId < 0) return;
    const marker = endTxnMarkerOf(batch);
    if (marker === null) return;
    addTo(this.#markers, batch.producerId, { offset: batch.baseOffset, aborted: marker.aborted });
  }

  /** True when `batch` belongs to an aborted transaction whose abort marker is durable. */
  isAborted(batch: BatchView): boolean {
    return this.#markerOf(batch)?.aborted === true;
  }

  /** True when `batch` belongs to a transaction whose outcome is not certain. */
  isUndecided(batch: BatchView): boolean {
    return this.#isOfTxn(batch) && this.#markerOf(batch) === undefined;
  }

  /**
   * Returns true if `batch` holds transactional records and lies in the range for which markers were loaded. An earlier
   * pass has already handled the batches before that range.
   */
  #isOfTxn(batch: BatchView): boolean {
    return batch.isTransactional && !batch.isControl && batch.lastOffset >= this.#from;
  }

  /** Returns the marker that ends the transaction of `batch`: the producer's first marker after the batch. */
  #markerOf(batch: BatchView): Marker | undefined {
    const markers = this.#isOfTxn(batch) ? this.#markers.get(batch.producerId) : undefined;
    if (markers === undefined) return undefined;
    return markers[partitionPoint(markers.length, (index) => markers[index]!.offset < batch.baseOffset)];
  }
}
