/**
 * Opens the logs in a node's data directories. A directory that was closed cleanly opens without reading batches; after
 * a kill, only a little more work is needed. After a power cut each log is recovered from its recovery point, which may
 * take long, so these logs can optionally be left to {@link UncheckedLogs}.
 */

import { runSteps } from "../../core/work/runner.ts";
import type { Steps } from "../../core/work/steps.ts";
import type { DirectoryLock } from "../../platform/disk.ts";
import type { LogContext } from "../log_context.ts";
import type { LogDirectory } from "../log_directory.ts";
import type { LogConfig } from "../log_config.ts";
import { type FoundPartition, LogSearch, type SearchOptions } from "./found_logs.ts";
import { LogOpener, type LogOpenerParts } from "./log_opener.ts";
import { UncheckedLogs } from "./unchecked_logs.ts";

/** How the logs of a node are opened. */
export interface StartupOptions extends SearchOptions {
  /** The configuration of a topic's logs, as far as it is known when the logs are opened. */
  readonly configOf: (topic: string) => LogConfig;
  /**
   * Leaves logs that must be checked to {@link UncheckedLogs}, which opens those of urgent topics first. Without
   * this option the start waits for all logs.
   */
  readonly checkLater?: { readonly isUrgent: (topic: string) => boolean };
}

export class LogStartup {
  /** The locks of the directories that were opened. */
  readonly locks: DirectoryLock[];
  /** The logs that are opened after the start. */
  readonly unchecked: UncheckedLogs;
  readonly #context: LogContext;
  readonly #options: StartupOptions;
  readonly #search: LogSearch;
  readonly #opener: LogOpener;
  #previousBrokerEpoch = Infinity;

  constructor(
    context: LogContext,
    parts: Pick<LogOpenerParts, "logs" | "futures" | "scheduler">,
    options: StartupOptions,
  ) {
    this.#context = context;
    this.#options = options;
    this.#search = new LogSearch(context, options);
    this.locks = this.#search.locks;
    this.#opener = new LogOpener(context, {
      ...parts,
      configOf: options.configOf,
      onLoss: () => this.#previousBrokerEpoch = -1,
    });
    this.unchecked = new UncheckedLogs(context, { ...parts, opener: this.#opener });
  }

  /** See {@link LogManager.previousBrokerEpoch}. */
  get previousBrokerEpoch(): number {
    return this.#previousBrokerEpoch === Infinity ? -1 : this.#previousBrokerEpoch;
  }

  /**
   * Opens the logs of the directories. Throws DiskError, with code "locked" if another process uses one of the
   * directories.
   */
  async open(directories: readonly LogDirectory[]): Promise<void> {
    const late = await runSteps(this.#open(directories), { loop: this.#context, what: "log: start" });
    if (late.length > 0) await this.unchecked.start(late, this.#options.checkLater!.isUrgent);
  }

  /** Opens the logs, and returns those that are left to {@link UncheckedLogs}. */
  *#open(directories: readonly LogDirectory[]): Steps<FoundPartition[]> {
    for (const directory of directories) {
      this.#previousBrokerEpoch = Math.min(this.#previousBrokerEpoch, yield* this.#search.look(directory));
    }
    for (const { vanished } of directories) {
      // The log has moved to another directory.
      for (const name of vanished.keys()) if (this.#search.partitions.has(name)) vanished.delete(name);
      if (vanished.size > 0) this.#previousBrokerEpoch = -1;
    }
    const { checkLater } = this.#options;
    const late: FoundPartition[] = [];
    for (const found of this.#search.partitions.values()) {
      if (checkLater !== undefined && mustBeChecked(found)) late.push(found);
      else (yield* this.#opener.open(found))();
      yield;
    }
    this.#search.partitions.clear();
    return late;
  }
}

function mustBeChecked({ logs, copies }: FoundPartition): boolean {
  return [...logs, ...copies].some(({ lastEnd }) => lastEnd === "unknown");
}
