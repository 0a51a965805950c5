/** `sluice topic undelete`. */

import { counted } from "../../common/core/text/amounts.ts";
import { mapConcurrently } from "../../common/core/work/concurrently.ts";
import { withCluster } from "../../tools/access/connect.ts";
import { mustBeAccepted } from "../../tools/admin/plan.ts";
import { undeletableNames } from "../../tools/admin/topics/deleted.ts";
import { undeleteTopic } from "../../tools/admin/topics/undelete.ts";
import { defineCommand } from "../command.ts";
import { ExitCode, print } from "../context.ts";
import { runPlan } from "../shared/change.ts";
import { dryRunFlag, resultFlags } from "../shared/connection/flags.ts";
import { printJson } from "../shared/terminal/output.ts";
import { topicNames } from "../shared/topic_names.ts";
import { message, option, optional, string } from "../shared/values/options.ts";
import { matchingTopics } from "../shared/values/partitions.ts";
import { deletedTopicId, forOneTopic } from "./deleted.ts";

export const undeleteCommand = defineCommand({
  options: {
    names: topicNames,
    id: deletedTopicId(
      message`Choose among the deleted topics of one name. "sluice topic list --deleted" shows their ids.`,
    ),
    as: optional(option("--as", string({ metavar: "NEW" }), {
      description: message`Another name for it, if a producer has created the topic again.`,
    })),
    dryRun: dryRunFlag,
    force: option("--force", {
      description:
        message`Go on without the jobs of queues that have workers, the offsets that only a stopped broker keeps, and without records that a power cut has taken, or whose transaction was open at the deletion.`,
    }),
  },
  sharedOptions: resultFlags,
  description:
    message`Brings back topics that were deleted in the last 24 hours: their ids, records and configs, the committed offsets of their groups, and the state of their jobs. Nothing is copied. A pattern has * and ?, or is a regular expression that begins with ^. If a name was deleted several times, the last deletion is undone.`,
  examples: [
    ["sluice topic undelete orders", "Bring back a topic"],
    ["sluice topic undelete 'orders-*'", "All deleted topics that match"],
    ["sluice topic undelete orders --as orders-old", "The name exists again"],
  ],
  run: (options, context) =>
    withCluster(options, context, async (cluster) => {
      const { names, dryRun, force } = options;
      const topicId = forOneTopic("--id", options.id, names);
      const as = forOneTopic("--as", options.as, names);
      const topics = await matchingTopics(cluster, names, { among: undeletableNames });
      const plans = await mapConcurrently(
        topics,
        (topic) => undeleteTopic.plan(cluster, { topic, topicId, as, force }),
      );
      if (plans.length > 1) await mustBeAccepted(cluster, plans.flatMap(({ steps }) => steps));
      let code: number = ExitCode.DONE;
      for (const plan of plans) {
        const ofTopic = await runPlan(plan, {
          cluster,
          context,
          dryRun,
          showsDryRun: true,
          show(result) {
            const text = `${dryRun ? "would undelete" : "undeleted"} topic ${result.topic} with ${
              counted(result.partitions, "partition")
            } and the offsets of ${counted(result.groups.length, "group")}\n`;
            return context.isJson ? printJson(context, result) : print(context, text);
          },
        });
        code = Math.max(code, ofTopic);
      }
      return code;
    }),
});
