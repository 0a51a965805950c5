/**
 * Detects log directories whose disk syncs are slow, which often happens before a disk fails. A leader on such a disk
 * would delay producers. So the broker informs the controller, which moves leadership to other in-sync replicas.
 */

import type { Logger } from "../../../common/core/logger.ts";
import type { LogDirectory } from "../../log/log_directory.ts";
import { every } from "../../../common/platform/time/repeater.ts";
import type { PauseClock } from "../../../common/platform/time/pauses.ts";
import type { Clock, Timer } from "../../../common/platform/platform.ts";

export interface SlowDisksParts {
  readonly directories: readonly Pick<LogDirectory, "path" | "latency">[];
  readonly clock: Clock;
  readonly pauses: PauseClock;
  readonly logger: Logger;
  /** Returns `log.dir.slow.ms`, which is read at each check. 0 disables the detection of slow disks. */
  readonly slowMs: () => number;
  /** Called when a disk becomes slow or recovers. */
  readonly onChange: () => void;
}

const CHECK_INTERVAL_MS = 500;
/** How long a disk must be fast before it counts as recovered, so that leaders do not move back and forth. */
const RECOVERY_MS = 30_000;

export class SlowDisks {
  readonly #parts: SlowDisksParts;
  /** Maps the path of each slow directory to the time at which a slow sync was last seen there. */
  readonly #slow = new Map<string, number>();
  readonly #timer: Timer;
  #checkedAtMs: number;
  #pausedMs: number;

  constructor(parts: SlowDisksParts) {
    this.#parts = parts;
    this.#checkedAtMs = parts.clock.monotonicMs();
    this.#pausedMs = parts.pauses.pausedMs();
    this.#timer = every({ ...parts, timers: parts.pauses.timers }, CHECK_INTERVAL_MS, () => this.#check());
  }

  /** The directories with a slow disk. */
  get paths(): readonly string[] {
    return [...this.#slow.keys()];
  }

  stop(): void {
    this.#timer.cancel();
  }

  #check(): void {
    const { directories, clock, pauses, logger, slowMs, onChange } = this.#parts;
    const nowMs = clock.monotonicMs();
    const limitMs = slowMs() || Infinity;
    const passedMs = nowMs - this.#checkedAtMs;
    const pausedMs = pauses.pausedMs();
    // A stall of the process inflates the sync times.
    const hasStalled = pausedMs - this.#pausedMs > CHECK_INTERVAL_MS / 2;
    this.#checkedAtMs = nowMs;
    this.#pausedMs = pausedMs;
    for (const { path, latency } of directories) {
      if (hasStalled) {
        latency.disregard(passedMs);
        continue;
      }
      const tookMs = Math.round(latency.takeLongest());
      const lastSlowMs = this.#slow.get(path);
      if (tookMs >= limitMs) {
        this.#slow.set(path, nowMs);
        if (lastSlowMs !== undefined) continue;
        logger.warn(
          "a disk is slow: asking the controller to move the leadership of its partitions to other " +
            "brokers",
          {
            directory: path,
            tookMs,
          },
        );
        onChange();
      } else if (lastSlowMs !== undefined && nowMs - lastSlowMs >= RECOVERY_MS) {
        this.#slow.delete(path);
        logger.info("a disk is no longer slow", { directory: path });
        onChange();
      }
    }
  }
}
