/** Parses the words after a command's name into its options. */

import { formatMessage } from "@optique/core/message";
import { parseSync } from "@optique/core/parser";
import { UsageError } from "../core/errors.ts";
import type { Command } from "./command.ts";
import { translated } from "./other_tools.ts";

/** Whether help is requested; words after `--` do not count. */
export function wantsHelp(words: readonly string[]): boolean {
  const end = words.indexOf("--");
  const options = end < 0 ? words : words.slice(0, end);
  return options.includes("--help") || options.includes("-h");
}

/** Parses the options of a command. Throws {@link UsageError} if they are invalid. */
export function parseOptions(command: Command, words: readonly string[]): unknown {
  const result = parseSync(command.parser as never, words);
  if (result.success) return result.value;
  const others = translated(words);
  const again = others === null ? null : parseSync(command.parser as never, others);
  if (again?.success) return again.value;
  throw new UsageError(formatMessage(result.error, { quotes: true, colors: false }).replace(/\n+/g, " "));
}
