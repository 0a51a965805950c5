/** `sluice user password`. */

import { message } from "@optique/core/message";
import { defineCommand } from "../command.ts";
import { resultFlags } from "../shared/connection/flags.ts";
import { toggle } from "../shared/values/options.ts";
import { givePassword, passwordFlags } from "./flags.ts";

export const passwordCommand = defineCommand({
  options: {
    ...passwordFlags,
    force: toggle(
      "--force",
      message`Change it even if the nodes authenticate as this user. They cannot connect to each other until they restart with the new password.`,
    ),
  },
  sharedOptions: resultFlags,
  description:
    message`Changes the password of a user. Open connections stay open; new ones need the new password.`,
  examples: [["sluice user password alice", "Prompts for the new password"]],
  run: (options, context) => givePassword(options, context, "existing"),
});
