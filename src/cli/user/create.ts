/** `sluice user create`. */

import { message } from "@optique/core/message";
import { defineCommand } from "../command.ts";
import { connectionFlags } from "../shared/connection/connect.ts";
import { givePassword, passwordFlags } from "./flags.ts";

export const createCommand = defineCommand({
  options: passwordFlags,
  sharedOptions: connectionFlags,
  description: message`Creates a user who can log in with a password, on every SASL listener and over HTTP.`,
  examples: [
    ["sluice user create alice", "Prompts for the password"],
    ["sluice user create app --new-password-file /run/secrets/app", "In a script"],
  ],
  run: (options, context) => givePassword(options, context, "new"),
});
