/**
 * Derives the state of producers and transactions again, as the last step of a log repair. All that was derived while
 * the log lacked batches may be wrong, also in later segments: the aborted-transaction indexes, the producer snapshots,
 * and the producer state with the last stable offset.
 *
 * The replay begins at each repaired segment, and ends at the first snapshot that it confirms, because the later
 * snapshots and indexes follow from that snapshot. The inventory lists the ranges as repaired until all is durable, so
 * a crash repeats the work.
 */

import type { Long } from "../../../common/core/bytes/long.ts";
import type { Steps } from "../../../common/core/work/steps.ts";
import { LEADER_EPOCH_CHECKPOINT, offsetPath, SNAPSHOT_SUFFIX } from "../files/file_names.ts";
import { join } from "../files/paths.ts";
import type { TxnIndexEntry } from "../inspect/index_entries.ts";
import type { LogParts } from "../log_parts.ts";
import type { LogView } from "../log_view.ts";
import { type OffsetRange, overlaps } from "../offset_range.ts";
import type { PartitionLog } from "../partition_log.ts";
import type { ProducerEntry } from "../producers/producer_entry.ts";
import {
  loadNewestSnapshot,
  type OnCorruption,
  rebuildProducers,
  replayProducers,
  snapshotsIn,
} from "../producers/producer_replay.ts";
import { ProducerState } from "../producers/producer_state.ts";
import type { Segment } from "../segments/segment.ts";
import { TxnIndex } from "../segments/txn_index.ts";
import { isPlaceholder } from "./placeholder.ts";

interface Corrections {
  /** The state at the log end offset. */
  readonly producers: ProducerState;
  readonly indexes: ReadonlyMap<Segment, TxnIndex>;
  /** The snapshots to replace, oldest first. */
  readonly snapshots: readonly { readonly offset: number; readonly bytes: Uint8Array }[];
}

/** The caller must block appends until the rebuild has finished. Throws DiskError. */
export function* rebuildState(log: PartitionLog, parts: LogParts): Steps<void> {
  const { context: { disk }, directory } = log;
  const { producers, epochs, state, flusher, integrity } = parts;
  const repaired = integrity.ranges.filter(({ kind }) => kind === "repaired");
  flusher.dropSnapshots();
  const corrections = yield* findCorrections(log);
  // The replay has met more corruption, and must not write what it derived from that. The next repair begins again.
  if (integrity.unreadableFrom(0) !== undefined) return;
  producers.takeOverFrom(corrections.producers);
  state.clean = false;
  for (const [segment, index] of corrections.indexes) {
    segment.abortedTxns = index;
    if (segment.sealed && !segment.deleted) yield segment.replaceAbortedTxns();
  }
  yield disk.syncDirectory(directory);
  yield log.inventory.save();
  // The oldest snapshot goes last. After a crash, a snapshot that is right must still mean that all later snapshots and
  // indexes are right.
  for (const { offset, bytes } of corrections.snapshots.toReversed()) {
    yield disk.writeFileAtomic(offsetPath(directory, offset, SNAPSHOT_SUFFIX), bytes);
  }
  state.firstDirtyOffset = Math.min(state.firstDirtyOffset, repaired[0]?.from ?? Infinity);
  state.compaction.onDirty(repaired[0]?.from ?? Infinity);
  if (epochs.isUnsaved()) {
    epochs.noteSaved();
    yield disk.writeFileAtomic(join(directory, LEADER_EPOCH_CHECKPOINT), epochs.encode());
  }
  for (const range of repaired) integrity.remove(range, "repaired");
}

