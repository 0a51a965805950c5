/** `sluice acl remove`. */

import { removeAcls } from "../../tools/admin/access/acls.ts";
import { defineCommand } from "../command.ts";
import { resultFlags } from "../shared/connection/flags.ts";
import { message, toggle } from "../shared/values/options.ts";
import { hostOption, operationsArgument, printRules, resourceArguments, userArgument } from "./values.ts";
import { dryRunFlag, runChange } from "../shared/change.ts";

export const removeCommand = defineCommand({
  options: {
    subject: userArgument,
    operations: operationsArgument,
    resources: resourceArguments,
    deny: toggle("--deny", message`Remove only deny ACLs.`),
    allow: toggle("--allow", message`Remove only allow ACLs.`),
    host: hostOption,
    dryRun: dryRunFlag,
  },
  sharedOptions: resultFlags,
  description:
    message`Removes ACLs and prints them. Use the same arguments as for add; "any" matches every operation or resource. Without --allow or --deny, it removes both kinds.`,
  examples: [
    ["sluice acl remove alice read topic:orders", "One rule"],
    ["sluice acl remove alice any any", "All ACLs of alice"],
  ],
  run(options, context) {
    const permission = options.allow === options.deny ? undefined : options.deny ? "deny" : "allow";
    return runChange(removeAcls, { ...options, user: options.subject, permission }, {
      options,
      context,
      show: (removed) => printRules(context, removed),
    });
  },
});
