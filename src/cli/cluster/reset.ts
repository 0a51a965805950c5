/** `sluice cluster reset`. */

import { resetCluster } from "../../tools/admin/test_controls/reset_cluster.ts";
import type { Change } from "../../tools/admin/change.ts";
import { counted } from "../../common/core/text/amounts.ts";
import { yesFlag } from "../shared/change.ts";
import { sayOnTerminal } from "../context.ts";
import { message, option } from "../shared/values/options.ts";
import { commandOf } from "../operation_command.ts";

export const resetCommand = commandOf(resetCluster, {
  options: {
    keepTopics: option("--keep-topics", {
      description:
        message`Remove only the records, open transactions and fault rules. Topics, schemas and groups stay.`,
    }),
    yes: yesFlag,
  },
  description:
    message`Deletes all topics, groups, schemas, transactions and fault rules, even if clients are still running. It works only on a test broker, such as "sluice broker --ephemeral". Users, ACLs, quotas and the configs of brokers and groups stay.`,
  examples: [
    ["sluice cluster reset --yes", "Start the next test with an empty cluster"],
    ["sluice cluster reset --keep-topics --yes", "Empty the topics of an application that keeps running"],
  ],
  input: ({ keepTopics }) => ({ keepTopics }),
  confirm: (changes, { values }) => values.yes ? null : `reset the cluster${summaryOf(changes)}`,
  show: (_, context) =>
    sayOnTerminal(context, context.values.keepTopics ? "the topics are empty" : "the cluster is empty"),
});

function summaryOf(changes: readonly Change[]): string {
  const counts = Array.from(
    Map.groupBy(changes, ({ kind }) => kind),
    ([kind, all]) =>
      kind === "records" ? `the records of ${counted(all.length, "topic")}` : counted(all.length, kind),
  );
  return counts.length === 0 ? "" : `, which deletes ${counts.join(", ")}`;
}
