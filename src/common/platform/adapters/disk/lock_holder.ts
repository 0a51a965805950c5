/**
 * The content of a directory's `.lock` file: the id of the process that holds the lock. A process that fails to get the
 * lock shows this id in its error message.
 *
 * The lock itself is a kernel lock (flock). It works between Deno and Bun processes, and the kernel releases it when
 * its process dies.
 */

import process from "node:process";
import { decodeUtf8, encodeUtf8 } from "../../../core/bytes/bytes.ts";
import { DiskError } from "../../disk.ts";

/** The maximum number of bytes that are read from a lock file. */
export const HOLDER_BYTES = 32;

/** The text for this process's lock file. */
export function holderText(): Uint8Array {
  return encodeUtf8(`${process.pid}\n`);
}

function holderId(content: Uint8Array): number | null {
  const text = /^\d+/.exec(decodeUtf8(content, 0, content.length))?.[0];
  return text === undefined ? null : Number(text);
}

/** Whether `content` was written by another process that is still running. */
export function isAlive(content: Uint8Array): boolean {
  const id = holderId(content);
  if (id === null || id === process.pid) return false;
  try {
    return process.kill(id, 0);
  } catch {
    return false;
  }
}

/** Returns the error for a directory that is already locked. `content` is the text of the lock file. */
export function lockedError(path: string, content: Uint8Array): DiskError {
  const id = holderId(content);
  const who = id === null ? "another process" : `process ${id}`;
  return new DiskError("locked", path, `cannot lock ${path}: ${who} is using it`);
}
