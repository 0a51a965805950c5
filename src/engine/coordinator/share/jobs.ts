/**
 * Lets an operator list the jobs (unfinished records) of a share partition, cancel one, or end its delay. Serves
 * Sluice's ShareJobs request on the partition leader.
 *
 * A change only sets the pending state (`next`) of the record's run, which is its offset range in the in-memory window.
 * It takes effect after the share coordinator has stored it. A record that is changed before it became deliverable is
 * tracked in `window.early`.
 */

import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { JobState } from "../../../common/protocol/own/share_jobs.ts";
import { type Refusal, refuse } from "../refusal.ts";
import type { Moment } from "../shard.ts";
import { invalidState } from "./acknowledgements.ts";
import { isFinishedBy, type OfferedRecord } from "./admission.ts";
import { isFinal, RecordState, type ShareSettings } from "./types.ts";
import { newRun, NO_CHANGE, type Run, wasDelivered, type Window } from "./window.ts";

/** The maximum number of records in `window.early`. Each takes up to two ranges of the stored state. */
const MAX_EARLY = 2_000;

export interface JobFacts {
  readonly state: JobState;
  readonly deliveryCount: number;
  /** The member that holds the lock; empty for none. */
  readonly member: string;
  /** The wall-clock time at which the record's delay or back-off ends; -1 for none. */
  readonly dueMs: number;
  /** Why its last delivery failed; null if none has, or the worker gave no reason. */
  readonly reason: string | null;
}

export class Jobs {
  readonly #window: Window;
  readonly #settings: ShareSettings;
  readonly #now: Moment;

  constructor(window: Window, settings: ShareSettings, now: Moment) {
    this.#window = window;
    this.#settings = settings;
    this.#now = now;
  }

  /**
   * The first offset at or after `from` that may be unfinished. With `hasAttempts`, only records with a delivery
   * count are considered, and the result is Infinity if there is none.
   */
  nextOffset(from: number, { hasAttempts }: { readonly hasAttempts: boolean }): number {
    const { runs, delayed, keys, endOffset } = this.#window;
    const run = runs.find(({ last, count }) => last >= from && (count > 0 || !hasAttempts));
    const others = hasAttempts ? [] : [endOffset, delayed.offsets.next(from), keys.offsets.next(from)];
    return Math.max(from, Math.min(run?.first ?? Infinity, ...others));
  }

  /** Returns null for a record that is finished. */
  describe(record: OfferedRecord): JobFacts | null {
    const { offset, dueMs } = record;
    const window = this.#window;
    const { wallMs, monotonicMs } = this.#now;
    const undelivered = { deliveryCount: 0, member: "", dueMs: -1, reason: null };
    const waiting = this.#settings.delays && dueMs > wallMs && !window.early.has(offset)
      ? { ...undelivered, state: "delayed", dueMs } as const
      : { ...undelivered, state: "ready" } as const;
    if (window.keys.offsets.has(offset)) return { ...undelivered, state: "blocked" };
    if (offset >= window.endOffset || window.delayed.offsets.has(offset)) return waiting;
    const run = window.runAt(offset);
    if (run === undefined || isFinal(run.next) || isFinishedBy(run, record)) return null;
    const facts = { ...undelivered, deliveryCount: run.count, member: run.member, reason: run.reason };
    if (run.state === RecordState.ACQUIRED) return { ...facts, state: "running", reason: null };
    if (run.state === RecordState.ARCHIVING) return { ...facts, state: "failed" };
    if (run.dueMs <= monotonicMs) return run.count === 0 ? waiting : { ...facts, state: "ready" };
    // A record without deliveries waits here if a worker has postponed it.
    const state = run.count === 0 ? "delayed" : "retrying";
    return { ...facts, state, dueMs: Math.ceil(wallMs + run.dueMs - monotonicMs) };
  }

  /** Finishes a record without a delivery or a dead letter. The caller must store the change. */
  cancel(record: OfferedRecord): Refusal | null {
    const state = this.describe(record)?.state;
    if (state === undefined || state === "running") return wrongState(record, state);
    const run = this.#isolate(record);
    if ("errorCode" in run) return run;
    run.next = RecordState.ARCHIVED;
    return null;
  }

  /** Ends the delay or back-off of a record. The caller must store the change. */
  runNow(record: OfferedRecord): Refusal | null {
    const state = this.describe(record)?.state;
    // A record that is not due is marked even in a group without due times, because its first worker may turn them on.
    if (state === "ready" && (record.dueMs <= this.#now.wallMs || this.#window.early.has(record.offset))) {
      return null;
    }
    if (state !== "ready" && state !== "delayed" && state !== "retrying") return wrongState(record, state);
    const run = this.#isolate(record);
    if ("errorCode" in run) return run;
    run.retryAtMs = 0;
    run.next = RecordState.AVAILABLE;
    return null;
  }

  /**
   * Returns an error if changing this record would exceed `MAX_EARLY`. First drops outdated entries of `window.early`.
   */
  limitRefusal({ offset }: OfferedRecord): Refusal | null {
    const window = this.#window;
    if (isAdmitted(window.runAt(offset))) return null;
    window.forgetEarly(this.#now.wallMs);
    if (window.early.size < MAX_EARLY) return null;
    const message =
      `${MAX_EARLY} jobs of this partition were cancelled or run before their turn, which is the ` +
      "limit; it frees up as their due times pass";
    return refuse(ErrorCode.POLICY_VIOLATION, message);
  }

  /** Gives the record a run of its own, and removes it from the delayed or blocked records. */
  #isolate(record: OfferedRecord): Run | Refusal {
    const { offset, dueMs } = record;
    const window = this.#window;
    const known = window.runAt(offset);
    if (known !== undefined && known.next !== NO_CHANGE) {
      return invalidState(`the job at offset ${offset} is changing its state; try again`);
    }
    if (isAdmitted(known)) return window.within(offset, offset)[0]!;
    const refusal = this.limitRefusal(record);
    if (refusal !== null) return refusal;
    const wasBlocked = window.keys.offsets.delete(offset);
    window.delayed.offsets.delete(offset);
    window.early.set(offset, wasBlocked ? Infinity : dueMs);
    if (offset >= window.endOffset) {
      window.runs.push(newRun(window.endOffset, offset));
      window.endOffset = offset + 1;
    } else if (known === undefined) window.insert(newRun(offset, offset));
    return Object.assign(window.within(offset, offset)[0]!, { checkpoint: null });
  }
}

function isAdmitted(run: Run | undefined): boolean {
  return run !== undefined && (run.unit !== null || wasDelivered(run));
}

function wrongState({ offset }: OfferedRecord, state: JobState | undefined): Refusal {
  const why = state === "blocked" ? "waits for an earlier job with its key" : `is ${state ?? "finished"}`;
  return invalidState(`the job at offset ${offset} ${why}`);
}
