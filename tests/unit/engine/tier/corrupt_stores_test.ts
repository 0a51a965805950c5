/** Objects that are missing, corrupt, there twice or somebody else's: sound batches are read, and the rest is named. */

import assert from "node:assert/strict";
import { silentLogger } from "../../../../src/common/core/logger.ts";
import { enforceRetention } from "../../../../src/engine/log/retention/retention.ts";
import { setBaseOffset } from "../../../../src/common/records/batch.ts";
import { txnMarkerBatch } from "../../../../src/common/records/txn_marker.ts";
import { INDEXES, LOG, MANIFEST, SUMMARY } from "../../../../src/engine/tier/catalogue/object_keys.ts";
import { contentOf, type ObjectStore } from "../../../../src/engine/tier/store/object_store.ts";
import type { PartitionTier } from "../../../../src/engine/tier/partition_tier.ts";
import { StoreLayer } from "../../../../src/engine/tier/store/store_layer.ts";
import { TIER_TIMES } from "../../../../src/engine/tier/tier_times.ts";
import { CrashDisk } from "../../../harness/crash_disk.ts";
import { until } from "../../../harness/eventually.ts";
import { appended, batchOf } from "../../../harness/log_world.ts";
import { MemoryStore } from "../../../harness/memory_store.ts";
import {
  fillLog,
  logOf,
  readStored,
  searchByTime,
  sweep,
  tierOn,
  time,
  work,
} from "../../../harness/tier_world.ts";
import { recoverPartition } from "../../../../src/features/tier_recovery/rebuild/stored_cluster.ts";
import { History } from "../../../../src/engine/tier/history/history.ts";
import { FolderStore } from "../../../../src/engine/tier/store/folder_store.ts";
import { readStoredTopic } from "../../../../src/engine/tier/stored_partition.ts";

const range = (from: number, to: number) => Array.from({ length: to - from }, (_, index) => from + index);

/** A partition whose first 40 records are only in the store, in four segments. */
async function storedPartition(prepared?: Awaited<ReturnType<typeof logOf>>) {
  const [store, log] = [new MemoryStore(), prepared ?? await logOf(5)];
  const lines: string[] = [];
  const say = (message: string, fields = {}) => void lines.push(`${message} ${JSON.stringify(fields)}`);
  const logger = { ...silentLogger, info: say, warn: say };
  const leader = (of: ObjectStore = store) =>
    tierOn(new CrashDisk(), log, of, undefined, undefined, { logger });
  await work(leader());
  log.raiseLogStartOffset(log.copiedTo);
  const keys = (suffix: string) => [...store.objects.keys()].filter((key) => key.endsWith(suffix)).sort();
  return { store, objects: store.objects, log, lines, leader, keys };
}

for (const suffixes of [[INDEXES], [MANIFEST], [INDEXES, MANIFEST]]) {
  Deno.test(`tier: the missing ${suffixes.join(" and ")} of a segment are rebuilt, wherever the segment is in the log`, async () => {
    for (const [at, hasSummary] of [0, 1, 3].flatMap((at) => [[at, true], [at, false]] as const)) {
      const { objects, leader, keys, lines } = await storedPartition();
      const before = [...objects.keys()].sort();
      for (const suffix of suffixes) objects.delete(keys(suffix)[at]!);
      if (!hasSummary) objects.delete(keys(SUMMARY)[0]!);
      const tier = leader();
      await work(tier);
      await sweep(tier);
      assert.deepEqual([...objects.keys()].sort(), before);
      assert.equal(lines.filter((line) => line.startsWith("rebuilt the indexes")).length, 1);
      const next = leader();
      await work(next);
      assert.deepEqual([next.startOffset, next.sample.failure], [0, null]);
      assert.deepEqual(await readStored(next, at * 10 + 5, 40), range(at * 10 + 5, 40));
      const found = await searchByTime(next, 1_000 + at * 10);
      assert.equal(typeof found === "object" && found?.offset, at * 10);
    }
  });
}

