/**
 * Recovers logs in the background after a power cut, which may have lost or corrupted their last writes. Each log
 * becomes usable as soon as it is recovered. The order of recovery is:
 * - logs that a request is waiting for
 * - logs of topics that the caller has marked as urgent
 * - all other logs, smallest first
 */

import { runSteps, Stopped } from "../../../common/core/work/runner.ts";
import { mapSteps } from "../../../common/core/work/steps.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import type { TopicPartition } from "../files/file_names.ts";
import type { LogContext } from "../log_context.ts";
import type { FutureLogs } from "../moves/future_logs.ts";
import { join } from "../files/paths.ts";
import { bytesToCheck, type FoundPartition } from "./found_logs.ts";
import type { LogOpener } from "./log_opener.ts";
import type { OpenLogs } from "./open_logs.ts";
import type { LogScheduler } from "./scheduler.ts";

export interface UncheckedLogsParts {
  readonly logs: OpenLogs;
  readonly futures: FutureLogs;
  readonly scheduler: LogScheduler;
  readonly opener: LogOpener;
}

/** A log that was found on disk but has not been opened yet. */
interface Unchecked {
  readonly found: FoundPartition;
  readonly bytes: number;
  /** True while the log waits for a retry, after too many open files or a full disk. */
  isAwaitingRetry: boolean;
  /** The last error, and how many attempts have failed. */
  failure?: { readonly error: DiskError; readonly attempts: number };
  /** True if the log's partition has been deleted. */
  isDeleted: boolean;
}

const CHECK = "log: recovery";
/** The retry delay for a log after a transient failure, in milliseconds. */
const RETRY_MS = 5_000;
/** The interval between progress messages for the operator, in milliseconds. */
const PROGRESS_INTERVAL_MS = 10_000;

export class UncheckedLogs {
  /**
   * Called when a log leaves the recovery queue, because it was opened or deleted, or because its disk failed. If the
   * log was opened, this call follows its registration synchronously. Also called when a retry has failed, and by the
   * log manager when the directory name of a deleted log becomes free.
   */
  onSettled: (partition: TopicPartition) => void = () => {};
  /** Called when every log has either been opened or failed with a disk error. */
  onDone: () => void = () => {};
  readonly #context: LogContext;
  readonly #parts: UncheckedLogsParts;
  /** The logs that still need recovery, by name, in the default order of recovery. */
  readonly #logs = new Map<string, Unchecked>();
  /** The logs that still need recovery and that a caller has asked for with {@link want}. */
  readonly #wanted = new Set<Unchecked>();
  readonly #running = new Map<Unchecked, Promise<void>>();
  /** The logs that were not recovered because their disk failed. The next start tries again. */
  readonly #failed = new Map<string, Unchecked>();
  #isStopped = false;

  constructor(context: LogContext, parts: UncheckedLogsParts) {
    this.#context = context;
    this.#parts = parts;
  }

  /** Whether no log waits for its recovery. */
  get isEmpty(): boolean {
    return this.#logs.size === 0;
  }

  /** How many logs in a data directory are still to be opened. */
  countIn(path: string): number {
    let count = 0;
    for (const { found } of this.#logs.values()) {
      if (found.logs.some(({ directory }) => directory.path === path)) count++;
    }
    return count;
  }

  /** Returns true if a log called `name` exists but is not open. No new log may be created with that name. */
  has(name: string): boolean {
    return this.#logs.has(name) || this.#failed.has(name);
  }

