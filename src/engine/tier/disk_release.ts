/**
 * Deletes local segments that are also in tiered storage. The partition leader runs it when they exceed the local
 * retention, or when they are corrupt on the local disk.
 *
 * The remote copy may have disappeared or changed since its upload, and the local segment would then be the only good
 * one. So the object must still have the version that the object store has verified. Otherwise it is read back and
 * verified.
 */

import { assert } from "../../common/core/assert.ts";
import { DecodeError } from "../../common/core/errors.ts";
import type { PartitionLog } from "../log/partition_log.ts";
import { hasAllBatches } from "./catalogue/listed_segments.ts";
import { LOG, MANIFEST, segmentKey, type TieredPartition } from "./catalogue/object_keys.ts";
import { decodeManifest } from "./catalogue/segment_manifest.ts";
import { BatchSurvey } from "./repair/batch_survey.ts";
import { CorruptObjectError, getIfPresent, type ObjectStore, StoreError } from "./store/object_store.ts";
import type { StoreScheduler } from "./store_scheduler.ts";
import type { StoreWarning } from "./store/store_warnings.ts";
import type { SegmentInForce } from "./catalogue/segments_in_force.ts";

export interface DiskReleaseParts {
  readonly store: ObjectStore;
  readonly scheduler: StoreScheduler;
  readonly partition: TieredPartition;
  readonly warning: StoreWarning;
  /** Called when a stored segment is missing, or when the request that checks it fails. */
  readonly onProblem: (error: StoreError) => void;
  /** Called when the batches of the stored segment `key` are corrupt. */
  readonly onCorruptionFound: (key: string, error: CorruptObjectError) => void;
}

export class DiskRelease {
  /** The error message of the last run; null if it succeeded. */
  failure: string | null = null;
  readonly #parts: DiskReleaseParts;
  #isRunning = false;
  /** The log start offset when the check of the current segment began. */
  #checkedFrom = 0;

  constructor(parts: DiskReleaseParts) {
    this.#parts = parts;
  }

  /**
   * Raises the local log start offset toward `offset`. Stops at the first segment that is not confirmed to be in the
   * object store. Does nothing while an earlier call is running.
   */
  async run(log: PartitionLog, inForce: readonly SegmentInForce[], offset: number): Promise<void> {
    if (this.#isRunning) return;
    this.#isRunning = true;
    try {
      await this.#release(log, inForce, offset);
      this.failure = null;
      this.#parts.warning.onSuccess();
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      // Retention may have deleted the records from the disk and the object store during the check.
      if (error.isMissing && log.logStartOffset > this.#checkedFrom) return;
      this.#parts.warning.onFailure(error, { partition: log.name });
      if (!error.isLocal) this.failure = error.message;
      this.#parts.onProblem(error);
    } finally {
      this.#isRunning = false;
    }
  }

  async #release(log: PartitionLog, inForce: readonly SegmentInForce[], offset: number): Promise<void> {
    const { truncations } = log;
    let confirmedTo = log.logStartOffset;
    for (const { segment, from, to } of inForce) {
      if (to <= confirmedTo) continue;
      if (from > confirmedTo || confirmedTo >= offset) return;
      this.#checkedFrom = log.logStartOffset;
      const isConfirmed = await this.#parts.scheduler.run("verification", this, async () => {
        // The broker may have stopped leading the partition while it waited for this turn.
        if (log.copiedTo <= log.logStartOffset) return false;
        await this.#confirm(log, segment);
        return true;
      });
      if (!isConfirmed) return;
      confirmedTo = to;
      const end = Math.min(to, offset, log.copiedTo);
      if (log.isBusy || log.truncations !== truncations || end <= log.logStartOffset) return;
      // A remote segment may end in the middle of a local segment. Only whole local segments can be deleted, so `end`
      // is rounded down to the start of a local segment.
      const whole = end === offset ? end : log.segments.list[log.segments.indexOf(end)]!.baseOffset;
      const keepsAll = whole <= log.segments.list[0]!.baseOffset;
      assert(
        keepsAll || whole <= Math.min(confirmedTo, log.copiedTo),
        "only confirmed uploads are offloaded",
      );
      log.expireTo(whole, log.config.fileDeleteDelayMs);
    }
  }

  /** Throws StoreError unless the object store has every batch of `segment`, each with a valid checksum. */
  async #confirm({ context }: PartitionLog, segment: SegmentInForce["segment"]): Promise<void> {
    const { store, partition } = this.#parts;
    const { baseOffset, id, sizeBytes, endOffset } = segment;
    const key = segmentKey(partition, baseOffset, id);
    try {
      if (!await hasAllBatches(store, key, segment)) {
        throw new StoreError(`${key} is missing`, { isMissing: true });
      }
      if (sizeBytes === 0 || await hasVerifiedVersion(store, key)) return;
      const { segment: read } = await BatchSurvey.of(store, { key, sizeBytes, hasManifest: true }, context);
      if (read.endOffset <= endOffset) return;
      throw new CorruptObjectError(key + LOG, `it ends at offset ${read.endOffset}, expected ${endOffset}`);
    } catch (error) {
      if (error instanceof CorruptObjectError) this.#parts.onCorruptionFound(key, error);
      throw error;
    }
  }
}

async function hasVerifiedVersion(store: ObjectStore, key: string): Promise<boolean> {
  const version = await store.versionOf?.(key + LOG) ?? null;
  if (version === null) return false;
  try {
    const manifest = await getIfPresent(store, key + MANIFEST);
    return manifest !== null && decodeManifest(manifest, key + MANIFEST).verifiedVersion === version;
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    // A corrupt manifest proves nothing, and can be rebuilt from good batches.
    return false;
  }
}
