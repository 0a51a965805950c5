/**
 * Copies the new batches of one partition into a backup, byte for byte.
 *
 * A copy continues the chain of the last point. It begins a new chain if the log no longer continues from that point, or
 * if an object of the chain is missing or corrupt. In a compacted topic it also does so if compaction may have removed a
 * tombstone that no run has seen, if the chain has grown to twice its first size, or if a periodic comparison finds that
 * the chain has records which the cluster has erased.
 */

import type { Cluster } from "../../client/cluster.ts";
import { ResponseBuffer } from "../../client/connection/response_buffer.ts";
import type { FetchedRecords } from "../../client/consumer/fetched.ts";
import { type RangeOptions, RangeReader } from "../../client/consumer/range_reader.ts";
import { BrokerError } from "../../client/errors.ts";
import { keyOf } from "../../client/group/topic_partitions.ts";
import { EARLIEST, findOffsets } from "../../client/offsets.ts";
import { ZERO_UUID } from "../../common/core/bytes/uuid.ts";
import { CommandError } from "../../common/core/command_error.ts";
import { isCoordinatorTopic } from "../../common/core/topic_names.ts";
import type { OffsetRange } from "../../engine/log/offset_range.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import type { BatchView } from "../../common/records/batch.ts";
import { partitionKeyOf } from "./chains.ts";
import { isCommitMarker } from "./saved_batches.ts";
import { latestOf, type PruningNote, type SavedPartition } from "./point.ts";
import type { Repository, RunMarker } from "./repository.ts";
import type { Span } from "./transaction_cut.ts";

/** Each response becomes one object. A frame above 4 MiB would be copied once more. */
const FETCH_BYTES = 4_000_000;
/** A smaller chain of a compacted topic is not worth a new copy. */
const MIN_RECOPY_BYTES = 16 * 1024 * 1024;
/** Each copy within a run adds one hexadecimal digit to the run's id, so that its objects have names of their own. */
const MAX_RECOPIES = 15;

/** Each comparison reads a compacted partition, and may add a copy of it. Erased records outlast `keepMs` by one interval. */
const COMPARISONS_PER_KEEP = 4;

/** What the copies of one run share. */
export interface Run {
  readonly id: string;
  readonly marker: RunMarker;
  readonly cluster: Cluster;
  readonly repository: Repository;
  /** Null if the backup has never been pruned. The time is Infinity if this run has `--keep`. */
  readonly pruning: PruningNote | null;
  /** The producers that have committed since the last point. */
  readonly committers: Set<string>;
  /** The transactions that have ended; null while they are not needed. */
  spans: Span[] | null;
  /** The buffers that no copy is using. Touching new memory for each response would take most of a run's time. */
  readonly buffers: ResponseBuffer[];
  readonly onStored: (bytes: number) => void;
}

export interface CopiedTopic {
  readonly name: string;
  readonly id: string;
  /** How long compaction keeps a tombstone or marker; null if the topic is not compacted. */
  readonly deleteRetentionMs: number | null;
}

/** The partition of a topic that was created after the last point: whatever it lacks was never copied. */
export const EMPTY: SavedPartition = {
  startOffset: 0,
  endOffset: 0,
  leaderEpoch: -1,
  run: null,
  lastBatch: null,
  firstBytes: 0,
  totalBytes: 0,
  openProducers: [],
  undone: [],
};

/** A partition in the last point. */
interface FormerPartition {
  readonly saved: SavedPartition;
  /** When the last run that has read the partition began, in Unix milliseconds. */
  readonly startedMs: number;
  /** Whether an object of its chain is missing or corrupt. */
  readonly isBroken: boolean;
}

/** The part of a `Cut` that concerns one partition. */
interface PartitionCut {
  readonly undone: readonly Span[];
  readonly commitsEndOffset: number | undefined;
}

/** The chain that a copy is building. */
interface Chain {
  /** Everything below this offset has been stored. */
  endOffset: number;
  run: string | null;
  lastBatch: SavedPartition["lastBatch"];
  /** Null during the run that begins the chain. */
  readonly firstBytes: number | null;
  totalBytes: number;
  /** The first offset of each open transaction, by producer. */
  readonly open: Map<string, number>;
  /** No record beyond `endOffset` had been compacted at this time, in Unix milliseconds. */
  readonly sinceMs: number;
  /** The number of stored records; null if an earlier run has not counted them. */
  recordCount: number | null;
  /** When the log last had all stored records, in Unix milliseconds. */
  readonly comparedMs: number;
}

