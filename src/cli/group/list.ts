/** `sluice group list`. */

import { totalLag } from "../../common/core/lag.ts";
import { defineCommand } from "../command.ts";
import { complain, sayLine } from "../context.ts";
import { shownLag, warnOfIncompleteLag, withHiddenLag } from "./describe.ts";
import { withCluster } from "../../tools/access/connect.ts";
import { resultFlags } from "../shared/connection/flags.ts";
import { choice, message, multiple, option } from "../shared/values/options.ts";
import { printResult } from "../shared/terminal/output.ts";
import { listGroupLags } from "../../tools/admin/groups/describe.ts";
import { UnreachableError } from "../../client/errors.ts";

const states = [
  "stable",
  "empty",
  "preparingrebalance",
  "completingrebalance",
  "dead",
  "assigning",
  "reconciling",
] as const;

export const listCommand = defineCommand({
  options: {
    states: multiple(option("--state", choice(states, { metavar: "STATE", caseInsensitive: true }), {
      description: message`Only groups in this state. May be repeated.`,
    })),
  },
  sharedOptions: resultFlags,
  description:
    message`Lists the consumer groups and share groups of a cluster, with their state and lag: the number of records not yet consumed.`,
  examples: [
    ["sluice group list", "List all groups"],
    ["sluice group list --state empty | cut -f1", "The names of all empty groups"],
    [
      "sluice group list | cut -f1 | tr '\\n' '\\0' |\n    xargs -0 sluice group describe --",
      "Describe all groups",
    ],
  ],
  async run(options, context) {
    await withCluster(options, context, async (cluster) => {
      const { groups: found, unreachable } = await listGroupLags.run(cluster, { states: options.states });
      for (const { reason } of unreachable.filter(({ isOffline }) => isOffline)) {
        await sayLine(context, `warning: groups may be missing from the list: ${reason}`);
      }
      const [failure] = unreachable.filter(({ isOffline }) => !isOffline).map(({ broker, reason }) =>
        new UnreachableError(reason, broker)
      );
      // If a broker was unreachable and no group was found, the command fails. An empty list would wrongly suggest that
      // there are no groups.
      if (found.length === 0 && failure !== undefined) throw failure;
      const totalsOf = ({ partitions, ...group }: typeof found[number]) => {
        const lags = partitions?.map(({ lag }) => lag) ?? [];
        return { ...group, ...totalLag({ ...group, lags, hasUnknownOffsets: partitions === null }) };
      };
      const shown = found.map(totalsOf);
      const incomplete = new Set(shown.filter((one) => !one.isLagComplete).map((one) => one.groupId));
      await printResult(context, await withHiddenLag(shown, { cluster, context }), {
        GROUP: "groupId",
        STATE: "state",
        PROTOCOL: (one) => one.protocolType || "none",
        TYPE: "type",
        COORDINATOR: "coordinator",
        LAG: ({ groupId, type, lag, lacksOffsets }) => {
          if (context.process.stdout.isTerminal) {
            return lag !== null && lacksOffsets ? `${lag}?` : shownLag(type, lag) ?? "-";
          }
          // A script can use an incomplete lag as a lower bound, but would take 0 for a group that has caught up.
          return lag === 0 && incomplete.has(groupId) ? "-" : lag ?? "-";
        },
      });
      // Missing offsets are common, so only the table marks them.
      await warnOfIncompleteLag(context, found.map((one) => totalsOf({ ...one, lacksOffsets: false })));
      if (failure === undefined) return;
      await complain(context, "the list is incomplete: the groups of unreachable brokers are missing");
      throw failure;
    });
  },
});
