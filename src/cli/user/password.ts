/** `sluice user password`. */

import { message } from "@optique/core/message";
import { defineCommand } from "../command.ts";
import { connectionFlags } from "../connect.ts";
import { givePassword, passwordFlags } from "./flags.ts";

export const passwordCommand = defineCommand({
  options: passwordFlags,
  sharedOptions: connectionFlags,
  description:
    message`Sets another password. Connections that are open stay open; new ones need the new password.`,
  examples: [["sluice user password alice", "Asks for the new password"]],
  run: (options, context) => givePassword(options, context, "existing"),
});
