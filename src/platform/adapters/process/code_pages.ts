/**
 * Releases the memory pages of the program's own code. Startup touches half of the executable: parsers, compilers, and
 * code that runs once. Linux keeps these pages in the process although they are no longer needed. Released pages stay
 * in the page cache, and are mapped again when needed.
 */

import * as fs from "node:fs";
import process from "node:process";
import { loadLibc } from "../libc.ts";

/** A range of addresses. */
interface Range {
  readonly start: number;
  readonly length: number;
}

interface Calls {
  madvise(start: number, length: number, advice: number): number;
}

const MADV_DONTNEED = 4;
const SIGNATURES = { madvise: { args: ["u64", "u64", "i32"], returns: "i32" } };

/**
 * Returns the memory ranges of the file at `path` that are safe to release. `smaps` is the text of /proc/PID/smaps.
 *
 * A range is safe if it is mapped read-only and has no modified pages. Releasing a modified page, such as one that the
 * dynamic linker has patched, would lose the change.
 */
export function unchangedMappings(smaps: string, path: string): Range[] {
  const ranges: Range[] = [];
  let candidate: Range | null = null;
  for (const line of smaps.split("\n")) {
    const head = /^([0-9a-f]+)-([0-9a-f]+) r-([x-])p \S+ \S+ [1-9]\d* +(.+)$/.exec(line);
    if (head !== null) {
      const start = parseInt(head[1]!, 16);
      candidate = head[4] === path ? { start, length: parseInt(head[2]!, 16) - start } : null;
    } else if (/^[0-9a-f]+-[0-9a-f]+ /.test(line)) {
      candidate = null;
    } else if (candidate !== null && /^Anonymous: +0 kB$/.test(line)) {
      ranges.push(candidate);
      candidate = null;
    }
  }
  return ranges;
}

/**
 * Returns a function that releases the memory pages of the program's code. Returns null if that is unsupported, for
 * example without FFI.
 */
export function codePagesRelease(): (() => void) | null {
  const calls = process.platform === "linux" ? loadLibc<Calls>(SIGNATURES) : null;
  if (calls === null) return null;
  try {
    const ranges = unchangedMappings(
      fs.readFileSync("/proc/self/smaps", "utf8"),
      fs.readlinkSync("/proc/self/exe"),
    );
    return () => {
      for (const { start, length } of ranges) calls.madvise(start, length, MADV_DONTNEED);
    };
  } catch {
    // If /proc cannot be read, the code pages cannot be located, so no memory is released.
    return null;
  }
}
