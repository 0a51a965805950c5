/**
 * Runs each unit of a task's work (a record, a timer or a delayed result) as an attempt. If the attempt throws, the
 * journal undoes its store changes and drops its output, and the failure is reported. The task continues, unless the
 * error is fatal (`endsTask`) or the report throws.
 */

import type { Change, Step } from "../graph/node.ts";
import { ownedRecord, type SourceRecord } from "../records.ts";
import { bytesOfText } from "../../common/serdes/small_bytes.ts";
import { jsonOf } from "../../common/serdes/values.ts";
import type { Journal } from "./journal.ts";
import { endsTask } from "./task_error.ts";

/**
 * A record that could not be parsed, or that made the application throw.
 *
 * A timer can fail, too, and so can a result that was held back, such as a closed window. The topic is then empty and
 * the offset is -1. The record has the key and the value of the result as JSON.
 */
export interface Failure {
  readonly topic: string;
  readonly record: SourceRecord;
  readonly error: unknown;
  /** Set if the record failed after an asynchronous step, and may have had other results before. */
  readonly isPartial?: boolean;
}

/** Returns what is to blame when an attempt fails. */
type Blame = () => Omit<Failure, "error">;

/** The record or delayed result behind work that goes on later. All results of one record share it. */
export interface Cause extends Pick<Failure, "topic" | "record"> {
  hasFailed: boolean;
  isLate: boolean;
}

export const noRecord = (timestamp: number): SourceRecord => ({
  offset: -1,
  timestamp,
  key: null,
  value: null,
  headers: [],
});

/** Returns a key or value as JSON; null if it has no such form, which may be the very reason why it has failed. */
function jsonOrNull(value: unknown): Uint8Array | null {
  try {
    return value === null ? null : bytesOfText(jsonOf(value));
  } catch {
    return null;
  }
}

export class Attempts {
  /** The error that has ended the task. */
  end: { readonly error: unknown } | null = null;
  readonly #journal: Journal | null;
  readonly #report: (failure: Failure) => void;
  /** The error of the current attempt, which a {@link guarded} step may have hidden from the user's code. */
  #caught: { readonly error: unknown } | null = null;
  #isInTimer = false;
  /** What the current attempt would blame, and its cause once a step has asked for that. */
  #blame: Blame | null = null;
  #cause: Cause | null = null;

  /** `journal` is null if each failure ends the task, so that nothing needs undoing. */
  constructor(journal: Journal | null, report: (failure: Failure) => void) {
    this.#journal = journal;
    this.#report = report;
  }

  /** The cause of the current attempt. */
  get cause(): Cause {
    if (this.#cause !== null) return this.#cause;
    const { topic, record } = this.#blame?.() ?? { topic: "", record: noRecord(0) };
    const cause = { topic, record: ownedRecord(record), hasFailed: false, isLate: false };
    return this.#blame === null ? cause : this.#cause = cause;
  }

  /**
   * Runs `act`. If it throws, undoes its changes and reports the failure. Throws only when the task has ended. Of all
   * attempts that continue one `cause`, only the first failure is reported.
   */
  run(act: () => void, blame: Blame, cause: Cause | null = null): void {
    const outer = this.#caught;
    const outerBlame = this.#blame;
    const outerCause = this.#cause;
    this.#caught = null;
    this.#blame = blame;
    this.#cause = cause;
    const savepoint = this.#journal?.begin();
    try {
      act();
    } catch (error) {
      if (this.#caught === null || endsTask(error)) this.#caught = { error };
    }
    const failure = this.#caught as Attempts["end"];
    this.#caught = outer;
    this.#blame = outerBlame;
    this.#cause = outerCause;
    try {
      if (this.end !== null) throw this.end.error;
      if (failure === null) return this.#journal?.commit();
      if (endsTask(failure.error)) throw failure.error;
      this.#journal?.rollBack(savepoint!);
      if (cause?.hasFailed) return;
      if (cause !== null) cause.hasFailed = true;
      const failed = { ...blame(), ...failure };
      if (this.#journal === null) this.#report(failed);
      else this.#journal.afterwards(() => this.#report(failed));
    } catch (error) {
      throw (this.end ??= { error }).error;
    }
  }

  /** Runs the function of a timer. Each record that it forwards fails on its own. */
  runTimer(act: () => void, nowMs: number): void {
    this.#within(true, () => this.run(act, () => ({ topic: "", record: noRecord(nowMs) })));
  }

  /**
   * Wraps a step for results that were held back, such as closed windows. Such a result fails on its own. If it failed
   * the record that has advanced the time, it would fail every later record, too.
   */
  separate(step: Step, { isOfTable = false } = {}): Step {
    return (key, value, timestamp, headers) => {
      const record = () => ({
        ...noRecord(timestamp),
        key: jsonOrNull(key),
        value: jsonOrNull(isOfTable ? (value as Change<unknown>).next : value),
      });
      this.#within(
        false,
        () => this.run(() => step(key, value, timestamp, headers), () => ({ topic: "", record: record() })),
      );
    };
  }

  /** Wraps a step that the user's code calls. An error fails the record, and the user's code cannot catch it. */
  guarded(step: Step): Step {
    const separate = this.separate(step);
    return (key, value, timestamp, headers) => {
      if (this.#isInTimer) return separate(key, value, timestamp, headers);
      try {
        if (this.#caught === null) step(key, value, timestamp, headers);
      } catch (error) {
        this.#caught ??= { error };
      }
    };
  }

  #within(isInTimer: boolean, act: () => void): void {
    const former = this.#isInTimer;
    this.#isInTimer = isInTimer;
    try {
      act();
    } finally {
      this.#isInTimer = former;
    }
  }
}
