/**
 * Collects the snapshot chunks that the raft driver receives from the leader in a temporary file. The file is renamed
 * when it is complete.
 */

import { assert } from "../../../common/core/assert.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import type { Disk, DiskFile } from "../../../common/platform/disk.ts";
import type { OffsetAndEpoch } from "../../raft/types.ts";
import { decodeSnapshot, type SnapshotContent, snapshotName } from "./snapshot_files.ts";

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
      if (name.endsWith(PART_SUFFIX)) this.#disk.remove(`${this.#directory}/${name}`);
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
