/** Decides when to seal the active segment and begin a new one. */

import { type Long, toNumber } from "../../../common/core/bytes/long.ts";
import {
  BATCH_HEADER_BYTES,
  BatchView,
  checkFrame,
  headerBytes,
  NO_TIMESTAMP,
} from "../../../common/records/batch.ts";
import type { LogConfig } from "../log_config.ts";
import type { LogContext } from "../log_context.ts";
import { retentionRollMs } from "../retention/segment_limits.ts";
import { MAX_RELATIVE_OFFSET, OFFSET_INDEX_ENTRY_BYTES } from "../segments/offset_index.ts";
import type { Segment } from "../segments/segment.ts";
import { TIME_INDEX_ENTRY_BYTES } from "../segments/time_index.ts";

/** True if the batches would exceed the segment's size limit, index size limit or offset range. */
export function mustRoll(
  active: Segment,
  config: LogConfig,
  batches: { readonly bytes: number; readonly lastOffset: number; readonly indexEntries: number },
): boolean {
  if (batches.lastOffset - active.baseOffset > MAX_RELATIVE_OFFSET) return true;
  if (active.sizeBytes === 0) return false;
  if (active.sizeBytes + batches.bytes > config.segmentBytes) return true;
  const { offsets, times } = active.indexes!;
  return offsets.sizeBytes + batches.indexEntries * OFFSET_INDEX_ENTRY_BYTES > config.segmentIndexBytes ||
    times.sizeBytes + batches.indexEntries * TIME_INDEX_ENTRY_BYTES > config.segmentIndexBytes;
}

/**
 * Detects when a segment has reached its maximum age. That age is `segment.ms` minus a random part of
 * `segment.jitter.ms`, or about an eighth of `retention.ms` if that is less.
 */
export class RollClock {
  readonly #context: LogContext;
  #config: LogConfig;
  #jitterMs = 0;

  constructor(context: LogContext, config: LogConfig) {
    this.#context = context;
    this.#config = config;
    this.restart();
  }

  useConfig(config: LogConfig): void {
    this.#config = config;
    this.restart();
  }

  /** Picks a new random jitter for the next segment. */
  restart(): void {
    const boundMs = Math.min(this.#config.segmentJitterMs, this.#config.segmentMs);
    this.#jitterMs = boundMs > 0 ? this.#context.random.below(boundMs) : 0;
  }

  /**
   * Returns true if `active` must roll because of its age. The age is the time from the segment's first batch to
   * `timestampMs`. Record timestamps are used if present, so that all replicas roll at the same offset.
   */
  isDue(active: Segment, timestampMs: Long, segmentCount: number): boolean {
    if (active.sizeBytes === 0) return false;
    const firstMs = firstTimestampOf(active);
    const { clock } = this.#context;
    const rollMs = retentionRollMs(this.#config, segmentCount);
    if (firstMs < 0 || timestampMs < 0) {
      return this.isOld(active) || clock.monotonicMs() - active.createdMs > rollMs;
    }
    const spanMs = toNumber(timestampMs) - toNumber(firstMs);
    // Batches that have expired already, as in a backfill, go together at the next retention check.
    return spanMs > this.#limitMs ||
      spanMs > rollMs && toNumber(timestampMs) >= clock.wallMs() - this.#config.retentionMs;
  }

  /**
   * Returns true if `active` has records and has reached the maximum segment age. The age is measured on the clock,
   * from the creation of the segment. Record timestamps are not used: a new segment that receives records with old
   * timestamps would be rolled at once.
   */
  isOld(active: Segment): boolean {
    return active.sizeBytes > 0 && this.#context.clock.monotonicMs() - active.createdMs > this.#limitMs;
  }

  get #limitMs(): number {
    const { segmentMs, cleanupCompact, maxCompactionLagMs } = this.#config;
    // The active segment is never compacted, so it must roll within the maximum compaction lag (KIP-354).
    return Math.min(segmentMs - this.#jitterMs, cleanupCompact ? maxCompactionLagMs : Infinity);
  }
}

/**
 * Returns the max timestamp of the segment's first batch, or a negative value if there is none. Reads it from the file
 * if it is not cached yet. Throws DiskError.
 */
export function firstTimestampOf(segment: Segment): Long {
  if (segment.firstTimestamp !== UNREAD) return segment.firstTimestamp;
  const header = new Uint8Array(BATCH_HEADER_BYTES);
  const length = segment.file().readNow(header, 0);
  const isWhole = length === headerBytes(segment.sizeBytes) &&
    checkFrame(header, 0, segment.sizeBytes) === null;
  segment.firstTimestamp = isWhole ? new BatchView(header).maxTimestamp : NO_TIMESTAMP;
  return segment.firstTimestamp;
}

/** The value of {@link Segment.firstTimestamp} before the timestamp has been read. */
export const UNREAD = -2;
