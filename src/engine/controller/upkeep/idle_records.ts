/**
 * Writes a no-op record when the metadata log is idle (KIP-835), so that followers can measure their lag. No such
 * record is written if no other node fetches the log.
 */

import type { ControllerContext } from "../context.ts";
import type { UpkeepTask } from "./task.ts";

/** Each record makes every node sync its disk, so they are rare unless the user has chosen an interval. */
const UNSET_INTERVAL_MS = 60_000;

export function idleRecords(controller: ControllerContext): UpkeepTask {
  const { config } = controller;
  let lastOffset = -1;
  return {
    intervalMs: () =>
      config.statics.has("metadata.max.idle.interval.ms")
        ? config.get("metadata.max.idle.interval.ms") || Infinity
        : UNSET_INTERVAL_MS,
    run: async () => {
      const { quorum } = controller;
      const { voters, observers } = quorum.describe();
      if (quorum.image.offset === lastOffset && voters.length + observers.length > 1) {
        await controller.write(() => ({ records: [{ type: "NoOpRecord", data: {} }], result: null }));
      }
      lastOffset = quorum.image.offset;
      return null;
    },
  };
}
