/** Directories inside the system's temporary directory. */

import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onDisk } from "./disk_errors.ts";

/** Creates an empty directory that only its owner can use. Throws `DiskError`. */
export function makeTemporaryDirectory(prefix: string): string {
  const parent = tmpdir();
  const action = "create a temporary directory (set TMPDIR to choose where) in";
  return onDisk(action, parent, () => mkdtempSync(join(parent, prefix)));
}
