/**
 * Writes a no-op record when the metadata log is idle (KIP-835), so that followers can measure their lag. No such
 * record is written if no other node fetches the log.
 */

import type { ControllerContext } from "../context.ts";
import type { UpkeepTask } from "./task.ts";

/** Each no-op record makes every node sync its disk, so by default they become rare after this long without a change. */
const QUIET_AFTER_MS = 10_000;
const QUIET_INTERVAL_MS = 60_000;

export function idleRecords(controller: ControllerContext): UpkeepTask {
  const { config, platform: { clock } } = controller;
  let lastOffset = -1;
  let changedMs = 0;
  let writtenMs = 0;
  const isDue = (nowMs: number) =>
    config.statics.has("metadata.max.idle.interval.ms") ||
    nowMs - changedMs < QUIET_AFTER_MS || nowMs - writtenMs >= QUIET_INTERVAL_MS;
  return {
    intervalMs: () => config.get("metadata.max.idle.interval.ms") || Infinity,
    run: async () => {
      const { quorum } = controller;
      const nowMs = clock.monotonicMs();
      if (quorum.image.offset !== lastOffset) changedMs = nowMs;
      else if (isDue(nowMs) && hasFollowers(controller)) {
        writtenMs = nowMs;
        await controller.write(() => ({ records: [{ type: "NoOpRecord", data: {} }], result: null }));
      }
      lastOffset = quorum.image.offset;
      return null;
    },
  };
}

function hasFollowers({ quorum }: ControllerContext): boolean {
  const { voters, observers } = quorum.describe();
  return voters.length + observers.length > 1;
}
