/**
 * `deno task pairs`: builds this commit and the last release, and fails if the broker or a command takes more than 1.2
 * times the processor time now. `--pairs N`, `--seconds S` and `--only WORD` go to `pairs.ts`.
 */

import { taskArguments, TEXT } from "../../arguments.ts";
import { root, runProgram } from "../../checks/check.ts";

/** Stands for the last release until one is tagged. */
const UNTAGGED = "276d15a2";

async function run(cwd: string, command: string, ...args: string[]): Promise<void> {
  const { success } = await new Deno.Command(command, { args, cwd }).spawn().status;
  if (!success) throw new Error(`${command} ${args.join(" ")} failed`);
}

taskArguments(import.meta, { pairs: TEXT, seconds: TEXT, only: TEXT });
const tag = await runProgram("git", ["describe", "--tags", "--abbrev=0", "--match", "v*", "HEAD^"]);
const older = await Deno.makeTempDir({ prefix: "sluice-release-" });
try {
  await run(root, "git", "clone", "--quiet", "--no-checkout", root, older);
  await run(older, "git", "checkout", "--quiet", tag.success ? tag.output.trim() : UNTAGGED);
  for (const tree of [older, root]) {
    await run(tree, Deno.execPath(), "task", "compile", "--with", "bun", "--no-trial");
  }
  const pairs = ["run", "-A", "scripts/bench/releases/pairs.ts", `${older}/dist/sluice`, "dist/sluice"];
  await run(root, Deno.execPath(), ...pairs, ...Deno.args, "--at-most", "1.2");
} finally {
  await Deno.remove(older, { recursive: true });
}
