/** Restores the producer state and the indexes of aborted transactions when a log is opened. */

import type { Steps } from "../../../common/core/work/steps.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import { OFFSET_INDEX_SUFFIX } from "../files/file_names.ts";
import type { LogContext } from "../log_context.ts";
import { ProducerState } from "../producers/producer_state.ts";
import { trySaveIndexes } from "../segments/log_segments.ts";
import type { Segment } from "../segments/segment.ts";
import {
  type OnCorruption,
  rebuildProducers,
  removeSnapshots,
  snapshotOffsets,
  snapshotsIn,
} from "../producers/producer_replay.ts";
import type { SavedState } from "./saved_state.ts";
import { rebuildIndexes } from "../segments/index_rebuild.ts";

/** The files and settings that are needed to restore a log's producer state. */
interface ProducerSources extends Pick<SavedState, "directory" | "config" | "expected"> {
  /** The names of all files in the log's directory, including the producer snapshots. */
  readonly names: readonly string[];
  readonly segments: readonly Segment[];
  readonly logEndOffset: number;
  readonly onCorruption: OnCorruption;
  /**
   * True if neither a checksum in the log's inventory file nor a recovery has confirmed the aborted transactions of the
   * active segment.
   */
  readonly isActiveUnlisted: boolean;
}

/**
 * Restores the producer state of a log. `isSaved` in the result is true if a snapshot at the log end offset was loaded
 * and the active segment's aborted-transaction index needed no rebuild. Also saves the aborted-transaction indexes that
 * had to be rebuilt. Throws DiskError.
 */
export function* openProducers(
  context: LogContext,
  sources: ProducerSources,
): Steps<{ readonly producers: ProducerState; readonly isSaved: boolean }> {
  const { directory, segments, logEndOffset, config: { indexIntervalBytes } } = sources;
  const producers = new ProducerState();
  const snapshots = keepUsefulSnapshots(context, sources);
  const unindexed = segments.filter((segment) => segment.abortedTxns === null);
  const from = { producers, snapshots, segments, to: logEndOffset, onCorruption: sources.onCorruption };
  const begunAt = yield* rebuildProducers(context, directory, from);
  // Most logs have no transactions, and a start after a clean shutdown must not read their batches.
  const active = segments.at(-1)!;
  const mayHaveAborted = active.sizeBytes > 0 && (producers.hasEndedTxns || active.abortedTxns!.count > 0);
  if (sources.isActiveUnlisted && mayHaveAborted && !unindexed.includes(active)) {
    active.abortedTxns = null;
    unindexed.push(active);
    yield* rebuildProducers(context, directory, { ...from, snapshots: snapshotsIn(context, directory) });
  }
  const rebuilt = unindexed.filter(({ sealed }) => sealed);
  for (const segment of rebuilt) {
    yield segment.replaceAbortedTxns().catch((error) => {
      // A full disk must not prevent the start. The next one finds the index unlisted or changed, and rebuilds it
      // again.
      if (!(sources.expected.recordsAllChanges && error instanceof DiskError && error.isTransient)) {
        throw error;
      }
    });
    if (context.disk.exists(segment.path(OFFSET_INDEX_SUFFIX))) continue;
    // Also rebuilds the missing offset and time indexes. Without them, the next start would replay this segment again.
    yield* rebuildIndexes(segment, indexIntervalBytes, segments[segments.indexOf(segment) + 1]?.baseOffset);
    yield trySaveIndexes(segment);
  }
  // Makes the rebuilt aborted-transaction indexes durable. If a crash lost them, no later recovery would rebuild them,
  // and consumers would get aborted records.
  if (rebuilt.length > 0) yield context.disk.syncDirectory(directory);
  return { producers, isSaved: begunAt === logEndOffset && !unindexed.includes(active) };
}

/**
 * Removes the producer snapshots that recovery cannot use. Keeps the newest snapshot and the snapshots at segment
 * boundaries, and returns their offsets.
 */
function keepUsefulSnapshots(
  context: LogContext,
  { directory, names, segments, logEndOffset }: ProducerSources,
): number[] {
  const snapshots = snapshotOffsets(names);
  const newest = snapshots.filter((offset) => offset <= logEndOffset).at(-1);
  const isUseful = (offset: number) =>
    offset <= logEndOffset && (offset === newest || segments.some(({ baseOffset }) => baseOffset === offset));
  removeSnapshots(context, directory, snapshots.filter((offset) => !isUseful(offset)));
  return snapshots.filter(isUseful);
}
