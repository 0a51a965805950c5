/** Which logs of a node are compacted, in which order, and what happens to those that cannot be. */

import assert from "node:assert/strict";
import { encodeUtf8 } from "../../../../../src/common/core/bytes/bytes.ts";
import { ZERO_UUID } from "../../../../../src/common/core/bytes/uuid.ts";
import { dirtyRatio, planCompaction } from "../../../../../src/engine/log/compaction/compaction_plan.ts";
import type { LogConfig } from "../../../../../src/engine/log/log_config.ts";
import type { LogEvent } from "../../../../../src/engine/log/log_context.ts";
import { LogManager } from "../../../../../src/engine/log/log_manager.ts";
import type { PartitionLog } from "../../../../../src/engine/log/partition_log.ts";
import { DiskError } from "../../../../../src/common/platform/disk.ts";
import { BatchBuilder } from "../../../../../src/common/records/batch_builder.ts";
import { CrashDisk } from "../../../../harness/crash_disk.ts";
import {
  appended,
  manualPlatform,
  readAll,
  RestlessTime,
  tinyConfig,
} from "../../../../harness/log_world.ts";
import { cleanerMetrics } from "../../../../../src/engine/broker/metrics/cleaner_catalog.ts";

const compact: LogConfig = {
  ...tinyConfig,
  segmentBytes: 500,
  cleanupDelete: false,
  cleanupCompact: true,
  minCleanableDirtyRatio: 0,
};

class Node {
  readonly disk = new CrashDisk();
  readonly time = new RestlessTime();
  readonly events: LogEvent[] = [];
  readonly manager: LogManager;

  private constructor(disk: CrashDisk, time: RestlessTime, manager: LogManager, events: LogEvent[]) {
    Object.assign(this, { disk, time, events });
    this.manager = manager;
  }

  static async open(disk = new CrashDisk(), time = new RestlessTime()): Promise<Node> {
    const events: LogEvent[] = [];
    const manager = await LogManager.open({
      platform: manualPlatform(disk, time),
      directories: ["/data"],
      configOf: () => compact,
      report: (event) => events.push(event),
    });
    return new Node(disk, time, manager, events);
  }

  /** A log that holds `records` records of one key, all of which but those of the active segment may be compacted. */
  async fill(topic: string, records: number, config: LogConfig = compact): Promise<PartitionLog> {
    const log = this.manager.getOrCreate(topic, 0, { topicId: ZERO_UUID, config });
    await this.append(log, records);
    return log;
  }

  async append(log: PartitionLog, records: number): Promise<void> {
    for (let count = 0; count < records; count++) {
      const builder = new BatchBuilder();
      builder.append({ timestamp: this.time.nowMs, key: encodeUtf8("k"), value: encodeUtf8("v".repeat(80)) });
      appended(log.append(builder.build(), { leaderEpoch: 0 }));
    }
    await log.flush();
    await log.flusher.idle();
    log.highWatermark = log.logEndOffset;
  }

  compacted(): string[] {
    return this.events.filter(({ kind }) => kind === "compacted").map(({ log }) => log);
  }
}

Deno.test("the dirtiest log is compacted first, and logs below min.cleanable.dirty.ratio or without the compact policy are skipped", async () => {
  const node = await Node.open();
  const clean = await node.fill("clean", 30);
  await node.manager.compaction.run();
  assert.deepEqual(node.compacted(), ["clean-0"]);
  await node.append(clean, 4);
  await node.fill("dirty", 30);
  await node.fill("lazy", 30, { ...compact, minCleanableDirtyRatio: 1 });
  const deleted = await node.fill("deleted", 30, { ...compact, cleanupDelete: true, cleanupCompact: false });
  await node.manager.compaction.run();
  assert.deepEqual(node.compacted(), ["clean-0", "dirty-0", "clean-0"]);
  assert.equal((await readAll(deleted)).length, 30);
  assert.equal(node.manager.compaction.totals.maxDirtyRatio, 1, "that of lazy");
});

Deno.test("max.compaction.lag.ms rolls the active segment and forces compaction regardless of min.cleanable.dirty.ratio", async () => {
  const node = await Node.open();
  const config = { ...compact, minCleanableDirtyRatio: 1, maxCompactionLagMs: 60_000 };
  const log = await node.fill("late", 3, config);
  assert.equal(log.segments.count, 1);
  node.time.nowMs += 61_000;
  log.rollIfOld();
  await log.flusher.idle();
  assert.equal(
    log.segments.count,
    2,
    "the active segment is not compacted, so it must not last longer than that",
  );
  await node.manager.compaction.run();
  assert.deepEqual(node.compacted(), ["late-0"]);
  assert.deepEqual((await readAll(log)).map(({ baseOffset }) => baseOffset), [2]);
});

