/** `sluice help`: explains commands and prints the manual. */

import { nearest } from "../../common/core/input/suggest.ts";
import { UsageError } from "../../common/core/errors.ts";
import { type Command, defineCommand } from "../command.ts";
import { type Group, route } from "../command_tree.ts";
import { argument, message, multiple, string } from "../shared/values/options.ts";
import { commandLike } from "../other_tools.ts";

/** Creates the `help` command, which explains the commands below `root` and prints the pages of the manual. */
export function helpCommand(root: Group): Command {
  return defineCommand({
    options: { words: multiple(argument(string({ metavar: "PAGE|COMMAND|WORD" }))) },
    description:
      message`Explains a command, prints a page of the manual, or searches the manual for other words. Without a name it lists all commands and pages.`,
    examples: [
      ["sluice help topic create", "The same as sluice topic create --help"],
      ["sluice help security", "How to set up TLS, authentication and ACLs"],
      ["sluice help consumer lag", "The section that fits these words best"],
      ["sluice help security quotas", "The same within one page"],
    ],
    async run({ words }, context) {
      const pages = root.pages ?? [];
      const page = pages.find(({ name }) => name === words[0]);
      if (page !== undefined && words.length === 1) {
        return await (await import("./manual_page.ts")).printPage(page, context);
      }
      const { path, target, rest: [unknown, ...more] } = route(words, root);
      const search = async (isPhrase: boolean) =>
        await (await import("./manual_search.ts")).printSearch(words, { pages, isPhrase }, context);
      // "broker is down" asks about a section of the manual, but "consume orders" asks about the command.
      if (unknown !== undefined && "load" in target && await search(true)) return;
      if (unknown !== undefined && "commands" in target) {
        const near = nearest(unknown, [...target.commands, ...pages].map(({ name }) => name)) ??
          (target === root ? commandLike(unknown) : null);
        const meansCommand = (target !== root || unknown.startsWith("kafka-")) && more.length === 0 &&
          near !== null;
        if (!meansCommand && await search(false)) return;
        throw new UsageError(
          `unknown command or page "${unknown}"` + (near === null ? "" : `; did you mean "${near}"?`),
        );
      }
      const { printHelp } = await import("./print_help.ts");
      await printHelp(target, { ...context, command: path.join(" ") });
    },
  });
}
