/**
 * Delays just-in-time compilation while the process is idle. Heartbeats and timers would otherwise get machine code,
 * which takes a fifth of the memory of an idle broker and saves no CPU time at their rate.
 */

import type { Platform, Timer } from "./platform.ts";
import type { Process } from "./process.ts";
import { every } from "./time/repeater.ts";

const INTERVAL_MS = 250;
/** A process that uses this much CPU time in an interval counts as busy. */
const BUSY_CPU_MS = 25;
const IDLE_FACTOR = 20;

/** Follows the load until the returned timer is cancelled. */
export function compileWhenBusy(
  platform: Pick<Platform, "clock" | "timers">,
  process: Pick<Process, "cpu" | "delayCompilation">,
): Timer {
  const usedMs = () => {
    const { userMs, systemMs } = process.cpu();
    return userMs + systemMs;
  };
  let beforeMs = usedMs();
  let factor: number | undefined;
  return every(platform, INTERVAL_MS, () => {
    const nowMs = usedMs();
    const wanted = nowMs - beforeMs >= BUSY_CPU_MS ? 1 : IDLE_FACTOR;
    if (wanted !== factor) process.delayCompilation?.(wanted);
    factor = wanted;
    beforeMs = nowMs;
  });
}
