/**
 * Delays just-in-time compilation while the process is idle. Heartbeats and timers would otherwise get machine code,
 * which takes a fifth of the memory of an idle broker and saves no CPU time at their rate.
 */

import type { Platform, Timer } from "./platform.ts";
import type { Process } from "./process.ts";
import { every } from "./time/repeater.ts";

const INTERVAL_MS = 250;
/** A process that uses more CPU time per interval than this, on average, counts as busy. */
const BUSY_CPU_MS = 25;
/** With this limit, a process stays busy for up to ten seconds after a burst, and so during a series of them. */
const MAX_EXCESS_MS = 1_000;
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
  let excessMs = 0;
  let factor: number | undefined;
  return every(platform, INTERVAL_MS, () => {
    const nowMs = usedMs();
    excessMs = Math.min(Math.max(0, excessMs + nowMs - beforeMs - BUSY_CPU_MS), MAX_EXCESS_MS);
    const wanted = excessMs > 0 ? 1 : IDLE_FACTOR;
    if (wanted !== factor) process.delayCompilation?.(wanted);
    factor = wanted;
    beforeMs = nowMs;
  });
}
