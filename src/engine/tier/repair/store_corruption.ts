/**
 * Tracks the corrupt objects of a partition in its store. Repairs the objects that can be rebuilt, and reports the
 * rest.
 */

import type { NodeId } from "../../../common/core/ids.ts";
import type { Logger } from "../../../common/core/logger.ts";
import { LeaderEpochCache } from "../../log/files/leader_epoch_cache.ts";
import type { OffsetRange } from "../../log/offset_range.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import { ProducerSnapshotWriter } from "../../log/producers/producer_snapshot.ts";
import { TxnIndex } from "../../log/segments/txn_index.ts";
import type { Clock } from "../../../common/platform/platform.ts";
import { batches } from "../../../common/records/batch.ts";
import { baseOffsetOf, INDEXES, LOG, MANIFEST, type TieredPartition } from "../catalogue/object_keys.ts";
import type { SegmentObjects } from "../catalogue/partition_objects.ts";
import { readManifests } from "../catalogue/listed_segments.ts";
import { encodeManifest, type SegmentEntry, type TieredSegment } from "../catalogue/segment_manifest.ts";
import { gapsIn, lastEpoch, type SegmentInForce } from "../catalogue/segments_in_force.ts";
import type { StoredSegments } from "../catalogue/stored_segments.ts";
import { readLocal } from "../history/log_comparison.ts";
import type { Stretch } from "../read/stretch.ts";
import type { StretchLoader } from "../read/stretch_loader.ts";
import { joinIndexes } from "../segment_copy.ts";
import {
  contentOf,
  CorruptObjectError,
  hasObject,
  type ObjectStore,
  StoreError,
} from "../store/object_store.ts";
import { BatchSurvey } from "./batch_survey.ts";

/** The maximum number of missing offset ranges that a corruption report lists. */
const MAX_RANGES = 5;

interface StoreCorruptionParts {
  readonly store: ObjectStore;
  readonly partition: TieredPartition;
  readonly brokerId: NodeId;
  readonly loader: StretchLoader;
  readonly stored: StoredSegments;
  readonly logger: Logger;
}

/** The state of a partition that a repair needs: its log, its stored ranges and its missing offsets. */
export interface TierState {
  readonly log: PartitionLog;
  readonly inForce: readonly SegmentInForce[];
  /** The offsets that should still exist, but are neither in tiered storage nor on the local disk. */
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
      stored.add(await repairSegment(this.#parts, state.log, corrupt));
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

interface SegmentToRepair {
  /** The segment's key, without a suffix. */
  readonly key: string;
  /** The segment's objects, as found by the last listing. */
  readonly objects: SegmentObjects;
  /** The segment's metadata from an earlier read of its manifest; undefined if there is none. */
  readonly known: SegmentEntry | undefined;
}

/**
 * Rebuilds and stores the indexes and the manifest of a segment. Resolves with the repaired segment. Throws StoreError.
 */
async function repairSegment(
  parts: StoreCorruptionParts,
  log: PartitionLog,
  corrupt: SegmentToRepair,
): Promise<SegmentEntry> {
  const { store, partition, brokerId, loader } = parts;
  const { key, objects } = corrupt;
  const stored = await readManifest(store, corrupt);
  const known = stored ?? corrupt.known;
  const sizeBytes = known?.sizeBytes ?? objects[LOG]?.sizeBytes ?? 0;
  const surveyed = { key, sizeBytes, hasManifest: stored !== undefined };
  const { survey, segment: found } = await BatchSurvey.of(store, surveyed, log.context);
  const segment = known ?? found;
  await findMarkers(survey, segment.endOffset, { log, loader });
  const { indexes, ranges } = joinIndexes({
    offset: survey.offsets.encode(),
    timestamp: survey.times.encode(),
    producerSnapshot: new ProducerSnapshotWriter(0).toBytes(),
    leaderEpoch: survey.epochs.encode(),
    transaction: TxnIndex.of(survey.aborted).encode(),
  });
  const repaired = {
    brokerId,
    copiedMs: log.context.clock.wallMs(),
    ...segment,
    indexes: ranges,
    hasAborted: ranges.transaction !== null,
  };
  // A reader must never combine the old manifest with the new indexes, or the new manifest with the old indexes. So
  // replacing a valid manifest takes three writes: empty indexes, then the new manifest, then the new indexes.
  await store.put(key + INDEXES, stored === undefined ? indexes : contentOf(new Uint8Array(0)));
  await store.put(key + MANIFEST, contentOf(encodeManifest(partition, repaired)));
  if (stored !== undefined) await store.put(key + INDEXES, indexes);
  return repaired;
}

/** Reads the manifest of the segment to repair. Returns undefined if it is missing or corrupt. */
async function readManifest(
  store: ObjectStore,
  { key, objects }: SegmentToRepair,
): Promise<SegmentEntry | undefined> {
  const listed = objects[MANIFEST];
  if (listed !== undefined) return (await readManifests(store, [listed])).segments.get(key);
  if (!await hasObject(store, key + MANIFEST)) return undefined;
  throw new StoreError(
    `cannot repair ${key}: its manifest exists, but does not appear in the listing of remote storage yet`,
  );
}

/**
 * Finds the commit or abort markers of the transactions that are still open at the end of the segment. Reads the log
 * from `offset` on, first from tiered storage and then from the local disk.
 */
async function findMarkers(
  survey: BatchSurvey,
  offset: number,
  { log, loader }: { readonly log: PartitionLog; readonly loader: StretchLoader },
): Promise<void> {
  let stretch: Stretch | undefined;
  while (survey.open.size > 0 && offset < log.logEndOffset) {
    stretch = offset < log.logStartOffset ? await loader.load(offset, stretch) : undefined;
    const bytes = stretch?.batchesFrom(offset, { maxBytes: Infinity, minOneBatch: true }) ??
      await readLocal(log, offset);
    if (bytes.length === 0 && stretch === undefined) return;
    for (const batch of batches(bytes)) {
      if (batch.isControl) survey.takeMarker(batch);
      offset = batch.nextOffset;
    }
    offset = stretch?.to ?? offset;
  }
}

// Records an operator's decision to accept the loss of missing records. An empty segment is stored in place of the
// records. It looks like a segment that compaction has emptied, so every reader of the object store skips these
// offsets.

interface LossParts {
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
