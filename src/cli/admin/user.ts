/** `sluice user create` and `sluice user password`. */

import { readPassword } from "../../tools/access/password.ts";
import { createUser, expectUser, setPassword } from "../../tools/admin/access/users.ts";
import type { Cluster } from "../../client/cluster.ts";
import {
  DEFAULT_ITERATIONS,
  MAX_ITERATIONS,
  MIN_ITERATIONS,
} from "../../common/security/sasl/scram/scram_keys.ts";
import type { ValuesOf } from "../command.ts";
import type { CliContext } from "../context.ts";
import { commandOf } from "../operation_command.ts";
import { dryRunFlag } from "../shared/connection/flags.ts";
import {
  argument,
  integer,
  message,
  option,
  optional,
  string,
  toggle,
  withDefault,
} from "../shared/values/options.ts";

/** The arguments of the commands that give a user a password. */
const passwordFlags = {
  user: argument(string({ metavar: "USER" })),
  newPasswordFile: optional(option("--new-password-file", string({ metavar: "FILE" }), {
    description:
      message`Read the user's password from the first line of a file; - is standard input. Default: SLUICE_NEW_PASSWORD, or a prompt.`,
  })),
  iterations: withDefault(
    option("--iterations", integer({ metavar: "N", min: MIN_ITERATIONS, max: MAX_ITERATIONS }), {
      description:
        message`SCRAM iterations (default: 4096). More iterations slow down both password guessing and authentication.`,
    }),
    DEFAULT_ITERATIONS,
  ),
  dryRun: dryRunFlag,
};

/** Checks whether the user exists, and only then reads the new password from a file, the environment or a prompt. */
function withPassword<Values extends Omit<ValuesOf<typeof passwordFlags>, "dryRun">>(
  { newPasswordFile, ...input }: Values,
  context: CliContext & { readonly dryRun: boolean },
  expected: "new" | "existing",
) {
  return async (cluster: Cluster) => {
    await expectUser(cluster, input.user, expected);
    const password = context.dryRun ? "" : await readPassword({
      file: newPasswordFile,
      flag: "--new-password-file",
      variable: "SLUICE_NEW_PASSWORD",
      question: `New password of ${input.user}: `,
    }, context);
    return { ...input, password };
  };
}

export const createCommand = commandOf(createUser, {
  options: passwordFlags,
  description:
    message`Creates a user who can authenticate with a password, on every SASL listener and over HTTP.`,
  examples: [
    ["sluice user create alice", "Prompts for the password"],
    ["sluice user create app --new-password-file /run/secrets/app", "In a script"],
  ],
  input: (values, context) => withPassword(values, context, "new"),
});

export const passwordCommand = commandOf(setPassword, {
  options: {
    ...passwordFlags,
    force: toggle(
      "--force",
      message`Change it even if the nodes authenticate as this user. They cannot connect to each other until they restart with the new password.`,
    ),
  },
  description:
    message`Changes the password of a user. Open connections stay open; new ones need the new password.`,
  examples: [["sluice user password alice", "Prompts for the new password"]],
  input: (values, context) => withPassword(values, context, "existing"),
});
