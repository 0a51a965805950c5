/** Estimates how fast one broker catches up with a mirror's source, and logs the progress of a backlog. */

import { progressOf, progressText } from "../../../tools/admin/mirrors/progress.ts";
import { sum } from "../../../common/core/collections/lists.ts";
import type { Logger } from "../../../common/core/logger.ts";
import type { Clock } from "../../../common/platform/platform.ts";
import type { PartitionProgress } from "../../../common/protocol/own/mirrors.ts";

const WINDOW_MS = 30_000;
const MIN_SAMPLE_INTERVAL_MS = 1_000;
const LOG_INTERVAL_MS = 10_000;

interface Sample {
  readonly atMs: number;
  readonly copiedBytes: number;
  readonly lag: number;
  readonly partitionCount: number;
}

export class ProgressMeter {
  /** In bytes per second and milliseconds; -1 if unknown. */
  estimate = { copyRate: -1, remainingMs: -1 };
  readonly #clock: Clock;
  readonly #logger: Logger;
  #samples: Sample[] = [];
  #loggedMs = -Infinity;
  #hasLoggedEnd = false;

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock;
    this.#logger = logger;
  }

  /** The remaining time follows from how fast the lag shrinks, so it allows for the source's new records. */
  record(partitions: readonly PartitionProgress[], copiedBytes: number): void {
    const atMs = this.#clock.monotonicMs();
    const lags = partitions.map(({ lag }) => lag).filter((lag) => lag >= 0);
    const now = { atMs, copiedBytes, lag: sum(lags), partitionCount: lags.length };
    this.#samples = this.#samples.filter((one) =>
      atMs - one.atMs <= WINDOW_MS && one.partitionCount === now.partitionCount
    );
    if (atMs - (this.#samples.at(-1)?.atMs ?? -Infinity) >= MIN_SAMPLE_INTERVAL_MS) this.#samples.push(now);
    const first = this.#samples[0]!;
    const elapsedMs = atMs - first.atMs;
    const isMeasured = elapsedMs >= MIN_SAMPLE_INTERVAL_MS;
    const remainingMs = isMeasured && first.lag > now.lag
      ? Math.ceil(elapsedMs * now.lag / (first.lag - now.lag))
      : -1;
    this.estimate = {
      copyRate: isMeasured ? Math.round(1_000 * (copiedBytes - first.copiedBytes) / elapsedMs) : -1,
      remainingMs: now.lag === 0 ? 0 : remainingMs,
    };
  }

  /** Logs the progress until all partitions have caught up once. Problems have their own warning. */
  log(partitions: readonly PartitionProgress[], { hasCaughtUp }: { readonly hasCaughtUp: boolean }): void {
    if (partitions.length === 0 || partitions.some(({ problem }) => problem !== null)) return;
    const nowMs = this.#clock.monotonicMs();
    if (hasCaughtUp ? this.#hasLoggedEnd : nowMs - this.#loggedMs < LOG_INTERVAL_MS) return;
    this.#loggedMs = nowMs;
    this.#hasLoggedEnd = hasCaughtUp;
    const fields = {
      partitions: partitions.length,
      progress: progressText(progressOf({ partitions, ...this.estimate })),
    };
    if (hasCaughtUp) this.#logger.info("a mirror has caught up with its source", fields);
    else this.#logger.info("a mirror is catching up with its source", fields);
  }
}
