/** The memory and CPU time of the process, as Deno, Bun and Node report them. */

import process from "node:process";
import type { CpuUse, MemoryUse } from "../../process.ts";

/** Converts the result of the runtime's `memoryUsage()` to a `MemoryUse`. */
export function memoryOf(
  { rss, heapUsed, heapTotal, external }: Record<"rss" | "heapUsed" | "heapTotal" | "external", number>,
): MemoryUse {
  return { residentBytes: rss, heapUsedBytes: heapUsed, heapTotalBytes: heapTotal, externalBytes: external };
}

/** The CPU time of the process until now. */
export function cpuUsed(): CpuUse {
  const { user, system } = process.cpuUsage();
  return { userMs: user / 1000, systemMs: system / 1000 };
}
