/**
 * Writes a snapshot of the image (KIP-630) when the log has grown enough since the last snapshot, or has grown at all
 * and the snapshot interval has passed. There is no timer: the quorum checks `isDue` after each committed batch. A
 * restart then reads little, and the start of the log can be removed. Snapshots are written one at a time, in steps
 * that do not block the event loop.
 *
 * A snapshot also replaces the part of the log that has records which Kafka cannot replay, so that Kafka can take over
 * the directory, or fetch the log from this node.
 */

import { messageOf } from "../../../common/core/errors.ts";
import type { Offset } from "../../../common/core/ids.ts";
import type { MetadataChange } from "../../../common/metadata/change.ts";
import type { MetadataImage } from "../../../common/metadata/image.ts";
import { snapshotRecords } from "../../../common/metadata/replay/image_snapshot.ts";
import {
  isUnparsable,
  markValue,
  topicsWithUnparsableMarks,
} from "../../../common/metadata/replication_marks.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import type { OffsetAndEpoch, Voter } from "../../raft/types.ts";
import {
  type ControlSummary,
  encodeControlRecord,
  type EncodedControlRecord,
} from "../files/control_records.ts";
import type { MetadataLog } from "../files/metadata_log.ts";
import type { QuorumOptions } from "../options.ts";
import { snapshotName } from "./snapshot_files.ts";
import { encodeSnapshot } from "./snapshot_image.ts";

interface SnapshotterOptions extends Pick<QuorumOptions, "platform" | "config" | "logger"> {
  readonly log: MetadataLog;
}

export class Snapshotter {
  readonly #options: SnapshotterOptions;
  #bytesSince = 0;
  #lastMs: number;
  #writing: Promise<void> | null = null;
  /** All records that Kafka cannot replay are in the segments below this offset; null if the log has none. */
  #unreadableTo: Offset | null = null;
  /** The committed voter set. It is written into snapshots, together with kraft.version. */
  #voters: readonly Voter[] | null = null;
  #kraftVersion: number | null = null;

  /** The value of the mark that changes when a controller logs its bootstrap state late. */
  #lateBootstraps: string | null;

  constructor(options: SnapshotterOptions, image: MetadataImage) {
    this.#lateBootstraps = markValue(image, ["lateBootstraps"]);
    this.#options = options;
    this.#lastMs = options.platform.clock.monotonicMs();
  }

  /**
   * Called for each committed batch and for a loaded snapshot. Counts `sizeBytes` toward the next snapshot, and
   * remembers the latest voter set and kraft.version from `control`.
   */
  onCommitted(sizeBytes: number, control: ControlSummary | null): void {
    this.#bytesSince += sizeBytes;
    this.#voters = control?.voterSets.at(-1)?.voters ?? this.#voters;
    this.#kraftVersion = control?.kraftVersions.at(-1)?.version ?? this.#kraftVersion;
  }

  /**
   * Called for each committed change. Kafka cannot replay the records up to the removal of the last unparsable mark, nor
   * those that precede the feature levels.
   */
  onImage(image: MetadataImage, { configs }: MetadataChange): void {
    const before = this.#lateBootstraps;
    if (configs.length > 0) this.#lateBootstraps = markValue(image, ["lateBootstraps"]);
    if (this.#lateBootstraps === before && !configs.some(isUnparsable)) return;
    const isLast = topicsWithUnparsableMarks(image).next().done === true;
    this.#unreadableTo = isLast ? this.#options.log.endOffset : null;
    if (isLast) this.#options.log.roll();
  }

  /** Resolves when no snapshot is being written. */
  async idle(): Promise<void> {
    await this.#writing;
  }

  #coversUnreadable(image: MetadataImage): boolean {
    return this.#unreadableTo !== null && image.offset + 1 >= this.#unreadableTo;
  }

  isDue(image: MetadataImage): boolean {
    if (this.#writing !== null || this.#bytesSince === 0) return false;
    if (this.#coversUnreadable(image)) return true;
    const { config, platform: { clock } } = this.#options;
    if (this.#bytesSince >= config.get("metadata.log.max.record.bytes.between.snapshots")) return true;
    const intervalMs = config.get("metadata.log.max.snapshot.interval.ms");
    return intervalMs > 0 && clock.monotonicMs() - this.#lastMs >= intervalMs;
  }

  /**
   * Writes a snapshot of `image`, and calls `created` when the snapshot is durable. `created` receives the new log
   * start offset if that offset has changed.
   */
  write(image: MetadataImage, created: (id: OffsetAndEpoch, logStart: Offset | null) => void): void {
    const keepsOlder = !this.#coversUnreadable(image);
    if (!keepsOlder) this.#unreadableTo = null;
    this.#bytesSince = 0;
    this.#lastMs = this.#options.platform.clock.monotonicMs();
    this.#writing = this.#write(image).then((id) => created(id, this.#removeOld(keepsOlder ? 2 : 1))).catch(
      (error) => {
        // A failed snapshot only needs a warning: the log still has all records, and a later snapshot will cover them.
        this.#options.logger.warn("could not write a metadata snapshot", { reason: messageOf(error) });
      },
    ).finally(() => this.#writing = null);
  }

  /**
   * Removes old snapshots and log records, and returns the new log start offset or null. If they cannot be deleted,
   * they are kept for now.
   */
  #removeOld(keptSnapshots: number): Offset | null {
    try {
      return this.#options.log.removeOld(keptSnapshots);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.#options.logger.warn("could not remove an old metadata snapshot", { reason: error.message });
      return null;
    }
  }

  async #write(image: MetadataImage): Promise<OffsetAndEpoch> {
    const { log, platform, logger } = this.#options;
    const id: OffsetAndEpoch = { offset: (image.offset + 1) as Offset, epoch: image.epoch };
    const content = { records: snapshotRecords(image), control: this.#controlRecords() };
    const bytes = await encodeSnapshot(image, platform, content);
    // Flushes the log up to the snapshot's offset first. Otherwise a crash could leave a gap below that offset.
    // Recovery does not check that part of the log, and the undetected gap would make all later records unusable.
    //
    // Even committed records may be unflushed here, because the other voters can commit them without this node.
    if (!await log.flushedTo(id.offset)) {
      throw new Error(`the metadata log is not flushed to disk up to offset ${id.offset}`);
    }
    await platform.disk.writeFileAtomic(`${log.directory}/${snapshotName(id)}`, bytes);
    log.addSnapshot(id);
    logger.info("wrote a metadata snapshot", { offset: id.offset, epoch: id.epoch });
    return id;
  }

  #controlRecords(): EncodedControlRecord[] {
    const records: EncodedControlRecord[] = [];
    if ((this.#kraftVersion ?? 0) > 0) {
      records.push(encodeControlRecord({ type: "kraftVersion", kraftVersion: this.#kraftVersion! }));
      if (this.#voters !== null) records.push(encodeControlRecord({ type: "voters", voters: this.#voters }));
    }
    return records;
  }
}