Deno.test("a log with a read error during compaction is marked uncleanable, and the other logs are still compacted", async () => {
  const node = await Node.open();
  const [bad, good] = [await node.fill("bad", 30), await node.fill("good", 20)];
  node.disk.onOperation = (operation, path) => {
    if (operation === "read" && path.includes("bad")) throw new DiskError("io", path, "made to fail");
  };
  await node.manager.compaction.run();
  await node.manager.compaction.run();
  node.disk.onOperation = () => {};
  assert.deepEqual(node.compacted(), ["good-0"]);
  assert.deepEqual(node.events.filter(({ kind }) => kind === "uncleanable").map(({ log }) => log), ["bad-0"]);
  assert.deepEqual([bad.offline, good.offline], [null, null]);
  assert.equal((await readAll(bad)).length, 30);
  const plan = await planCompaction(bad, 0);
  assert.deepEqual([dirtyRatio(plan), plan.firstDirtyOffset], [1, 0]);
  assert.deepEqual(node.manager.compaction.stalled.map(({ log }) => log.name), ["bad-0"]);
  assert.equal(node.manager.compaction.uncleanableCount, 1);
});

Deno.test("on a full disk, compaction is postponed and reported once, and resumes when space is freed", async () => {
  const node = await Node.open();
  const log = await node.fill("t", 30);
  node.disk.freeBytes = 0;
  await node.manager.compaction.run();
  await node.manager.compaction.run();
  assert.equal(node.events.filter(({ kind }) => kind === "uncleanable").length, 1);
  assert.deepEqual([log.offline, node.compacted()], [null, []]);
  node.disk.freeBytes = Infinity;
  await node.manager.compaction.run();
  assert.deepEqual(node.compacted(), ["t-0"]);
});

Deno.test("the first dirty offset is saved in the cleaner checkpoint, and a recreated log of the same name starts at 0", async () => {
  const node = await Node.open();
  const log = await node.fill("t", 30);
  await node.manager.compaction.run();
  const end = log.active.baseOffset;
  const checkpoint = () => new TextDecoder().decode(node.disk.readFile("/data/cleaner-offset-checkpoint"));
  assert.match(checkpoint(), new RegExp(`^0\n2\nt 0 ${end}\ncrc32c:\\d+ 0 0\n$`));
  await node.manager.close();
  const again = await Node.open(node.disk);
  assert.equal(again.manager.get("t", 0)?.firstDirtyOffset, end);
  again.manager.delete("t", 0);
  const fresh = await again.fill("t", 40);
  assert.equal(fresh.firstDirtyOffset, 0);
  assert.equal(checkpoint(), "0\n0\n");
});

Deno.test("closing or disabling the cleaner aborts a compaction, and leaves no files behind", async () => {
  for (const how of ["close", "disable"]) {
    const node = await Node.open(new CrashDisk(), new RestlessTime(0.1));
    const log = await node.fill("t", 60);
    const running = node.manager.compaction.run();
    for (let turns = 0; turns < 40; turns++) await Promise.resolve();
    if (how === "close") await node.manager.close();
    else node.manager.compaction.settings = { isEnabled: false };
    await running;
    const names = node.disk.list("/data/t-0").map(({ name }) => name);
    assert.deepEqual(names.filter((name) => /cleaned|swap/.test(name)), []);
    assert.deepEqual([log.firstDirtyOffset, node.compacted()], [0, []], how);
    if (how === "close") continue;
    node.manager.compaction.settings = {};
    await node.manager.compaction.run();
    assert.deepEqual(node.compacted(), ["t-0"]);
  }
});

Deno.test("the cleaner's metrics show a log that cannot be compacted, and then its pass and its deleted files", async () => {
  const node = await Node.open();
  const view = { broker: { replicas: { logs: node.manager } } };
  const positive = () =>
    cleanerMetrics.filter(({ read }) => Number(read(view)) > 0).map(({ name }) =>
      name.replace(/^sluice_[a-z]+_/, "")
    );
  await node.fill("t", 30, { ...compact, maxCompactionLagMs: 60_000, fileDeleteDelayMs: 600_000 });
  node.time.advance(120_000);
  node.disk.onOperation = (_, path) => {
    if (path.endsWith(".cleaned")) throw new DiskError("no-space", path, "the disk is full");
  };
  await node.manager.compaction.run();
  node.time.advance(1);
  assert.deepEqual(positive(), [
    "max_dirty_ratio",
    "uncleanable_partitions",
    "uncleanable_bytes",
    "since_last_run_seconds",
    "max_compaction_delay_seconds",
  ]);
  node.disk.onOperation = () => node.time.advance(1);
  await node.manager.compaction.run();
  node.time.advance(1);
  assert.deepEqual(positive(), [
    "since_last_run_seconds",
    "last_pass_seconds",
    "recopy_ratio",
    "buffer_utilization_ratio",
    "read_bytes_total",
    "pending_deletion_bytes",
  ]);
});
