/** The flags and the implementation of `sluice user create` and `sluice user password`. */

import type { ConnectionOptions } from "../../tools/access/options.ts";
import { createUser, expectUser, setPassword } from "../../tools/admin/access/users.ts";
import { DEFAULT_ITERATIONS, MAX_ITERATIONS, MIN_ITERATIONS } from "../../common/security/sasl/scram/scram_keys.ts";
import type { ValuesOf } from "../command.ts";
import type { CliContext } from "../context.ts";
import {
  argument,
  integer,
  message,
  option,
  optional,
  string,
  withDefault,
} from "../shared/values/options.ts";
import { readPassword } from "../../tools/access/password.ts";
import { dryRunFlag, runChange } from "../shared/change.ts";

/** The arguments of the commands that give a user a password. */
export const passwordFlags = {
  name: argument(string({ metavar: "USER" })),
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

/**
 * Reads the new password from a file, the environment or a prompt. Then creates the user, or changes the user's
 * password.
 */
export async function givePassword(
  options: ValuesOf<typeof passwordFlags> & ConnectionOptions & { readonly force?: boolean },
  context: CliContext,
  expected: "new" | "existing",
): Promise<number> {
  const { name, iterations, newPasswordFile, dryRun } = options;
  return await runChange(expected === "new" ? createUser : setPassword, async (cluster) => {
    await expectUser(cluster, name, expected);
    const password = dryRun ? "" : await readPassword({
      file: newPasswordFile,
      flag: "--new-password-file",
      variable: "SLUICE_NEW_PASSWORD",
      question: `New password of ${name}: `,
    }, context);
    return { user: name, password, iterations, ...options.force && { force: true } };
  }, { options, context });
}
