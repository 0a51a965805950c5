/**
 * The directory lock for Bun and Node: an operating system lock on the file `.lock`, released when the process exits.
 */

import * as fs from "node:fs";
import { join } from "node:path";
import process from "node:process";
import type { DirectoryLock } from "../../disk.ts";
import { childProcess } from "../builtins.ts";
import { diskError, onDisk } from "../disk/disk_errors.ts";
import { HOLDER_BYTES, holderText, isAlive, lockedError } from "../disk/lock_holder.ts";
import { loadLibc } from "../libc.ts";
import { tryWindowsLock } from "./windows_lock.ts";

const LOCK_EX_NB = 2 | 4;

interface Calls {
  flock(descriptor: number, operation: number): number;
}

/**
 * Node has no FFI, and only Linux has flock(1). Elsewhere a flag of open takes the lock: O_EXLOCK with
 * O_NONBLOCK on macOS, and libuv's UV_FS_O_EXLOCK on Windows.
 */
const LOCK_FLAGS = "Bun" in globalThis
  ? 0
  : { darwin: 0x20 | 0x4, win32: 0x10000000 }[process.platform as string] ?? 0;

/** Takes the exclusive lock of the directory `path`. Fails with "locked" if the lock is already held. */
export function nodeLockDirectory(path: string): DirectoryLock {
  const file = join(path, ".lock");
  const descriptor = openLockFile(file, path);
  let unlock: (() => void) | false = false;
  try {
    unlock = onDisk("lock", path, () => tryLock(descriptor, file));
    if (unlock === false) throw lockedError(path, holderOf(descriptor));
    onDisk("lock", path, () => writeHolder(descriptor));
  } catch (error) {
    if (unlock !== false) unlock();
    fs.closeSync(descriptor);
    throw error;
  }
  return {
    release: () => {
      if (unlock === false) return;
      fs.ftruncateSync(descriptor, 0);
      fs.closeSync(descriptor);
      unlock();
      unlock = false;
    },
  };
}

function openLockFile(file: string, directory: string): number {
  try {
    return fs.openSync(file, fs.constants.O_RDWR | fs.constants.O_CREAT | LOCK_FLAGS, 0o644);
  } catch (error) {
    const isHeld = ["EAGAIN", "EBUSY"].includes((error as NodeJS.ErrnoException).code ?? "");
    throw isHeld ? lockedError(directory, new Uint8Array(0)) : diskError("lock", directory, error);
  }
}

/** Returns false if the lock is already held. Otherwise returns a function to call after closing the descriptor. */
function tryLock(descriptor: number, file: string): (() => void) | false {
  const nothing = () => {};
  if (LOCK_FLAGS !== 0) return nothing;
  if (process.platform !== "win32") return tryFlock(descriptor) && nothing;
  // For a Bun without FFI, the lock counts as held while the process that the file names is alive.
  return tryWindowsLock(file) ?? (!isAlive(holderOf(descriptor)) && nothing);
}

function holderOf(descriptor: number): Uint8Array {
  const content = new Uint8Array(HOLDER_BYTES);
  try {
    return content.subarray(0, fs.readSync(descriptor, content, 0, HOLDER_BYTES, 0));
  } catch {
    // On Windows, the file cannot be read if the process that holds the lock runs on Deno.
    return new Uint8Array(0);
  }
}

function writeHolder(descriptor: number): void {
  fs.ftruncateSync(descriptor, 0);
  try {
    fs.writeSync(descriptor, holderText(), 0, null, 0);
  } catch {
    // The disk is full. The lock is held even though the file does not name its holder.
  }
}

/**
 * Tries to lock an open file exclusively, without waiting. Returns false if another process holds the lock. The lock is
 * released when the descriptor is closed or the process exits.
 */
function tryFlock(descriptor: number): boolean {
  const calls = loadLibc<Calls>({ flock: { args: ["i32", "i32"], returns: "i32" } });
  return calls === null ? runFlock(descriptor) : calls.flock(descriptor, LOCK_EX_NB) === 0;
}

/**
 * Runs the flock(1) command from util-linux or busybox, which inherits the descriptor. Both processes share the same
 * open file, so this process keeps the lock after the command exits.
 */
function runFlock(descriptor: number): boolean {
  const { status, error } = childProcess().spawnSync("flock", ["-xn", "3"], {
    stdio: ["ignore", "ignore", "ignore", descriptor],
  });
  if (error !== undefined) {
    throw new Error(`this runtime has no file locks, and flock(1) is not available: ${error.message}`);
  }
  if (status !== 0 && status !== 1) throw new Error(`flock(1) exited with status ${status}`);
  return status === 0;
}
