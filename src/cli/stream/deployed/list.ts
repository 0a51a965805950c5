/** `sluice stream list`. */

import { listPrograms } from "../../../tools/admin/applications.ts";
import { message } from "@optique/core/message";
import { defineCommand } from "../../command.ts";
import { printResult } from "../../shared/terminal/output.ts";
import { withDeployments } from "./deploy.ts";
import { resultFlags } from "../../shared/connection/flags.ts";

export const listCommand = defineCommand({
  sharedOptions: resultFlags,
  description:
    message`Lists the deployed applications of a cluster: their status (running, paused or failing, with the reason) and who deployed them.`,
  examples: [
    ["sluice stream list", "List all applications"],
    ["sluice stream list -o json", "The same with the tasks that each broker runs"],
  ],
  async run(options, context) {
    const { programs } = await withDeployments(options, context, (cluster) => listPrograms.run(cluster, {}));
    await printResult(context, programs, {
      PROGRAM: (one) => one.name,
      STATE: (one) => one.state,
      BROKERS: (one) => one.brokers.map(({ id }) => id).join(",") || "-",
      "DEPLOYED BY": (one) => one.deployedBy ?? "-",
      "DEPLOYED AT": (one) => one.deployedAt,
      REASON: (one) => one.reason ?? "-",
    });
  },
});
