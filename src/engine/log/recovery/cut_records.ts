/**
 * Saves the bytes that recovery, repair or a truncation of committed records removes from a log, so that an operator
 * can inspect them. These bytes are nearly always a batch whose write was interrupted by a crash.
 *
 * The bytes go to a `.cut` file that is named after the segment and the time, such as
 * `00000000000000000042.log.1700000000000.cut`. Kafka ignores these files. If there are too many files or they are too
 * large in total, the oldest are removed.
 */

import { sum } from "../../../common/core/collections/lists.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import type { OffsetRange } from "../offset_range.ts";
import { CUT_SUFFIX, isLogFileName, LOG_SUFFIX, offsetName } from "../files/file_names.ts";
import type { LogView } from "../log_view.ts";
import type { LogContext } from "../log_context.ts";
import { join } from "../files/paths.ts";
import type { Segment } from "../segments/segment.ts";

/** The maximum number of `.cut` files per log. These files keep the bytes that recovery removed from the log. */
export const MAX_CUT_FILES = 16;
const MAX_CUT_BYTES = 1024 * 1024 * 1024;

const COPY_BYTES = 1024 * 1024;

export class CutRecords {
  readonly #context: LogContext;
  readonly #directory: string;
  /** The paths of the `.cut` files that this instance has created. */
  readonly #made = new Set<string>();
  #failure: string | null = null;

  constructor(context: LogContext, directory: string) {
    this.#context = context;
    this.#directory = directory;
  }

  /** Text for the log line that says where the removed bytes are kept; empty if no bytes were removed. */
  get place(): string {
    const kept = this.#made.size === 0 ? "" : `; kept in ${[...this.#made].join(", ")}`;
    return this.#failure === null ? kept : `${kept}; not kept: ${this.#failure}`;
  }

  /** Copies the byte ranges `parts` of a segment into a new `.cut` file. Disk errors are recorded, not thrown. */
  async keep(
    segment: Segment,
    parts: readonly { readonly from: number; readonly to: number }[],
  ): Promise<void> {
    const path = this.#pathFor(segment);
    const { disk } = this.#context;
    try {
      const file = disk.open(path, { create: true });
      try {
        const buffer = new Uint8Array(Math.min(COPY_BYTES, segment.sizeBytes));
        let written = 0;
        for (const { from, to } of parts) {
          for (let at = from; at < to && written < MAX_CUT_BYTES;) {
            const part = buffer.subarray(0, Math.min(buffer.length, to - at, MAX_CUT_BYTES - written));
            const length = await segment.read(part, at);
            if (length === 0) break;
            file.write(part.subarray(0, length), written);
            at += length;
            written += length;
          }
        }
        if (sum(parts.map(({ from, to }) => to - from)) > MAX_CUT_BYTES) this.noteLimit();
        await file.sync();
      } finally {
        file.close();
      }
      this.#made.add(path);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.#failure = error.message;
      this.#tryTo(() => disk.remove(path));
    }
  }

  /** Keeps a whole segment by renaming its file to a `.cut` file. */
  keepWhole(segment: Segment): void {
    if (segment.sizeBytes === 0) return;
    const path = this.#pathFor(segment);
    this.#tryTo(() => {
      this.#context.disk.rename(segment.path(LOG_SUFFIX), path);
      this.#made.add(path);
    });
  }

  /** Removes the oldest files if there are too many or they are too large. */
  prune(): void {
    const { disk } = this.#context;
    this.#tryTo(() => {
      const names = cutFilesOf(disk.list(this.#directory).map(({ name }) => name));
      let bytes = 0;
      for (const [index, name] of names.toReversed().entries()) {
        const path = join(this.#directory, name);
        bytes += disk.fileSize(path);
        if (index < MAX_CUT_FILES && bytes <= MAX_CUT_BYTES) continue;
        disk.remove(path);
        if (this.#made.delete(path)) this.noteLimit();
      }
    });
  }

  /** Records that some of the removed bytes are not kept, because of the limits. */
  noteLimit(): void {
    this.#failure ??= `data beyond the limit of ${MAX_CUT_FILES} files and ${MAX_CUT_BYTES} bytes`;
  }

  #pathFor({ baseOffset }: Segment): string {
    const nowMs = this.#context.clock.wallMs();
    return join(this.#directory, `${offsetName(baseOffset)}${LOG_SUFFIX}.${nowMs}${CUT_SUFFIX}`);
  }

  #tryTo(task: () => void): void {
    try {
      task();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.#failure = error.message;
    }
  }
}

/**
 * Keeps the records in `range` in `.cut` files, before a truncation removes them. They may be the last copy of
 * acknowledged records. Returns a text that names the offsets and the files, or null if the range is empty.
 */
export async function keepRecords(log: LogView, range: OffsetRange): Promise<string | null> {
  const { segments, context } = log;
  const from = Math.max(range.from, log.logStartOffset);
  const to = range.to;
  if (from >= to) return null;
  const cut = new CutRecords(context, log.directory);
  let leftBytes = MAX_CUT_BYTES;
  for (const segment of segments.list.slice(segments.indexOf(from), segments.indexOf(to - 1) + 1)) {
    const position = segment.indexes?.offsets.positionFor(from) ?? 0;
    if ((leftBytes -= segment.sizeBytes - position) < 0) {
      cut.noteLimit();
      break;
    }
    await cut.keep(segment, [{ from: position, to: segment.sizeBytes }]);
  }
  cut.prune();
  return `offsets ${from} to ${to - 1}${cut.place}`;
}

/** Returns the `.cut` files among `names`, oldest first. */
export function cutFilesOf(names: readonly string[]): string[] {
  const timeOf = (name: string) => Number(/\.(\d+)\.cut$/.exec(name)?.[1] ?? NaN);
  return names.filter((name) => isLogFileName(name) && !Number.isNaN(timeOf(name)))
    .sort((a, b) => timeOf(a) - timeOf(b) || (a < b ? 1 : -1));
}
