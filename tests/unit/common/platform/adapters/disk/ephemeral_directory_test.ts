import assert from "node:assert/strict";
import { denoPlatform } from "../../../../../../src/common/platform/adapters/deno/deno.ts";
import { makeEphemeralDirectory } from "../../../../../../src/common/platform/adapters/disk/ephemeral_directory.ts";
import { linuxTest } from "../../../../../harness/systems.ts";

const { disk } = denoPlatform();

Deno.test("ephemeral directory: creating one deletes directories abandoned by killed processes, and keeps those in use", () => {
  const abandoned = makeEphemeralDirectory(disk);
  Deno.writeTextFileSync(`${abandoned}/.lock`, "4194304\n");
  const starting = makeEphemeralDirectory(disk);
  const used = makeEphemeralDirectory(disk);
  const lock = disk.lockDirectory(used);
  const mine = [starting, used, makeEphemeralDirectory(disk)];
  try {
    assert.equal(disk.exists(abandoned), false);
    assert.deepEqual(mine.map((path) => disk.exists(path)), [true, true, true]);
  } finally {
    lock.release();
    for (const path of mine) disk.remove(path);
  }
});

linuxTest(
  "ephemeral directory: sync() skips the fsync for a file inside the directory, but not for a file elsewhere",
  async () => {
    const path = makeEphemeralDirectory(disk);
    const kept = Deno.makeTempDirSync();
    // The system refuses to sync this device.
    for (const directory of [path, kept]) Deno.symlinkSync("/dev/null", `${directory}/file`);
    const sync = async (directory: string) => {
      const file = disk.open(`${directory}/file`);
      await file.sync().finally(() => file.close());
    };
    try {
      await sync(path);
      await assert.rejects(sync(kept), /sync/);
    } finally {
      for (const directory of [path, kept]) disk.remove(directory);
    }
  },
);