Deno.test("tier: truncated or overwritten indexes and manifests are rebuilt", async () => {
  const corruptions = [
    (bytes: Uint8Array) => bytes.subarray(0, 0),
    (bytes: Uint8Array) => bytes.subarray(0, 5),
    (bytes: Uint8Array) => bytes.map(() => 255),
  ];
  for (
    const [suffix, corruption] of [INDEXES, MANIFEST].flatMap((one) =>
      corruptions.map((each) => [one, each] as const)
    )
  ) {
    const { objects, leader, keys, lines } = await storedPartition();
    const key = keys(suffix)[1]!;
    objects.set(key, corruption(objects.get(key)!));
    const tier = leader();
    const found = await searchByTime(tier, 1_010);
    assert.equal(typeof found === "object" && found?.offset, 10);
    await work(tier);
    assert.equal(
      lines.filter((line) => line.startsWith("rebuilt the indexes")).length,
      1,
      `${suffix} ${corruption}`,
    );
    await searchByTime(tier, 1_010);
    assert.deepEqual([tier.isStale, tier.sample.failure], [false, null]);
  }
});

/** A log with an aborted transaction at offset 0 and a committed one at offset 10, which end in a later segment. */
async function logWithTransactions() {
  const log = await logOf(0);
  const values = Array.from({ length: 10 }, () => ".".repeat(20));
  for (const producerId of [7, 8]) {
    const options = { producerId, producerEpoch: 0, baseSequence: 0, isTransactional: true };
    appended(log.append(batchOf(values, options), { leaderEpoch: 0 }));
  }
  fillLog(log, 1);
  for (const producerId of [7, 8]) {
    const ended = {
      producerId,
      producerEpoch: 0,
      coordinatorEpoch: 0,
      committed: producerId === 8,
      timestamp: 1,
    };
    appended(log.append(txnMarkerBatch(ended), { leaderEpoch: 0, origin: "coordinator" }));
  }
  fillLog(log, 2);
  return log;
}

async function abortedAt(tier: PartitionTier, offset: number) {
  const aborted = (await tier.reads.stretchAt(offset)).abortedBetween(offset, offset + 10);
  return aborted.map((one) => [one.producerId, one.firstOffset]);
}

Deno.test("tier: rebuilt indexes list a transaction as aborted even if its abort marker is in a later segment", async () => {
  const { objects, leader, keys } = await storedPartition(await logWithTransactions());
  for (const key of [...keys(INDEXES), ...keys(MANIFEST), ...keys(SUMMARY)]) objects.delete(key);
  const tier = leader();
  await work(tier);
  assert.deepEqual([await abortedAt(tier, 0), await abortedAt(tier, 10)], [[[7, 0]], []]);
});

Deno.test("tier: a flipped bit in a remote transaction index fails the read with a checksum error, and the index is then rebuilt", async () => {
  const { objects, leader, keys } = await storedPartition(await logWithTransactions());
  const indexes = objects.get(keys(INDEXES)[0]!)!;
  // The last entry ends with the producer id and three offsets.
  indexes[indexes.length - 25]! ^= 16;
  const tier = leader();
  await assert.rejects(abortedAt(tier, 0), /transaction index/);
  await work(tier);
  assert.deepEqual(await abortedAt(tier, 0), [[7, 0]]);
});

Deno.test("tier: a read of a missing remote .log object fails instead of skipping records, and succeeds once the object is restored", async () => {
  const losses = [[LOG], [LOG, INDEXES, MANIFEST]];
  for (const [at, suffixes] of [0, 2, 3].flatMap((at) => losses.map((one) => [at, one] as const))) {
    const { objects, leader, keys } = await storedPartition();
    const lost = suffixes.map((suffix) => keys(suffix)[at]!).map((key) => [key, objects.get(key)!] as const);
    for (const [key] of lost) objects.delete(key);
    const left = objects.size;
    await work(leader());
    const tier = leader();
    await sweep(tier);
    await sweep(tier);
    assert.deepEqual([tier.startOffset, objects.size, tier.missing.length], [0, left, 1]);
    assert.equal(
      tier.sample.failure,
      `offsets ${at * 10} to ${at * 10 + 9} of orders-0 are missing in remote storage`,
    );
    await assert.rejects(readStored(tier, 0, 40), /is not in remote storage/);
    for (const [key, bytes] of lost) objects.set(key, bytes);
    time.advance(TIER_TIMES.listingMs);
    await work(tier);
    assert.deepEqual([await readStored(tier, 0, 40), tier.sample.failure], [range(0, 40), null]);
  }
});

