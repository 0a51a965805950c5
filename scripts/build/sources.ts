/** Identifies the sources that a build is made from. */

import { createHash } from "node:crypto";
import { readdirSync, statSync } from "node:fs";
import { exists, root, runProgram } from "../checks/check.ts";
import { runs } from "../runtimes.ts";

/** The declarations that the build writes between the sources. */
export const DECLARATIONS = {
  admin: "src/package/client/admin.d.cts",
  stream: "src/package/stream.d.cts",
} as const;

/** The short name of the commit, with `.changed` if sources differ from it; `unknown` without a clone or git. */
async function commit(): Promise<string> {
  if (!exists(".git") || !runs("git", ["--version"])) return "unknown";
  const { success, output } = await runProgram("git", ["rev-parse", "--short=8", "HEAD"]);
  if (!success) throw new Error(`cannot read the commit: ${output}`);
  const changes = await runProgram("git", ["--no-optional-locks", "status", "--porcelain", "main.ts", "src"]);
  return changes.output === "" ? output : `${output}.changed`;
}

/** The constants that a bundler defines, as JavaScript by name. */
export async function buildConstants(): Promise<Record<string, string>> {
  return { SLUICE_COMMIT: JSON.stringify(await commit()) };
}

/** A hash that changes with the commit, and with each file that goes into a build. */
export async function fingerprint(): Promise<string> {
  const filesIn = (folder: string) =>
    readdirSync(root + folder, { recursive: true, encoding: "utf8" })
      .map((name) => `${folder}/${name.replaceAll("\\", "/")}`);
  const written: readonly string[] = Object.values(DECLARATIONS);
  const hash = createHash("sha256").update(await commit());
  for (
    const path of ["main.ts", ...filesIn("src"), ...filesIn("completions"), ...filesIn("scripts/build")]
      .sort()
  ) {
    const file = statSync(root + path);
    if (file.isFile() && !written.includes(path)) hash.update(`${path} ${file.size} ${file.mtimeMs}\n`);
  }
  return hash.update(Deno.readFileSync(`${root}deno.lock`)).digest("hex");
}
