/**
 * Batches that are checked and have their offsets, and wait to be written together. Nothing else in the log knows them
 * yet. So no reader can see them, and a failed write has nothing to undo.
 */

import type { Long } from "../../../common/core/bytes/long.ts";
import type { BatchView } from "../../../common/records/batch.ts";
import { sequenceAfter } from "../producers/producer_entry.ts";
import type { KnownProducers } from "../producers/producer_state.ts";

export class StagedBatches {
  /** The batches in offset order. They are not copies. */
  parts: Uint8Array[] = [];
  sizeBytes = 0;
  offsetsTaken = 0;
  /** The idempotent producer of the batches, or -1. A connection normally has only one. */
  #producerId: Long = -1;
  #lastSequence = -1;

  /**
   * Whether `batch` changes nothing about its producer except the sequence, which it continues. That is false for a
   * retry, and for the first batch of a producer, an epoch or a transaction. It is also false while batches of another
   * idempotent producer are staged. It is always true for a batch without a producer id.
   */
  continuesProducer(batch: BatchView, producers: KnownProducers): boolean {
    const { producerId } = batch;
    if (producerId < 0) return true;
    const isStaged = this.#producerId >= 0;
    if (isStaged && this.#producerId !== producerId) return false;
    const entry = producers.find(producerId);
    if (entry?.producerEpoch !== batch.producerEpoch || entry.lastSequence < 0) return false;
    const hasTransaction = entry.currentTxnFirstOffset >= 0;
    return hasTransaction === batch.isTransactional &&
      batch.baseSequence === sequenceAfter(isStaged ? this.#lastSequence : entry.lastSequence);
  }

  /** Adds a batch that fills its whole buffer. */
  add(batch: BatchView): void {
    this.parts.push(batch.bytes);
    this.sizeBytes += batch.bytes.length;
    this.offsetsTaken += batch.lastOffsetDelta + 1;
    const { producerId } = batch;
    if (producerId < 0) return;
    this.#producerId = producerId;
    this.#lastSequence = batch.lastSequence;
  }

  /** Removes all batches and returns them. */
  take(): readonly Uint8Array[] {
    const { parts } = this;
    this.parts = [];
    this.sizeBytes = 0;
    this.offsetsTaken = 0;
    this.#producerId = -1;
    return parts;
  }
}
