/** Deno's formatter and linter as checks. Without paths, they check the whole repository. */

import { type Check, type Outcome, programCheck, root, runProgram } from "./check.ts";

/** Reports only the names of the files, because `deno fmt` fixes the differences. */
export function formatCheck(paths: readonly string[] = []): Check {
  return {
    name: "format",
    hint: "Run `deno fmt`.",
    async run(): Promise<Outcome> {
      const { success, output } = await runProgram(Deno.execPath(), [
        "fmt",
        "--check",
        "--permit-no-files",
        ...paths,
      ]);
      if (success) return { problems: [] };
      const files = [...output.matchAll(/^from (.*):$/gm)].map((match) => match[1] ?? "");
      const messages = files.length > 0 ? files.map((file) => file.replace(root, "")) : [output];
      return { problems: messages.map((message) => ({ message })) };
    },
  };
}

export function lintCheck(paths: readonly string[] = []): Check {
  const hint = "Each message names its rule; https://docs.deno.com/lint explains it.";
  return programCheck("lint", hint, ["lint", "--quiet", "--permit-no-files", ...paths]);
}
