/** Makes a copy of the sources, in which bugs can be planted. */

import { execFileSync } from "node:child_process";
import { mkdtempSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { root } from "../checks/check.ts";

const PATHS = [
  "src",
  "scripts",
  "tests/simulator",
  "tests/harness",
  "tests/unit",
  "deno.json",
  "deno.lock",
  "package.json",
];

/** Returns a temporary directory with the sources as they were committed, and with the paths in `more`. */
export function copySources(more: readonly string[] = []): string {
  const directory = mkdtempSync(join(tmpdir(), "sluice-mutate-"));
  const archive = execFileSync("git", ["archive", "HEAD", ...PATHS, ...more], {
    cwd: root,
    maxBuffer: 1 << 28,
  });
  execFileSync("tar", ["-x", "-C", directory], { input: archive });
  symlinkSync(join(root, "node_modules"), join(directory, "node_modules"));
  return directory;
}
