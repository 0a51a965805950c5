/** Stores that look empty: a folder whose disk is not mounted, and another bucket after its URL was changed. */

import assert from "node:assert/strict";
import { posix } from "node:path";
import { FolderStore } from "../../../../../src/engine/tier/store/folder_store.ts";
import { MarkedStore } from "../../../../../src/engine/tier/store/marked_store.ts";
import { StoreNote } from "../../../../../src/engine/tier/store/store_note.ts";
import { CrashDisk } from "../../../../harness/crash_disk.ts";
import { filesOn, fillLog, logOf, readStored, tierOn, work } from "../../../../harness/tier_world.ts";

/** The store of a node that starts now. */
function storeOn(disk: CrashDisk, folder = "/store", store = new FolderStore(disk, folder)): MarkedStore {
  disk.makeDirectory("/data");
  return new MarkedStore({
    store,
    url: `file://${folder}`,
    clusterId: "one",
    note: new StoreNote(disk, "/data"),
    whyNotMark: () => null,
    onNoted() {},
  });
}

Deno.test("tier: loading and uploading fail for a file:// remote store whose disk is not mounted, before and after a restart", async () => {
  const disk = new CrashDisk();
  const log = await logOf(4);
  const store = storeOn(disk);
  const tier = tierOn(disk, log, store);
  await work(tier);
  log.raiseLogStartOffset(log.copiedTo);
  disk.rename("/store", "/unmounted");
  disk.makeDirectory("/store");
  fillLog(log, 1);
  for (const one of [store, storeOn(disk)]) {
    const next = tierOn(disk, log, one);
    await assert.rejects(work(next), /^StoreError: read orders-.*: file:\/\/\/store has no .*mount its disk/);
    assert.equal(next.isLoaded, false);
  }
  await assert.rejects(tier.copyNext(), /store orders-.*: file:\/\/\/store has no/);
  assert.equal(log.copiedTo, 30);
  assert.deepEqual(filesOn(disk), []);
  disk.remove("/store");
  disk.rename("/unmounted", "/store");
  await work(tier);
  assert.deepEqual(await readStored(tier, 0, 40), Array.from({ length: 40 }, (_, offset) => offset));
});

Deno.test("tier: a listing fails if the store's disk is unmounted while the listing runs", async () => {
  const disk = new CrashDisk();
  class UnmountedFolder extends FolderStore {
    override list(prefix: string) {
      disk.rename("/store", "/unmounted");
      return super.list(prefix);
    }
  }
  await assert.rejects(
    storeOn(disk, "/store", new UnmountedFolder(disk, "/store")).list("orders/"),
    /mount its disk/,
  );
});

Deno.test("tier: a changed remote.storage.url is refused unless the new location has the objects of the former one", async () => {
  const disk = new CrashDisk();
  await storeOn(disk).list("orders/");
  await assert.rejects(
    storeOn(disk, "/other").list("orders/"),
    /set remote.storage.url to file:\/\/\/store again/,
  );
  assert.deepEqual(filesOn(disk, "/other"), []);
  disk.makeDirectory("/copy");
  disk.rename("/store/clusters", "/copy/clusters");
  await storeOn(disk, "/copy").list("orders/");
  await assert.rejects(storeOn(disk).list("orders/"), /set remote.storage.url to file:\/\/\/copy again/);
});

Deno.test("tier: a data directory that has used remote storage is detected as moved when it is opened at another path", async () => {
  const disk = new CrashDisk();
  await storeOn(disk).list("orders/");
  assert.equal(new StoreNote(disk, "/data").isElsewhere, false);
  disk.rename("/data", "/copy");
  assert.equal(new StoreNote(disk, "/copy").isElsewhere, true);
});

/** Opens the note of "data", as a process does whose working directory is `workingDirectory`. */
function relativeNote(disk: CrashDisk, workingDirectory: string): StoreNote {
  const absolutePath = (path: string) => posix.resolve(workingDirectory, path);
  return new StoreNote({
    absolutePath,
    exists: (path) => disk.exists(absolutePath(path)),
    readFile: (path) => disk.readFile(absolutePath(path)),
    writeFileAtomic: (path, bytes) => disk.writeFileAtomic(absolutePath(path), bytes),
  }, "data");
}

Deno.test("tier: a copied data directory with the same relative path is detected as moved in another working directory", async () => {
  const disk = new CrashDisk();
  disk.makeDirectory("/my app/data");
  await relativeNote(disk, "/my app").write("file:///store");
  assert.equal(relativeNote(disk, "/my app").isElsewhere, false);
  disk.rename("/my app", "/copy");
  assert.equal(relativeNote(disk, "/copy").isElsewhere, true);
});

Deno.test("tier: a relative data directory path saved by an earlier release is accepted, and the absolute path is saved beside it", async () => {
  const disk = new CrashDisk();
  disk.makeDirectory("/app/data");
  await disk.writeFileAtomic(
    "/app/data/.sluice_remote_terms",
    new TextEncoder().encode("data\n00001abcdef0"),
  );
  const note = relativeNote(disk, "/app");
  assert.equal(note.isElsewhere, false);
  await note.writeTerms(note.terms, { hasWritten: true });
  // After a rollback, the earlier release finds its lines unchanged.
  assert.match(
    new TextDecoder().decode(disk.readFile("/app/data/.sluice_remote_terms")),
    /^data\n00001abcdef0\n/,
  );
  disk.rename("/app", "/copy");
  assert.equal(relativeNote(disk, "/copy").isElsewhere, true);
  assert.deepEqual(relativeNote(disk, "/copy").terms, ["00001abcdef0"]);
});

Deno.test("tier: concurrent writes of the remote store URL and the writer terms to .sluice_remote_terms do not lose the terms", async () => {
  const disk = new CrashDisk();
  disk.makeDirectory("/data");
  const note = new StoreNote(disk, "/data");
  await Promise.all([note.writeTerms(["00001abcdef0"], { hasWritten: false }), note.write("file:///store")]);
  assert.deepEqual(new StoreNote(disk, "/data").terms, ["00001abcdef0"]);
});
