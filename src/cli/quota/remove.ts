/** `sluice quota remove`. */

import { removeQuota } from "../../admin/access/quotas.ts";
import { defineCommand } from "../command.ts";
import { connectionFlags, withCluster } from "../shared/connection/connect.ts";
import { argument, message, multiple, string } from "../shared/values/options.ts";
import { entityFlags, neededEntity } from "./values.ts";

export const removeCommand = defineCommand({
  options: { names: multiple(argument(string({ metavar: "QUOTA" }))), ...entityFlags },
  sharedOptions: connectionFlags,
  description:
    message`Removes the named quotas of a user, client id or address, or all of them if none is named.`,
  examples: [
    ["sluice quota remove --for alice", "All limits of a user"],
    ["sluice quota remove --for alice producer_byte_rate", "One limit of a user"],
  ],
  async run(options, context) {
    const input = { ...neededEntity(options), names: options.names };
    await withCluster(options, context, (cluster) => removeQuota.run(cluster, input));
  },
});
