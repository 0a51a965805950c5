/** The ways in which people run Sluice: what holds for a server of HTTP has to hold on each. */

import { fileURLToPath } from "node:url";
import { denoPath } from "../../scripts/runtimes.ts";
import { bun } from "../conformance/surroundings.ts";
import { nodePath } from "./on_runtimes.ts";

const root = fileURLToPath(new URL("../../", import.meta.url));

/** The words that start the program, by the name of the runtime. */
export const programs: Readonly<Record<string, readonly string[]>> = {
  deno: [denoPath(), "run", "-A", "--node-modules-dir=manual", `${root}main.ts`],
  bun: [...bun.command, `${root}main.ts`],
  node: ["node", `${root}src/package/sluice.js`],
};

/** Like {@link programs}, with the oldest and the newest Node.js instead of that of the PATH. */
export async function allPrograms(): Promise<Readonly<Record<string, readonly string[]>>> {
  const onNode = async (runtime: "node" | "newest node") => [await nodePath(runtime), programs["node"]![1]!];
  return { ...programs, node: await onNode("node"), "newest node": await onNode("newest node") };
}
