/** Runs a test program on Deno, Bun and Node.js. */

import { fileURLToPath } from "node:url";
import { build } from "rolldown";
import { bunPath, denoPath, oldestNodeCommand } from "../../scripts/runtimes.ts";
import { temporaryDirectory } from "./broker.ts";

export const RUNTIMES = ["deno", "bun", "node"] as const;

/** Returns the command that runs a TypeScript file. Node.js gets a bundle, because version 20 cannot run TypeScript. */
export async function commandFor(runtime: typeof RUNTIMES[number], program: URL): Promise<string[]> {
  const input = fileURLToPath(program);
  if (runtime === "deno") return [denoPath(), "run", "-A", "--node-modules-dir=manual", input];
  if (runtime === "bun") return [bunPath(), input];
  const dir = temporaryDirectory();
  const output = { dir, entryFileNames: "program.mjs", chunkFileNames: "[hash].mjs" };
  await build({
    input,
    platform: "node",
    external: [/^(bun:|@aws-sdk|@smithy|rolldown)/],
    logLevel: "silent",
    output,
  });
  // The package's polyfills, except Zstandard, which only the package's build can supply.
  const polyfills = Deno.readTextFileSync(new URL("../../src/package/older_node.js", import.meta.url));
  Deno.writeTextFileSync(`${dir}/polyfills.mjs`, polyfills.replace(/^.*spareZstd.*$/gm, ""));
  // The path of the executable works without a network, unlike npx.
  const [node, ...args] = oldestNodeCommand();
  const { stdout } = await new Deno.Command(node, { args: [...args, "-p", "process.execPath"] }).output();
  return [new TextDecoder().decode(stdout).trim(), "--import", `${dir}/polyfills.mjs`, `${dir}/program.mjs`];
}
