/** `sluice completions`: prints the shell completion script for this program. */

import { defineCommand } from "./command.ts";
import { print } from "./context.ts";
import { argument, choice, message } from "./shared/values/options.ts";

/** The scripts are generated beforehand, because that loads every command, and a shell asks for one at each start. */
const SCRIPTS = {
  bash: () => import("../../completions/sluice.bash", { with: { type: "text" } }),
  zsh: () => import("../../completions/_sluice", { with: { type: "text" } }),
  fish: () => import("../../completions/sluice.fish", { with: { type: "text" } }),
  powershell: () => import("../../completions/sluice.ps1", { with: { type: "text" } }),
};

export const completionsCommand = defineCommand({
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
  run: async ({ shell }, context) => await print(context, (await SCRIPTS[shell]()).default),
});
