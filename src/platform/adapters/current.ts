/** The platform and the process of the current runtime. */

import type { Platform } from "../platform.ts";
import type { Process } from "../process.ts";

/**
 * Returns the platform of the current runtime. Only that runtime's adapter is imported, because the others may fail to
 * load.
 */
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

/** Returns the `Process` implementation of the current runtime. */
export async function currentProcess(): Promise<Process> {
  if ("Deno" in globalThis) {
    const { denoProcess } = await import("./deno/deno_process.ts");
    return denoProcess();
  }
  const { nodeProcess } = await import("./node/node_process.ts");
  return nodeProcess();
}
