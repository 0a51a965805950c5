/** Writes the scripts in completions/, which `sluice completions SHELL` prints. `--check` only says what is stale. */

import { catalog } from "../../src/cli/catalog.ts";
import { writeOrCheck } from "./generated_files.ts";
import { bashScript } from "./shells/bash.ts";
import { fishScript } from "./shells/fish.ts";
import { powershellScript } from "./shells/powershell.ts";
import { wordTree } from "./shells/tree.ts";
import { zshScript } from "./shells/zsh.ts";

if (import.meta.main) {
  const tree = await wordTree(catalog);
  writeOrCheck(
    new Map([
      ["completions/sluice.bash", bashScript(tree)],
      ["completions/_sluice", zshScript(tree)],
      ["completions/sluice.fish", fishScript(tree)],
      ["completions/sluice.ps1", powershellScript(tree)],
    ]),
  );
}