export class PartitionCopy {
  readonly topic: string;
  readonly partition: number;
  readonly key: string;
  /** The offsets that the cluster has deleted before any run could copy them. */
  readonly missed: OffsetRange[] = [];
  /** Why the partition cannot be read. The point then takes it over from the last one. */
  failure: string | null = null;
  /** Whether the copy has commit markers that the last point lacks or undoes. */
  hasNewCommits: boolean;
  readonly #run: Run;
  readonly #of: CopiedTopic;
  readonly #leaderEpoch: number;
  #startOffset = 0;
  #chain: Chain | null = null;
  readonly #former: FormerPartition | null;
  #recopies = 0;

  constructor(
    run: Run,
    { topic, partition, former }: {
      readonly topic: CopiedTopic;
      readonly partition: number;
      readonly former: FormerPartition | null;
    },
  ) {
    this.topic = topic.name;
    this.partition = partition;
    this.key = keyOf(this);
    this.#run = run;
    this.#of = topic;
    this.#former = former;
    this.#leaderEpoch = run.cluster.known(topic.name)!.partitions[partition]!.leaderEpoch;
    const { undone } = latestOf(former?.saved ?? EMPTY);
    for (const { producer } of undone) run.committers.add(producer);
    this.hasNewCommits = undone.length > 0;
  }

  get startOffset(): number {
    return this.#startOffset;
  }

