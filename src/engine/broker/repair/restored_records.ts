/**
 * Looks for records that were declared lost, and that an operator has since put back on another replica. Such records
 * count as missing again, so that the usual repair copies them. The search also adopts an operator's acceptance of the
 * loss from another replica, and finds records in a restored local file that has the same size as the corrupt one.
 *
 * It runs in the background when a replica with lost records changes its state or reports corruption.
 */

import { SharedRuns } from "../../../common/core/work/shared_runs.ts";
import type { OffsetRange } from "../../log/offset_range.ts";
import { isPlaceholder } from "../../log/corruption/placeholder.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import type { Partition } from "../replica/partition.ts";
import { findRestored, holdersOf } from "./copy_source.ts";
import { batchAt, type OtherReplicas } from "./other_replicas.ts";

export class RestoredRecords {
  readonly #others: Pick<OtherReplicas, "of" | "ask">;
  readonly #searches = new WeakMap<Partition, SharedRuns>();

  constructor(others: Pick<OtherReplicas, "of" | "ask">) {
    this.#others = others;
  }

  /** A file is put back while its broker is stopped, so the return of that broker changes the partition's state. */
  onRole(partition: Partition): void {
    this.onCorruptionFound(partition);
  }

  onCorruptionFound(partition: Partition): void {
    if (!partition.log.integrity.hasGivenUp({ from: 0, to: Infinity })) return;
    const searches = this.#searches.get(partition) ?? new SharedRuns(() => this.#search(partition));
    this.#searches.set(partition, searches);
    void searches.run();
  }

  async #search(partition: Partition): Promise<void> {
    // The caller is in the middle of a read or a metadata change.
    await partition.log.context.timers.yield();
    const { log, log: { integrity } } = partition;
    for (const lost of integrity.within({ from: log.logStartOffset, to: Infinity }, "lost", "accepted")) {
      const offset = lost.kind === "lost" ? await findOwnRecords(log, lost) : null;
      if (offset !== null && !log.isBusy && integrity.ranges.includes(lost)) {
        log.repair.onPutBack(offset);
        continue;
      }
      const restored = await findRestored(this.#others, partition, lost);
      const isAccepted = restored === null && lost.kind === "lost" && await this.#isAccepted(partition, lost);
      if (log.isBusy || partition.closed || !integrity.ranges.includes(lost)) continue;
      if (restored !== null) log.repair.onRestored(restored);
      else if (isAccepted) log.repair.onAccepted(lost);
    }
  }

  /**
   * Whether another replica, or one that a reassignment has removed, knows that both ends of the range are accepted.
   */
  async #isAccepted(partition: Partition, { from, to }: OffsetRange): Promise<boolean> {
    const others = this.#others;
    for (const id of holdersOf(others, partition)) {
      const responses = await Promise.all(
        [from, to - 1].map((offset) => others.ask(partition, id, { offset, maxBytes: 0 })),
      );
      if (responses.every((response) => response?.isLossAccepted)) return true;
    }
    return false;
  }
}

/** Returns the first offset of a lost range for which the log has a batch that is no placeholder, or null. */
export async function findOwnRecords(log: PartitionLog, { from, to }: OffsetRange): Promise<number | null> {
  for (let offset = Math.max(from, log.logStartOffset); offset < to;) {
    const batch = await batchAt(log, offset);
    if (batch === null || batch.baseOffset >= to) break;
    if (!isPlaceholder(batch)) return Math.max(offset, batch.baseOffset);
    offset = batch.nextOffset;
  }
  return null;
}
