/** `sluice quota remove`. */

import { removeQuota } from "../../tools/admin/access/quotas.ts";
import { defineCommand } from "../command.ts";
import { resultFlags } from "../shared/connection/flags.ts";
import { argument, message, multiple, string } from "../shared/values/options.ts";
import { entityFlags, requiredEntity } from "./values.ts";
import { dryRunFlag, runChange } from "../shared/change.ts";

export const removeCommand = defineCommand({
  options: { names: multiple(argument(string({ metavar: "QUOTA" }))), ...entityFlags, dryRun: dryRunFlag },
  sharedOptions: resultFlags,
  description:
    message`Removes the named quotas of a user, client id or address, or all of them if none is named.`,
  examples: [
    ["sluice quota remove --for alice", "All limits of a user"],
    ["sluice quota remove --for alice producer_byte_rate", "One limit of a user"],
  ],
  async run(options, context) {
    const input = { ...requiredEntity(options), names: options.names.length > 0 ? options.names : undefined };
    return await runChange(removeQuota, input, { options, context });
  },
});
