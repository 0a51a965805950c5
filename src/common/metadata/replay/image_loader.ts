/**
 * Turns committed batches of records into images. The records between BeginTransaction and EndTransaction become
 * visible together or not at all, even if they span several batches (KIP-868).
 */

import { assert } from "../../core/assert.ts";
import type { LeaderEpoch, Offset } from "../../core/ids.ts";
import { finish } from "../../core/work/steps.ts";
import type { MetadataChange } from "../change.ts";
import { MetadataDelta } from "./delta.ts";
import type { MetadataImage } from "../image.ts";
import type { MetadataRecord } from "../record_codec.ts";

/** One batch of the metadata log. For a control batch, `records` is empty. */
export interface MetadataBatch {
  readonly baseOffset: Offset;
  /** The offset of its last record. */
  readonly lastOffset: Offset;
  readonly epoch: LeaderEpoch;
  /** Unix milliseconds. */
  readonly timestampMs: number;
  readonly records: readonly MetadataRecord[];
}

/** A new image, and its difference from the one before. */
export interface ImageUpdate {
  readonly image: MetadataImage;
  readonly change: MetadataChange;
}

export class ImageLoader {
  #image: MetadataImage;
  /** The records of an open transaction. */
  #transaction: MetadataDelta | null = null;

  constructor(image: MetadataImage) {
    this.#image = image;
  }

  /** The newest image. It does not include the records of an open transaction. */
  get image(): MetadataImage {
    return this.#image;
  }

  get isInTransaction(): boolean {
    return this.#transaction !== null;
  }

  /** Replaces the current image with one loaded from a snapshot, and discards any open transaction. */
  reset(image: MetadataImage): void {
    this.#image = image;
    this.#transaction = null;
  }

  /**
   * Takes over an image that the caller has already computed, so that the batch need not be loaded again. `update` must
   * be the result of applying the log's next batch to {@link image}.
   */
  accept(update: ImageUpdate): void {
    assert(this.#transaction === null, "an image is not taken over inside a metadata transaction");
    this.#image = update.image;
  }

  /**
   * Applies a batch, and returns the resulting image updates:
   * - usually one;
   * - none while a metadata transaction is open;
   * - possibly several if a transaction starts or ends in this batch.
   */
  load(batch: MetadataBatch): ImageUpdate[] {
    return finish(this.steps(batch));
  }

  /**
   * Applies a batch like {@link load}, but yields before each record. The generator must not be resumed after a
   * {@link reset}.
   */
  *steps(batch: MetadataBatch): Generator<void, ImageUpdate[]> {
    const updates: ImageUpdate[] = [];
    let image = this.#image;
    let delta = this.#transaction ?? new MetadataDelta(image);
    let pending = this.#transaction === null ? 0 : 1;
    const publish = (offset: number) => {
      const { epoch, timestampMs } = batch;
      const update = delta.apply({ offset: offset as Offset, epoch, timestampMs });
      image = update.image;
      updates.push(update);
    };
    for (const [index, record] of batch.records.entries()) {
      yield;
      switch (record.type) {
        case "BeginTransactionRecord":
          assert(this.#transaction === null, "a metadata transaction begins inside another one");
          if (pending > 0) publish(batch.baseOffset + index - 1);
          this.#transaction = delta = new MetadataDelta(image);
          pending = 1;
          break;
        case "EndTransactionRecord":
          assert(this.#transaction !== null, "a metadata transaction ends that did not begin");
          this.#transaction = null;
          break;
        case "AbortTransactionRecord":
          assert(this.#transaction !== null, "a metadata transaction aborts that did not begin");
          this.#transaction = null;
          delta = new MetadataDelta(image);
          pending = 0;
          break;
        default:
          delta.replay(record);
          pending++;
      }
    }
    // Publishes an image even if its content is unchanged, for example after a control batch or an aborted transaction.
    // The image's offset must advance, because snapshots are named after that offset.
    if (this.#transaction === null) publish(batch.lastOffset);
    this.#image = image;
    return updates;
  }
}
