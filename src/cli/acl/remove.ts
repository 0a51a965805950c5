/** `sluice acl remove`. */

import { removeAcls } from "../../admin/access/acls.ts";
import { defineCommand } from "../command.ts";
import { resultFlags } from "../shared/connection/connect.ts";
import { message } from "../shared/values/options.ts";
import { hostOption, operationsArgument, printRules, resourceArguments, userArgument } from "./values.ts";
import { dryRunFlag, runChange } from "../shared/change.ts";

export const removeCommand = defineCommand({
  options: {
    subject: userArgument,
    operations: operationsArgument,
    resources: resourceArguments,
    host: hostOption,
    dryRun: dryRunFlag,
  },
  sharedOptions: resultFlags,
  description:
    message`Removes ACLs and prints them. Use the same arguments as for add; "any" matches every operation or resource.`,
  examples: [
    ["sluice acl remove alice read topic:orders", "One rule"],
    ["sluice acl remove alice any any", "All ACLs of alice"],
  ],
  run: (options, context) =>
    runChange(removeAcls, { ...options, user: options.subject }, {
      ...{ options, context },
      show: (removed) => printRules(context, removed),
    }),
});
