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

/** Returns the `Process` implementation. Libraries load it only when they need it. */
export async function currentProcess(): Promise<Process> {
  return (await import("./process/system_process.ts")).systemProcess();
}
