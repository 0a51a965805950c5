/** Topics that were compacted before they got remote storage: their segments have gaps, even at their ends. */

import assert from "node:assert/strict";
import { batches, BatchView } from "../../../../src/common/records/batch.ts";
import { emptyBatchOf } from "../../../../src/common/records/batch_builder.ts";
import { CrashDisk } from "../../../harness/crash_disk.ts";
import { until } from "../../../harness/eventually.ts";
import { batchAt, type BatchPlace, openTinyLog } from "../../../harness/log_world.ts";
import { KEPT, READER, tierOn, time, work } from "../../../harness/tier_world.ts";

/** A log of Kafka with these batches in its segments, by their base offsets, and an empty one at the end. */
async function compactedLog(segments: Readonly<Record<number, Uint8Array>>, logEndOffset: number) {
  const disk = new CrashDisk();
  disk.makeDirectory("/data");
  disk.makeDirectory("/data/t-0");
  for (
    const [baseOffset, bytes] of [...Object.entries(segments), [logEndOffset, new Uint8Array(0)]] as const
  ) {
    await disk.writeFileAtomic(`/data/t-0/${String(baseOffset).padStart(20, "0")}.log`, bytes);
  }
  const offsets = { recoveryPoint: logEndOffset, highWatermark: logEndOffset };
  return (await openTinyLog(disk, { config: { tier: KEPT }, lastEnd: "closed", ...offsets }, { time })).log;
}

const withoutRecords = (place: BatchPlace) => emptyBatchOf(new BatchView(batchAt(place)));

Deno.test("tier: a consumer skips offsets that compaction has removed at the end of a tiered segment", async () => {
  const log = await compactedLog({
    0: batchAt([0, 5]),
    10: new Uint8Array(0),
    20: withoutRecords([20, 29]),
    30: batchAt([32, 35]),
    40: batchAt([40, 45]),
  }, 50);
  const tier = tierOn(new CrashDisk(), log);
  await work(tier);
  log.raiseLogStartOffset(40);
  const read = async (offset: number) => {
    const wanted = { maxBytes: 100_000, minOneBatch: true };
    await until(() => tier.reads.read(offset, wanted, READER) !== "coming", "the records");
    const found = tier.reads.read(offset, wanted, READER);
    return typeof found === "string" ? found : [...batches(found.bytes)].map(({ baseOffset }) => baseOffset);
  };
  assert.deepEqual(await read(0), [0]);
  assert.deepEqual(await read(6), [32]);
  assert.deepEqual(await read(25), [32]);
  assert.equal(await read(36), "on-disk");
});
