/**
 * Tells compaction which transactions were aborted, by reading the transaction markers in the log. An aborted record is
 * removed at once, and does not replace the earlier record with the same key.
 *
 * Only markers that are flushed and below the high watermark count. A crash could lose any other marker, and the
 * transaction could then end with a different outcome.
 */

import type { Long } from "../../../common/core/bytes/long.ts";
import { addTo, partitionPoint } from "../../../common/core/collections/lists.ts";
import type { ByteQuota } from "../../../common/core/work/byte_quota.ts";
import { type Steps, waitFor } from "../../../common/core/work/steps.ts";
import type { BatchView } from "../../../common/records/batch.ts";
import type { PartitionLog } from "../partition_log.ts";
import { endTxnMarkerOf } from "../producers/producer_state.ts";
import type { Segment } from "../segments/segment.ts";
import { OrderedBatches } from "./ordered_batches.ts";

const WINDOW_BYTES = 256 * 1024;

export class TxnOutcomes {
  readonly #markers = new MarkerRuns();
  readonly #from: number;
  readonly #log: PartitionLog;
  readonly #quota: ByteQuota | undefined;
  readonly #endOffset: number;
  /** The segments that have not been opened yet, the next one last. */
  readonly #segments: Segment[];
  #reader: OrderedBatches | null = null;

  /** Covers the transactions from `from` on. */
  constructor(log: PartitionLog, from: number, quota: ByteQuota | undefined) {
    this.#log = log;
    this.#from = from;
    this.#quota = quota;
    this.#endOffset = log.highWatermark;
    this.#segments = log.segments.list.slice(log.segments.indexOf(from)).reverse();
  }

  /**
   * Reads ahead to the marker that ends the transaction of `batch`, which may lie beyond the compacted range. Returns
   * false if the outcome is not certain yet. Throws DiskError.
   */
  *findMarker(batch: BatchView): Steps<boolean> {
    while (this.#endsInAbort(batch) === undefined) {
      const reader = this.#reader ??= yield* this.#openNext();
      if (reader === null) return false;
      const before = reader.bytesRead;
      // Ignores corrupt batches here. Compaction reports the corruption when it needs those batches.
      if (!(yield* waitFor(reader.fill()))) this.#reader = null;
      this.#quota?.record(reader.bytesRead - before);
      while (this.#reader?.next()) {
        const { isControl, nextOffset } = reader.batch;
        if (isControl && nextOffset <= this.#endOffset) {
          if (!(yield* this.#flushTo(nextOffset))) return false;
          this.#note(reader.batch);
        }
        yield;
      }
    }
    return true;
  }

  /** Nothing else may flush the active segment of an idle log. Returns false if the log cannot be flushed now. */
  *#flushTo(offset: number): Steps<boolean> {
    const log = this.#log;
    if (offset <= log.flushedOffset) return true;
    return !log.isBusy && offset <= log.logEndOffset && (yield* waitFor(log.flushedTo(offset)));
  }

  *#openNext(): Steps<OrderedBatches | null> {
    const log = this.#log;
    const segment = this.#segments.pop();
    if (segment === undefined || segment.baseOffset >= this.#endOffset) return null;
    const { offsets } = yield* waitFor(log.segments.ensureIndexes(segment, log.config.indexIntervalBytes));
    return new OrderedBatches(log, segment, {
      from: offsets.positionFor(this.#from),
      windowBytes: WINDOW_BYTES,
    });
  }

  #note(batch: BatchView): void {
    if (batch.producerId < 0) return;
    const marker = endTxnMarkerOf(batch);
    if (marker === null) return;
    this.#markers.add(batch.producerId, { offset: batch.baseOffset, aborted: marker.aborted });
  }

  /** True when `batch` belongs to an aborted transaction whose abort marker is durable and has been read. */
  isAborted(batch: BatchView): boolean {
    return this.#endsInAbort(batch) === true;
  }

  /**
   * Returns true if `batch` holds transactional records that have not been compacted yet. Markers are loaded only for
   * those records.
   */
  #isOfTxn(batch: BatchView): boolean {
    return batch.isTransactional && !batch.isControl && batch.lastOffset >= this.#from;
  }

  /** Whether the marker that ends the transaction of `batch` is an abort marker; undefined until it has been read. */
  #endsInAbort(batch: BatchView): boolean | undefined {
    return this.#isOfTxn(batch) ? this.#markers.isAbortedAt(batch.producerId, batch.baseOffset) : undefined;
  }
}

interface Run {
  /** The offset of the run's last marker. */
  offset: number;
  readonly aborted: boolean;
}

/**
 * The transaction markers that a compaction pass has read. Consecutive markers of a producer with the same outcome are
 * stored as one run, so that millions of committed transactions take no memory.
 */
export class MarkerRuns {
  /** The number of stored runs. */
  size = 0;
  readonly #runs = new Map<Long, Run[]>();

  /** Adds a marker. The markers of a producer must be added in the order of their offsets. */
  add(producerId: Long, { offset, aborted }: Readonly<Run>): void {
    const last = this.#runs.get(producerId)?.at(-1);
    if (last?.aborted === aborted) last.offset = offset;
    else {
      addTo(this.#runs, producerId, { offset, aborted });
      this.size++;
    }
  }

  /** Whether the producer's first marker from `offset` on is an abort marker; undefined if none has been added. */
  isAbortedAt(producerId: Long, offset: number): boolean | undefined {
    const runs = this.#runs.get(producerId);
    return runs?.[partitionPoint(runs.length, (index) => runs[index]!.offset < offset)]?.aborted;
  }
}
