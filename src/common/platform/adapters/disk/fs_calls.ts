/** Converts asynchronous calls of node:fs to promises. */

import * as fs from "node:fs";

/** Wraps a callback-style call without a result in a promise. */
export function settled(call: (done: (error: Error | null) => void) => void): Promise<void> {
  return new Promise((resolve, reject) => call((error) => error ? reject(error) : resolve()));
}

/** Wraps a callback-style call in a promise for its result. */
export function resultOf<T>(call: (done: (error: Error | null, result: T) => void) => void): Promise<T> {
  return new Promise((resolve, reject) => call((error, result) => error ? reject(error) : resolve(result)));
}

/** Opens a file; resolves with its descriptor. */
export function opened(path: string, flags: string): Promise<number> {
  return resultOf((done) => fs.open(path, flags, 0o644, done));
}

/**
 * Writes the part of `bytes` after the first `done` bytes. `position` is the file position for `bytes[0]`. Resolves
 * with the number of bytes written.
 */
export function writtenTo(
  descriptor: number,
  bytes: Uint8Array,
  { done, position = 0 }: { readonly done: number; readonly position?: number },
): Promise<number> {
  return new Promise((resolve, reject) => {
    fs.write(descriptor, bytes, done, bytes.length - done, position + done, (error, wrote) => {
      if (error) reject(error);
      else if (wrote === 0) {
        reject(new Error(`write failed: the operating system wrote 0 of ${bytes.length - done} bytes`));
      } else resolve(wrote);
    });
  });
}
