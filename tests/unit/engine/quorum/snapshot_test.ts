import assert from "node:assert/strict";
import { BrokerConfig } from "../../../../src/common/config/broker_config.ts";
import { MetadataLog } from "../../../../src/engine/quorum/files/metadata_log.ts";
import { listSnapshots, snapshotName } from "../../../../src/engine/quorum/snapshots/snapshot_files.ts";
import { Snapshotter } from "../../../../src/engine/quorum/snapshots/snapshotter.ts";
import type { LeaderEpoch, Offset } from "../../../../src/common/core/ids.ts";
import { silentLogger } from "../../../../src/common/core/logger.ts";
import { Prng } from "../../../simulator/prng.ts";
import { compareImages } from "../../../../src/common/metadata/replay/compare_images.ts";
import { emptyImage } from "../../../../src/common/metadata/image.ts";
import { DiskError } from "../../../../src/common/platform/disk.ts";
import { CrashDisk } from "../../../harness/crash_disk.ts";
import { batchOf, ManualTime } from "../../../harness/log_world.ts";
import { DIRECTORY, World } from "../controller/world.ts";

const LOG = `${DIRECTORY}/__cluster_metadata-0`;

Deno.test("as the metadata log grows, snapshots are written and older segments deleted, and a restart restores all topics", async () => {
  const world = await World.start({
    "metadata.log.max.record.bytes.between.snapshots": 20_000,
    "internal.metadata.log.segment.bytes": 16_384,
  });
  await world.addBroker(1);
  for (let index = 0; index < 150; index++) {
    await world.createTopic(`topic-${index}`, { partitions: 5, configs: { "retention.ms": "5" } });
  }
  await world.until(() => world.controller.quorum.logStartOffset > 0);
  const snapshots = listSnapshots(world.disk, LOG);
  assert.equal(snapshots.length, 2);
  assert.equal(world.controller.quorum.logStartOffset, snapshots[0]?.offset);
  const before = world.controller.image;
  await world.crash();
  assert.equal(world.controller.image.topics.byName.size, 150);
  const change = compareImages(before, world.controller.image);
  assert.deepEqual([change.topics.size, change.configs.length, change.brokers.size], [0, 0, 0]);
  await world.createTopic("after");
  await world.restart();
  assert.equal(world.controller.image.topics.byName.size, 151);
  await world.controller.shutdown();
});

const config = BrokerConfig.of({});

function platformOf(disk: CrashDisk) {
  const time = new ManualTime();
  return { clock: time.clock, timers: time, random: new Prng(1), disk };
}

function openMetadataLog(disk: CrashDisk): Promise<MetadataLog> {
  return MetadataLog.open(platformOf(disk), { dataDirectory: DIRECTORY, config, logger: silentLogger });
}

/** A log that holds one record, which is committed because others have it, and what writes snapshots of that. */
async function openLog(disk: CrashDisk) {
  const platform = platformOf(disk);
  const log = await openMetadataLog(disk);
  const epoch = 1 as LeaderEpoch;
  assert.ok(log.append(batchOf(["record"]), epoch));
  const snapshotter = new Snapshotter({ log, platform, config, logger: silentLogger }, emptyImage("cluster"));
  snapshotter.onCommitted(100, null);
  const image = { ...emptyImage("cluster"), offset: (log.endOffset - 1) as Offset, epoch };
  const write = () =>
    new Promise<boolean>((resolve) => {
      snapshotter.write(image, () => resolve(true));
      setTimeout(() => resolve(false), 0);
    });
  return { log, write };
}

// Seed 570499 of the simulator: what a deposed leader had written counted as committed.
Deno.test("on reopening, a metadata log whose epoch conflicts with the snapshot is emptied and continues at the snapshot's end offset", async () => {
  for (const [snapshotEpoch, start] of [[1, 0], [2, 1]] as const) {
    const disk = new CrashDisk();
    const { log, write } = await openLog(disk);
    assert.equal(await write(), true);
    for (const value of ["second", "third"]) assert.ok(log.append(batchOf([value]), 1 as LeaderEpoch));
    assert.equal(await log.flushedTo(log.endOffset), true);
    log.abandon();
    const [own] = listSnapshots(disk, LOG);
    disk.rename(
      `${LOG}/${snapshotName(own!)}`,
      `${LOG}/${snapshotName({ ...own!, epoch: snapshotEpoch as LeaderEpoch })}`,
    );
    const again = await openMetadataLog(disk);
    assert.deepEqual([again.startOffset, again.endOffset], [start, start === 0 ? 3 : 1]);
    again.abandon();
  }
});

// Seed 110268 of the simulator: the next process did not write again what is below the snapshot, and appended to it.
Deno.test("no metadata snapshot is written if the log records that it covers cannot be synced to disk", async () => {
  const sound = await openLog(new CrashDisk());
  assert.equal(await sound.write(), true);
  const disk = new CrashDisk();
  const { log, write } = await openLog(disk);
  disk.onOperation = (operation, path) => {
    if (operation === "sync" && path.endsWith(".log")) {
      throw new DiskError("io", path, "sync: input/output error");
    }
  };
  assert.equal(await write(), false);
  assert.deepEqual(listSnapshots(disk, LOG), []);
  for (const each of [sound.log, log]) each.abandon();
});

// Seed 9100038 of the simulator: the leader was reading these for a follower, and took its own log for corrupt.
Deno.test("a read of metadata records that a snapshot replaces meanwhile returns no records instead of failing", async () => {
  const disk = new CrashDisk();
  const { log } = await openLog(disk);
  const epoch = 1 as LeaderEpoch;
  for (const value of ["second", "third"]) assert.ok(log.append(batchOf([value]), epoch));
  assert.equal(await log.flushedTo(log.endOffset), true);
  log.abandon();
  const again = await openMetadataLog(disk);
  const reading = again.read(0 as Offset, { upTo: again.endOffset, maxBytes: 1 });
  for (const offset of [1, 2]) again.addSnapshot({ offset: offset as Offset, epoch });
  assert.equal(again.removeOld(), 1);
  assert.equal((await reading).length, 0);
  again.abandon();
});
