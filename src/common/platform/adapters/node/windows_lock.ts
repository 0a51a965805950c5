/** The lock of a file on Windows, for Bun, whose own API has none. The system releases it when the process ends. */

import { Buffer } from "node:buffer";
import { toNamespacedPath } from "node:path";
import { loadLibc } from "../libc.ts";

interface Calls {
  CreateFileW(
    path: Uint8Array,
    access: number,
    sharing: number,
    security: null,
    creation: number,
    flags: number,
    template: null,
  ): number;
  LockFile(handle: number, fromLow: number, fromHigh: number, lengthLow: number, lengthHigh: number): number;
  CloseHandle(handle: number): number;
}

const SIGNATURES = {
  CreateFileW: { args: ["ptr", "u32", "u32", "ptr", "u32", "u32", "ptr"], returns: "i64_fast" },
  LockFile: { args: ["i64", "u32", "u32", "u32", "u32"], returns: "i32" },
  CloseHandle: { args: ["i64"], returns: "i32" },
};

const GENERIC_READ = 0x80000000;
const SHARE_ALL = 7;
const OPEN_EXISTING = 3;
const INVALID_HANDLE = -1;
/**
 * Nobody can read a locked range, so the locked byte is far beyond the process id in the file. Deno's lock covers it
 * too.
 */
const LOCKED_BYTE = 1 << 30;

/**
 * Locks an existing file. Returns the function that unlocks it, false if another process holds the lock, or null if the
 * runtime has no FFI.
 */
export function tryWindowsLock(path: string): (() => void) | false | null {
  const calls = loadLibc<Calls>(SIGNATURES);
  if (calls === null) return null;
  const name = Buffer.from(`${toNamespacedPath(path)}\0`, "utf16le");
  const handle = calls.CreateFileW(name, GENERIC_READ, SHARE_ALL, null, OPEN_EXISTING, 0, null);
  if (handle === INVALID_HANDLE) throw new Error("cannot open the lock file a second time");
  if (calls.LockFile(handle, LOCKED_BYTE, 0, 1, 0) !== 0) return () => void calls.CloseHandle(handle);
  calls.CloseHandle(handle);
  return false;
}
