/**
 * Deletes local segments that have exceeded the local retention.
 *
 * Before a segment is deleted, a request confirms that remote storage still has it. The remote copy may have
 * disappeared since the last listing, and the local segment would then be the only copy.
 */

import type { Logger } from "../core/logger.ts";
import type { PartitionLog } from "../log/partition_log.ts";
import { hasAllBatches } from "./catalogue/listed_segments.ts";
import { segmentKey, type TieredPartition } from "./catalogue/object_keys.ts";
import { type ObjectStore, StoreError } from "./store/object_store.ts";
import type { SegmentInForce } from "./catalogue/segments_in_force.ts";

export interface DiskReleaseParts {
  readonly store: ObjectStore;
  readonly partition: TieredPartition;
  readonly logger: Logger;
  /** Called when a stored segment is missing, or when the request that checks it fails. */
  readonly onProblem: (error: StoreError) => void;
}

export class DiskRelease {
  /** The error message of the last run; null if it succeeded. */
  failure: string | null = null;
  readonly #parts: DiskReleaseParts;
  #isRunning = false;

  constructor(parts: DiskReleaseParts) {
    this.#parts = parts;
  }

  /**
   * Raises the local log start offset toward `offset`. Stops at the first segment that is not confirmed to be in the
   * store. Does nothing while an earlier call is running.
   */
  async run(log: PartitionLog, inForce: readonly SegmentInForce[], offset: number): Promise<void> {
    if (this.#isRunning) return;
    this.#isRunning = true;
    try {
      await this.#release(log, inForce, offset);
      this.failure = null;
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      const reason = error.message;
      if (reason !== this.failure) {
        this.#parts.logger.warn("keeping a segment on the local disk, because its upload is not confirmed", {
          partition: log.name,
          reason,
        });
      }
      this.failure = reason;
      this.#parts.onProblem(error);
    } finally {
      this.#isRunning = false;
    }
  }

  async #release(log: PartitionLog, inForce: readonly SegmentInForce[], offset: number): Promise<void> {
    const { store, partition } = this.#parts;
    const { truncations } = log;
    let confirmedTo = log.logStartOffset;
    for (const { segment, from, to } of inForce) {
      if (to <= confirmedTo) continue;
      if (from > confirmedTo || confirmedTo >= offset) return;
      const key = segmentKey(partition, segment.baseOffset, segment.id);
      if (!await hasAllBatches(store, key, segment)) {
        throw new StoreError(`${key} is missing`, { isMissing: true });
      }
      confirmedTo = to;
      const end = Math.min(to, offset, log.copiedTo);
      if (log.isBusy || log.truncations !== truncations || end <= log.logStartOffset) return;
      // A remote segment may end in the middle of a local segment. Only whole local segments can be deleted, so `end`
      // is rounded down to the start of a local segment.
      const whole = end === offset ? end : log.segments.list[log.segments.indexOf(end)]!.baseOffset;
      log.expireTo(whole, log.config.fileDeleteDelayMs);
    }
  }
}
