/** `sluice user delete`. */

import { message } from "@optique/core/message";
import { deleteUser } from "../../admin/access/users.ts";
import { defineCommand } from "../command.ts";
import { resultFlags } from "../shared/connection/connect.ts";
import { userName } from "./flags.ts";
import { dryRunFlag, runChange } from "../shared/change.ts";

export const deleteCommand = defineCommand({
  options: { name: userName, dryRun: dryRunFlag },
  sharedOptions: resultFlags,
  description: message`Deletes a user. Its ACLs and quotas stay.`,
  examples: [["sluice user delete alice", "Delete a user"]],
  run: (options, context) => runChange(deleteUser, { user: options.name }, { options, context }),
});
