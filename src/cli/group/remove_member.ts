/** `sluice group remove-member`. */

import { removeGroupMembers } from "../../tools/admin/groups/remove_members.ts";
import { UsageError } from "../../common/core/errors.ts";
import { argument, message, multiple, string, toggle } from "../shared/values/options.ts";
import { commandOf } from "../operation_command.ts";

export const removeMemberCommand = commandOf(removeGroupMembers, {
  options: {
    group: argument(string({ metavar: "GROUP" })),
    members: multiple(argument(string({ metavar: "MEMBER" }))),
    all: toggle("--all", message`Remove all members.`),
  },
  description:
    message`Removes members from a group of any type, without waiting for their sessions to expire. MEMBER is a member id as "sluice group describe" shows it, or a group.instance.id. A member that is still running joins again.`,
  examples: [
    ["sluice group remove-member orders-app web-3f2a9c1e", "Remove a consumer that was killed"],
    ["sluice group remove-member orders-app --all", "Empty a group before a reset"],
  ],
  input(values) {
    if (values.all === values.members.length > 0) {
      throw new UsageError("expected either the members to remove, or --all");
    }
    return values;
  },
  said: ({ name }, { group }) => `removed member ${name.slice(group.length + 1)} from group ${group}`,
});
