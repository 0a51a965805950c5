/** Producer ids from 2^53 on: Kafka's brokers give out small ones, and take any int64 from a client. */

import assert from "node:assert/strict";
import { abortedTransactions } from "../../../../src/engine/log/producers/aborted_transactions.ts";
import type { PartitionLog } from "../../../../src/engine/log/partition_log.ts";
import { txnMarkerBatch } from "../../../../src/common/records/txn_marker.ts";
import { CrashDisk } from "../../../harness/crash_disk.ts";
import { appended, batchOf, openTinyLog, readAll } from "../../../harness/log_world.ts";

const leader = { leaderEpoch: 0 };
/** As numbers they would be the same. */
const [ONE, OTHER] = [2n ** 53n, 2n ** 53n + 1n];
const world = { producerIdExpirationMs: Number.MAX_SAFE_INTEGER };

function append(log: PartitionLog, producerId: bigint, baseSequence: number, isTransactional = false) {
  const bytes = batchOf(["x"], { producerId, producerEpoch: 0, baseSequence, isTransactional });
  return log.append(bytes, leader);
}

const aborted = (log: PartitionLog) => abortedTransactions(log, 0, { endOffset: log.logEndOffset });

Deno.test("producers with distinct 64-bit ids keep separate sequence numbers, also after a restart", async () => {
  const disk = new CrashDisk();
  const { log } = await openTinyLog(disk, {}, world);
  appended(append(log, ONE, 0));
  appended(append(log, OTHER, 0));
  assert.equal(appended(append(log, ONE, 1)).baseOffset, 2);
  assert.equal(appended(append(log, OTHER, 0)).duplicate, true);
  assert.equal(append(log, OTHER, 2).error, "out-of-order-sequence");
  assert.deepEqual((await readAll(log)).map(({ producerId }) => producerId), [ONE, OTHER, ONE]);
  const killed = disk.afterKill();
  const again = await openTinyLog(killed, {}, world);
  assert.equal(appended(append(again.log, ONE, 1)).duplicate, true);
  assert.equal(appended(append(again.log, OTHER, 1)).baseOffset, 3);
  // From the snapshot that a clean stop leaves.
  await again.log.close();
  const { log: last } = await openTinyLog(killed, { lastEnd: "closed", recoveryPoint: 4 }, world);
  assert.equal(last.producers.find(OTHER)?.lastSequence, 1);
});

Deno.test("aborted transactions are listed with their exact 64-bit producer ids, also after the log is reopened", async () => {
  const disk = new CrashDisk();
  const { log } = await openTinyLog(disk, {}, world);
  for (const producerId of [ONE, OTHER]) appended(append(log, producerId, 0, true));
  for (const producerId of [ONE, OTHER]) {
    const marker = { producerId, producerEpoch: 0, coordinatorEpoch: 0, committed: producerId === ONE };
    appended(
      log.append(txnMarkerBatch({ ...marker, timestamp: 1000 }), { ...leader, origin: "coordinator" }),
    );
  }
  const expected = [{ producerId: OTHER, firstOffset: 1, lastOffset: 3, lastStableOffset: 4 }];
  assert.deepEqual(aborted(log), expected);
  log.roll();
  await log.flush();
  await log.flusher.idle();
  await log.close();
  const again = await openTinyLog(disk, { lastEnd: "closed", recoveryPoint: 4 }, world);
  assert.deepEqual(aborted(again.log), expected);
});
