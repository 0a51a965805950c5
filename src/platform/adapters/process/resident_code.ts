/**
 * Keeps the executable's code in memory. A busy broker fills the page cache with records, and Linux then evicts code
 * pages too. Reading one back blocks the serving thread, behind all queued writes of that disk.
 */

import * as fs from "node:fs";
import process from "node:process";
import { loadLibc } from "../libc.ts";

interface Calls {
  mlock2(start: number, length: number, flags: number): number;
}

/** Locks each page when it is first used, so code that never runs takes no memory. */
const MLOCK_ONFAULT = 1;
const SIGNATURES = { mlock2: { args: ["u64", "u64", "i32"], returns: "i32" } };

/** Returns the address ranges at which the file `path` is mapped. `maps` is the text of /proc/PID/maps. */
export function mappingsOf(
  maps: string,
  path: string,
): { readonly start: number; readonly length: number }[] {
  return [...maps.matchAll(/^([0-9a-f]+)-([0-9a-f]+) r\S+ \S+ \S+ \d+ +(.+)$/gm)]
    .filter(([, , , file]) => file === path)
    .map(([, from, to]) => ({ start: parseInt(from!, 16), length: parseInt(to!, 16) - parseInt(from!, 16) }));
}

/** Locks as much as RLIMIT_MEMLOCK allows. The node works without it, so a refusal is not reported. */
export function keepCodeResident(): void {
  const calls = process.platform === "linux" ? loadLibc<Calls>(SIGNATURES) : null;
  if (calls === null) return;
  try {
    const ranges = mappingsOf(fs.readFileSync("/proc/self/maps", "utf8"), fs.readlinkSync("/proc/self/exe"));
    for (const { start, length } of ranges) calls.mlock2(start, length, MLOCK_ONFAULT);
  } catch {
    // Without /proc, the code cannot be located.
  }
}
