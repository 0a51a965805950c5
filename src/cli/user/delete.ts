/** `sluice user delete`. */

import { message } from "@optique/core/message";
import { deleteUser } from "../../admin/access/users.ts";
import { defineCommand } from "../command.ts";
import { connectionFlags, withCluster } from "../shared/connection/connect.ts";
import { userName } from "./flags.ts";

export const deleteCommand = defineCommand({
  options: { name: userName },
  sharedOptions: connectionFlags,
  description: message`Deletes a user. Its ACLs and quotas stay.`,
  examples: [["sluice user delete alice", "Delete a user"]],
  async run(options, context) {
    await withCluster(options, context, (cluster) => deleteUser.run(cluster, { user: options.name }));
  },
});
