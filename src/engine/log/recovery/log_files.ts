/**
 * Lists the files of a log that is being opened, creates its `Segment` objects, and loads their aborted-transaction
 * indexes. Nothing here changes the disk.
 */

import { messageOf } from "../../../common/core/errors.ts";
import { UNREAD } from "../append/roll_policy.ts";
import { readIfPresent } from "../files/checkpoint_file.ts";
import {
  LOG_SUFFIX,
  OFFSET_INDEX_SUFFIX,
  offsetName,
  offsetOfName,
  TXN_INDEX_SUFFIX,
} from "../files/file_names.ts";
import { baseName, join } from "../files/paths.ts";
import type { LogContext } from "../log_context.ts";
import { Segment } from "../segments/segment.ts";

export class LogFiles {
  readonly context: LogContext;
  readonly directory: string;
  /** The names of all files before recovery. */
  readonly names: readonly string[];
  /** The segments, sorted by base offset. Applying a recovery plan adds and removes some. */
  readonly segments: Segment[];
  readonly #names: ReadonlySet<string>;

  /** Throws DiskError. */
  constructor(context: LogContext, directory: string, names: readonly string[]) {
    this.context = context;
    this.directory = directory;
    this.names = names;
    this.#names = new Set(names);
    const baseOffsets = names.flatMap((name) => offsetOfName(name, LOG_SUFFIX) ?? []).sort((a, b) => a - b);
    this.segments = baseOffsets.map((baseOffset) => this.#segmentAt(baseOffset));
    const last = this.segments.at(-1);
    // The creation time of the last segment is not stored. Its modification time is used instead, as an upper bound.
    if (last !== undefined) {
      last.createdMs -= Math.max(0, context.clock.wallMs() - last.modifiedMs());
    }
  }

  /** Whether a segment had a file with this suffix before recovery. */
  has(baseOffset: number, suffix: string): boolean {
    return this.#names.has(offsetName(baseOffset) + suffix);
  }

  /** Reads a file beside the segments. Returns null if the file is missing or corrupt; corruption is reported. */
  readSmallFile<T>(name: string, decode: (bytes: Uint8Array) => T): T | null {
    const bytes = readIfPresent(this.context.disk, join(this.directory, name));
    if (bytes === null) return null;
    try {
      return decode(bytes);
    } catch (error) {
      this.report("rebuilt", `ignored ${name} in ${this.directory}: ${messageOf(error)}`);
      return null;
    }
  }

  /** Loads a segment's index of aborted transactions, if it has that file. */
  loadAbortedTxns(segment: Segment): void {
    if (!this.has(segment.baseOffset, TXN_INDEX_SUFFIX)) return;
    segment.loadAbortedTxns();
    if (segment.abortedTxns === null) {
      this.report("rebuilt", `rebuilding ${segment.path(TXN_INDEX_SUFFIX)}: it is corrupt or empty`);
    }
  }

  report(kind: "damaged" | "rebuilt", message: string): void {
    this.context.report({ kind, log: baseName(this.directory), message });
  }

  #segmentAt(baseOffset: number): Segment {
    const { disk, pool, clock, writeBack } = this.context;
    const { directory } = this;
    const sizeBytes = disk.fileSize(join(directory, offsetName(baseOffset) + LOG_SUFFIX));
    const state = { baseOffset, sizeBytes, createdMs: clock.monotonicMs() };
    const segment = new Segment({ disk, pool, clock, writeBack, directory }, state);
    segment.sealed = true;
    segment.firstTimestamp = UNREAD;
    segment.maxTimestamp = NaN;
    // If the offset index is missing, an operator may have deleted all index files to force a rebuild, as is common
    // with Kafka. So the aborted-transaction index is rebuilt too.
    if (!this.has(baseOffset, OFFSET_INDEX_SUFFIX)) segment.abortedTxns = null;
    this.loadAbortedTxns(segment);
    return segment;
  }
}
