/**
 * Writes a no-op record when the metadata log is idle (KIP-835), so that followers can measure their lag. No such
 * record is written if no other node fetches the log.
 */

import type { ControllerContext } from "../context.ts";
import type { UpkeepTask } from "./task.ts";

export function idleRecords(controller: ControllerContext): UpkeepTask {
  let lastOffset = -1;
  return {
    intervalMs: () => controller.config.get("metadata.max.idle.interval.ms") || Infinity,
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
