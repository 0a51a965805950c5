/** The ways in which people run Sluice: what holds for a server of HTTP has to hold on each. */

import { fileURLToPath } from "node:url";
import { denoPath } from "../../scripts/runtimes.ts";
import { bun } from "../conformance/surroundings.ts";

const root = fileURLToPath(new URL("../../", import.meta.url));

/** The words that start the program, by the name of the runtime. */
export const programs: Readonly<Record<string, readonly string[]>> = {
  deno: [denoPath(), "run", "-A", "--node-modules-dir=manual", `${root}main.ts`],
  bun: [...bun.command, `${root}main.ts`],
  node: ["node", `${root}src/package/sluice.js`],
};
