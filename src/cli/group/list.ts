/** `sluice group list`. */

import { listGroups } from "../../client/group/group_admin.ts";
import { lagsOf } from "../../client/group/lag.ts";
import { totalLag } from "../../core/lag.ts";
import { defineCommand } from "../command.ts";
import { resultFlags, withCluster } from "../shared/connection/connect.ts";
import { choice, message, multiple, option } from "../shared/values/options.ts";
import { printResult } from "../shared/terminal/output.ts";

const states = [
  ...["stable", "empty", "preparingrebalance", "completingrebalance", "dead"] as const,
  ...["assigning", "reconciling"] as const,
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
    const groups = await withCluster(options, context, async (cluster) => {
      const found = await listGroups(cluster, options);
      const lags = await lagsOf(cluster, found);
      return found.map((group, index) => ({ ...group, lag: totalLag(lags[index]!.map(({ lag }) => lag)) }));
    });
    await printResult(context, groups, {
      GROUP: (one) => one.groupId,
      STATE: (one) => one.state,
      PROTOCOL: (one) => one.protocolType || "none",
      TYPE: (one) => one.type,
      COORDINATOR: (one) => one.coordinator,
      LAG: (one) => one.lag ?? "-",
    });
  },
});
