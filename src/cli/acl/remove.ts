/** `sluice acl remove`. */

import { removeAcls } from "../../admin/access/acls.ts";
import { defineCommand } from "../command.ts";
import { resultFlags, withCluster } from "../shared/connection/connect.ts";
import { message } from "../shared/values/options.ts";
import { hostOption, operationsArgument, printRules, resourceArguments, userArgument } from "./values.ts";

export const removeCommand = defineCommand({
  options: {
    subject: userArgument,
    operations: operationsArgument,
    resources: resourceArguments,
    host: hostOption,
  },
  sharedOptions: resultFlags,
  description:
    message`Removes ACLs and prints them. Use the same arguments as for add; "any" matches every operation or resource.`,
  examples: [
    ["sluice acl remove alice read topic:orders", "One rule"],
    ["sluice acl remove alice any any", "All ACLs of alice"],
  ],
  async run(options, context) {
    const input = { ...options, user: options.subject };
    await printRules(
      context,
      await withCluster(options, context, (cluster) => removeAcls.run(cluster, input)),
    );
  },
});
