/**
 * Detects log directories with slow syncs, which are typical for disks that are about to fail. Leaders there would
 * delay producers, so the controller is informed and moves leadership to replicas in sync.
 */

import type { Logger } from "../../core/logger.ts";
import type { LogDirectory } from "../../log/log_directory.ts";
import { every } from "../../platform/time/every.ts";
import type { Clock, Timer, Timers } from "../../platform/platform.ts";

export interface SlowDisksParts {
  readonly directories: readonly Pick<LogDirectory, "path" | "latency">[];
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  /** `log.dir.slow.ms`, read at each check; 0 turns this off. */
  readonly slowMs: () => number;
  /** Called when a disk becomes slow or recovers. */
  readonly onChange: () => void;
}

const LOOK_INTERVAL_MS = 500;
/** How long a disk must be fast before it counts as recovered, so that leaders do not move back and forth. */
const RECOVERY_MS = 30_000;

export class SlowDisks {
  readonly #parts: SlowDisksParts;
  /** The slow directories by path, with the time since which each has been fast again. */
  readonly #slow = new Map<string, number>();
  readonly #timer: Timer;

  constructor(parts: SlowDisksParts) {
    this.#parts = parts;
    this.#timer = every(parts.timers, LOOK_INTERVAL_MS, () => this.#look());
  }

  /** The directories with a slow disk. */
  get paths(): readonly string[] {
    return [...this.#slow.keys()];
  }

  stop(): void {
    this.#timer.cancel();
  }

  #look(): void {
    const { directories, clock, logger, slowMs, onChange } = this.#parts;
    const nowMs = clock.monotonicMs();
    const limitMs = slowMs() || Infinity;
    for (const { path, latency } of directories) {
      const tookMs = Math.round(latency.takeLongest());
      const calmSinceMs = this.#slow.get(path);
      if (tookMs >= limitMs) {
        this.#slow.set(path, nowMs);
        if (calmSinceMs !== undefined) continue;
        logger.warn("a disk is slow: asking the controller to move its leaders to other brokers", {
          directory: path,
          tookMs,
        });
        onChange();
      } else if (calmSinceMs !== undefined && nowMs - calmSinceMs >= RECOVERY_MS) {
        this.#slow.delete(path);
        logger.warn("a disk is no longer slow", { directory: path });
        onChange();
      }
    }
  }
}
