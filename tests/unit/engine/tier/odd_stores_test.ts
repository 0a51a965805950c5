/** What stores get wrong: they list late, lose answers and return half of an object. */

import assert from "node:assert/strict";
import { DecodeError } from "../../../../src/common/core/errors.ts";
import { FolderStore } from "../../../../src/engine/tier/store/folder_store.ts";
import { LOG, MANIFEST } from "../../../../src/engine/tier/catalogue/object_keys.ts";
import { type ObjectStore, StoreError } from "../../../../src/engine/tier/store/object_store.ts";
import { StoreLayer } from "../../../../src/engine/tier/store/store_layer.ts";
import { TIER_TIMES } from "../../../../src/engine/tier/tier_times.ts";
import { CrashDisk } from "../../../harness/crash_disk.ts";
import {
  filesOn,
  fillLog,
  logOf,
  readStored,
  removeSummary,
  sweep,
  tierOn,
  time,
  work,
} from "../../../harness/tier_world.ts";

/** A folder that does some things in another way. */
function oddStore(disk: CrashDisk, odd: (folder: FolderStore) => Partial<ObjectStore>): ObjectStore {
  const folder = new FolderStore(disk, "/store");
  return Object.assign(new StoreLayer(folder), odd(folder));
}

const offsets = (to: number) => Array.from({ length: to }, (_, offset) => offset);

Deno.test("tier: when the object listing lags, a new leader fails to load the tier instead of treating unlisted segments as lost", async () => {
  const disk = new CrashDisk();
  const log = await logOf(4);
  await work(tierOn(disk, log));
  log.raiseLogStartOffset(log.copiedTo);
  await removeSummary(disk);
  let isLate = true;
  const store = oddStore(disk, (folder) => ({
    list: async (prefix) =>
      (await folder.list(prefix)).filter(({ key }) => !isLate || !key.includes("/00000000000000000000-")),
  }));
  const next = tierOn(disk, log, store);
  await assert.rejects(
    work(next),
    /no segment was found in remote storage for offsets 0 to 10 of \S+; the listing/,
  );
  assert.equal(next.isLoaded, false);
  isLate = false;
  await work(next);
  assert.deepEqual(await readStored(next, next.startOffset, 30), offsets(30));
});

Deno.test("tier: a segment is kept in remote storage if its manifest upload got no response, and the next leader can read it", async () => {
  const disk = new CrashDisk();
  const log = await logOf(2);
  const store = oddStore(disk, (folder) => ({
    put: async (key, content) => {
      await folder.put(key, content);
      if (key.endsWith(MANIFEST)) throw new StoreError(`store ${key}: no answer`);
    },
  }));
  await assert.rejects(work(tierOn(disk, log, store)), /no answer/);
  const next = tierOn(disk, log);
  await next.whenLoaded();
  assert.equal(log.copiedTo, 10);
  assert.deepEqual(await readStored(next, 0, 10), offsets(10));
});

Deno.test("tier: a denied or partial read of a manifest fails the load, and the segment is served after a retry (seed 6200061)", async () => {
  const disk = new CrashDisk();
  const log = await logOf(2);
  await work(tierOn(disk, log));
  log.raiseLogStartOffset(log.copiedTo);
  await removeSummary(disk);
  let isDenied = true;
  let reads = 0;
  const store = oddStore(disk, (folder) => ({
    list: async (prefix) => {
      if (isDenied) throw new StoreError(`list ${prefix}: denied`);
      return await folder.list(prefix);
    },
    get: async (key, range) => {
      const bytes = await folder.get(key, range);
      if (reads++ > 0) return bytes;
      if (range !== undefined) throw new StoreError(`read ${key}: half of ${range.byteLength} bytes came`);
      return bytes.subarray(0, bytes.length / 2);
    },
  }));
  const next = tierOn(disk, log, store);
  await assert.rejects(next.whenLoaded(), /denied/);
  isDenied = false;
  time.advance(TIER_TIMES.listingMs);
  await assert.rejects(next.whenLoaded(), /half of \d+ bytes came/);
  await next.whenLoaded();
  assert.deepEqual(await readStored(next, next.startOffset, 10), offsets(10));
});

