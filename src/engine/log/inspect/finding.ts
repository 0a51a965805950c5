/** Collects the problems that the verification of a data directory finds, and counts its progress. */

import { DecodeError, messageOf } from "../../../common/core/errors.ts";
import { DiskError } from "../../../common/platform/disk.ts";

/** A problem in a data directory. */
export interface Finding {
  /**
   * "damage" means corrupt or missing data. "note" is informational, such as a leftover file or a problem that the
   * broker repairs itself.
   */
  readonly severity: "damage" | "note";
  readonly path: string;
  /** The byte position of the problem in the file; null if the problem has no position. */
  readonly position: number | null;
  readonly message: string;
}

/** Counts how many bytes, partitions, segments, batches and records have been verified so far. */
export interface VerifyCounts {
  /** The total size of the segments to read. */
  totalBytes: number;
  bytes: number;
  partitions: number;
  segments: number;
  batches: number;
  records: number;
}

/** Collects the findings and counts of a verification. */
export class VerifyReport {
  readonly counts: VerifyCounts;
  damages = 0;
  notes = 0;
  readonly #onFinding: (finding: Finding) => void;

  constructor(onFinding: (finding: Finding) => void, counts?: VerifyCounts) {
    this.#onFinding = onFinding;
    this.counts = counts ??
      { totalBytes: 0, bytes: 0, partitions: 0, segments: 0, batches: 0, records: 0 };
  }

  add({ severity, path, message, position }: Finding): void {
    this[severity](path, message, position);
  }

  damage(path: string, message: string, position: number | null = null): void {
    this.damages++;
    this.#onFinding({ severity: "damage", path, position, message });
  }

  note(path: string, message: string, position: number | null = null): void {
    this.notes++;
    this.#onFinding({ severity: "note", path, position, message });
  }

  /** Returns the result of `read`. If the file is unreadable or corrupt, reports that and returns null. */
  attempt<T>(path: string, read: () => T): T | null {
    try {
      return read();
    } catch (error) {
      if (!(error instanceof DecodeError || error instanceof DiskError)) throw error;
      this.damage(path, messageOf(error));
      return null;
    }
  }
}
