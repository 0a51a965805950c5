/**
 * Finds the first job of a log that retention and compaction must keep. If a share group holds the log, that is the
 * group's first unfinished job. Otherwise it is the first delayed job that is not due yet, because its first worker may
 * still start. Only the records below {@link PartitionLog.undelayedFrom} are read in search of such a job.
 */

import { Buffer } from "node:buffer";
import { encodeUtf8 } from "../../../common/core/bytes/utf8.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import { isInternalTopic } from "../../../common/core/topic_names.ts";
import { runSteps, type Work } from "../../../common/core/work/runner.ts";
import { outcomeOf, type Steps, waitFor } from "../../../common/core/work/steps.ts";
import { DELIVER_AT_HEADER, dueTimeOf } from "../../../common/records/due_time.ts";
import type { BatchView } from "../../../common/records/batch.ts";
import { payloadOf } from "../../../common/records/payload.ts";
import { RecordCursor } from "../../../common/records/record.ts";
import { OrderedBatches } from "../compaction/ordered_batches.ts";
import { parsePartitionDirectoryName } from "../files/file_names.ts";
import type { HeldJob } from "../log_context.ts";
import type { PartitionLog } from "../partition_log.ts";

const DELIVER_AT = encodeUtf8(DELIVER_AT_HEADER);
const WINDOW_BYTES = 1024 * 1024;

/** Limits how much of the logs a preview reads in search of delayed jobs. */
export interface ReadBudget {
  bytes: number;
  /** Counts the searches that the budget has ended early. */
  shortfalls: number;
}

interface JobSearch {
  /** Delayed jobs are searched in the offset range [`from`, `to`). */
  readonly from: number;
  readonly to: number;
  /** A delayed job is kept if it is due at or after this wall-clock time. */
  readonly dueFromMs: number;
  readonly budget?: ReadBudget | undefined;
}

/** A range of offsets that was searched, and the latest due time in it. It saves reading those records again. */
interface Searched {
  readonly truncations: number;
  readonly from: number;
  to: number;
  latestDueMs: number;
}

const searched = new WeakMap<PartitionLog, Searched>();

/** Returns the job from which the log must be kept, or null. A group's job may lie outside the range. Throws DiskError. */
export async function firstHeldJob(log: PartitionLog, search: JobSearch): Promise<HeldJob | null> {
  if (isInternalTopic(parsePartitionDirectoryName(log.name)?.topic ?? "")) return null;
  const unfinished = await log.context.expiry.firstUnfinishedJob?.(log) ?? null;
  if (unfinished !== null || log.isBusy) return unfinished;
  const work = { loop: log.context, what: "log: find delayed jobs" };
  return await runSteps(firstDelayedJob(log, search, work), work);
}

/** Returns the job at which compaction must stop, or null. Throws DiskError. */
export function heldFromCompaction(log: PartitionLog, budget?: ReadBudget): Promise<HeldJob | null> {
  const range = { from: log.firstDirtyOffset, to: log.active.baseOffset };
  return firstHeldJob(log, { ...range, dueFromMs: log.context.clock.wallMs(), budget });
}

function* firstDelayedJob(log: PartitionLog, search: JobSearch, work: Work): Steps<HeldJob | null> {
  const { dueFromMs, budget } = search;
  const { truncations, segments } = log;
  const from = Math.max(search.from, log.logStartOffset);
  const to = Math.min(search.to, log.undelayedFrom);
  if (from >= to) return null;
  const before = searched.get(log);
  const continues = before?.truncations === truncations && before.from <= from && from <= before.to &&
    before.latestDueMs < dueFromMs;
  const done = continues ? { ...before, from } : { truncations, from, to: from, latestDueMs: -1 };
  searched.set(log, done);
  for (const segment of segments.list.slice(segments.indexOf(done.to))) {
    if (Math.max(done.to, segment.baseOffset) >= to) break;
    if (segment.sizeBytes === 0) continue;
    const position = done.to <= segment.baseOffset
      ? 0
      : (yield* waitFor(segments.ensureIndexes(segment, log.config.indexIntervalBytes))).offsets
        .positionFor(done.to);
    // A corrupt batch ends the search of its segment, so that corruption cannot stop retention.
    const batches = new OrderedBatches(log, segment, { from: position, windowBytes: WINDOW_BYTES });
    while (!batches.isLast && batches.fault === null && (yield* waitFor(batches.fill()))) {
      while (batches.next()) {
        const { baseOffset, nextOffset, sizeBytes } = batches.batch;
        if (nextOffset <= done.to) continue;
        if (baseOffset >= to) return null;
        if (budget !== undefined && (budget.bytes -= sizeBytes) < 0) {
          budget.shortfalls++;
          return null;
        }
        for (const { offset, dueMs } of yield* delayedJobsIn(batches.batch, work)) {
          if (offset < from) continue;
          if (dueMs >= dueFromMs) return { offset, groupId: null };
          done.latestDueMs = Math.max(done.latestDueMs, dueMs);
        }
        done.to = Math.max(done.to, nextOffset);
        yield;
      }
    }
    // Compaction or a split has replaced the segment, and its file may have ended early.
    if (segment.deleted) return { offset: done.to, groupId: null, isUnknown: true };
  }
  return null;
}

function* delayedJobsIn(batch: BatchView, work: Work): Steps<{ offset: number; dueMs: number }[]> {
  const jobs: { offset: number; dueMs: number }[] = [];
  if (batch.isControl || batch.isMessage || batch.recordsCount === 0) return jobs;
  try {
    const payload = yield* outcomeOf(payloadOf(batch, work));
    // Most topics have no delayed jobs, and a search for bytes is much faster than decoding each record.
    if (!Buffer.from(payload.buffer, payload.byteOffset, payload.length).includes(DELIVER_AT)) return jobs;
    for (const cursor = new RecordCursor(batch, { payload }); cursor.next();) {
      const dueMs = dueTimeOf(cursor.lastHeader(DELIVER_AT));
      if (dueMs >= 0) jobs.push({ offset: cursor.offset, dueMs });
    }
  } catch (error) {
    // No worker can read the invalid records of such a batch.
    if (!(error instanceof DecodeError)) throw error;
  }
  return jobs;
}
