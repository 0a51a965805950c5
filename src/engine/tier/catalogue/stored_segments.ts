/**
 * Tracks one partition's state in tiered storage: its segments, its start offset, and the records that leaders have
 * discarded. The class also changes that state: it writes start markers, discard lists and the summary, and removes
 * expired segments and orphaned objects.
 *
 * The tracked state can be out of date, because new objects may appear in listings with a delay, and responses may be
 * lost. Each new listing corrects the state.
 */

import { assert } from "../../../common/core/assert.ts";
import type { Uuid } from "../../../common/core/ids.ts";
import type { Random } from "../../../common/platform/platform.ts";
import {
  type Discards,
  encodeDiscards,
  mergeDiscards,
  readDiscards,
  startOfMarkers,
  withoutDiscarded,
} from "../history/discards.ts";
import { History, newObjectId, termOfKey } from "../history/history.ts";
import { type ListedSegments, readListedSegments } from "./listed_segments.ts";
import {
  baseOffsetOf,
  discardsKey,
  INDEXES,
  isPartitionObject,
  MANIFEST,
  offsetOfStart,
  partitionPrefix,
  segmentKey,
  startKey,
  stemOf,
  SUMMARY,
  type TieredPartition,
} from "./object_keys.ts";
import { contentOf } from "../store/object_store.ts";
import { classifyObjects, type PartitionObjects } from "./partition_objects.ts";
import { Orphans, type RemovalParts, removeObjects, removeSegments } from "./removal.ts";
import type { SegmentEntry } from "./segment_manifest.ts";
import { encodeSummary, isLedByKafka, readSummary } from "./segment_summary.ts";

export interface StoredSegmentsParts extends RemovalParts {
  readonly random: Random;
}

/**
 * A partial listing covers at least this many of the newest segments. With three objects per segment, they still fit
 * into one list response of the object store.
 */
const LISTED_SEGMENTS = 250;
/**
 * Controls how often a partition's summary object (its list of segments) is rewritten. The number of changes that may
 * stay unsaved is the segment count divided by this value, and at most {@link MAX_UNSUMMARIZED}. For example, a
 * partition with 3,000 segments may have 3 unsaved changes.
 */
const SEGMENTS_PER_CHANGE = 1_000;
const MAX_UNSUMMARIZED = 16;

export class StoredSegments {
  /** The start offset of the partition, as recorded in the object store by the `.log-start` marker objects. */
  start = 0;
  /** The lowest offset that the object store is known to have held; Infinity if none is known. */
  firstOffset = Infinity;
  /**
   * True if `firstOffset` is reliable, which means that it was read from the partition's summary object. A listing of
   * the object store is not reliable enough, because new objects may appear in listings with a delay.
   */
  isFirstOffsetCertain = false;
  /** The segments whose batches, indexes or manifest were missing in the last listing. */
  readonly incomplete: ListedSegments["incomplete"] = new Map();
  /**
   * The keys of the manifests and indexes that appeared corrupt during a read. A key is removed when its object is
   * repaired or proves to be valid.
   */
  readonly suspects = new Set<string>();
  readonly #parts: StoredSegmentsParts;
  readonly #partition: TieredPartition;
  readonly #prefix: string;
  readonly #orphans: Orphans;
  readonly #byKey = new Map<string, SegmentEntry>();
  readonly #starts = new Set<string>();
  /** The content of each `.discards` object, by the object's key. */
  readonly #discardsByKey = new Map<string, Discards>();
  #discards: Discards = new Map();
  #history = History.ANY;
  #foreignTerms: ReadonlySet<string> = new Set();
  /** The cached value of the getter `all`; null if it must be computed again. */
  #cachedAll: readonly SegmentEntry[] | null = null;
  #isSummaryRead = false;
  /** The number of changes to the segment list since the partition's `summary.json` was last written. */
  #unsummarized = 0;

  constructor(parts: StoredSegmentsParts, partition: TieredPartition) {
    this.#parts = parts;
    this.#partition = partition;
    this.#prefix = partitionPrefix(partition);
    this.#orphans = new Orphans(parts);
  }

