/** `sluice acl list`, `add` and `remove`. A rule is written as in `alice read,write topic:orders-*`. */

import {
  type AclRule,
  addAcls,
  listAcls,
  parseOperation,
  removeAcls,
} from "../../tools/admin/access/acls.ts";
import { parseResource } from "../../tools/admin/access/resource.ts";
import { commandOf, type Layout } from "../operation_command.ts";
import {
  argument,
  message,
  multiple,
  option,
  optional,
  someArguments,
  string,
  toggle,
  valueOf,
} from "../shared/values/options.ts";

const userArgument = argument(string({ metavar: "USER" }), {
  description: message`The user, such as alice; "*" is all users.`,
});
const operationsArgument = argument(
  valueOf("OPERATIONS", (text) => text.split(",").map(parseOperation)),
  {
    description: message`The operations, such as read,write; all means every operation.`,
  },
);
const resource = valueOf("RESOURCE", parseResource);
const resourceArguments = someArguments(
  resource,
  message`Expected at least one resource, such as topic:orders.`,
);
const anyResources = multiple(argument(resource));
const hostOption = optional(option("--host", string({ metavar: "ADDRESS" }), {
  description: message`Only for clients at this address, or in a range such as 10.0.0.0/8.`,
}));

const RULES: Layout<{ readonly acls: readonly AclRule[] }, AclRule> = {
  rows: ({ acls }) => acls,
  columns: {
    // Shows the full principal if the user name contains a colon. Otherwise the user `a:b` would look like a principal
    // of the type `a`.
    USER: ({ user, principal }) => user.includes(":") ? principal : user,
    PERMISSION: "permission",
    OPERATION: "operation",
    RESOURCE: "resource",
    HOST: "host",
  },
};

export const listCommand = commandOf(listAcls, {
  options: {
    resources: anyResources,
    user: optional(option("--for", string({ metavar: "USER" }), {
      description: message`Only ACLs for this user; "*" is all users.`,
    })),
  },
  description:
    message`Lists ACLs: all, or those that match the given resources, including prefixes and wildcards.`,
  examples: [
    ["sluice acl list", "All rules"],
    ["sluice acl list topic:orders", "The ACLs of a topic"],
    ["sluice acl list --for alice -o json", "The ACLs of one user, as JSON"],
  ],
  table: RULES,
});

export const addCommand = commandOf(addAcls, {
  options: {
    user: userArgument,
    operations: operationsArgument,
    resources: resourceArguments,
    deny: toggle("--deny", message`Deny instead of allow. A deny ACL overrides all allow ACLs.`),
    host: hostOption,
  },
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
});

export const removeCommand = commandOf(removeAcls, {
  options: {
    user: userArgument,
    operations: operationsArgument,
    resources: resourceArguments,
    deny: toggle("--deny", message`Remove only deny ACLs.`),
    allow: toggle("--allow", message`Remove only allow ACLs.`),
    host: hostOption,
  },
  description:
    message`Removes ACLs and prints them. Use the same arguments as for add; "any" matches every operation or resource. Without --allow or --deny, it removes both kinds.`,
  examples: [
    ["sluice acl remove alice read topic:orders", "One rule"],
    ["sluice acl remove alice any any", "All ACLs of alice"],
  ],
  input: ({ allow, deny, ...rule }) => ({
    ...rule,
    permission: allow === deny ? undefined : deny ? "deny" as const : "allow" as const,
  }),
  table: RULES,
});
