import assert from "node:assert/strict";
import { decodeProducerSnapshot } from "../../../../../src/engine/log/producers/producer_snapshot.ts";
import { BatchBuilder } from "../../../../../src/common/records/batch_builder.ts";
import { CrashDisk } from "../../../../harness/crash_disk.ts";
import { appended, openTinyLog } from "../../../../harness/log_world.ts";

Deno.test("snapshots beyond the memory budget wait in temporary files, and each is saved whole", async () => {
  const disk = new CrashDisk();
  const { log } = await openTinyLog(disk, { config: { segmentBytes: 1 << 20, segmentIndexBytes: 1 << 20 } });
  for (let producerId = 1; producerId <= 4002; producerId++) {
    const builder = new BatchBuilder({ producerId, producerEpoch: 0, baseSequence: 0 });
    builder.append({ timestamp: 1000, key: null, value: null });
    appended(log.append(builder.build(), { leaderEpoch: 0 }));
    if (producerId >= 4000) log.roll();
  }
  const producersIn = (suffix: string) =>
    disk.list(log.directory).filter(({ name }) => name.endsWith(suffix))
      .map(({ name }) => decodeProducerSnapshot(disk.readFile(`${log.directory}/${name}`)).length);
  assert.deepEqual(producersIn(".cleaned"), [4001, 4002]);
  assert.equal(decodeProducerSnapshot(log.flusher.unsavedSnapshot(4002)!).length, 4002);
  await log.flusher.idle();
  assert.deepEqual(producersIn(".cleaned"), []);
  assert.deepEqual(producersIn(".snapshot"), [4000, 4001, 4002]);
});
