/** The executable as scripts/compile.ts builds it with Bun, but with the names of its functions. */

import { root } from "../../checks/check.ts";
import { bunPath } from "../../runtimes.ts";
import { runClient } from "../peers/process.ts";

/** Builds it as `output`. Bytecode is left out: functions that come from there have no names for perf. */
export async function compileNamed(output: string): Promise<string> {
  const words = ["build", `${root}main.ts`, "--compile", "--outfile", output, "--format=esm", "--splitting"];
  await runClient(bunPath(), words, { timeoutMs: 120_000 });
  return output;
}
