/**
 * Tracks the corrupt objects of a partition in its store. Repairs the objects that can be rebuilt, and reports the
 * rest.
 */

import type { OffsetRange } from "../../log/offset_range.ts";
import type { Logger } from "../../../common/core/logger.ts";
import { baseOffsetOf } from "../catalogue/object_keys.ts";
import { CorruptObjectError } from "../store/object_store.ts";
import type { SegmentEntry } from "../catalogue/segment_manifest.ts";
import { gapsIn, type SegmentInForce } from "../catalogue/segments_in_force.ts";
import type { StoredSegments } from "../catalogue/stored_segments.ts";
import { type RepairParts, repairSegment } from "./segment_repair.ts";

/** The maximum number of missing offset ranges that a corruption report lists. */
const MAX_RANGES = 5;

export interface StoreCorruptionParts extends Omit<RepairParts, "log"> {
  readonly stored: StoredSegments;
  readonly logger: Logger;
}

/** The state of a partition that a repair needs: its log, its stored ranges and its missing offsets. */
export interface TierState {
  readonly log: RepairParts["log"];
  readonly inForce: readonly SegmentInForce[];
  /** The offsets that should still exist, but are neither in remote storage nor on the local disk. */
  readonly missing: readonly OffsetRange[];
}

export class StoreCorruption {
  readonly #parts: StoreCorruptionParts;
  /** The error message of each corrupt segment, by key. */
  readonly #faults = new Map<string, string>();
  /** The keys of the segments whose repair has failed because their batches are corrupt. */
  readonly #unusable = new Set<string>();

  constructor(parts: StoreCorruptionParts) {
    this.#parts = parts;
  }

  /** Records that the batches of a segment are corrupt. Returns false if this was already known. */
  onFault(key: string, { message }: CorruptObjectError): boolean {
    const isNew = !this.#faults.has(key);
    this.#faults.set(key, message);
    return isNew;
  }

  /**
   * Clears the recorded faults, because somebody may have replaced the objects with good copies. Reads will detect the
   * remaining faults again.
   */
  clear(): void {
    this.#faults.clear();
    this.#unusable.clear();
  }

  /**
   * Chooses the segments that serve reads. A corrupt segment is left out if all its records are in other segments or in
   * the local log, which begins at `logStartOffset`. The local records are then uploaded again.
   *
   * `select` takes segments that may overlap, and returns the offset range that each of them serves.
   */
  choose(
    segments: readonly SegmentEntry[],
    select: (segments: readonly SegmentEntry[]) => SegmentInForce[],
    logStartOffset: number,
  ): SegmentInForce[] {
    let rest = segments;
    let inForce = select(segments);
    for (const key of this.#faults.keys()) {
      const part = inForce.find(({ segment }) => this.#parts.stored.keyOf(segment) === key);
      if (part === undefined) continue;
      const others = rest.filter((one) => one !== part.segment);
      const without = select(others);
      if (gapsIn(without, part).every(({ from }) => from >= logStartOffset)) {
        rest = others;
        inForce = without;
      }
    }
    return inForce;
  }

  /** Describes the corruption for an operator; null when there is none. */
  describe({ inForce, missing }: Omit<TierState, "log">): string | null {
    const { partition: { topic, index }, stored } = this.#parts;
    if (missing.length > 0) {
      const ranges = missing.slice(0, MAX_RANGES).map(({ from, to }) => `${from} to ${to - 1}`);
      const more = missing.length > MAX_RANGES ? ` and ${missing.length - MAX_RANGES} more ranges` : "";
      return `offsets ${ranges.join(", ")}${more} of ${topic}-${index} are missing in remote storage`;
    }
    if (this.#faults.size === 0) return null;
    const part = inForce.find(({ segment }) => this.#faults.has(stored.keyOf(segment)));
    return part === undefined
      ? null
      : `offsets ${part.from} to ${part.to - 1} of ${topic}-${index}: ${
        this.#faults.get(stored.keyOf(part.segment))
      }`;
  }

  /**
   * Tries to repair the next incomplete segment. Returns false if there is none, and true even if its batches turn out
   * to be corrupt. Throws StoreError.
   */
  async repairNext(state: TierState): Promise<boolean> {
    const { stored, logger } = this.#parts;
    // Repairs the newest segment first. The repair of a segment may have to read later segments, to find the commit or
    // abort markers of its transactions.
    const [next] = this.#repairable(state).sort(([a], [b]) => baseOffsetOf(b) - baseOffsetOf(a));
    if (next === undefined) return false;
    const [key, { objects }] = next;
    try {
      const corrupt = { key, objects, known: stored.get(key) };
      stored.add(await repairSegment({ ...this.#parts, log: state.log }, corrupt));
      logger.warn(
        "rebuilt the indexes and the manifest of a remote segment: one of them was missing or corrupt",
        {
          key,
        },
      );
    } catch (error) {
      if (!(error instanceof CorruptObjectError)) throw error;
      this.#unusable.add(key);
      this.onFault(key, error);
      logger.warn("cannot rebuild the indexes and the manifest of a remote segment", {
        key,
        reason: error.message,
      });
    }
    return true;
  }

  /**
   * Whether a segment without a manifest may contain some of the missing records, so that a repair could recover them.
   */
  mayRepair(state: Omit<TierState, "log">): boolean {
    return this.#repairable(state).some(([key]) => this.#parts.stored.get(key) === undefined);
  }

  #repairable(state: Omit<TierState, "log">) {
    return [...this.#parts.stored.incomplete].filter(([key, { isRepairable }]) =>
      isRepairable && !this.#unusable.has(key) && this.#isNeeded(key, state)
    );
  }

  /**
   * Whether an incomplete segment is worth repairing. A segment without a manifest is usually left over from a failed
   * upload, so it is repaired only if it may contain records that the partition lacks.
   */
  #isNeeded(key: string, { inForce, missing }: Omit<TierState, "log">): boolean {
    const { stored } = this.#parts;
    const known = stored.get(key);
    if (known !== undefined) return known.endOffset > stored.start;
    const baseOffset = baseOffsetOf(key);
    return missing.some(({ from, to }) =>
      baseOffset < to && baseOffset >= (inForce.findLast((part) => part.to <= from)?.segment.baseOffset ?? 0)
    );
  }
}
