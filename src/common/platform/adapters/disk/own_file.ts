/** Writes files that contain secrets, with permissions that let only the owner read them. */

import * as fs from "node:fs";
import { dirname } from "node:path";
import { renameSync } from "./rename.ts";

export function writeOwnFile(path: string, content: string): void {
  fs.mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  const replacement = `${path}.tmp`;
  fs.rmSync(replacement, { force: true });
  fs.writeFileSync(replacement, content, { mode: 0o600 });
  renameSync(replacement, path);
}
