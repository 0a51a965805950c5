/** `sluice quota list`. */

import { listQuotas } from "../../admin/access/quotas.ts";
import { defineCommand } from "../command.ts";
import { readCluster } from "../../access/connect.ts";
import { resultFlags } from "../shared/connection/flags.ts";
import { message } from "../shared/values/options.ts";
import { printJson, printResult } from "../shared/terminal/output.ts";
import { entityFlags, entityOf } from "./values.ts";

export const listCommand = defineCommand({
  options: entityFlags,
  sharedOptions: resultFlags,
  description: message`Lists the quotas of users, client ids and addresses.`,
  examples: [
    ["sluice quota list", "All quotas"],
    ["sluice quota list --for alice", "The quotas of one user"],
  ],
  async run(options, context) {
    const { quotas } = await readCluster(listQuotas, entityOf(options), { options, context });
    if (context.isJson) return await printJson(context, quotas);
    const limits = quotas.flatMap((one) =>
      Object.entries(one.limits).map(([name, limit]) => ({ ...one, name, limit }))
    );
    await printResult(context, limits, {
      USER: (one) => one.user ?? "-",
      "CLIENT ID": (one) => one.clientId ?? "-",
      IP: (one) => one.ip ?? "-",
      QUOTA: (one) => one.name,
      LIMIT: (one) => one.limit,
    });
  },
});
