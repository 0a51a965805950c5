/** `sluice acl add`. */

import { addAcls } from "../../tools/admin/access/acls.ts";
import { defineCommand } from "../command.ts";
import { resultFlags } from "../shared/connection/flags.ts";
import { message, toggle } from "../shared/values/options.ts";
import { hostOption, operationsArgument, resourceArguments, userArgument } from "./values.ts";
import { dryRunFlag, runChange } from "../shared/change.ts";

export const addCommand = defineCommand({
  options: {
    subject: userArgument,
    operations: operationsArgument,
    resources: resourceArguments,
    deny: toggle("--deny", message`Deny instead of allow. A deny ACL overrides all allow ACLs.`),
    host: hostOption,
    dryRun: dryRunFlag,
  },
  sharedOptions: resultFlags,
  description:
    message`Grants a user permissions on topics, groups, transactions or the cluster. A name that ends in "*" is a prefix; write "\\*" for a literal star at the end.`,
  examples: [
    ["sluice acl add alice read topic:orders group:billing", "Consume a topic as a group"],
    ["sluice acl add alice write,create 'topic:orders-*'", "Produce to every topic with this prefix"],
    ["sluice acl add bob all cluster", "Administer the cluster"],
    [
      "sluice acl add '*' read topic:secrets --deny --host 10.1.0.0/16",
      "Deny reads to all users from an address range",
    ],
  ],
  run: (options, context) => runChange(addAcls, { ...options, user: options.subject }, { options, context }),
});
