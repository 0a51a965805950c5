/**
 * Serves the ShareJobs API on a partition's leader: lists jobs, cancels one, or makes one available now. A job is a
 * record that a share group has not finished. Keys and due times are read from the log.
 */

import { invalidState } from "../../coordinator/share/acknowledgements.ts";
import type { JobFacts } from "../../coordinator/share/jobs.ts";
import { outcomeOf, type Steps } from "../../../common/core/work/steps.ts";
import { ErrorCode, type RequestError } from "../../../common/protocol/error_codes.ts";
import { DELIVERED_STATES } from "../../../common/protocol/own/share_jobs.ts";
import { type LedShare, NO_ERROR } from "./led_share.ts";
import type { ShareBatch } from "./share_batch.ts";

const MAX_JOBS = 1_000;
const MAX_KEY_BYTES = 256;
const READ_BYTES = 64 * 1024;
/** One request reads at most this many times. The client asks again for the rest. */
const MAX_READS = 100;

interface Wanted {
  readonly offset: number;
  readonly maxJobs: number;
  readonly states: readonly string[];
}

interface JobList extends RequestError {
  readonly jobs: (JobFacts & {
    readonly offset: number;
    readonly key: Uint8Array | null;
    readonly limit: string | null;
  })[];
  /** The offset at which the next request continues; -1 if the list is complete. */
  readonly nextOffset: number;
  /** The number of offsets that open transactions hide from a read_committed group. */
  readonly hiddenOffsets?: number;
}

export function* listJobs(
  share: LedShare,
  { offset, maxJobs, states }: Wanted,
): Steps<JobList | RequestError> {
  const jobs: JobList["jobs"] = [];
  const wanted = new Set(states);
  const requested = offset;
  const hasAttempts = wanted.size > 0 && states.every((state) => DELIVERED_STATES.includes(state));
  const until = (nextOffset: number) => ({ ...NO_ERROR, jobs, nextOffset });
  for (let reads = 0; reads < MAX_READS; reads++) {
    offset = share.refreshForFetch()?.jobs(share.now()).nextOffset(offset, { hasAttempts }) ?? offset;
    if (offset >= share.readableEnd) {
      const hiddenOffsets = hasAttempts ? 0 : share.partition.highWatermark - share.readableEnd;
      return share.closeIfDeposed() ?? { ...until(-1), hiddenOffsets };
    }
    const batches = yield* readAt(share, offset);
    if ("errorCode" in batches) return batches;
    for (const batch of batches) {
      yield* batch.open();
      while (share.closeIfDeposed() === null && share.isLoading) yield share.loaded;
      const view = share.refreshForFetch()?.jobs(share.now());
      if (view === undefined) return share.closeIfDeposed()!;
      for (const record of batch.isAborted ? [] : batch.records()) {
        const facts = record.offset < offset ? null : view.describe(record);
        if (facts === null || (wanted.size > 0 && !wanted.has(facts.state))) continue;
        if (jobs.length >= Math.min(maxJobs, MAX_JOBS)) return until(record.offset);
        jobs.push({
          ...facts,
          offset: record.offset,
          key: batch.keyOf(record)?.slice(0, MAX_KEY_BYTES) ?? null,
          limit: record.offset === requested ? view.limitRefusal(record)?.errorMessage ?? null : null,
        });
      }
      offset = batch.lastOffset + 1;
      yield;
    }
  }
  return until(offset);
}

/** Resolves when the change is stored. */
export function* changeJob(
  share: LedShare,
  action: "cancel" | "runNow",
  offset: number,
): Steps<RequestError> {
  const isInLog = offset >= share.partition.reportedStartOffset && offset < share.readableEnd;
  const batches = isInLog ? yield* readAt(share, offset) : [];
  if ("errorCode" in batches) return batches;
  const [batch] = batches;
  if (batch !== undefined) yield* batch.open();
  const record = batch?.isAborted === false
    ? batch.records().find((one) => one.offset === offset)
    : undefined;
  if (record === undefined) return invalidState(`there is no job at offset ${offset}`);
  while (share.closeIfDeposed() === null && share.isLoading) yield share.loaded;
  return yield* outcomeOf(share.change((state, now) => state.changeJob(action, record, now) ?? true));
}

function* readAt(share: LedShare, offset: number): Steps<readonly ShareBatch[] | RequestError> {
  const { errorCode, batches } = yield* share.reader.readWaiting({ offset, maxBytes: READ_BYTES });
  return errorCode === ErrorCode.NONE ? batches : { errorCode, errorMessage: null };
}