  /** Returns why a log cannot be recovered. A transient error counts only once a retry has failed too. */
  failureOf(name: string): DiskError | undefined {
    const failure = (this.#logs.get(name) ?? this.#failed.get(name))?.failure;
    return failure?.error.isTransient && failure.attempts === 1 ? undefined : failure?.error;
  }

  /** Moves a log to the front of the recovery queue. Returns false if the log is not waiting for recovery. */
  want(name: string): boolean {
    const one = this.#logs.get(name);
    if (one === undefined) return false;
    if (!this.#wanted.has(one)) {
      this.#wanted.add(one);
      this.#checkNext();
    }
    return true;
  }

  /** Starts the background recovery. Logs that a request is waiting for go first, then the logs of urgent topics. */
  async start(partitions: readonly FoundPartition[], isUrgent: (topic: string) => boolean): Promise<void> {
    const measure = (found: FoundPartition): Unchecked => {
      const bytes = found.logs.reduce((sum, one) => sum + bytesToCheck(this.#context.disk, one), 0);
      return { found, bytes, isAwaitingRetry: false, isDeleted: false };
    };
    const measured = await runSteps(mapSteps(partitions, measure), { loop: this.#context, what: CHECK });
    const rank = ({ found }: Unchecked) => isUrgent(found.topic) ? 0 : 1;
    measured.sort((a, b) => rank(a) - rank(b) || a.bytes - b.bytes);
    for (const one of measured) this.#logs.set(one.found.name, one);
    if (this.#logs.size > 0) this.#reportProgress();
    this.#checkNext();
  }

  /**
   * Deletes a log that is not open; a log that is being checked is deleted when the check ends. Returns false when
   * there is no such log. Throws DiskError.
   */
  delete(name: string): boolean {
    const one = this.#logs.get(name) ?? this.#failed.get(name);
    if (one === undefined) return false;
    one.isDeleted = true;
    if (!this.#running.has(one)) this.#remove(one);
    return true;
  }

  /** Cancels the current checks; resolves when they have ended. Unopened logs stay as they are. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#running.values());
  }

  /** Reports at regular intervals how many logs still have to be checked, until none is left. */
  #reportProgress(): void {
    const logs = this.#logs.size;
    const bytes = [...this.#logs.values()].reduce((sum, one) => sum + one.bytes, 0);
    const message = `${logs} logs with ${bytes} bytes are still to be checked`;
    this.#context.report({ kind: "unchecked", log: "", logs, bytes, message });
    if (logs > 0) {
      this.#parts.scheduler.after(PROGRESS_INTERVAL_MS, () => this.#logs.size > 0 && this.#reportProgress());
    }
  }

  #checkNext(): void {
    while (!this.#isStopped) {
      const next = this.#next();
      if (next === undefined || !this.#mayBegin(next)) return;
      const check = this.#check(next).finally(() => {
        this.#running.delete(next);
        this.#checkNext();
      });
      this.#running.set(next, check);
    }
  }

  /** Returns the next log to recover: the smallest requested log, or else the first one in the queue. */
  #next(): Unchecked | undefined {
    const isReady = (one: Unchecked) => !one.isAwaitingRetry && !this.#running.has(one);
    let next: Unchecked | undefined;
    for (const one of this.#wanted) {
      if (isReady(one) && (next === undefined || one.bytes < next.bytes)) next = one;
    }
    if (next !== undefined) return next;
    for (const one of this.#logs.values()) if (isReady(one)) return one;
    return undefined;
  }

  /**
   * Returns true if the recovery of the log `next` may start now.
   *
   * Normally only one log is recovered at a time. If a request is waiting for `next`, its recovery may run in parallel.
   * It then waits only for logs that also have a waiting request and are at most twice as large as `next`.
   */
  #mayBegin(next: Unchecked): boolean {
    const running = [...this.#running.keys()];
    if (!this.#wanted.has(next)) return running.length === 0;
    return running.every((one) => !this.#wanted.has(one) || next.bytes < one.bytes / 2);
  }

  async #check(one: Unchecked): Promise<void> {
    try {
      const adopt = await this.#open(one);
      if (adopt === null && this.#isStopped) return;
      adopt?.();
      if (one.isDeleted) this.#remove(one);
      else if (adopt === null) this.#markFailed(one);
      else this.#settle(one);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.#onFailed(one, error);
    }
  }

  /**
   * Recovers and opens a log. Returns null if that was cancelled by a shutdown, the log's deletion or a disk failure.
   * Throws DiskError.
   */
  async #open(one: Unchecked): Promise<(() => void) | null> {
    try {
      return await runSteps(this.#parts.opener.open(one.found), {
        loop: this.#context,
        what: CHECK,
        hasShortTurns: true,
        isStopped: () => this.#isStopped || one.isDeleted || this.#isOffline(one.found),
      });
    } catch (error) {
      if (error instanceof Stopped) return null;
      throw error;
    }
  }

  #isOffline({ logs }: FoundPartition): boolean {
    return logs.some(({ directory }) => this.#parts.logs.failed.has(directory));
  }

  /** Removes a log from the recovery queue after it was opened or deleted. */
  #settle(one: Unchecked): void {
    this.#failed.delete(one.found.name);
    this.#leave(one);
  }

  #markFailed(one: Unchecked): void {
    this.#failed.set(one.found.name, one);
    this.#leave(one);
  }

  #leave(one: Unchecked): void {
    const isLast = this.#logs.delete(one.found.name) && this.#logs.size === 0;
    this.#wanted.delete(one);
    this.onSettled(one.found);
    if (!isLast) return;
    this.#reportProgress();
    this.onDone();
  }

  #onFailed(one: Unchecked, error: DiskError): void {
    if (this.#isStopped) return;
    one.failure = { error, attempts: (one.failure?.attempts ?? 0) + 1 };
    if (error.isTransient) {
      one.isAwaitingRetry = true;
      if (one.failure.attempts > 1) this.onSettled(one.found);
      this.#parts.scheduler.after(RETRY_MS, () => {
        one.isAwaitingRetry = false;
        this.#checkNext();
      });
      return;
    }
    const { name, logs, copies } = one.found;
    this.#context.report({ kind: "offline", log: name, message: error.message });
    const failed = [...logs, ...copies].find(({ directory }) => error.path.startsWith(directory.path));
    if (failed !== undefined) this.#parts.logs.onFailed(failed.directory, error);
    this.#markFailed(one);
  }

  /** Deletes all files of a partition. Throws DiskError. */
  #remove(one: Unchecked): void {
    const { logs, futures } = this.#parts;
    const { found } = one;
    futures.forget(found.name);
    const log = logs.named(found.name);
    if (log !== undefined) logs.remove(log);
    for (const each of [...found.logs, ...found.copies]) {
      const isLeft = this.#context.disk.exists(join(each.directory.path, each.name));
      if (isLeft) logs.removeUnopened(found, each);
      each.directory.unopened.delete(found.name);
    }
    this.#settle(one);
  }
}
