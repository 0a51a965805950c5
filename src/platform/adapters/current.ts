/** The platform and the process of the current runtime. */

import type { Platform } from "../platform.ts";
import type { Process } from "../process.ts";

/** Only the adapter of this runtime is loaded: the others may not even load here. */
export async function currentPlatform(): Promise<Platform> {
  if ("Deno" in globalThis) {
    const { denoPlatform } = await import("./deno/deno.ts");
    return denoPlatform();
  }
  if ("Bun" in globalThis) {
    const { bunPlatform } = await import("./bun/bun.ts");
    return bunPlatform();
  }
  const { nodePlatform } = await import("./node/node.ts");
  return nodePlatform();
}

/** Like {@link currentPlatform}, for the process. */
export async function currentProcess(): Promise<Process> {
  if ("Deno" in globalThis) {
    const { denoProcess } = await import("./deno/deno_process.ts");
    return denoProcess();
  }
  const { nodeProcess } = await import("./node/node_process.ts");
  return nodeProcess();
}