Deno.test("tier: after acceptLoss(), every leader skips the lost segments and serves the remaining records", async () => {
  const { objects, leader, keys } = await storedPartition();
  for (const key of keys(LOG).filter((_, at) => at % 2 === 0)) objects.delete(key);
  objects.delete(keys(MANIFEST)[3]!);
  objects.delete(keys(SUMMARY)[0]!);
  const tier = leader();
  await tier.whenLoaded();
  await assert.rejects(tier.acceptLoss(), /that start at offset 20 are being repaired/);
  await work(tier);
  await tier.acceptLoss();
  for (const one of [tier, leader()]) {
    await work(one);
    assert.deepEqual([one.startOffset, one.sample.failure], [10, null]);
    assert.deepEqual(await readStored(one, 10, 40), [...range(10, 20), ...range(30, 40)]);
  }
});

Deno.test("tier: a truncated .log object is reported as a failure with its offset range", async () => {
  const { objects, leader, keys } = await storedPartition();
  objects.set(keys(LOG)[1]!, objects.get(keys(LOG)[1]!)!.subarray(0, 100));
  const tier = leader();
  await work(tier);
  assert.match(tier.sample.failure!, /^offsets 10 to 19 /);
});

Deno.test("tier: if all remote objects are gone, the start offset advances and the loss is reported until DeleteRecords covers it", async () => {
  const { objects, leader } = await storedPartition();
  objects.clear();
  const tier = leader();
  await assert.rejects(
    work(tier),
    /no segment was found in remote storage for offsets 0 to 40 of \S+; the listing/,
  );
  time.advance(TIER_TIMES.listingMs);
  await work(tier);
  assert.equal(tier.startOffset, 40);
  assert.match(tier.sample.failure!, /^offsets 0 to 39 /);
  await tier.raiseStart(40);
  assert.equal(tier.sample.failure, null);
});

Deno.test("tier: a remote .log object holding another segment's batches is reported as corrupt, and an intact duplicate is read instead", async () => {
  const { objects, leader, keys } = await storedPartition();
  const segment = keys(LOG)[1]!.slice(0, -LOG.length);
  const sound = objects.get(segment + LOG)!;
  objects.set(segment + LOG, objects.get(keys(LOG)[2]!)!.slice());
  setBaseOffset(objects.get(segment + LOG)!, 0, 10);
  const tier = leader();
  await assert.rejects(readStored(tier, 10, 20), /a batch of another segment/);
  assert.match(tier.sample.failure!, /^offsets 10 to 19 of orders-0: read .* is corrupt/);
  const twin = segment.slice(0, -3) + "zzQ";
  for (const suffix of [INDEXES, MANIFEST]) objects.set(twin + suffix, objects.get(segment + suffix)!);
  objects.set(twin + LOG, sound);
  await work(tier);
  assert.deepEqual([await readStored(tier, 0, 40), tier.sample.failure], [range(0, 40), null]);
});

Deno.test("tier: a corrupt batch in a remote segment fails with a CRC mismatch, while the batches before and after it stay readable", async () => {
  const { objects, leader, keys } = await storedPartition(await logOf(4, { segmentBytes: 1_100 }));
  const bytes = objects.get(keys(LOG)[0]!)!;
  bytes[bytes.length >> 1]! ^= 1;
  const tier = leader();
  assert.deepEqual(
    [await readStored(tier, 0, 10), await readStored(tier, 20, 30)],
    [range(0, 10), range(20, 30)],
  );
  await assert.rejects(readStored(tier, 10, 20), /crc mismatch at offset 10/);
});

Deno.test("tier: a segment whose remote copy has disappeared is kept locally, and uploaded again", async () => {
  const { objects, log, leader, keys } = await storedPartition();
  fillLog(log, 2);
  const tier = leader();
  await work(tier);
  objects.delete(keys(LOG)[5]!);
  log.config = { ...log.config, retentionBytes: 1 };
  const retain = () => enforceRetention(log, { limitMs: () => 0 });
  await retain();
  await until(() => tier.isStale, "the answer of the store");
  assert.equal(log.logStartOffset, 50);
  await work(tier);
  await retain();
  await until(() => log.logStartOffset === 60, "the next segment");
  assert.deepEqual(await readStored(tier, 0, 60), range(0, 60));
});

