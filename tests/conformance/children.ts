/** Starts `child.ts` on every runtime. */

import { commandFor, RUNTIMES } from "../harness/on_runtimes.ts";
import type { Runtime } from "./surroundings.ts";

/** The command of each runtime ends with the program. */
export const runtimes: readonly Runtime[] = await Promise.all(RUNTIMES.map(async (name) => ({
  name,
  command: await commandFor(name, new URL("child.ts", import.meta.url)),
})));

/** Starts the program with its streams piped. */
export function startChild(
  { command: [command, ...before] }: Runtime,
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
): Deno.ChildProcess {
  return new Deno.Command(command, {
    args: [...before, ...args],
    env,
    stdin: "piped",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
}
