/** Prints the text of `--help`. */

import type { Group, Leaf } from "../command_tree.ts";
import { type CliContext, print } from "../context.ts";
import { styleFor } from "../shared/terminal/style.ts";
import { commandHelp, groupHelp, type PageOptions } from "./command_help.ts";

/** Prints the help page of a command or group. It goes to standard output unless another `printer` is given. */
export async function printHelp(target: Leaf | Group, context: CliContext, printer = print): Promise<void> {
  const options = pageOptions(context);
  const text = "load" in target
    ? commandHelp(context.command, await target.load(), options)
    : groupHelp(context.command, target, options);
  await printer(context, text);
}

/**
 * Returns the width and style for help pages. The width is at most 100 characters, because longer lines are hard to
 * read.
 */
export function pageOptions({ process }: CliContext): PageOptions {
  return { width: Math.min(process.stdout.columns() ?? 80, 100), style: styleFor(process.stdout, process) };
}