  get openSpans(): Span[] {
    return Array.from(this.#chain?.open ?? [], ([producer, firstOffset]) => ({
      producer,
      partition: this.key,
      firstOffset,
      markerOffset: Infinity,
      isCommitted: false,
    }));
  }

  /** Describes the partition for a point. */
  saved(cut: PartitionCut, { isPartial }: { readonly isPartial: boolean }): SavedPartition {
    const { latest: formerLatest, ...former } = this.#former?.saved ?? EMPTY;
    const latest = this.failure === null
      ? this.#copied(cut)
      : { ...formerLatest ?? former, staleSinceMs: this.#former?.startedMs ?? 0 };
    const hasCommits = this.failure === null && (this.hasNewCommits || isCoordinatorTopic(this.topic));
    if (!isPartial) return latest;
    if (hasCommits || formerLatest !== undefined) return { ...former, latest };
    if (latest.startOffset <= former.startOffset || former.startOffset === former.endOffset) return latest;
    // The committed offsets are those of an earlier point, so the groups still need the records that were deleted since.
    const isContinued = this.#chain!.firstBytes !== null;
    return isContinued
      ? { ...latest, startOffset: former.startOffset, trimmedOffset: latest.startOffset }
      : { ...former, latest };
  }

  #copied({ undone, commitsEndOffset = Infinity }: PartitionCut): SavedPartition {
    const { endOffset, run, lastBatch, firstBytes, totalBytes, open, recordCount, comparedMs } = this.#chain!;
    return {
      startOffset: Math.min(this.#startOffset, endOffset),
      endOffset,
      leaderEpoch: this.#leaderEpoch,
      run,
      lastBatch,
      firstBytes: firstBytes ?? totalBytes,
      totalBytes,
      ...this.#of.deleteRetentionMs === null || recordCount === null
        ? {}
        : { compared: { recordCount, timeMs: comparedMs } },
      openProducers: [...open.keys()],
      undone: undone.map(({ markerOffset, producer }) => ({ offset: markerOffset, producer })),
      ...isCoordinatorTopic(this.topic) && commitsEndOffset < endOffset ? { commitsEndOffset } : {},
    };
  }

  /**
   * Copies the log, which has the offsets of `range`. Returns whether compaction had removed records from what was
   * read. The records that have replaced them may lie beyond the range.
   */
  async copy(range: OffsetRange): Promise<boolean> {
    this.#startOffset = Math.max(this.#startOffset, range.from);
    this.#chain ??= await this.#formerChain(range) ?? this.#newChain();
    let hasGaps = false;
    while (true) {
      this.#skipDeleted();
      const chain = this.#chain;
      try {
        if (!await this.#append(chain, range.to)) return hasGaps;
        hasGaps = true;
        if (await this.#hasAllTombstones(chain)) return true;
      } catch (error) {
        if (await this.#hasLostStart(error, chain)) continue;
        throw error;
      }
      if (++this.#recopies > MAX_RECOPIES) {
        throw new CommandError(
          `cannot copy ${this.key}: compaction removes its tombstones sooner than it can be read; raise delete.retention.ms`,
        );
      }
      this.#chain = this.#newChain();
    }
  }

  #newChain(): Chain {
    const nowMs = this.#run.cluster.options.clock.wallMs();
    return {
      endOffset: this.#startOffset,
      run: null,
      lastBatch: null,
      firstBytes: null,
      totalBytes: 0,
      open: new Map(),
      sinceMs: nowMs,
      recordCount: 0,
      comparedMs: nowMs,
    };
  }

  /** Returns the chain of the last point; null if this run must not continue it. */
  async #formerChain(range: OffsetRange): Promise<Chain | null> {
    if (this.#former === null) return null;
    const { startedMs, isBroken } = this.#former;
    const saved = latestOf(this.#former.saved);
    if (isBroken && range.from <= saved.endOffset) return null;
    const hasDoubled = saved.totalBytes > Math.max(2 * saved.firstBytes, MIN_RECOPY_BYTES);
    if (this.#of.deleteRetentionMs !== null && hasDoubled && range.to > saved.endOffset) return null;
    if (range.from < saved.startOffset || range.to < saved.endOffset) return null;
    if (!await this.#stillHas(saved, range)) return null;
    const open = new Map(saved.openProducers.map((producer) => [producer, 0]));
    const { recordCount = null, timeMs: comparedMs = 0 } = saved.compared ?? {};
    const chain = { ...saved, open, sinceMs: startedMs, recordCount, comparedMs };
    return range.from > saved.endOffset ? chain : await this.#unlessErased(chain);
  }

  /** Returns null if a comparison is due, and the chain has records that compaction has removed from the log. */
  async #unlessErased(chain: Chain): Promise<Chain | null> {
    const { cluster, pruning } = this.#run;
    const nowMs = cluster.options.clock.wallMs();
    // Another copy is of no use unless pruning goes on.
    const hasElapsed = pruning !== null && pruning.timeMs >= chain.comparedMs &&
      Math.abs(nowMs - chain.comparedMs) >= pruning.keepMs / COMPARISONS_PER_KEEP;
    // The last comparison of a topic that is no longer compacted cannot wait, because the next point has no count.
    const isDue = this.#of.deleteRetentionMs === null ? chain.recordCount !== null : hasElapsed;
    if (!isDue) return chain;
    const isWhole = await this.#hasAllRecords(chain).catch((error) => {
      if (isOutOfRange(error)) return false;
      throw error;
    });
    return isWhole ? { ...chain, comparedMs: nowMs } : null;
  }

  /**
   * Whether the log has the last batch of `saved`. It has another one after a truncation, or after its disk was rolled
   * back to a snapshot, which keeps the leader epoch. An idle partition costs no request.
   */
  async #stillHas(
    { lastBatch, leaderEpoch, endOffset }: SavedPartition,
    { to }: OffsetRange,
  ): Promise<boolean> {
    const hasId = this.#run.cluster.known(this.topic)?.topicId !== ZERO_UUID;
    if (lastBatch === null || lastBatch.offset < this.#startOffset) return true;
    if (hasId && leaderEpoch === this.#leaderEpoch && to === endOffset) return true;
    const piece = await this.#read({ from: lastBatch.offset, to: lastBatch.offset + 1, maxBytes: 1 }).next()
      .catch(
        (error) => {
          if (isOutOfRange(error)) return null;
          throw error;
        },
      );
    return piece?.storedBatches[0]?.crc === lastBatch.crc;
  }

  #skipDeleted(): void {
    const { endOffset } = this.#chain!;
    if (this.#startOffset <= endOffset) return;
    this.missed.push({ from: endOffset, to: this.#startOffset });
    this.#chain = this.#newChain();
  }

  /** Whether `error` means that retention has overtaken the copy. The start offset is then updated. */
  async #hasLostStart(error: unknown, chain: Chain): Promise<boolean> {
    if (!isOutOfRange(error)) return false;
    const [startOffset] = await findOffsets(this.#run.cluster, [this], { timestamp: EARLIEST });
    this.#startOffset = Math.max(this.#startOffset, startOffset!);
    return this.#startOffset > chain.endOffset;
  }

  #read(options: OffsetRange & Pick<RangeOptions, "maxBytes" | "allocate">): RangeReader {
    const place = { topic: this.topic, partition: this.partition };
    return new RangeReader(this.#run.cluster, place, {
      maxBytes: FETCH_BYTES,
      ...options,
      isolation: "read_uncommitted",
    });
  }

  /** Stores the batches up to `endOffset`, each object while the next one is read. Returns whether they have gaps. */
  async #append(chain: Chain, endOffset: number): Promise<boolean> {
    const spare = this.#run.buffers;
    // The first buffer receives, while the second one is stored.
    const buffers = [spare.pop() ?? new ResponseBuffer(), spare.pop() ?? new ResponseBuffer()];
    const allocate = (length: number) => buffers[0]!.allocate(length);
    const reader = this.#read({ from: chain.endOffset, to: endOffset, allocate });
    let hasGaps = false;
    let storing = Promise.resolve();
    try {
      for await (const piece of reader) {
        if (![ZERO_UUID, this.#of.id].includes(piece.topicId)) {
          throw new BrokerError(
            `cannot copy ${this.key}`,
            ErrorCode.UNKNOWN_TOPIC_ID,
            "the topic was recreated",
          );
        }
        hasGaps ||= piece.hasGaps;
        await storing;
        storing = this.#store(chain, piece);
        // The error is thrown when the promise is awaited.
        storing.catch(() => {});
        buffers.reverse();
      }
    } finally {
      await storing;
    }
    spare.push(...buffers);
    return hasGaps;
  }

  async #store(chain: Chain, { storedBatches, nextOffset }: FetchedRecords): Promise<void> {
    const { id: run, repository, onStored } = this.#run;
    const link = {
      from: chain.endOffset,
      to: nextOffset,
      run: `${run}${this.#recopies.toString(16)}`,
      previousRun: chain.run,
    };
    const parts = bytesOf(storedBatches);
    await repository.addPiece(partitionKeyOf(this.#of.id, this.partition), link, parts);
    for (const batch of storedBatches) this.#note(chain, batch);
    const bytes = parts.reduce((sum, part) => sum + part.length, 0);
    const last = storedBatches.at(-1);
    if (last !== undefined) chain.lastBatch = { offset: last.lastOffset, crc: last.crc };
    chain.endOffset = link.to;
    chain.run = link.run;
    chain.totalBytes += bytes;
    onStored(bytes);
  }

  #note(chain: Chain, batch: BatchView): void {
    if (chain.recordCount !== null) chain.recordCount += batch.recordsCount;
    if (!batch.isTransactional) return;
    const producer = String(batch.producerId);
    const firstOffset = chain.open.get(producer) ?? batch.baseOffset;
    if (!batch.isControl) {
      if (batch.recordsCount > 0) chain.open.set(producer, firstOffset);
      return;
    }
    chain.open.delete(producer);
    const isCommitted = isCommitMarker(batch);
    if (isCommitted) this.#run.committers.add(producer);
    this.hasNewCommits ||= isCommitted;
    this.#run.spans?.push({
      producer,
      partition: this.key,
      firstOffset,
      markerOffset: batch.baseOffset,
      isCommitted,
    });
  }

  /**
   * Whether the gaps in a chain can have held no tombstone or marker that a stored record needs. Compaction keeps these
   * for `delete.retention.ms`. If a new chain has taken longer, all its records must still be in the log.
   */
  async #hasAllTombstones(chain: Chain): Promise<boolean> {
    const { deleteRetentionMs } = this.#of;
    const ageMs = this.#run.cluster.options.clock.wallMs() - chain.sinceMs;
    if (deleteRetentionMs === null || ageMs < deleteRetentionMs) return true;
    return chain.firstBytes === null && await this.#hasAllRecords(chain);
  }

  /** Whether the log is known to have every record of a chain. */
  async #hasAllRecords(chain: Chain): Promise<boolean> {
    if (chain.recordCount === null) return false;
    let count = 0;
    for await (const { storedBatches } of this.#read({ from: this.#startOffset, to: chain.endOffset })) {
      for (const { recordsCount } of storedBatches) count += recordsCount;
      await this.#run.marker.renew();
    }
    return count === chain.recordCount;
  }
}

function isOutOfRange(error: unknown): boolean {
  return error instanceof BrokerError && error.code === ErrorCode.OFFSET_OUT_OF_RANGE;
}

/** Returns the bytes of batches as few ranges, without a copy. */
function bytesOf(batches: readonly BatchView[]): Uint8Array[] {
  const ranges: { readonly first: BatchView; end: number }[] = [];
  for (const batch of batches) {
    const range = ranges.at(-1);
    if (range?.first.bytes === batch.bytes && range.end === batch.at) range.end += batch.sizeBytes;
    else ranges.push({ first: batch, end: batch.at + batch.sizeBytes });
  }
  return ranges.map(({ first, end }) => first.bytes.subarray(first.at, end));
}
