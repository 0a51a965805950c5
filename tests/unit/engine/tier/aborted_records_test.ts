/** What readers of committed records hear about stored ones (KIP-98), whoever leads by then. */

import assert from "node:assert/strict";
import type { PartitionLog } from "../../../../src/engine/log/partition_log.ts";
import { txnMarkerBatch } from "../../../../src/common/records/txn_marker.ts";
import { CrashDisk } from "../../../harness/crash_disk.ts";
import { appended, batchOf, bytesOf } from "../../../harness/log_world.ts";
import { FolderStore } from "../../../../src/engine/tier/store/folder_store.ts";
import { StretchLoader } from "../../../../src/engine/tier/read/stretch_loader.ts";
import { fillLog, logOf, partition, tierOn, work } from "../../../harness/tier_world.ts";

const producer = { producerId: 7, producerEpoch: 0 };

/** A log whose first segment has a transaction that is aborted in the second, which is open. */
async function logWithAbort(): Promise<PartitionLog> {
  const log = await logOf(0);
  const leader = { leaderEpoch: 0 };
  const values = Array.from({ length: 10 }, () => ".".repeat(20));
  const records = batchOf(values, { ...producer, baseSequence: 0, isTransactional: true });
  appended(log.append(records, leader));
  const marker = txnMarkerBatch({ ...producer, coordinatorEpoch: 0, committed: false, timestamp: 1_000 });
  appended(log.append(marker, { ...leader, origin: "coordinator" }));
  log.highWatermark = log.logEndOffset;
  return log;
}

Deno.test("tier: a read of tiered records lists their transaction as aborted even if the new leader's local log has only the marker", async () => {
  const disk = new CrashDisk();
  const log = await logWithAbort();
  await work(tierOn(disk, log));
  assert.equal(log.copiedTo, 10);
  // A follower that begins where the leader's disk does by then.
  const follower = await logOf(0);
  await follower.truncateFullyAndStartAt(10);
  const read = log.read(10, 200, { upTo: log.logEndOffset, minOneBatch: true, checkEpochs: true });
  const loaded = read.kind === "cold" ? await read.load() : read;
  assert.ok(loaded.kind === "records");
  appended(follower.appendAsFollower(bytesOf(loaded.records)));
  fillLog(follower, 2, 1);
  const tier = tierOn(disk, follower);
  await work(tier);
  const stretch = await tier.reads.stretchAt(0);
  const found = stretch.abortedBetween(0, 10).map(({ producerId, firstOffset }) => [producerId, firstOffset]);
  assert.deepEqual(found, [[producer.producerId, 0]]);
});

Deno.test("tier: a read of a tiered segment excludes the records below the offset from which that segment is valid", async () => {
  const disk = new CrashDisk();
  const log = await logOf(0, { segmentBytes: 1_200, indexIntervalBytes: 4_096 });
  fillLog(log, 6);
  const tier = tierOn(disk, log);
  await work(tier);
  const { segment } = tier.inForce[0]!;
  const loader = new StretchLoader({
    store: new FolderStore(disk, "/store"),
    partition,
    log: () => log,
    inForce: () => Promise.resolve([{ segment, from: 10, to: 20 }]),
  });
  const stretch = await loader.load(15, undefined);
  assert.deepEqual([stretch.from, stretch.to, stretch.holds(9)], [10, 20, false]);
});
