/** What read_committed consumers may see of transactions that ended before the log was opened or cut. */

import assert from "node:assert/strict";
import type { PartitionLog } from "../../../../src/engine/log/partition_log.ts";
import { txnMarkerBatch } from "../../../../src/common/records/txn_marker.ts";
import { CrashDisk } from "../../../harness/crash_disk.ts";
import { appended, batchOf, openTinyLog } from "../../../harness/log_world.ts";

const leader = { leaderEpoch: 0 };
const producer = { producerId: 5, producerEpoch: 0 };

/** A transaction of two records that is committed, at offsets 0 to 2. */
function commit(log: PartitionLog): void {
  const records = batchOf(["one", "two"], { ...producer, baseSequence: 0, isTransactional: true });
  appended(log.append(records, leader));
  const marker = txnMarkerBatch({ ...producer, committed: true, coordinatorEpoch: 0, timestamp: 1002 });
  appended(log.append(marker, { ...leader, origin: "coordinator" }));
}

Deno.test("after a kill, the last stable offset of a log with a committed, replicated transaction equals the high watermark", async () => {
  const disk = new CrashDisk();
  commit((await openTinyLog(disk)).log);
  const { log } = await openTinyLog(disk.afterKill(), { highWatermark: 3 });
  assert.deepEqual([log.highWatermark, log.lastStableOffset], [3, 3]);
});

Deno.test("after truncating records that follow a committed transaction, the last stable offset equals the high watermark", async () => {
  const { log } = await openTinyLog(new CrashDisk());
  commit(log);
  log.highWatermark = 3;
  appended(log.append(batchOf(["of a deposed leader"]), leader));
  await log.truncateTo(3);
  assert.deepEqual([log.highWatermark, log.lastStableOffset], [3, 3]);
});
