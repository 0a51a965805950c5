/**
 * Rebuilds the producer state and the aborted-transaction indexes, as the last step of a log repair. Both may be wrong
 * if they were computed while the log lacked some batches.
 *
 * The producer snapshots need no rebuild, because a log writes no snapshots while it lacks batches.
 */

import type { Steps } from "../../core/work/steps.ts";
import { LEADER_EPOCH_CHECKPOINT } from "../files/file_names.ts";
import type { LogParts } from "../log_parts.ts";
import type { PartitionLog } from "../partition_log.ts";
import { join } from "../files/paths.ts";
import { ProducerState } from "../producers/producer_state.ts";
import { rebuildProducers, snapshotsIn } from "../recovery/producer_replay.ts";
import type { Segment } from "../segments/segment.ts";
import { TxnIndex } from "../segments/txn_index.ts";

/**
 * Rebuilds the producer state and the aborted-transaction indexes of `log`. The caller must block appends until the
 * rebuild has finished. Throws DiskError.
 */
export function* rebuildState(log: PartitionLog, { producers, epochs, state }: LogParts): Steps<void> {
  const { context, directory, integrity, logEndOffset } = log;
  const repaired = integrity.ranges.filter(({ kind }) => kind === "repaired");
  const segments = log.segments.list;
  const snapshots = snapshotsIn(context, directory).filter((offset) => offset <= logEndOffset);
  const newest = snapshots.at(-1) ?? 0;
  const onDamage = (reason: string, baseOffset: number) => log.noteDamage(reason, baseOffset);
  /**
   * Replays batches into the producer state `into`. Also rebuilds the aborted-transaction indexes of the segments that
   * `unknown` lists. The replay starts at the last producer snapshot before those segments.
   */
  function* replay(into: ProducerState, unknown: readonly Segment[], to: number): Steps<void> {
    const before = unknown.map(({ abortedTxns }) => abortedTxns);
    for (const segment of unknown) segment.abortedTxns = null;
    try {
      yield* rebuildProducers(context, directory, { producers: into, snapshots, segments, to, onDamage });
    } catch (error) {
      for (const [index, segment] of unknown.entries()) segment.abortedTxns = before[index]!;
      throw error;
    }
  }
  const changed = segments.filter((segment) => log.endOf(segment) > newest);
  // Rebuilds the aborted-transaction index of each repaired segment, and keeps the old index entries too. If the damage
  // destroyed an abort marker, the old entry is needed to hide the aborted records from read_committed consumers.
  for (const segment of segments) {
    const span = { from: segment.baseOffset, to: log.endOf(segment) };
    if (span.to > newest || integrity.within(span, "repaired").length === 0) continue;
    const known = segment.abortedTxns?.entries ?? [];
    yield* replay(new ProducerState(), [segment], span.to);
    const markers = new Set(known.map(({ lastOffset }) => lastOffset));
    const added = segment.abortedTxns!.entries.filter(({ lastOffset }) => !markers.has(lastOffset));
    segment.abortedTxns = TxnIndex.of([...known, ...added].sort((a, b) => a.lastOffset - b.lastOffset));
    if (added.length > 0 && !segment.deleted) yield segment.replaceAbortedTxns();
  }
  const rebuilt = new ProducerState();
  yield* replay(rebuilt, changed, logEndOffset);
  producers.succeed(rebuilt);
  for (const segment of changed) if (segment.sealed && !segment.deleted) yield segment.replaceAbortedTxns();
  state.clean = false;
  state.firstDirtyOffset = Math.min(state.firstDirtyOffset, repaired[0]?.from ?? Infinity);
  if (epochs.isUnsaved()) {
    epochs.noteSaved();
    yield context.disk.writeFileAtomic(join(directory, LEADER_EPOCH_CHECKPOINT), epochs.encode());
  }
  yield context.disk.syncDirectory(directory);
  for (const range of repaired) integrity.remove(range, "repaired");
}
