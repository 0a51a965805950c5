/**
 * Opens the logs in a node's data directories. After a clean shutdown, only a few batches of each log are read. After a
 * kill, the batch headers from the recovery point on are scanned. After a power cut, each log is recovered from its
 * recovery point. That can take a long time, so {@link UncheckedLogs} can optionally do it in the background.
 */

import { runSteps } from "../../../common/core/work/runner.ts";
import type { Steps } from "../../../common/core/work/steps.ts";
import type { DirectoryLock } from "../../../common/platform/disk.ts";
import type { LogContext } from "../log_context.ts";
import type { LogDirectory } from "../log_directory.ts";
import type { LogConfig } from "../log_config.ts";
import { type FoundPartition, LogSearch, type SearchOptions } from "./found_logs.ts";
import { LogOpener, type LogOpenerParts } from "./log_opener.ts";
import { UncheckedLogs } from "./unchecked_logs.ts";
import { SHUTDOWNS } from "../recovery/last_run.ts";

/** The options for opening the logs of a node at startup. */
export interface StartupOptions extends SearchOptions {
  /** The configuration of a topic's logs, as far as it is known when the logs are opened. */
  readonly configOf: (topic: string) => LogConfig;
  /**
   * If set, {@link UncheckedLogs} recovers logs in the background, urgent topics first. Otherwise startup waits until
   * all logs are recovered.
   */
  readonly checkLater?: { readonly isUrgent: (topic: string) => boolean };
}

export class LogStartup {
  /** The locks of the directories that were opened. */
  readonly locks: DirectoryLock[];
  /** The logs that are recovered and opened in the background after startup. */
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

  /** The broker epoch of the previous process; -1 if it is unknown, or if any data may have been lost (KIP-966). */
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

  /** Opens the logs. Returns the partitions that {@link UncheckedLogs} must recover in the background. */
  *#open(directories: readonly LogDirectory[]): Steps<FoundPartition[]> {
    for (const directory of directories) {
      this.#previousBrokerEpoch = Math.min(this.#previousBrokerEpoch, yield* this.#search.look(directory));
    }
    for (const directory of directories) {
      this.#search.followMoved(directory);
      if (directory.vanished.size > 0) this.#previousBrokerEpoch = -1;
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
  return [...logs, ...copies].some(({ lastEnd }) => !SHUTDOWNS[lastEnd].hasAllWrites);
}