  /**
   * All segments, shortened to exclude the records that a leader has marked as discarded. Returns the same array until
   * something changes.
   */
  get all(): readonly SegmentEntry[] {
    return this.#cachedAll ??= withoutDiscarded(this.#byKey, this.#discards);
  }

  get hasDiscards(): boolean {
    return this.#discards.size > 0;
  }

  /**
   * Whether the last listing of the object store skipped objects that are now known to be valid. An object is skipped
   * if it was written in an unknown controller term, because it then seems to belong to another cluster.
   */
  get isHistoryChanged(): boolean {
    return [...this.#foreignTerms].some((term) => this.#parts.permissions.history.has(term));
  }

  /** A fingerprint of the partition's objects, which changes when they change. */
  get version(): string {
    const last = [...this.#byKey.keys()].reduce((last, key) => key > last ? key : last, "");
    return [this.start, this.#byKey.size, this.#discards.size, this.incomplete.size, stemOf(last)].join("/");
  }

  /** Whether a leader has discarded an object, or some of a segment's records. */
  isDiscarded(key: string): boolean {
    return this.#discards.has(stemOf(key));
  }

  keyOf({ baseOffset, id }: SegmentEntry): string {
    return segmentKey(this.#partition, baseOffset, id);
  }

  /** Returns the segment with this key, including any records that were discarded. */
  get(key: string): SegmentEntry | undefined {
    return this.#byKey.get(key);
  }

  /** The id for a new object. */
  newId(lastCrc = 0): Uuid {
    return newObjectId({ term: this.#parts.permissions.history.current, lastCrc }, this.#parts.random);
  }

  add(segment: SegmentEntry): void {
    const key = this.keyOf(segment);
    this.#byKey.set(key, segment);
    this.incomplete.delete(key);
    this.suspects.delete(key + INDEXES);
    this.#onChanged();
  }

  /**
   * Lists the partition's objects and updates the known state. Throws StoreError.
   *
   * - If `offset` is 0, all objects are listed. This also finds the objects that no segment needs.
   * - Otherwise only the newest segments, and those with records at or after `offset`, are listed. Older segments are
   *   known from the partition's summary object.
   */
  async list(offset: number): Promise<void> {
    this.#followHistory();
    if (!this.#isSummaryRead) await this.#readSummary();
    const known = new Map(this.#byKey);
    const after = this.#keyBefore(offset);
    const { store, permissions } = this.#parts;
    const listed = await store.list(this.#prefix, offset === 0 ? {} : { after });
    const objects = classifyObjects(listed.filter(({ key }) => key > after), permissions.history);
    await this.#readStartsAndDiscards(objects);
    const inRange = new Map([...known].filter(([key]) => key > after));
    const found = await readListedSegments(objects.segments, inRange, {
      ...this.#parts,
      start: this.start,
      suspects: this.suspects,
    });
    // Forgets the segments that the listing did not find. A segment that was uploaded during the listing is kept,
    // because the listing may have missed it.
    for (const key of inRange.keys()) {
      if (!found.segments.has(key) && this.#byKey.delete(key)) this.#onChanged();
    }
    const added = [...found.segments].filter(([key]) => !known.has(key));
    for (const [key, segment] of added) {
      this.#byKey.set(key, segment);
      this.#onChanged();
    }
    if (this.isFirstOffsetCertain && isLedByKafka(added.map(([, segment]) => segment))) {
      this.isFirstOffsetCertain = false;
      this.firstOffset = Infinity;
      return await this.list(0);
    }
    for (const key of this.incomplete.keys()) if (key > after) this.incomplete.delete(key);
    for (const [key, parts] of found.incomplete) {
      if (this.#byKey.has(key) && !found.segments.has(key)) continue;
      this.incomplete.set(key, parts);
      if (!this.isDiscarded(key)) this.noteFirst(baseOffsetOf(key));
    }
    for (const key of this.suspects) if (key.endsWith(MANIFEST)) this.suspects.delete(key);
    this.#foreignTerms = new Set(objects.foreign.map(termOfKey));
    if (offset === 0) this.#orphans.onListed(this.#orphansIn(objects));
  }

  /**
   * Clears the cached state of the object store if the list of valid controller terms has lost a term. The objects that
   * were written in that term are now invalid.
   *
   * This can happen on a read-only node, which takes the list from the cluster that writes to the object store. If that
   * cluster is replaced by a restored copy, the copy has a different list.
   */
  #followHistory(): void {
    const before = this.#history;
    const { history } = this.#parts.permissions;
    this.#history = history;
    if (history.continues(before)) return;
    for (const known of [this.#byKey, this.#starts, this.#discardsByKey, this.incomplete]) known.clear();
    this.#discards = new Map();
    this.#cachedAll = null;
    this.firstOffset = Infinity;
    this.isFirstOffsetCertain = this.#isSummaryRead = false;
  }

  /** Lowers `firstOffset` to `offset`, because tiered storage is now known to have records from that offset. */
  noteFirst(offset: number): void {
    this.firstOffset = Math.min(this.firstOffset, offset);
  }

  #keyBefore(offset: number): string {
    if (offset === 0 || this.#byKey.size <= LISTED_SEGMENTS) return this.#prefix;
    const ordered = [...this.#byKey].sort(([, a], [, b]) => a.baseOffset - b.baseOffset);
    const newest = ordered.length - LISTED_SEGMENTS;
    const [key] = ordered.find(([, { endOffset }], at) => at >= newest || endOffset > offset)!;
    // Cuts the segment id off the key, so that the listing includes every copy with this base offset.
    return key.slice(0, -23);
  }

  async #readSummary(): Promise<void> {
    const { store, permissions, logger } = this.#parts;
    const key = this.#prefix + SUMMARY;
    const summary = await readSummary(store, key, permissions.history);
    this.#isSummaryRead = true;
    if (summary === null) return;
    if (typeof summary === "string") {
      return logger.warn("a summary in remote storage is corrupt; reading the manifests instead", {
        key,
        reason: summary,
      });
    }
    for (const segment of summary.segments) this.#byKey.set(this.keyOf(segment), segment);
    for (const name of summary.starts) this.#starts.add(this.#prefix + name);
    this.#cachedAll = null;
    this.firstOffset = summary.firstOffset;
    this.isFirstOffsetCertain = true;
  }

  /** Stores the summary if it has too many unsaved changes. Throws StoreError. */
  async summarize(): Promise<void> {
    const { store, permissions } = this.#parts;
    const changes = this.#unsummarized;
    const allowed = Math.min(Math.floor(this.#byKey.size / SEGMENTS_PER_CHANGE), MAX_UNSUMMARIZED);
    if (changes <= allowed || this.firstOffset === Infinity) return;
    const summary = encodeSummary({
      term: permissions.history.current,
      firstOffset: this.firstOffset,
      starts: [...this.#starts].filter((key) => !this.#isObsolete(key)).map((key) =>
        key.slice(this.#prefix.length)
      ),
      segments: [...this.#byKey.values()],
    });
    await store.put(this.#prefix + SUMMARY, contentOf(summary));
    this.#unsummarized -= changes;
  }

  async #readStartsAndDiscards({ starts, discards }: PartitionObjects): Promise<void> {
    const unread = discards.filter(({ key }) => !this.#discardsByKey.has(key));
    for (const object of unread) this.#addDiscards(object.key, await readDiscards(this.#parts.store, object));
    for (const key of starts) this.#starts.add(key);
    this.start = startOfMarkers(this.#starts, this.#discards);
  }

  #addDiscards(key: string, discards: Discards): void {
    this.#discardsByKey.set(key, discards);
    this.#discards = mergeDiscards(this.#discardsByKey.values());
    this.start = startOfMarkers(this.#starts, this.#discards);
    this.#cachedAll = null;
  }

  #onChanged(): void {
    this.#cachedAll = null;
    this.#unsummarized++;
  }

  /** Returns the keys of the listed objects that no segment needs, each with the reason for removing it. */
  #orphansIn({ segments, starts, discards, foreign, others }: PartitionObjects): Map<string, string> {
    const reasons = new Map<string, string>();
    for (const key of others.filter(isPartitionObject)) reasons.set(key, "it is an unfinished upload");
    for (const key of foreign) reasons.set(key, "it was written by a replaced cluster");
    for (const [segment, objects] of segments) {
      if (this.#byKey.has(segment)) continue;
      for (const { key } of Object.values(objects)) {
        reasons.set(
          key,
          "its segment is incomplete, and its records were deleted or exist in another segment",
        );
      }
    }
    const stems = new Set([...segments.keys(), ...starts].map(stemOf));
    for (const { key } of discards) {
      const isUsed = [...this.#discardsByKey.get(key)!.keys()].some((stem) => stems.has(stem));
      if (!isUsed) reasons.set(key, "all objects that it marks as discarded are deleted");
    }
    return reasons;
  }

  /** Whether {@link removeNeedless} may have something to remove. */
  get hasNeedless(): boolean {
    return this.#orphans.hasDue || [...this.#starts].some((key) => this.#isObsolete(key));
  }

  /**
   * Removes the outdated markers of the partition's start offset. Also removes the objects that no segment needs,
   * unless `keepsOrphans` is set. Throws StoreError.
   */
  async removeNeedless({ keepsOrphans }: { readonly keepsOrphans: boolean }): Promise<void> {
    const markers = [...this.#starts].filter((key) =>
      this.#isObsolete(key) && this.#parts.permissions.mayRemove(key)
    );
    await removeObjects(
      this.#parts,
      markers.map((key) => [key, `the partition begins at offset ${this.start}`]),
    );
    for (const key of markers) this.#starts.delete(key);
    if (!keepsOrphans) await this.#orphans.remove((key) => this.#byKey.has(this.#prefix + stemOf(key)));
  }

  #isObsolete(marker: string): boolean {
    return (offsetOfStart(marker) ?? 0) < this.start || this.isDiscarded(marker);
  }

  /**
   * Raises the partition's start offset. Stores a start marker, so that later leaders also use the new offset. Throws
   * StoreError.
   */
  async raiseStart(offset: number): Promise<void> {
    if (offset > this.start) await this.#putStartMarker(offset);
  }

  /**
   * Lowers the partition's start offset to `offset`. Stores a new start marker and discards the higher markers, so that
   * later leaders also use the new offset. Throws StoreError.
   */
  async lowerStart(offset: number): Promise<void> {
    assert(offset < this.start, "only a start offset beyond the leader's log is lowered");
    await this.#putStartMarker(offset);
    const higher = [...this.#starts].filter((key) => (offsetOfStart(key) ?? 0) > offset);
    await this.discard(new Map(higher.map((key) => [stemOf(key), 0])));
  }

  async #putStartMarker(offset: number): Promise<void> {
    const key = startKey(this.#partition, offset, this.newId());
    await this.#parts.store.put(key, contentOf(new Uint8Array(0)));
    this.#starts.add(key);
    this.start = Math.max(this.start, offset);
    this.#unsummarized++;
  }

  /**
   * Stores a `.discards` object, which tells all readers of the object store to ignore the given segments or markers.
   * Throws StoreError.
   */
  async discard(discards: Discards): Promise<void> {
    const key = discardsKey(this.#partition, this.newId());
    await this.#parts.store.put(key, contentOf(encodeDiscards(discards)));
    this.#addDiscards(key, discards);
    this.#unsummarized++;
  }

  /** The keys of the segments that {@link removeExpired} would remove. */
  get expired(): string[] {
    return [...this.#byKey.keys()].filter((key) => this.#isRemovable(key));
  }

  #isRemovable(key: string): boolean {
    const endOffset = this.#byKey.get(key)?.endOffset ?? Infinity;
    return endOffset <= this.start && this.#parts.permissions.mayRemove(key);
  }

  /** Removes those of the segments that are before the start offset. Throws StoreError. */
  async removeExpired(candidates: readonly string[]): Promise<void> {
    const keys = candidates.filter((key) => this.#isRemovable(key));
    if (keys.length === 0) return;
    assert(
      keys.every((key) => this.#byKey.get(key)!.endOffset <= this.start),
      "a start marker covers a segment that is removed",
    );
    const reason = `the records before offset ${this.start} were deleted by retention or by a request`;
    await removeSegments(this.#parts, keys, reason);
    for (const key of keys) {
      this.#byKey.delete(key);
      this.incomplete.delete(key);
      this.#onChanged();
    }
  }
}
