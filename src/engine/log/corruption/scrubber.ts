/**
 * Scrubbing reads and verifies the closed segments of a data directory in the background, one after the other. The goal
 * is to find corruption while other replicas still have the data. A file stores the scrubber's position across
 * restarts.
 *
 * The log manager calls `run` every second. The scrubber only marks a corrupt segment for repair, and skips logs that
 * already await one. A permanent disk error takes the log offline.
 */

import { runSteps, Stopped } from "../../../common/core/work/runner.ts";
import type { Steps } from "../../../common/core/work/steps.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import { checkedOrEmpty, encodeChecked } from "../files/checked_text.ts";
import { readIfPresent } from "../files/checkpoint_file.ts";
import { LOG_SUFFIX, SCRUB_POSITION } from "../files/file_names.ts";
import type { LogContext } from "../log_context.ts";
import type { LogDirectory } from "../log_directory.ts";
import type { PartitionLog } from "../partition_log.ts";
import { baseName, join } from "../files/paths.ts";
import { isAboutRemoved, type Segment } from "../segments/segment.ts";
import { checkSegment, firstCorruption, type SegmentFindings } from "./segment_check.ts";

/**
 * The scrubber reads a segment at least this fast, in bytes per millisecond. A slower read would keep the file open for
 * too long.
 */
const MIN_BYTES_PER_MS = 4096;
/** The shortest throttling pause while one segment is being read. */
const PAUSE_MS = 100;

/** The longest time between two checks of the logs. */
const MAX_REST_MS = 60_000;

/** The last checked segment. */
interface Position {
  readonly log: string;
  readonly baseOffset: number;
}

export interface ScrubOptions {
  /** `log.scrub.interval.ms`: the time for one pass over all segments. */
  readonly intervalMs: number;
  readonly isStopped: () => boolean;
}

export class Scrubber {
  /** The bytes that were verified. */
  scrubbedBytes = 0;
  readonly #context: LogContext;
  readonly #directory: LogDirectory;
  #position: Position | null = null;
  /** The read budget in bytes. It grows with time, and is negative after a large segment was read. */
  #creditBytes = 0;
  #creditedMs: number;

  constructor(context: LogContext, directory: LogDirectory) {
    this.#context = context;
    this.#directory = directory;
    this.#creditedMs = context.clock.monotonicMs();
  }

  /** Checks the next segments, as many as the read budget allows. The budget grows with time. Throws DiskError. */
  async run(options: ScrubOptions): Promise<void> {
    const nowMs = this.#context.clock.monotonicMs();
    const passedMs = nowMs - this.#creditedMs;
    if (passedMs < Math.min(options.intervalMs / 10, MAX_REST_MS)) return;
    this.#creditedMs = nowMs;
    if (options.intervalMs === 0) return;
    const logs = [...this.#directory.logs.values()].filter((log) => !log.isBusy && log.segments.count > 1);
    const totalBytes = logs.reduce((sum, log) => sum + log.sizeBytes - log.active.sizeBytes, 0);
    const bytesPerMs = totalBytes / options.intervalMs;
    this.#creditBytes = Math.min(totalBytes, this.#creditBytes + passedMs * bytesPerMs);
    if (this.#creditBytes <= 0) return;
    const path = join(this.#directory.path, SCRUB_POSITION);
    const last = this.#position ??= decodePosition(readIfPresent(this.#context.disk, path));
    for (const { log, segment } of segmentsAfter(logs, last)) {
      if (this.#creditBytes <= 0 || options.isStopped()) break;
      await this.#scrub(log, segment, { ...options, bytesPerMs: Math.max(2 * bytesPerMs, MIN_BYTES_PER_MS) });
      this.#creditBytes -= segment.sizeBytes;
      this.#position = { log: log.name, baseOffset: segment.baseOffset };
    }
    if (options.isStopped()) return;
    const { log, baseOffset } = this.#position;
    await this.#context.disk.writeFileAtomic(path, encodeChecked(`${log} ${baseOffset}\n`)).catch((error) => {
      // Ignores a failure to save the position on a full disk. The only effect is that some segments are scrubbed again
      // after a restart.
      if (!(error instanceof DiskError && error.isTransient)) throw error;
    });
  }

  async #scrub(log: PartitionLog, segment: Segment, options: ScrubOptions & { readonly bytesPerMs: number }) {
    const { truncations, context } = log;
    const isStopped = () =>
      options.isStopped() || log.isBusy || log.truncations !== truncations || segment.deleted ||
      !segment.sealed;
    if (isStopped() || log.integrity.needsRepair) return;
    try {
      const path = segment.path(LOG_SUFFIX);
      // Checks that the file still exists, because an open file can still be read after it has been removed.
      context.disk.fileSize(path);
      const steps = this.#paced(log, segment, options.bytesPerMs);
      const found = await runSteps(steps, {
        loop: context,
        what: "log: scrub",
        hasShortTurns: true,
        isStopped,
      });
      this.scrubbedBytes += segment.sizeBytes;
      const corruption = firstCorruption(found);
      if (corruption !== null && !isStopped()) {
        log.repair.noteCorruption(`${baseName(path)} has ${corruption}`, segment.baseOffset);
      }
    } catch (error) {
      if (error instanceof Stopped) return;
      if (!(error instanceof DiskError)) throw error;
      if (!isStopped() && !isAboutRemoved(error) && !error.isTransient) log.fail(error);
    }
  }

  *#paced(log: PartitionLog, segment: Segment, bytesPerMs: number): Steps<SegmentFindings> {
    let position = 0;
    let pausedAt = 0;
    const check = checkSegment(log, segment, { onProgress: (reached) => position = reached });
    for (let step = check.next();;) {
      if (step.done === true) return step.value;
      try {
        yield step.value;
        const dueMs = Math.floor((position - pausedAt) / bytesPerMs);
        if (dueMs >= PAUSE_MS) {
          pausedAt = position;
          yield this.#context.timers.sleep(dueMs);
        }
      } catch (error) {
        step = check.throw(error);
        continue;
      }
      step = check.next();
    }
  }
}

/** Parses the saved scrub position. If it is missing or invalid, scrubbing starts from the beginning. */
function decodePosition(bytes: Uint8Array | null): Position {
  const [, log = "", baseOffset = "-1"] = /^(\S+) (\d+)\s*$/.exec(checkedOrEmpty(bytes)) ?? [];
  return { log, baseOffset: Number(baseOffset) };
}

/** Yields each closed segment once, ordered by log name and offset. Starts after `last` and wraps around. */
function* segmentsAfter(logs: readonly PartitionLog[], last: Position) {
  const sorted = logs.toSorted((a, b) => a.name < b.name ? -1 : 1);
  for (const isBehind of [true, false]) {
    for (const log of sorted) {
      for (const segment of log.segments.list.slice(0, -1)) {
        const comesLater = log.name > last.log ||
          log.name === last.log && segment.baseOffset > last.baseOffset;
        if (comesLater === isBehind) yield { log, segment };
      }
    }
  }
}
