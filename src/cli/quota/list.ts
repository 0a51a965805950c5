/** `sluice quota list`. */

import { quotaRows } from "../../tools/admin/access/quota_rows.ts";
import { listQuotas } from "../../tools/admin/access/quotas.ts";
import { defineCommand } from "../command.ts";
import { sayLine } from "../context.ts";
import { readCluster } from "../../tools/access/connect.ts";
import { resultFlags } from "../shared/connection/flags.ts";
import { message } from "../shared/values/options.ts";
import { printJson, printResult } from "../shared/terminal/output.ts";
import { entityFlags, entityOf } from "./values.ts";

export const listCommand = defineCommand({
  options: entityFlags,
  sharedOptions: resultFlags,
  description:
    message`Lists the quotas of users, client ids and addresses. USE is the highest recent rate of one of them on one broker. The JSON has the use of each.`,
  examples: [
    ["sluice quota list", "All quotas"],
    ["sluice quota list --for alice", "The quotas of one user"],
  ],
  async run(options, context) {
    const listed = await readCluster(listQuotas, entityOf(options), { options, context });
    const { quotas, unmeasured } = listed;
    if (context.isJson) return await printJson(context, quotas);
    await printResult(context, quotaRows(listed), {
      USER: (one) => one.user ?? "-",
      "CLIENT ID": (one) => one.clientId ?? "-",
      IP: (one) => one.ip ?? "-",
      QUOTA: (one) => one.name,
      LIMIT: (one) => one.limit,
      USE: (one) => one.use ?? "-",
      "USED BY": (one) => one.usedBy ?? "-",
      THROTTLED: (one) => one.throttled || "-",
    });
    if (unmeasured.length > 0) {
      await sayLine(context, `The use is unknown on these brokers: ${unmeasured.join(", ")}.`);
    }
  },
});
