/**
 * Snapshots of the metadata log: `<end offset>-<epoch>.checkpoint` beside its segments (KIP-630). A snapshot is a
 * file of record batches between a header and a footer. It is written under a temporary name and renamed when
 * complete.
 */

import { assert } from "../../../common/core/assert.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import type { LeaderEpoch, Offset } from "../../../common/core/ids.ts";
import type { Disk, DiskFile } from "../../../common/platform/disk.ts";
import { isLogFileName } from "../../log/files/file_names.ts";
import type { OffsetAndEpoch } from "../../raft/types.ts";
import { batches, type BatchView, verifyBatch } from "../../../common/records/batch.ts";
import { recordsOf } from "../../../common/records/record.ts";
import { type ControlSummary, emptyControlSummary, summarizeControlBatch } from "../files/control_records.ts";

export interface SnapshotContent {
  /** The values of the snapshot's metadata records, in order. They are views of the file's bytes. */
  readonly values: readonly Uint8Array[];
  /**
   * The snapshot's control records: at most one voter set and one kraft.version. Their offset is -1, because they have
   * no position in the log.
   */
  readonly control: ControlSummary;
  /** The timestamp of the snapshot's last batch, in Unix milliseconds. */
  readonly timestampMs: number;
}

/**
 * The id of the checkpoint that `kafka-storage format` writes. From Kafka 4.4 on it holds the bootstrap records. They are
 * not committed state: the first leader copies them into the log.
 */
export const BOOTSTRAP_ID: OffsetAndEpoch = { offset: 0 as Offset, epoch: 0 as LeaderEpoch };

export function snapshotName(id: OffsetAndEpoch): string {
  return `${String(id.offset).padStart(20, "0")}-${String(id.epoch).padStart(10, "0")}.checkpoint`;
}

/** Parses the snapshot id from a file name. Returns null if it is not the name of a snapshot. */
function parseSnapshotName(name: string): OffsetAndEpoch | null {
  const match = /^(\d{20})-(\d{10})\.checkpoint$/.exec(name);
  if (match === null) return null;
  return { offset: Number(match[1]) as Offset, epoch: Number(match[2]) as LeaderEpoch };
}

/** The complete snapshots in a directory, oldest first. */
export function listSnapshots(disk: Disk, directory: string): OffsetAndEpoch[] {
  return disk.list(directory)
    .map((entry) => parseSnapshotName(entry.name))
    .filter((id) => id !== null)
    .sort((a, b) => a.offset - b.offset || a.epoch - b.epoch);
}

/** Reads a snapshot. Throws {@link DecodeError} unless it is complete: header, valid batches, footer. */
export function decodeSnapshot(bytes: Uint8Array): SnapshotContent {
  const control = emptyControlSummary();
  const values: Uint8Array[] = [];
  let timestampMs = -1;
  for (const batch of batches(bytes)) {
    checkBatch(batch, control);
    timestampMs = Number(batch.maxTimestamp);
    if (batch.isControl) {
      summarizeControlBatch(batch, control);
      continue;
    }
    for (const record of recordsOf(batch)) {
      if (record.value === null) {
        throw new DecodeError(`cannot read snapshot record ${record.offset}: it is null`);
      }
      values.push(record.value);
    }
  }
  if (!control.hasHeader || !control.hasFooter) {
    throw new DecodeError("cannot read snapshot: header or footer is missing");
  }
  const newest = <T extends object>(all: readonly T[]) =>
    all.slice(-1).map((one) => ({ ...one, offset: -1 as Offset }));
  const { voterSets, kraftVersions } = control;
  return {
    values,
    control: { ...control, voterSets: newest(voterSets), kraftVersions: newest(kraftVersions) },
    timestampMs,
  };
}

function checkBatch(batch: BatchView, control: ControlSummary): void {
  const fault = verifyBatch(batch.bytes, batch.at);
  if (fault !== null) throw new DecodeError(`cannot read snapshot batch at ${batch.at}: ${fault}`);
  if (control.hasFooter) {
    throw new DecodeError(`cannot read snapshot batch at ${batch.at}: it comes after the footer`);
  }
}

// Collects the snapshot chunks that the raft driver receives from the leader in a temporary file. The file is renamed
// when it is complete.

const PART_SUFFIX = ".part";

export class SnapshotDownload {
  readonly #disk: Disk;
  readonly #directory: string;
  #file: DiskFile | null = null;
  #name = "";

  constructor(disk: Disk, directory: string) {
    this.#disk = disk;
    this.#directory = directory;
  }

  /** Removes incomplete downloads that an earlier process left behind. */
  removeLeftovers(): void {
    for (const { name } of this.#disk.list(this.#directory)) {
      if (isLogFileName(name) && name.endsWith(PART_SUFFIX)) this.#disk.remove(`${this.#directory}/${name}`);
    }
  }

  /** Writes a chunk of the snapshot `id` at `position`. Position 0 or a different snapshot id starts a new file. */
  put(id: OffsetAndEpoch, position: number, bytes: Uint8Array): void {
    const name = snapshotName(id);
    if (position === 0 || name !== this.#name) {
      this.discard();
      this.#name = name;
      this.#file = this.#disk.open(this.#path(PART_SUFFIX), { create: true });
      this.#file.truncate(0);
    }
    assert(this.#file !== null, "a download has begun");
    // Ignores a chunk that does not start at the end of the file. Raft ignores such a chunk too.
    if (position === this.#file.size) this.#file.write(bytes, position);
  }

  /** Verifies the snapshot and renames it to its final name, durably. Throws {@link DecodeError} when it is corrupt. */
  async complete(id: OffsetAndEpoch): Promise<SnapshotContent> {
    const file = this.#file;
    if (file === null || snapshotName(id) !== this.#name) {
      throw new DecodeError(
        "cannot complete the download of a metadata snapshot: no download of this snapshot is in progress",
      );
    }
    const bytes = new Uint8Array(file.size);
    file.readNow(bytes, 0);
    const content = decodeSnapshot(bytes);
    await file.sync();
    file.close();
    this.#file = null;
    this.#disk.rename(this.#path(PART_SUFFIX), this.#path(""));
    await this.#disk.syncDirectory(this.#directory);
    return content;
  }

  discard(): void {
    if (this.#file === null) return;
    this.#file.close();
    this.#file = null;
    this.#disk.remove(this.#path(PART_SUFFIX));
  }

  #path(suffix: string): string {
    return `${this.#directory}/${this.#name}${suffix}`;
  }
}
