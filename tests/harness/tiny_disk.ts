/** A file system so small that it gets full, which needs Linux and root. */

import { temporaryDirectory } from "./broker.ts";
import type { Requirement } from "./requires.ts";
import { runs } from "../../scripts/runtimes.ts";

async function run(command: string, args: readonly string[]): Promise<boolean> {
  const child = new Deno.Command(command, { args: [...args], stdout: "null", stderr: "null" });
  return await child.output().then(({ success }) => success, () => false);
}

export const TINY_DISKS: Requirement = {
  name: "permission to mount a tmpfs",
  remedy: "run the tests as root on Linux",
  isPrivilege: true,
  isMet() {
    const path = temporaryDirectory();
    return runs("mount", ["-t", "tmpfs", "tmpfs", path]) && runs("umount", ["-l", path]);
  },
};

/** Mounts a file system of so many bytes; resolves with its path, null where that is forbidden although we are root. */
export async function mountTinyDisk(bytes: number, { isReadOnly = false } = {}): Promise<string | null> {
  const path = temporaryDirectory();
  const options = `size=${bytes},${isReadOnly ? "ro" : "rw"}`;
  return await run("mount", ["-t", "tmpfs", "-o", options, "tmpfs", path]) ? path : null;
}

export async function unmount(path: string): Promise<void> {
  await run("umount", ["-l", path]);
}

/** Runs a task with a file system of so many bytes. The test must require {@link TINY_DISKS}. */
export async function withTinyDisk(
  bytes: number,
  task: (path: string) => Promise<void>,
  { isReadOnly = false } = {},
): Promise<void> {
  const path = await mountTinyDisk(bytes, { isReadOnly });
  if (path === null) throw new Error("cannot mount a tmpfs");
  try {
    await task(path);
  } finally {
    await unmount(path);
  }
}
