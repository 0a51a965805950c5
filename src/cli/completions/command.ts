/** `sluice completions`: prints the shell completion script for this program. */

import { type Command, defineCommand } from "../command.ts";
import type { Group } from "../command_tree.ts";
import { print } from "../context.ts";
import { argument, choice, message } from "../shared/values/options.ts";
import type { WordTree } from "./tree.ts";

/** Creates the `completions` command, which covers all commands below `root`. */
export function completionsCommand(root: Group): Command {
  return defineCommand({
    options: { shell: argument(choice(["bash", "zsh", "fish", "powershell"], { metavar: "SHELL" })) },
    description:
      message`Prints completions of commands, options, their values and topics for bash, zsh, fish or PowerShell.`,
    examples: [
      ['eval "$(sluice completions bash)"', "In ~/.bashrc"],
      ['eval "$(sluice completions zsh)"', "In ~/.zshrc, after compinit"],
      [
        "sluice completions fish > ~/.config/fish/completions/sluice.fish",
        "Run once; fish loads it from there",
      ],
      ["sluice completions powershell | Out-String | Invoke-Expression", "In the file that $PROFILE names"],
    ],
    async run({ shell }, context) {
      const { wordTree } = await import("./tree.ts");
      await print(context, await scriptFor(shell, await wordTree(root)));
    },
  });
}

async function scriptFor(shell: "bash" | "zsh" | "fish" | "powershell", tree: WordTree): Promise<string> {
  switch (shell) {
    case "bash":
      return (await import("./bash.ts")).bashScript(tree);
    case "zsh":
      return (await import("./zsh.ts")).zshScript(tree);
    case "fish":
      return (await import("./fish.ts")).fishScript(tree);
    case "powershell":
      return (await import("./powershell.ts")).powershellScript(tree);
  }
}
