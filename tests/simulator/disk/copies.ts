/** Copies of what a simulated disk holds, as a backup makes them. */

import { Directory, type Entry } from "./directory.ts";
import { FileContent } from "./file_content.ts";

/** A copy in which everything is durable. */
export function copyOf(directory: Directory): Directory {
  const copy = new Directory();
  for (const [name, entry] of directory.entries()) {
    place(copy, name, entry instanceof Directory ? copyOf(entry) : fileOf(entry.view(), entry.modifiedMs));
  }
  return copy;
}

/** A durable file with this content. */
export function fileOf(bytes: Uint8Array, modifiedMs: number): FileContent {
  const file = new FileContent();
  file.write(bytes, 0);
  file.sync(file.changeCount);
  file.modifiedMs = modifiedMs;
  return file;
}

/** Gives an entry a name durably; null removes the name. */
export function place(directory: Directory, name: string, entry: Entry | null): void {
  directory.set(name, entry, "now");
  directory.set(name, entry, "disk");
}