Deno.test("tier: a segment missing from the object listing is kept if its manifest exists, even if the manifest read is incomplete", async () => {
  const disk = new CrashDisk();
  const log = await logOf(3);
  let isOdd = false;
  const store = oddStore(disk, (folder) => ({
    list: async (prefix) =>
      (await folder.list(prefix)).filter(({ key }) => !isOdd || !key.endsWith(MANIFEST)),
    get: async (key, range) => {
      if (isOdd && key.endsWith(MANIFEST)) {
        throw new DecodeError("read manifest: Unexpected end of JSON input");
      }
      return await folder.get(key, range);
    },
  }));
  const tier = tierOn(disk, log, store);
  await work(tier);
  log.raiseLogStartOffset(log.copiedTo);
  isOdd = true;
  await sweep(tier);
  assert.deepEqual(await readStored(tier, tier.startOffset, 20), offsets(20));
});

Deno.test("tier: a segment that appears late in the object listing does not make retention double-count sizes and delete records", async () => {
  const disk = new CrashDisk();
  const log = await logOf(6);
  await work(tierOn(disk, log));
  const { sizeBytes, config } = log;
  log.config = { ...config, tier: { ...config.tier!, retentionBytes: sizeBytes } };
  const store = oddStore(disk, (folder) => ({
    list: async (prefix) =>
      (await folder.list(prefix)).filter(({ key }) => !key.includes("/00000000000000000000-")),
  }));
  const next = tierOn(disk, log, store);
  await work(next);
  assert.equal(next.startOffset, 0);
  assert.equal(log.logStartOffset, 0);
});

Deno.test("tier: object storage that denies deletions does not prevent local deletion of uploaded segments", async () => {
  const disk = new CrashDisk();
  const log = await logOf(3);
  const store = oddStore(disk, () => ({
    remove: (key) => Promise.reject(new StoreError(`remove ${key}: 403 AccessDenied`)),
  }));
  const tier = tierOn(disk, log, store);
  await work(tier);
  await tier.raiseStart(10);
  fillLog(log, 2);
  await assert.rejects(work(tier), /403 AccessDenied/);
  assert.equal(log.copiedTo, 40);
});

Deno.test("tier: new records of an uncleanly elected leader stay readable even if below the previous leader's log start offset", async () => {
  const disk = new CrashDisk();
  const former = tierOn(disk, await logOf(6));
  await work(former);
  await former.raiseStart(40);
  // Elected although it has missed the rest.
  const log = await logOf(2);
  const next = tierOn(disk, log);
  fillLog(log, 4, 1);
  await work(next);
  assert.equal(log.copiedTo, 50);
  log.raiseLogStartOffset(log.copiedTo);
  const later = tierOn(disk, log);
  await work(later);
  assert.deepEqual(await readStored(later, later.startOffset, 50), offsets(50).slice(20));
});

Deno.test("tier: a remote manifest without its .log object is deleted, and the segment is uploaded again", async () => {
  const disk = new CrashDisk();
  const log = await logOf(2);
  await work(tierOn(disk, log));
  const store = new FolderStore(disk, "/store");
  const objects = await store.list("orders-lZ6vvmajTWKDBUTV6SQAtQ/0/");
  await store.remove(objects.find(({ key }) => key.endsWith(LOG))!.key);
  const next = tierOn(disk, log);
  await next.whenLoaded();
  assert.equal(log.copiedTo, 0);
  await work(next);
  await sweep(next);
  assert.deepEqual(filesOn(disk).map((name) => name.replace(/^.*?\./, ".")), [".indexes", ".log", MANIFEST]);
});
