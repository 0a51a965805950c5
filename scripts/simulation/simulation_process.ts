/** The runtime settings of child processes that run simulations. They affect speed, and no result. */

import process from "node:process";

/**
 * - Most allocations are short-lived, so a large young generation copies less.
 * - Garbage collector threads would compete with the other simulation processes.
 * - Few functions run often enough to be optimized, so all get baseline code at once.
 * - Code and object layouts are kept from one seed to the next, which would otherwise compile them again.
 */
const ENGINE_FLAGS = [
  "--single-threaded-gc",
  "--min-semi-space-size=32",
  "--max-semi-space-size=64",
  "--initial-old-space-size=400",
  "--always-sparkplug",
  "--no-flush-bytecode",
  "--retain-maps-for-n-gc=100",
];

/** Makes glibc reuse the memory of freed buffers, in huge pages, instead of returning it to the kernel. */
const MALLOC_TUNABLES = [
  "glibc.malloc.hugetlb=1",
  "glibc.malloc.mmap_threshold=33554432",
  "glibc.malloc.trim_threshold=268435456",
  "glibc.malloc.tcache_count=20000",
];

/**
 * Returns the arguments of the current runtime that come before the script. In a short process, which runs only a few
 * seeds, the optimizing compiler costs more CPU time than it saves.
 */
export function runtimeArgs({ isShort }: { readonly isShort: boolean }): string[] {
  if (!("Deno" in globalThis)) return [];
  const flags = isShort ? [...ENGINE_FLAGS, "--no-turbofan"] : ENGINE_FLAGS;
  return ["run", "-A", "--no-check", `--v8-flags=${flags.join(",")}`];
}

export const RUNTIME_ENV = { GLIBC_TUNABLES: MALLOC_TUNABLES.join(":"), ...process.env };
