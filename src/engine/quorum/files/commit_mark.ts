/**
 * The commit mark is a file that stores the highest committed offset that this node has seen. It detects data loss: a
 * log that ends before this offset has lost committed records.
 *
 * - The node reads the offset once, at startup. It compares that value with its log then, and before each truncation
 *   that a leader requests.
 * - The file is updated within a second of a commit. The offset in it never exceeds the flushed end of the log.
 * - The file is next to the metadata log's directory, and Kafka ignores it.
 */

import { encodeUtf8 } from "../../../common/core/bytes/bytes.ts";
import { messageOf, UsageError } from "../../../common/core/errors.ts";
import type { LeaderEpoch, Offset } from "../../../common/core/ids.ts";
import type { Logger } from "../../../common/core/logger.ts";
import { SharedRuns } from "../../../common/core/work/shared_runs.ts";
import { checksumOf } from "../../log/files/checked_text.ts";
import { readIfPresent } from "../../log/files/checkpoint_file.ts";
import { type Disk, DiskError } from "../../../common/platform/disk.ts";
import type { Platform, Timer } from "../../../common/platform/platform.ts";
import type { Committed } from "../../raft/types.ts";
import type { MetadataLog } from "./metadata_log.ts";

export const COMMIT_MARK = ".sluice_committed";
const SAVE_DELAY_MS = 1000;

interface CommitMarkParts extends Pick<Platform, "disk" | "timers"> {
  /** The data directory with the metadata log. */
  readonly directory: string;
  readonly log: Pick<MetadataLog, "flushedTo">;
  readonly logger: Logger;
}

export class CommitMark {
  readonly path: string;
  /** The commit mark that was read from the file at startup; null if there was none. */
  found: Committed | null;
  readonly #parts: CommitMarkParts;
  readonly #writes = new SharedRuns(() => this.#write());
  #unsaved: Committed | null = null;
  #timer: Timer | null = null;

  /** Reads the commit mark file. A corrupt file is logged and ignored. Throws DiskError. */
  constructor(parts: CommitMarkParts) {
    this.#parts = parts;
    this.path = `${parts.directory}/${COMMIT_MARK}`;
    this.found = readCommitMark(parts.disk, parts.directory);
    if (this.found === null && parts.disk.exists(this.path)) {
      parts.logger.warn("ignored a corrupt file that stores the committed offset of the metadata log", {
        path: this.path,
      });
    }
  }

  /** Advances the commit mark, and schedules a write of the file. */
  advance(committed: Committed): void {
    if (committed.offset <= (this.found?.offset ?? 0)) return;
    this.#unsaved = committed;
    this.#timer ??= this.#parts.timers.after(SAVE_DELAY_MS, () => void this.save());
  }

  /** Writes the file now. A failure is logged: the older mark stays valid. */
  save(): Promise<void> {
    this.cancel();
    return this.#writes.run();
  }

  /**
   * Deletes the commit mark file. After that, the node no longer detects that committed records are missing from its
   * log. Throws DiskError.
   */
  remove(): void {
    this.found = null;
    this.#parts.disk.remove(this.path);
  }

  /** Cancels the timer of the scheduled write. A later {@link save} still writes the latest offset. */
  cancel(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }

  async #write(): Promise<void> {
    const { disk, log, logger } = this.#parts;
    const committed = this.#unsaved;
    this.#unsaved = null;
    if (committed === null || !await log.flushedTo(committed.offset)) return;
    try {
      await disk.writeFileAtomic(this.path, encodeUtf8(lineOf(committed)));
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      // Logs only at debug level if the disk is full or no file descriptors are left, because those errors are reported
      // elsewhere.
      logger[error.isTransient ? "debug" : "warn"](
        "failed to save the committed offset of the metadata log",
        {
          reason: messageOf(error),
        },
      );
    }
  }
}

/**
 * Checks that a newly opened metadata log still has all records up to the committed offset saved in `mark`. If records
 * are missing, the result depends on the quorum:
 * - If another controller exists, only logs a warning. The node can fetch the records from that controller.
 * - Otherwise throws {@link UsageError}, because the node must not start without its newest topics. The exception is a
 *   log directory that an operator has deleted: the commit mark is then removed.
 */
export function checkCommitted(
  log: MetadataLog,
  mark: CommitMark,
  { logger }: { readonly logger: Logger },
): void {
  const { found, path } = mark;
  if (found === null || found.offset <= log.endOffset) return;
  const lost = `the metadata log in ${log.directory} has lost the committed offsets ${log.endOffset} to ${
    found.offset - 1
  }`;
  const accept = `delete ${path} (this accepts the loss of the newest topics and configs)`;
  if (found.voters > 1) {
    return logger.warn(
      `${lost}. This node is waiting for a controller that has those records. Until it has them, it votes only ` +
        `when all other voters run. If one of them is permanently lost, or none has the records, ${accept} and ` +
        "restart this node",
    );
  }
  // A new log means that an operator has deleted the metadata directory, and so has accepted the loss of its records.
  // The commit mark is then no longer needed.
  //
  // Partitions on disk may be missing from the new metadata. The broker later renames their directories and reports
  // them.
  if (log.isNew) return mark.remove();
  log.abandon();
  throw new UsageError(
    `${lost}, and no other controller has a copy. Restore a backup, or ${accept}`,
  );
}

/** The active controller's log conflicts with this node's log, for example after a restore. The node must stop. */
export class OtherHistoryError extends UsageError {
  constructor(directory: string, difference: string) {
    super(
      `the active controller is missing metadata records that this node has: ${difference}. To keep them, stop all ` +
        `nodes, run "sluice cluster recover" on this node's directory, and discard the metadata of the other ` +
        `controllers. To discard a node's metadata, as this one's, delete ${directory} and the file ${COMMIT_MARK} ` +
        "beside it, and start it with --join unless it has --controllers",
    );
  }
}

/**
 * Throws {@link OtherHistoryError} if truncating to `endOffset` would remove records that were committed before this
 * node started. A leader requests such a truncation only if it has lost those records itself.
 */
export function checkTruncation(endOffset: Offset, { found }: CommitMark, logDirectory: string): void {
  if (found === null || endOffset >= found.offset) return;
  throw lostCommitsError(logDirectory, { from: endOffset, to: found.offset });
}

/** The error for a leader that lacks the committed offsets [`from`, `to`). */
export function lostCommitsError(
  logDirectory: string,
  { from, to }: { readonly from: Offset; readonly to: Offset },
): OtherHistoryError {
  return new OtherHistoryError(logDirectory, `they were committed (offsets ${from} to ${to - 1})`);
}

/** Formats the line of the commit mark file: offset, epoch, number of voters, and a checksum of these three. */
function lineOf({ offset, epoch, voters }: Committed): string {
  const numbers = `${offset} ${epoch} ${voters}`;
  return `${numbers} ${checksumOf(numbers)}\n`;
}

/** Reads the commit mark in a data directory; null if it is missing or corrupt. Throws DiskError. */
export function readCommitMark(disk: Disk, directory: string): Committed | null {
  const text = new TextDecoder().decode(readIfPresent(disk, `${directory}/${COMMIT_MARK}`) ?? undefined)
    .trim();
  const [offset = NaN, epoch = NaN, voters = NaN] = text.split(" ").map(Number);
  const committed = { offset: offset as Offset, epoch: epoch as LeaderEpoch, voters };
  return lineOf(committed).trim() === text ? committed : null;
}
