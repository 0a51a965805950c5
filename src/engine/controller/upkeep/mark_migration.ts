/**
 * Moves the replication marks of release 0.2.0 to resources that Kafka can parse. The task runs whenever a controller
 * becomes active, because a controller of that release may have been active before it. Each node then drops the
 * records with the old names from its log (see `Snapshotter`).
 */

import { migrationRecords, topicsWithUnparsableMarks } from "../../../common/metadata/replication_marks.ts";
import type { ControllerContext } from "../context.ts";
import type { UpkeepTask } from "./task.ts";

const MAX_TOPICS_PER_WRITE = 1_000;
const RETRY_MS = 1_000;

export function markMigration(controller: ControllerContext): UpkeepTask {
  return {
    firstMs: 0,
    intervalMs: () => Infinity,
    run: async () => {
      if (topicsWithUnparsableMarks(controller.quorum.image).next().done) return null;
      const outcome = await controller.write(({ image }) => {
        const topicIds = [...topicsWithUnparsableMarks(image)].slice(0, MAX_TOPICS_PER_WRITE);
        return { records: topicIds.flatMap((id) => migrationRecords(image, id)), result: null };
      });
      return "result" in outcome ? 0 : RETRY_MS;
    },
  };
}
