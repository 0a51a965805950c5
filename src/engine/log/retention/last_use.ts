/**
 * The state that time-based retention needs after a restart: when the node last ran, and how the wall clock has
 * recently jumped.
 */

import { encodeUtf8, textOf } from "../../../common/core/bytes/bytes.ts";
import { isFields } from "../../../common/core/text/exact_json.ts";
import { type Disk, DiskError } from "../../../common/platform/disk.ts";
import { RETENTION_CLOCK } from "../files/file_names.ts";
import type { LogDirectory } from "../log_directory.ts";
import { checksumOf } from "../files/checked_text.ts";
import { join } from "../files/paths.ts";
import type { LastUse, RetentionClock, SuspectJump } from "./retention_clock.ts";

export function readLastUse(disk: Disk, directories: readonly LogDirectory[]): LastUse {
  const usesMs = directories.map(({ lastUseMs }) => lastUseMs).filter((one) => one !== null);
  const saved = directories.map(({ path }) => readSuspectJumps(disk, join(path, RETENTION_CLOCK)));
  return {
    atMs: usesMs.length === 0 ? null : Math.max(...usesMs),
    suspectJumps: saved.find((found) => found.length > 0) ?? [],
  };
}

function readSuspectJumps(disk: Disk, path: string): readonly SuspectJump[] {
  try {
    const found: unknown = disk.exists(path) ? JSON.parse(textOf(disk.readFile(path)) ?? "") : [];
    if (!Array.isArray(found)) return [];
    const suspectJumps = found.filter(isSuspectJump);
    const checksum = found.find(Number.isInteger) ?? checksumOf(JSON.stringify(suspectJumps));
    return checksum === checksumOf(JSON.stringify(suspectJumps)) ? suspectJumps : [];
  } catch (error) {
    if (!(error instanceof DiskError || error instanceof SyntaxError)) throw error;
    return [];
  }
}

function isSuspectJump(value: unknown): value is SuspectJump {
  return isFields(value) && ["fromMs", "byMs", "leftMs"].every((name) => Number.isFinite(value[name]));
}

/**
 * Retention ignores a forward jump of the wall clock for one day. The remaining time of that day is saved to disk at
 * this interval, in milliseconds.
 */
const WRITE_MS = 3_600_000;

/**
 * Saves the recent forward jumps of the wall clock, so that retention still ignores them after a restart. Each data
 * directory has a file with the list of jumps.
 */
export class SuspectJumpFiles {
  readonly #disk: Disk;
  readonly #directories: readonly LogDirectory[];
  /** The list of wall-clock jumps that the files currently contain. */
  #written: readonly SuspectJump[];

  constructor(disk: Disk, directories: readonly LogDirectory[], { suspectJumps }: LastUse) {
    this.#disk = disk;
    this.#directories = directories;
    this.#written = suspectJumps;
  }

  /**
   * Writes the files if the clock jumps have changed. Ignores disk errors, because the logs on that disk will detect
   * the failure themselves.
   */
  async update({ suspectJumps }: RetentionClock): Promise<void> {
    const isKnown = suspectJumps.length === this.#written.length &&
      suspectJumps.every(({ byMs, leftMs }, index) => {
        const written = this.#written[index]!;
        return byMs === written.byMs && written.leftMs - leftMs < WRITE_MS;
      });
    if (isKnown) return;
    this.#written = suspectJumps;
    for (const { path, lastUseMs } of this.#directories) {
      if (lastUseMs !== null) await this.#write(join(path, RETENTION_CLOCK), suspectJumps);
    }
  }

  async #write(path: string, suspectJumps: readonly SuspectJump[]): Promise<void> {
    try {
      if (suspectJumps.length > 0) {
        // Earlier releases skip the last element, which is the checksum.
        const content = [...suspectJumps, checksumOf(JSON.stringify(suspectJumps))];
        await this.#disk.writeFileAtomic(path, encodeUtf8(JSON.stringify(content)));
      } else {
        await this.#disk.removeAside(path);
      }
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
    }
  }
}
