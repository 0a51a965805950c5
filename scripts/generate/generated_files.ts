/** Formats generated files and writes them, or with `--check` among the arguments says which are stale and fails. */

import { dirname } from "node:path";
import config from "../../deno.json" with { type: "json" };
import { exists, root, runProgram } from "../checks/check.ts";

/** The files as `deno fmt` wants them, so that they pass the format check. They are texts by path. */
export async function formatted(files: ReadonlyMap<string, string>): Promise<Map<string, string>> {
  const folder = await Deno.makeTempDir();
  try {
    const copies = new Map(
      Array.from(files.keys(), (path) => [path, `${folder}/${path.replaceAll("/", "_")}`]),
    );
    for (const [path, copy] of copies) Deno.writeTextFileSync(copy, files.get(path)!);
    // deno.json would exclude the temporary folder that pnpm gives a build, because it is in node_modules.
    const options = ["--quiet", "--no-config", `--line-width=${config.fmt.lineWidth}`];
    const { success, output } = await runProgram(Deno.execPath(), ["fmt", ...options, ...copies.values()]);
    if (!success) throw new Error(output);
    return new Map(Array.from(copies, ([path, copy]) => [path, Deno.readTextFileSync(copy)]));
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

/** `files` are texts by path from the root of the repository. Ends the program with 1 when something is stale. */
export function writeOrCheck(files: ReadonlyMap<string, string>): void {
  const checking = Deno.args.includes("--check");
  const stale: string[] = [];
  for (const [path, text] of files) {
    if (exists(path) && Deno.readTextFileSync(root + path) === text) continue;
    stale.push(path);
    if (checking) continue;
    Deno.mkdirSync(dirname(root + path), { recursive: true });
    Deno.writeTextFileSync(root + path, text);
  }
  if (stale.length === 0) return;
  console.log(`${checking ? "stale" : "written"}: ${stale.join(", ")}`);
  if (checking) Deno.exit(1);
}
