/** `sluice quota remove`. */

import { removeQuota } from "../../admin/access/quotas.ts";
import { defineCommand } from "../command.ts";
import { connectionFlags, withCluster } from "../connect.ts";
import { argument, message, multiple, string } from "../options.ts";
import { entityFlags, neededEntity } from "./values.ts";

export const removeCommand = defineCommand({
  options: { names: multiple(argument(string({ metavar: "QUOTA" }))), ...entityFlags },
  sharedOptions: connectionFlags,
  description: message`Removes limits of a user, client id or address; all of them unless some are named.`,
  examples: [
    ["sluice quota remove --for alice", "All limits of a user"],
    ["sluice quota remove --for alice producer_byte_rate", "One of them"],
  ],
  async run(options, context) {
    const input = { ...neededEntity(options), names: options.names };
    await withCluster(options, context, (cluster) => removeQuota.run(cluster, input));
  },
});
