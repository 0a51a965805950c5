/** `sluice quota add`. */

import { parseLimit, setQuota } from "../../tools/admin/access/quotas.ts";
import { defineCommand } from "../command.ts";
import { resultFlags } from "../shared/connection/flags.ts";
import { message, pair, someArguments } from "../shared/values/options.ts";
import { entityFlags, requiredEntity } from "./values.ts";
import { dryRunFlag, runChange } from "../shared/change.ts";

export const addCommand = defineCommand({
  options: {
    limits: someArguments(pair, message`Expected at least one limit, such as producer_byte_rate=10MiB.`),
    ...entityFlags,
    dryRun: dryRunFlag,
  },
  sharedOptions: resultFlags,
  description:
    message`Sets client quotas, which apply per broker: producer_byte_rate and consumer_byte_rate in bytes per second, request_percentage of one CPU, controller_mutation_rate in partitions per second, and connection_creation_rate per address. Replaces an existing quota.`,
  examples: [
    ["sluice quota add --for alice producer_byte_rate=10MiB consumer_byte_rate=20MiB", "For a user"],
    ["sluice quota add --for '*' request_percentage=50", "The default for all users"],
    ["sluice quota add --ip 10.1.2.3 connection_creation_rate=5", "For an address"],
  ],
  async run(options, context) {
    const entity = requiredEntity(options);
    const limits = Object.fromEntries(options.limits.map(([name, text]) => [name, parseLimit(name, text)]));
    return await runChange(setQuota, { ...entity, limits }, { options, context });
  },
});
