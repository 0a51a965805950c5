/**
 * Keeps the executable's code in memory. A busy broker fills the page cache with records, and Linux then evicts code
 * pages too. Reading one back blocks the serving thread, behind all queued writes of that disk.
 */

import * as fs from "node:fs";
import process from "node:process";
import { opened, settled } from "../disk/fs_calls.ts";
import { loadLibc } from "../libc.ts";

interface Calls {
  mlock2(start: number, length: number, flags: number): number;
  madvise(start: number, length: number, advice: number): number;
}

/** A part of a file in the address space of this process. */
export interface Mapping {
  readonly start: number;
  readonly length: number;
  readonly filePosition: number;
  /** Bun keeps the JavaScript modules of an executable in its writable part. */
  readonly hasModules: boolean;
}

/** Locks each page when it is first used, so native code that never runs takes no memory. */
const MLOCK_ONFAULT = 1;
/** Maps pages without making private copies of them; since Linux 5.14. */
const MADV_POPULATE_READ = 22;
const RANGE_CALL = { args: ["u64", "u64", "i32"], returns: "i32" };
const EXECUTABLE = "/proc/self/exe";
const READ_BYTES = 256 * 1024;

/** Returns the mappings of `executable` and of shared libraries. `maps` is the text of /proc/PID/maps. */
export function codeMappings(maps: string, executable: string): Mapping[] {
  return [...maps.matchAll(/^([0-9a-f]+)-([0-9a-f]+) r(.)\S+ (\S+) \S+ \d+ +(.+)$/gm)].flatMap((line) => {
    const [, from, to, writeFlag, filePosition, file] = line;
    if (file !== executable && !/\.so[.\d]*$/.test(file!)) return [];
    return {
      start: parseInt(from!, 16),
      length: parseInt(to!, 16) - parseInt(from!, 16),
      filePosition: parseInt(filePosition!, 16),
      hasModules: file === executable && writeFlag === "w",
    };
  });
}

/** Locks as much as RLIMIT_MEMLOCK allows. The node works without it, so a refusal is not reported. */
export async function keepCodeResident(): Promise<void> {
  const calls = process.platform === "linux"
    ? loadLibc<Calls>({ mlock2: RANGE_CALL, madvise: RANGE_CALL })
    : null;
  if (calls === null) return;
  try {
    for (
      const mapping of codeMappings(fs.readFileSync("/proc/self/maps", "utf8"), fs.readlinkSync(EXECUTABLE))
    ) {
      const isLocked = calls.mlock2(mapping.start, mapping.length, MLOCK_ONFAULT) === 0;
      if (isLocked && mapping.hasModules) await load(mapping, calls);
    }
  } catch {
    // Without /proc, the code cannot be located.
  }
}

/**
 * Loads all pages of a mapping, because a module or function may run for the first time while the disk is busy. Another
 * thread reads each range into the page cache first.
 */
async function load({ start, length, filePosition }: Mapping, calls: Calls): Promise<void> {
  const buffer = new Uint8Array(READ_BYTES);
  const descriptor = await opened(EXECUTABLE, "r");
  try {
    for (let at = 0; at < length; at += READ_BYTES) {
      const bytes = Math.min(READ_BYTES, length - at);
      await settled((done) => fs.read(descriptor, buffer, 0, bytes, filePosition + at, done));
      if (calls.madvise(start + at, bytes, MADV_POPULATE_READ) !== 0) return;
    }
  } finally {
    fs.closeSync(descriptor);
  }
}
