/** `sluice backup prune`. */

import { prune } from "../../features/backup/pruning.ts";
import { counted, firstOf, humanBytes } from "../../common/core/text/amounts.ts";
import { StoreError } from "../../engine/tier/store/object_store.ts";
import { warn } from "../../tools/access/caller.ts";
import { defineCommand } from "../command.ts";
import { complain, print } from "../context.ts";
import { dryRunFlag } from "../shared/connection/flags.ts";
import { outputFlags, printJson } from "../shared/terminal/output.ts";
import { durationWithUnit, message, option } from "../shared/values/options.ts";
import { openRepository, repositoryFlags, urlArgument } from "./repository_flags.ts";

const SHOWN_TOPICS = 5;

export const pruneCommand = defineCommand({
  options: {
    url: urlArgument,
    keepMs: option("--keep", durationWithUnit, {
      description: message`Remove the points that are older than this.`,
    }),
    dryRun: dryRunFlag,
  },
  section: { title: "Bucket", options: repositoryFlags },
  sharedOptions: outputFlags,
  description:
    message`Removes the old restore points of a backup, and the records that only they have. It needs no cluster and no free space. The newest point stays, and so does the last point of each topic that may still exist.`,
  examples: [["sluice backup prune /mnt/backup --keep 7d", "Keep the points of the last week"]],
  async run(options, context) {
    const { keepMs, dryRun } = options;
    const repository = await openRepository(options, context);
    const timeMs = context.platform.clock.wallMs();
    const { points, bytes, spared, problems } = await prune(repository, {
      beforeMs: timeMs - keepMs,
      dryRun,
    });
    const keptPoints = spared.map(({ timeMs, topics }) => ({ time: new Date(timeMs).toISOString(), topics }));
    if (context.isJson) {
      await printJson(context, { removedPoints: points, removedBytes: bytes, keptPoints, problems });
    } else {
      const lines = [
        `${dryRun ? "Would remove" : "Removed"} ${counted(points, "restore point")} and ${
          humanBytes(bytes)
        } of records.`,
        ...keptPoints.map(({ time, topics }) =>
          `The point ${time} stays, because it is the last one with ${firstOf(topics, SHOWN_TOPICS)}`
        ),
      ];
      await print(context, `${lines.join("\n")}\n`);
    }
    if (!dryRun) {
      await repository.notePruning({ timeMs, keepMs }).catch(async (error) => {
        if (!(error instanceof StoreError)) throw error;
        await warn(context, [
          `${error.message}; so runs without --keep may not drop the records that compaction has erased`,
        ]);
      });
    }
    return await complain(context, ...problems);
  },
});
