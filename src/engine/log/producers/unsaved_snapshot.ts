/**
 * The producer snapshot of a rolled segment, until the segment is durable and the snapshot may be saved. A log can roll
 * much faster than its disk syncs, so the snapshots beyond a small budget wait in temporary files.
 */

import { type Disk, DiskError } from "../../../common/platform/disk.ts";
import { CLEANED_SUFFIX } from "../files/file_names.ts";

/** The memory for the unsaved snapshots of one log. A snapshot takes 46 bytes for each producer. */
export const UNSAVED_SNAPSHOTS_BYTES = 256 * 1024;

/** The garbage collector would let dozens of large snapshots pile up. Small ones may share their buffer. */
function free(bytes: Uint8Array): void {
  if (bytes.length > UNSAVED_SNAPSHOTS_BYTES) (bytes.buffer as ArrayBuffer).transfer(0);
}

export class UnsavedSnapshot {
  readonly #disk: Disk;
  readonly #path: string;
  /** Null while the snapshot is in its temporary file. */
  #bytes: Uint8Array | null;

  /** `path` is the snapshot's final name. The snapshot takes over `bytes`. */
  constructor(disk: Disk, path: string, bytes: Uint8Array) {
    this.#disk = disk;
    this.#path = path;
    this.#bytes = bytes;
  }

  get memoryBytes(): number {
    return this.#bytes?.length ?? 0;
  }

  /** Both Sluice and Kafka remove files with this suffix when they open a log. */
  get #temporaryPath(): string {
    return this.#path + CLEANED_SUFFIX;
  }

  /** Moves the snapshot to its temporary file. It stays in memory if that fails; {@link save} then meets the error. */
  spill(): void {
    try {
      const file = this.#disk.open(this.#temporaryPath, { create: true, exclusive: true });
      try {
        file.write(this.read(), 0);
      } finally {
        file.close();
      }
      free(this.read());
      this.#bytes = null;
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
    }
  }

  /** Throws DiskError. */
  read(): Uint8Array {
    return this.#bytes ?? this.#disk.readFile(this.#temporaryPath);
  }

  /** Writes the snapshot durably under its final name. Throws DiskError. */
  async save(): Promise<void> {
    const bytes = this.read();
    await this.#disk.writeFileAtomic(this.#path, bytes);
    if (this.#bytes === null) free(bytes);
  }

  /** Removes the temporary file. A file that cannot be removed now is removed when the log is next opened. */
  discard(): void {
    try {
      if (this.#bytes === null) this.#disk.remove(this.#temporaryPath);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
    }
  }
}
