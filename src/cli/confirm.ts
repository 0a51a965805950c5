/**
 * Asks for confirmation of a change that cannot be undone, such as deleting topics by pattern or promoting a mirror.
 */

import { CommandError } from "../common/core/command_error.ts";
import { UsageError } from "../common/core/errors.ts";
import { type CliContext, say } from "./context.ts";
import { message, toggle } from "./shared/values/options.ts";
import { readLine } from "../tools/access/password.ts";

export const yesFlag = toggle(["-y", "--yes"], message`Delete without asking.`);

/** Asks the user to confirm an action such as "delete 3 topics". Throws unless the user agrees. */
export async function confirm(action: string, context: CliContext): Promise<void> {
  const { stdin } = context.process;
  if (!stdin.isTerminal) {
    throw new UsageError(`cannot ask for confirmation without a terminal; add --yes to ${action}`);
  }
  await say(context, `Really ${action}? [y/N] `);
  const answer = new TextDecoder().decode(await readLine(stdin));
  if (!/^\s*y(es)?\s*$/i.test(answer)) throw new CommandError("not confirmed; nothing was changed");
}
