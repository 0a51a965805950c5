/** `sluice user list`. */

import { message } from "@optique/core/message";
import { listUsers } from "../../admin/access/users.ts";
import { defineCommand } from "../command.ts";
import { readCluster, resultFlags } from "../shared/connection/connect.ts";
import { printResult } from "../shared/terminal/output.ts";

export const listCommand = defineCommand({
  sharedOptions: resultFlags,
  description: message`Lists the users who authenticate with a password, and their mechanisms.`,
  examples: [["sluice user list", "List all users"]],
  async run(options, context) {
    const { users } = await readCluster(listUsers, {}, { options, context });
    await printResult(context, users, {
      USER: (one) => one.name,
      MECHANISMS: (one) => one.mechanisms.map(({ name }) => name).join(","),
    });
  },
});
