/** `sluice group delete`. */

import { deleteGroup } from "../../admin/groups/change.ts";
import { BrokerError } from "../../client/errors.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { defineCommand } from "../command.ts";
import { connectionFlags, withCluster } from "../shared/connection/connect.ts";
import { complain, tell } from "../context.ts";
import { message, toggle } from "../shared/values/options.ts";
import { groupNames } from "../shared/group_names.ts";

export const deleteCommand = defineCommand({
  options: {
    names: groupNames,
    ifExists: toggle("--if-exists", message`Skip groups that do not exist.`),
  },
  sharedOptions: connectionFlags,
  description:
    message`Deletes groups with their committed offsets. Refuses groups that have members. This cannot be undone.`,
  examples: [
    ["sluice group delete orders-app", "Delete a group"],
    [
      "sluice group list --state empty | cut -f1 | tr '\\n' '\\0' |\n    xargs -0 sluice group delete --",
      "Delete all empty groups",
    ],
  ],
  async run(options, context) {
    const { names, ifExists } = options;
    const refusals = await withCluster(options, context, async (cluster) => {
      const found: string[] = [];
      for (const name of new Set(names)) {
        try {
          await deleteGroup.run(cluster, { group: name });
          await tell(context, `deleted group ${name}`);
        } catch (error) {
          if (!(error instanceof BrokerError)) throw error;
          if (!ifExists || error.code !== ErrorCode.GROUP_ID_NOT_FOUND) found.push(error.message);
        }
      }
      return found;
    });
    return await complain(context, ...refusals);
  },
});
