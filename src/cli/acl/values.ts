/** The command-line syntax of ACLs, for example `alice read,write topic:orders-*`. */

import { type AclRule, parseOperation } from "../../tools/admin/access/acls.ts";
import type { CliContext } from "../context.ts";
import {
  argument,
  message,
  multiple,
  option,
  optional,
  someArguments,
  string,
  valueOf,
} from "../shared/values/options.ts";
import { printResult } from "../shared/terminal/output.ts";
import { parseResource } from "../../tools/admin/access/resource.ts";

export const userArgument = argument(string({ metavar: "USER" }), {
  description: message`The user, such as alice; "*" is all users.`,
});
export const operationsArgument = argument(
  valueOf("OPERATIONS", (text) => text.split(",").map(parseOperation)),
  {
    description: message`The operations, such as read,write; all means every operation.`,
  },
);
const resource = valueOf("RESOURCE", parseResource);
export const resourceArguments = someArguments(
  resource,
  message`Expected at least one resource, such as topic:orders.`,
);
export const anyResources = multiple(argument(resource));
export const hostOption = optional(option("--host", string({ metavar: "ADDRESS" }), {
  description: message`Only for clients at this address, or in a range such as 10.0.0.0/8.`,
}));

/** Prints rules as a table or as JSON. */
export async function printRules(
  context: CliContext,
  { acls }: { readonly acls: readonly AclRule[] },
): Promise<void> {
  await printResult(context, acls, {
    // Shows the full principal if the user name contains a colon. Otherwise the user `a:b` would look like a principal
    // of the type `a`.
    USER: ({ user, principal }) => user.includes(":") ? principal : user,
    PERMISSION: (one) => one.permission,
    OPERATION: (one) => one.operation,
    RESOURCE: (one) => one.resource,
    HOST: (one) => one.host,
  });
}