function* findCorrections(log: PartitionLog): Steps<Corrections> {
  const { context, directory, integrity, logEndOffset } = log;
  const saved = snapshotsIn(context, directory).filter((offset) => offset <= logEndOffset);
  const indexes = new Map<Segment, TxnIndex>();
  const snapshots: Corrections["snapshots"][number][] = [];
  let replay: StateReplay | null = null;
  for (const segment of [...log.segments.list]) {
    const span = { from: segment.baseOffset, to: log.endOf(segment) };
    const isLast = segment === log.active;
    const needsReplay = span.to > (saved.at(-1) ?? 0) || integrity.within(span, "repaired").length > 0;
    if (replay === null && !needsReplay && !isLast) continue;
    const current: StateReplay = replay ??
      (yield* StateReplay.at(log, span.from, snapshotsIn(context, directory)));
    let entries: TxnIndexEntry[] = [];
    let confirmedAt = -1;
    for (const offset of saved.filter((one) => span.from < one && one <= span.to)) {
      entries = entries.concat(yield* current.advance(segment, offset));
      const verdict = current.mergeSnapshot();
      if (verdict === "right") confirmedAt = offset;
      if (verdict === "wrong") snapshots.push({ offset, bytes: current.producers.encode() });
    }
    const index = TxnIndex.of(entries.concat(yield* current.advance(segment, span.to)));
    if (index.crc !== segment.abortedTxns?.crc) indexes.set(segment, index);
    replay = confirmedAt === span.to && !isLast ? null : current;
  }
  return { producers: replay!.producers, indexes, snapshots };
}

type ReplayedLog = LogView & { readonly repair: { noteCorruption: OnCorruption } };

/** The first offset of a producer's transaction, in the saved state and in the replay; -1 for no transaction. */
interface TxnFirstOffsets {
  readonly noted: number;
  readonly replayed: number;
}

/**
 * Replays the batches of a repaired log, and corrects the saved state that was derived from them: producer snapshots
 * and aborted-transaction indexes.
 *
 * The saved state may predate a loss, and then has information that the batches lack. Or it was derived while batches
 * were missing that are now restored, and is incomplete. So the replay wins, except where offsets that are still lost
 * explain the difference. Below, `noted` is always a value from the saved state.
 */
class StateReplay {
  readonly producers = new ProducerState();
  readonly #log: ReplayedLog;
  /** The offsets whose batches are gone. */
  readonly #holes: OffsetRange[];
  /** The offset of each producer's last marker so far. */
  readonly #markers = new Map<Long, number>();
  /**
   * The first offsets of the transactions that a snapshot has missed. The later snapshots and indexes have missed them
   * too.
   */
  readonly #missed = new Set<number>();
  #offset: number;
  readonly #onCorruption = (reason: string, baseOffset: number) =>
    this.#log.repair.noteCorruption(reason, baseOffset);

  private constructor(log: ReplayedLog, offset: number) {
    this.#log = log;
    this.#offset = offset;
    this.#holes = log.integrity.within({ from: 0, to: Infinity }, "lost", "accepted");
  }

