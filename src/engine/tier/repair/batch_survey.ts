/**
 * Reads and verifies all batches of a segment in tiered storage, and collects the data for its manifest and indexes.
 * Used to repair a segment, and to verify an upload that the object store has not verified. It writes nothing.
 */

import { type Long, toNumber } from "../../../common/core/bytes/long.ts";
import { type Loop, runSteps } from "../../../common/core/work/runner.ts";
import type { TxnIndexEntry } from "../../log/inspect/index_entries.ts";
import { LeaderEpochCache } from "../../log/files/leader_epoch_cache.ts";
import { MAX_RELATIVE_OFFSET, OffsetIndex } from "../../log/segments/offset_index.ts";
import { endTxnMarkerOf } from "../../log/producers/producer_state.ts";
import { scanSegment } from "../../log/segments/segment_scan.ts";
import { TimeIndex } from "../../log/segments/time_index.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import { type BatchView, NO_TIMESTAMP } from "../../../common/records/batch.ts";
import { ObjectFile } from "../inspect/stored_files.ts";
import { baseOffsetOf, idOfKey, LOG } from "../catalogue/object_keys.ts";
import { CorruptObjectError, type ObjectStore, StoreError } from "../store/object_store.ts";
import type { SegmentEntry } from "../catalogue/segment_manifest.ts";

/** Kafka's default of `index.interval.bytes`. */
const INDEX_INTERVAL_BYTES = 4096;

export interface SurveyedSegment {
  /** The segment's key, without a suffix. */
  readonly key: string;
  /**
   * The size of the batches according to the manifest. If there is no manifest, it is the size of the object that holds
   * the batches.
   */
  readonly sizeBytes: number;
  /**
   * True if the segment's manifest has just been read. The object store then already knows how the segment is
   * compressed or encrypted.
   */
  readonly hasManifest: boolean;
}

export class BatchSurvey {
  readonly offsets: OffsetIndex;
  readonly times: TimeIndex;
  readonly epochs = new LeaderEpochCache();
  /** The aborted transactions, in the order of their abort markers. */
  readonly aborted: TxnIndexEntry[] = [];
  /** The first offset of each transaction that is still open at this point of the scan, by producer id. */
  readonly open = new Map<Long, number>();
  #nextOffset: number;
  #indexedAt = 0;
  #newest: { readonly timestamp: Long; readonly offset: number };

  private constructor(baseOffset: number) {
    this.offsets = new OffsetIndex(baseOffset);
    this.times = new TimeIndex(baseOffset);
    this.#nextOffset = baseOffset;
    this.#newest = { timestamp: NO_TIMESTAMP, offset: baseOffset };
  }

  /**
   * Scans all batches of a stored segment. Throws {@link CorruptObjectError} if a batch is invalid. Also throws
   * StoreError.
   */
  static async of(
    store: ObjectStore,
    { key, sizeBytes: storedBytes, hasManifest }: SurveyedSegment,
    loop: Loop,
  ): Promise<{ readonly survey: BatchSurvey; readonly segment: SegmentEntry }> {
    const decodedBytes = hasManifest ? null : await store.openWithoutManifest?.(key) ?? null;
    const sizeBytes = decodedBytes ?? storedBytes;
    const baseOffset = baseOffsetOf(key);
    const id = idOfKey(key);
    const survey = new BatchSurvey(baseOffset);
    const file = new ObjectFile(store, key + LOG, sizeBytes);
    const scan = scanSegment(file, {
      from: 0,
      to: sizeBytes,
      checkCrc: true,
      order: { nextOffset: baseOffset, endOffset: baseOffset + MAX_RELATIVE_OFFSET + 1 },
      onBatch: (batch, position) => survey.#take(batch, position),
      onMisplaced: () => false,
    });
    try {
      const { end, fault } = await runSteps(scan, { loop, what: "tier: survey a segment" });
      if (fault !== null || end === 0 || id === null) {
        throw new CorruptObjectError(key + LOG, `${fault ?? "no segment"} at byte ${end}`);
      }
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      throw new StoreError(error.message, { isMissing: error.code === "not-found" });
    } finally {
      file.close();
    }
    survey.times.maybeAppend(survey.#newest.timestamp, survey.#newest.offset);
    const segment = {
      id,
      baseOffset,
      sizeBytes,
      endOffset: survey.#nextOffset,
      epochs: survey.epochs.entries,
      maxTimestampMs: toNumber(survey.#newest.timestamp),
      hasAborted: false,
      isEncoded: decodedBytes !== null,
    };
    return { survey, segment };
  }

  #take(batch: BatchView, position: number): void {
    const { lastOffset, maxTimestamp, producerId } = batch;
    this.epochs.learn(Math.max(0, batch.partitionLeaderEpoch), this.#nextOffset);
    if (maxTimestamp > this.#newest.timestamp) this.#newest = { timestamp: maxTimestamp, offset: lastOffset };
    if (position - this.#indexedAt > INDEX_INTERVAL_BYTES) {
      this.offsets.append(lastOffset, position);
      this.times.maybeAppend(this.#newest.timestamp, this.#newest.offset);
      this.#indexedAt = position;
    }
    if (batch.isControl) this.takeMarker(batch);
    else if (batch.isTransactional && !this.open.has(producerId)) this.open.set(producerId, batch.baseOffset);
    this.#nextOffset = batch.nextOffset;
  }

  /**
   * Applies a transaction marker, which ends its producer's open transaction. The marker may come from a later segment.
   */
  takeMarker(batch: BatchView): void {
    const { producerId, lastOffset } = batch;
    const marker = endTxnMarkerOf(batch);
    const firstOffset = this.open.get(producerId);
    if (marker === null || firstOffset === undefined) return;
    this.open.delete(producerId);
    // The real last stable offset is unknown, because earlier segments may have open transactions. 0 is a safe
    // substitute: its only effect is that readers scan more segments.
    if (marker.aborted) this.aborted.push({ producerId, firstOffset, lastOffset, lastStableOffset: 0 });
  }
}
