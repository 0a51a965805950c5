/** Searches by timestamp in the records that are in tiered storage and no longer on the disk. */

import type { StoreReader } from "./read_memory.ts";
import type { Long } from "../../../common/core/bytes/long.ts";
import type { Loop } from "../../../common/core/work/runner.ts";
import type { OffsetRange } from "../../log/offset_range.ts";
import { recordInBatches, type TimestampOffset, type TimestampSearch } from "../../log/read/list_offsets.ts";
import { batches } from "../../../common/records/batch.ts";
import type { SegmentInForce } from "../catalogue/segments_in_force.ts";
import { StoreError } from "../store/object_store.ts";
import type { StoreScheduler } from "../store_scheduler.ts";
import type { StoredIndexes } from "./stored_indexes.ts";
import { SHORT_STRETCH_BYTES } from "./stretch_loader.ts";
import type { TieredReads } from "./tiered_reads.ts";

/** The client for whom a search runs. */
export interface Searcher extends StoreReader {
  /** Whether the client still waits for the result. */
  isWaiting(): boolean;
}

export interface StoredSearchParts {
  readonly scheduler: StoreScheduler;
  readonly reads: TieredReads;
  readonly indexes: StoredIndexes;
  readonly loop: Loop;
  /** The stored segments that begin before the local log, without deleted offsets, in ascending order. */
  segments(): readonly SegmentInForce[];
  /** The offsets that are lost. */
  gaps(): readonly OffsetRange[];
}

export class StoredSearch {
  readonly #parts: StoredSearchParts;

  constructor(parts: StoredSearchParts) {
    this.#parts = parts;
  }

  /** Whether a stored record may have this timestamp or a later one. */
  reaches(timestampMs: Long): boolean {
    return this.#parts.segments().some(({ segment }) => segment.maxTimestampMs >= timestampMs);
  }

  /** Finds the first record with a timestamp at or after `timestampMs`. Throws StoreError. */
  async first(timestampMs: Long, searcher: Searcher): Promise<TimestampSearch> {
    for (const part of this.#parts.segments()) {
      if (part.segment.maxTimestampMs < timestampMs) continue;
      const found = await this.#inTurn(searcher, () => this.#firstIn(part, timestampMs));
      // Returns an error if lost records directly precede the record that was found. One of the lost records may have
      // been the correct result.
      if (typeof found === "object" && this.#parts.gaps().some((gap) => gap.to === found?.offset)) {
        return "storage-error";
      }
      if (found !== null) return found;
    }
    return null;
  }

  /**
   * Finds the first record with the largest timestamp. `local` is that record of the local log, and is returned if no
   * stored record is as late. Throws StoreError.
   */
  async latest(local: TimestampOffset | null, searcher: Searcher): Promise<TimestampSearch> {
    if (this.#parts.gaps().length > 0) return "storage-error";
    let best = local;
    const latestFirst = this.#parts.segments().toSorted((a, b) =>
      b.segment.maxTimestampMs - a.segment.maxTimestampMs
    );
    for (const part of latestFirst) {
      const { maxTimestampMs } = part.segment;
      if (!isBetter({ timestampMs: maxTimestampMs, offset: part.from }, best)) break;
      // The record with the segment's largest timestamp may be deleted. Then all remaining records are read.
      const found = await this.#inTurn(
        searcher,
        async () => await this.#firstIn(part, maxTimestampMs) ?? this.#latestIn(part),
      );
      if (typeof found === "string") return found;
      if (found !== null && isBetter(found, best)) best = found;
    }
    return best;
  }

  #inTurn(searcher: Searcher, search: () => Promise<TimestampSearch>): Promise<TimestampSearch> {
    return this.#parts.scheduler.run("read", `search ${searcher.connectionId}`, async () => {
      if (!searcher.isWaiting()) throw new StoreError("the search has timed out", { isLocal: true });
      return await search();
    }, searcher.user);
  }

  async #firstIn({ segment, from, to }: SegmentInForce, timestampMs: Long): Promise<TimestampSearch> {
    const { indexes, reads, loop } = this.#parts;
    const first = Math.max(from, await indexes.offsetBefore(segment, timestampMs));
    for (let offset = first; offset < to;) {
      const stretch = await reads.stretchAt(offset, offset === first ? SHORT_STRETCH_BYTES : undefined);
      const found = await recordInBatches(stretch.bytes, { timestampMs, startOffset: offset }, loop);
      if (found !== null) return found;
      offset = stretch.to;
    }
    return null;
  }

  async #latestIn({ from, to }: SegmentInForce): Promise<TimestampSearch> {
    const { reads, loop } = this.#parts;
    let best: TimestampOffset | null = null;
    for (let offset = from; offset < to;) {
      const stretch = await reads.stretchAt(offset);
      for (const { at, sizeBytes, baseOffset, maxTimestamp } of batches(stretch.bytes)) {
        const bytes = stretch.bytes.subarray(at, at + sizeBytes);
        // A batch's header tells its largest timestamp, unless some of its records are deleted.
        const leastMs = baseOffset < from ? 0 : Math.max(0, Number(maxTimestamp));
        for (let startOffset = offset;;) {
          const timestampMs = Math.max(leastMs, Number(best?.timestampMs ?? -1) + 1);
          const later = await recordInBatches(bytes, { timestampMs, startOffset }, loop);
          if (later === null) break;
          if (typeof later === "string") return later;
          best = later;
          startOffset = later.offset + 1;
        }
      }
      offset = stretch.to;
    }
    return best;
  }
}

/** Whether a record has a later timestamp than `best`, or the same timestamp and a lower offset. */
function isBetter(
  one: Pick<TimestampOffset, "timestampMs" | "offset">,
  best: TimestampOffset | null,
): boolean {
  return best === null || one.timestampMs > best.timestampMs ||
    (one.timestampMs >= best.timestampMs && one.offset < best.offset);
}
