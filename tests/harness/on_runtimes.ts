/** Runs a test program on Deno, Bun and Node.js. */

import { fileURLToPath } from "node:url";
import { build } from "rolldown";
import { bunPath, denoPath } from "../../scripts/runtimes.ts";
import { temporaryDirectory } from "./broker.ts";

export const RUNTIMES = ["deno", "bun", "node"] as const;
export type RuntimeName = typeof RUNTIMES[number];

/** Returns the command that runs a TypeScript file. Node.js gets a bundle, as it does in the package. */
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
  return ["node", `${dir}/program.mjs`];
}
