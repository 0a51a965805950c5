/**
 * Finds the entry point of Sluice for helper processes. Sluice may run inside another program, and helpers must not
 * start that program.
 */

import * as fs from "node:fs";
import process from "node:process";
import { fileURLToPath } from "node:url";

/**
 * Returns the path of the `sluice` command's entry module. Returns null if the running program is already the bundled
 * `sluice` command.
 */
export function programEntry(): string | null {
  // All files of the built package are in one folder.
  if (/\/dist\/package\/sluice\/[^/]+$/.test(import.meta.url)) {
    return fileURLToPath(new URL("command.js", import.meta.url));
  }
  const [, root] = /^(.*)\/src\/common\/platform\/adapters\/\w+\.ts$/.exec(import.meta.url) ?? [];
  return root === undefined
    ? null
    : root.startsWith("file:")
    ? fileURLToPath(`${root}/main.ts`)
    : `${root}/main.ts`;
}

/**
 * A path to the running executable. On Linux the returned path works even after an upgrade has replaced or removed
 * `path`.
 */
export function runningExecutable(path: string): string {
  if (process.platform !== "linux") return path;
  const running = `/proc/${process.pid}/exe`;
  // An emulator such as qemu responds to readlink with the emulated program, but to stat and exec with itself. So only
  // the kernel's mark on the link shows that the file is gone.
  try {
    return fs.readlinkSync(running).endsWith(" (deleted)") || !fs.existsSync(path) ? running : path;
  } catch {
    // /proc is not mounted.
    return path;
  }
}
