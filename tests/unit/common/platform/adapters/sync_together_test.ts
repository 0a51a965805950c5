/** One sync for all who wait, of whole file systems. */

import assert from "node:assert/strict";
import { denoPlatform } from "../../../../../src/common/platform/adapters/deno/deno.ts";
import type { Disk } from "../../../../../src/common/platform/disk.ts";

const ignore = Deno.build.os !== "linux";
const bytes = new TextEncoder().encode("content");

/** Declares a test of the real disk, with an empty directory. */
function testOnDisk(name: string, check: (disk: Disk, directory: string) => Promise<void>): void {
  Deno.test({ name, ignore }, async () => {
    const directory = await Deno.makeTempDir();
    try {
      await check(denoPlatform().disk, directory);
    } finally {
      await Deno.remove(directory, { recursive: true });
    }
  });
}

testOnDisk(
  "with file-system-wide syncs enabled, 300 concurrently written and synced files all have their content",
  async (disk, directory) => {
    assert.equal(await disk.syncTogether!([directory], 32), true);
    const paths = Array.from({ length: 300 }, (_, index) => `${directory}/${index}`);
    await Promise.all(paths.map(async (path, index) => {
      if (index % 2 === 0) return await disk.writeFileAtomic(path, bytes);
      const file = disk.open(path, { create: true });
      file.write(bytes, 0);
      await file.sync();
      file.close();
      await disk.syncDirectory(directory);
    }));
    assert.equal(disk.list(directory).length, paths.length);
    for (const path of paths) assert.deepEqual(disk.readFile(path), bytes);
  },
);

testOnDisk(
  "files are synced one by one if their file system cannot be synced as a whole",
  async (disk, directory) => {
    assert.equal(await disk.syncTogether!([`${directory}/absent`], 32), false);
    await disk.writeFileAtomic(`${directory}/file`, bytes);
    assert.deepEqual(disk.readFile(`${directory}/file`), bytes);
    await assert.rejects(disk.syncDirectory(`${directory}/absent`), { code: "not-found" });
  },
);

testOnDisk(
  "a directory on another file system is synced individually instead of through the shared file-system-wide sync",
  async (disk, directory) => {
    assert.equal(await disk.syncTogether!([directory], 32), true);
    await disk.syncDirectory(directory);
    // Linux refuses to sync /proc, which shows that it was asked.
    await assert.rejects(disk.syncDirectory("/proc"), /sync directory.*\/proc/);
  },
);
