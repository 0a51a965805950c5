/**
 * Derives the state of producers and transactions again, as the last step of a log repair. All that was derived while
 * the log lacked batches may be wrong, also in later segments: the aborted-transaction indexes, the producer snapshots,
 * and the producer state with the last stable offset.
 *
 * The replay begins at each repaired segment, and ends at the first snapshot that it confirms, because the later
 * snapshots and indexes follow from that snapshot. The inventory lists the ranges as repaired until all is durable, so
 * a crash repeats the work.
 */

import type { Steps } from "../../../common/core/work/steps.ts";
import { LEADER_EPOCH_CHECKPOINT, offsetPath, SNAPSHOT_SUFFIX } from "../files/file_names.ts";
import type { TxnIndexEntry } from "../inspect/index_entries.ts";
import type { LogParts } from "../log_parts.ts";
import type { PartitionLog } from "../partition_log.ts";
import { join } from "../files/paths.ts";
import type { ProducerState } from "../producers/producer_state.ts";
import { snapshotsIn } from "../producers/producer_replay.ts";
import type { Segment } from "../segments/segment.ts";
import { TxnIndex } from "../segments/txn_index.ts";
import { StateReplay } from "./state_replay.ts";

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
