/** `sluice acl add`. */

import { addAcls } from "../../admin/access/acls.ts";
import { defineCommand } from "../command.ts";
import { connectionFlags, withCluster } from "../connect.ts";
import { message, toggle } from "../options.ts";
import { hostOption, operationsArgument, resourceArguments, userArgument } from "./values.ts";

export const addCommand = defineCommand({
  options: {
    subject: userArgument,
    operations: operationsArgument,
    resources: resourceArguments,
    deny: toggle("--deny", message`Deny it instead, whatever other ACLs allow.`),
    host: hostOption,
  },
  sharedOptions: connectionFlags,
  description:
    message`Gives a user permissions on topics, groups, transactions or the cluster. A name that ends in "*" stands for all that begin so, and one that ends in "\\*" has a star at its end.`,
  examples: [
    ["sluice acl add alice read topic:orders group:billing", "Consume a topic as a group"],
    ["sluice acl add alice write,create 'topic:orders-*'", "Produce to every topic that begins so"],
    ["sluice acl add bob all cluster", "Look after the cluster"],
    [
      "sluice acl add '*' read topic:secrets --deny --host 10.1.0.0/16",
      "Forbid something to everybody there",
    ],
  ],
  run: (options, context) =>
    withCluster(options, context, (cluster) => addAcls.run(cluster, { ...options, user: options.subject })),
});