  /** Begins at `offset`. The snapshots up to there must be right. Throws DiskError. */
  static *at(log: ReplayedLog, offset: number, snapshots: readonly number[]): Steps<StateReplay> {
    const replay = new StateReplay(log, offset);
    const { context, directory, segments: { list: segments } } = log;
    const from = { producers: replay.producers, snapshots, segments, onCorruption: replay.#onCorruption };
    yield* rebuildProducers(context, directory, { ...from, to: offset });
    return replay;
  }

  /** Goes on in `segment` up to the offset `to`. Returns the index entries of these offsets. Throws DiskError. */
  *advance(segment: Segment, to: number): Steps<TxnIndexEntry[]> {
    const from = this.#offset;
    if (from >= to) return [];
    const noted = new Map(
      segment.abortedTxns?.entries.filter(({ lastOffset }) => from <= lastOffset && lastOffset < to)
        .map((entry) => [entry.lastOffset, entry]),
    );
    const entries = [...noted.values()].filter(({ lastOffset }) => this.#hasHole(lastOffset, lastOffset + 1));
    yield* replayProducers(this.producers, this.#log.segments.list, {
      from,
      to,
      onCorruption: this.#onCorruption,
      onBatch: (batch, aborted) => {
        if (isPlaceholder(batch)) return;
        this.#skipTo(batch.baseOffset);
        this.#offset = batch.nextOffset;
        if (!batch.isControl) return;
        const entry = this.#abortedTxn(noted.get(batch.lastOffset), aborted);
        if (entry !== null && !this.#hasHole(entry.lastOffset, entry.lastOffset + 1)) entries.push(entry);
        this.#markers.set(batch.producerId, batch.lastOffset);
      },
    });
    this.#skipTo(to);
    this.producers.onHighWatermark(this.#log.highWatermark);
    return entries.sort((a, b) => a.lastOffset - b.lastOffset);
  }

  /**
   * Compares the state with the snapshot at the current offset, and takes over what only the snapshot can know. Removes
   * a snapshot that is unreadable. "wrong" means that the caller must replace the snapshot with the merged state.
   */
  mergeSnapshot(): "right" | "wrong" | "unreadable" {
    const { context, directory } = this.#log;
    const saved = new ProducerState();
    const snapshots = [this.#offset];
    if (loadNewestSnapshot(context, directory, { producers: saved, snapshots }) === 0) return "unreadable";
    this.producers.expire(context.clock.wallMs(), context.expiry.producerIdMs);
    let isRight = [...this.producers.entries()].every(({ producerId }) => saved.find(producerId));
    const merged = [...saved.entries()].map((entry) => {
      const own = this.producers.find(entry.producerId);
      const noted = entry.currentTxnFirstOffset;
      const replayed = own?.currentTxnFirstOffset ?? -1;
      const isBehind = own !== undefined && hasLaterBatch(own, entry);
      const keepsNoted = !(isBehind && noted < 0) &&
        this.#isExplainedByLoss(entry.producerId, { noted, replayed }, this.#offset);
      const next = isBehind ? own.copy() : entry;
      next.currentTxnFirstOffset = keepsNoted ? noted : replayed;
      if (isBehind || next.currentTxnFirstOffset !== noted) isRight = false;
      return { next, noted };
    });
    const notedOf = new Map(merged.map(({ next, noted }) => [next.producerId, noted]));
    this.producers.adopt(merged.map(({ next }) => next));
    for (const { producerId, currentTxnFirstOffset: first } of this.producers.entries()) {
      if (first >= 0 && first !== notedOf.get(producerId)) this.#missed.add(first);
    }
    return isRight ? "right" : "wrong";
  }

  /** Chooses the index entry for a marker that is in the log. */
  #abortedTxn(noted: TxnIndexEntry | undefined, replayed: TxnIndexEntry | null): TxnIndexEntry | null {
    if (noted === undefined) return replayed;
    const firstOffsets = { noted: noted.firstOffset, replayed: replayed?.firstOffset ?? -1 };
    const entry = this.#isExplainedByLoss(noted.producerId, firstOffsets, noted.lastOffset)
      ? noted
      : replayed;
    if (entry === null || replayed === null || !this.#hasHole(0, entry.lastOffset)) return entry;
    // Either may lack an open transaction. A last stable offset that is too low only makes a search longer.
    return { ...entry, lastStableOffset: Math.min(noted.lastStableOffset, replayed.lastStableOffset) };
  }

  /**
   * Whether batches that are gone explain why the saved state at `offset` differs from the replay. The saved value then
   * wins.
   */
  #isExplainedByLoss(producerId: Long, { noted, replayed }: TxnFirstOffsets, offset: number): boolean {
    if (noted >= 0 && (replayed < 0 || noted < replayed)) {
      // The first records may be gone, unless a marker has ended their transaction since.
      const isGone = noted < this.#log.logStartOffset || this.#hasHole(noted, noted + 1);
      return isGone && noted > (this.#markers.get(producerId) ?? -1);
    }
    // The marker of the replayed transaction may be gone.
    return replayed >= 0 && !this.#missed.has(replayed) &&
      this.#hasHole(replayed, noted < 0 ? offset : noted);
  }

  #hasHole(from: number, to: number): boolean {
    return from < to && this.#holes.some((hole) => overlaps(hole, { from, to }));
  }

  /** Passes offsets without records. Below the log start offset, a marker may be gone without a listed loss. */
  #skipTo(offset: number): void {
    const hole = { from: this.#offset, to: Math.min(offset, this.#log.logStartOffset) };
    if (hole.from < hole.to && this.producers.ongoingTxns > 0) this.#holes.push(hole);
    this.#offset = offset;
  }
}

function hasLaterBatch(entry: ProducerEntry, other: ProducerEntry): boolean {
  const lastOffsetOf = ({ batches }: ProducerEntry) => batches.at(-1)?.lastOffset ?? -1;
  return (entry.producerEpoch - other.producerEpoch || lastOffsetOf(entry) - lastOffsetOf(other)) > 0;
}
