/** `sluice acl list`. */

import { listAcls } from "../../tools/admin/access/acls.ts";
import { defineCommand } from "../command.ts";
import { readCluster } from "../../tools/access/connect.ts";
import { resultFlags } from "../shared/connection/flags.ts";
import { message, option, optional, string } from "../shared/values/options.ts";
import { anyResources, printRules } from "./values.ts";

export const listCommand = defineCommand({
  options: {
    resources: anyResources,
    subject: optional(option("--for", string({ metavar: "USER" }), {
      description: message`Only ACLs for this user; "*" is all users.`,
    })),
  },
  sharedOptions: resultFlags,
  description:
    message`Lists ACLs: all, or those that match the given resources, including prefixes and wildcards.`,
  examples: [
    ["sluice acl list", "All rules"],
    ["sluice acl list topic:orders", "The ACLs of a topic"],
    ["sluice acl list --for alice -o json", "The ACLs of one user, as JSON"],
  ],
  async run(options, context) {
    const input = { user: options.subject, resources: options.resources };
    await printRules(context, await readCluster(listAcls, input, { options, context }));
  },
});
