/** Runs a test program on Deno, Bun and Node.js. */

import { fileURLToPath } from "node:url";
import { build } from "rolldown";
import { bunPath, denoPath, NEWEST_NODE_COMMAND, oldestNodeCommand } from "../../scripts/runtimes.ts";
import { temporaryDirectory } from "./broker.ts";

export const RUNTIMES = ["deno", "bun", "node"] as const;
/** The runtimes of the conformance suite. "node" is the oldest Node.js that is supported. */
export const ALL_RUNTIMES = [...RUNTIMES, "newest node"] as const;
export type RuntimeName = typeof ALL_RUNTIMES[number];

/** Returns the path of a Node.js executable, which works without a network, unlike npx. */
export async function nodePath(runtime: "node" | "newest node"): Promise<string> {
  const [node, ...args] = runtime === "node" ? oldestNodeCommand() : NEWEST_NODE_COMMAND;
  const options = { args: [...args, "-p", "process.execPath"], stderr: "inherit" as const };
  const { success, stdout } = await new Deno.Command(node, options).output();
  if (!success) throw new Error(`cannot get the ${runtime} from npm`);
  return new TextDecoder().decode(stdout).trim();
}

/** Returns the command that runs a TypeScript file. Node.js gets a bundle, because version 20 cannot run TypeScript. */
export async function commandFor(runtime: RuntimeName, program: URL): Promise<[string, ...string[]]> {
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
  return [await nodePath(runtime), "--import", `${dir}/polyfills.mjs`, `${dir}/program.mjs`];
}
