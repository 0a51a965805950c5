/** The parts of `Process` that depend on the operating system, and not on the runtime. */

import { readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import process from "node:process";
import type { Process } from "../../process.ts";

export function systemTraits(): Pick<Process, "processors" | "userId" | "withSlashes"> {
  return {
    processors: () => Math.min(availableParallelism(), processorQuota(textOf)),
    userId: () => process.getuid?.(),
    ...(process.platform === "win32" ? { withSlashes: (path: string) => path.replaceAll("\\", "/") } : {}),
  };
}

/** The content of a file; empty if it cannot be read. */
function textOf(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "";
  }
}

/**
 * How many CPUs the control groups of Linux allow, rounded up; Infinity without a quota. `docker run --cpus`, the
 * limit of a pod and systemd's `CPUQuota` set one. Each group above the process's own may have it.
 */
export function processorQuota(read: (path: string) => string): number {
  let least = Infinity;
  for (const [, controllers, group] of read("/proc/self/cgroup").matchAll(/^\d+:([^:]*):(.*)$/gm)) {
    if (controllers !== "" && !controllers!.split(",").includes("cpu")) continue;
    const names = group!.split("/").filter((name) => name !== "");
    for (let depth = 0; depth <= names.length; depth++) {
      const file = (name: string) =>
        read(["/sys/fs/cgroup", controllers, ...names.slice(0, depth), name].filter(Boolean).join("/"));
      const [quota, period] = controllers === ""
        ? file("cpu.max").split(" ")
        : [file("cpu.cfs_quota_us"), file("cpu.cfs_period_us")];
      const share = Number(quota) / Number(period);
      if (share > 0) least = Math.min(least, Math.ceil(share));
    }
  }
  return least;
}
