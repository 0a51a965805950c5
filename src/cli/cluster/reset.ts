/** `sluice cluster reset`. */

import { resetCluster } from "../../tools/admin/test_controls/reset_cluster.ts";
import type { Change } from "../../tools/admin/change.ts";
import { counted } from "../../common/core/text/amounts.ts";
import { defineCommand } from "../command.ts";
import { yesFlag } from "../confirm.ts";
import { sayOnTerminal } from "../context.ts";
import { confirmedPlan, dryRunFlag, runPlan } from "../shared/change.ts";
import { withCluster } from "../../tools/access/connect.ts";
import { resultFlags } from "../shared/connection/flags.ts";
import { message, option } from "../shared/values/options.ts";

export const resetCommand = defineCommand({
  options: {
    keepTopics: option("--keep-topics", {
      description:
        message`Remove only the records, open transactions and fault rules. Topics, schemas and groups stay.`,
    }),
    yes: yesFlag,
    dryRun: dryRunFlag,
  },
  sharedOptions: resultFlags,
  description:
    message`Deletes all topics, groups, schemas, transactions and fault rules, even if clients are still running. It works only on a test broker, such as "sluice broker --ephemeral". Users, ACLs, quotas and the configs of brokers and groups stay.`,
  examples: [["sluice cluster reset --yes", "Start the next test with an empty cluster"], [
    "sluice cluster reset --keep-topics --yes",
    "Empty the topics of an application that keeps running",
  ]],
  run: (options, context) =>
    withCluster(options, context, async (cluster) => {
      const { keepTopics, yes, dryRun } = options;
      const plan = await confirmedPlan(
        () => resetCluster.plan(cluster, { keepTopics }),
        (changes) => Promise.resolve(yes || dryRun ? null : `reset the cluster${summaryOf(changes)}`),
        context,
      );
      const show = () => sayOnTerminal(context, keepTopics ? "the topics are empty" : "the cluster is empty");
      return await runPlan(plan, { cluster, context, dryRun, show });
    }),
});

function summaryOf(changes: readonly Change[]): string {
  const counts = Array.from(
    Map.groupBy(changes, ({ kind }) => kind),
    ([kind, all]) =>
      kind === "records" ? `the records of ${counted(all.length, "topic")}` : counted(all.length, kind),
  );
  return counts.length === 0 ? "" : `, which deletes ${counts.join(", ")}`;
}