Deno.test("tier: a segment whose remote copy has a flipped bit is kept locally, and uploaded again", async () => {
  const { objects, log, leader, keys } = await storedPartition();
  fillLog(log, 2);
  const tier = leader();
  await work(tier);
  const key = keys(LOG)[5]!;
  objects.set(key, objects.get(key)!.map((byte, at, { length }) => at === length - 2 ? byte ^ 1 : byte));
  log.config = { ...log.config, retentionBytes: 1 };
  const retain = () => enforceRetention(log, { limitMs: () => 0 });
  await retain();
  await until(() => tier.isStale, "the answer of the store");
  assert.equal(log.logStartOffset, 50);
  await work(tier);
  await retain();
  await until(() => log.logStartOffset === 60, "the next segment");
  assert.deepEqual(await readStored(tier, 0, 60), range(0, 60));
});

Deno.test("tier: each deletion of a remote object is logged with its reason", async () => {
  const { objects, leader, keys, lines } = await storedPartition();
  objects.set(keys(LOG)[3]!.replace(/...\.log$/, "zzQ.log"), new Uint8Array(5));
  const tier = leader();
  await work(tier);
  await tier.raiseStart(5);
  await tier.raiseStart(10);
  const before = new Set(objects.keys());
  await sweep(tier);
  const removed = [...before].filter((key) => !objects.has(key)).map((key) => key.replace(/\.[a-z-]+$/, ""));
  assert.equal(removed.length, 5);
  for (const key of removed) {
    assert.ok(lines.some((line) => /^removed .*"reason"/.test(line) && line.includes(key)), key);
  }
});

Deno.test("tier: a new leader of 600 segments needs only two GETs for a read, and reports a missing segment when it is read", async () => {
  const { store, objects, leader, keys } = await storedPartition(await logOf(601));
  const counts = { gets: 0, listed: 0 };
  const counting = Object.assign(
    new StoreLayer(store),
    {
      get: (key, range) => (counts.gets++, store.get(key, range)),
      async list(prefix, options) {
        const found = (await store.list(prefix)).filter(({ key }) => key > (options?.after ?? ""));
        counts.listed += found.length;
        return found;
      },
    } satisfies Partial<ObjectStore>,
  );
  objects.delete(keys(LOG)[7]!);
  const tier = leader(counting);
  await work(tier);
  assert.deepEqual(await readStored(tier, 0, 10), range(0, 10));
  assert.deepEqual(counts, { gets: 2, listed: 751 });
  await assert.rejects(readStored(tier, 70, 80));
  await work(tier);
  assert.match(tier.sample.failure!, /^offsets 70 to 79 /);
});

Deno.test("tier: rebuilding a partition from remote storage finds the correct end offset even if the last index object is truncated", async () => {
  const disk = new CrashDisk();
  const store = new FolderStore(disk, "/store");
  const log = await logOf(2);
  await work(tierOn(disk, log, store));
  const folder = (await store.folders())[0]!;
  const { key } = (await store.list(`${folder}/`)).find(({ key }) => key.endsWith(INDEXES))!;
  await store.put(key, contentOf(new Uint8Array(1)));
  const [stored] = await readStoredTopic(store, folder, History.ANY);
  const { endOffset, missing } = await recoverPartition(store, stored!, log.context);
  assert.deepEqual([endOffset, missing], [10, []]);
});

Deno.test("tier: an upload that exceeds its time limit is discarded and reported", async () => {
  const store = new MemoryStore();
  const times = { ...TIER_TIMES, copyMs: 0 };
  const tier = tierOn(new CrashDisk(), await logOf(2), store, undefined, undefined, { times });
  await assert.rejects(work(tier), /took longer than/);
  assert.deepEqual([...store.objects.keys()].filter((key) => key.endsWith(LOG)), []);
});

Deno.test("tier: the upload of a segment's batches may take longer than that limit", async () => {
  const store = new MemoryStore();
  const put = store.put.bind(store);
  store.put = (key, content) => {
    if (key.endsWith(LOG)) time.advance(3 * TIER_TIMES.copyMs);
    return put(key, content);
  };
  const log = await logOf(2);
  await work(tierOn(new CrashDisk(), log, store));
  assert.equal(log.copiedTo, log.active.baseOffset);
});
