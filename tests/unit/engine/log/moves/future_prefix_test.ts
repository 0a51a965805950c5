/** Whatever happens to a log while it moves to another data directory, the copy ends up with the same records. */

import assert from "node:assert/strict";
import { encodeUtf8 } from "../../../../../src/common/core/bytes/bytes.ts";
import type { Uuid } from "../../../../../src/common/core/ids.ts";
import type { LogConfig } from "../../../../../src/engine/log/log_config.ts";
import { LogManager } from "../../../../../src/engine/log/log_manager.ts";
import { LogMover } from "../../../../../src/engine/log/moves/log_mover.ts";
import { BatchBuilder } from "../../../../../src/common/records/batch_builder.ts";
import { CrashDisk } from "../../../../harness/crash_disk.ts";
import { appended, manualPlatform, ManualTime, readAll, tinyConfig } from "../../../../harness/log_world.ts";

const topicId = "yZb7s2CqTLepIWqJH7Yd8w" as Uuid;
const COMPACTED: LogConfig = {
  ...tinyConfig,
  cleanupDelete: false,
  cleanupCompact: true,
  minCleanableDirtyRatio: 0,
  deleteRetentionMs: 100,
};

/** A node whose mover copies only as many slices as the test allows. */
async function start(config: LogConfig, disk = new CrashDisk(), time = new ManualTime()) {
  const platform = manualPlatform(disk, time);
  const logs = await LogManager.open({ platform, directories: ["/a", "/b"], configOf: () => config });
  const log = () => logs.getOrCreate("t", 0, { topicId, config });
  let slices = 0;
  const mover = new LogMover(logs, {
    atOnce: () => 1,
    quota: { waitMs: 0, record: () => void slices-- },
    roomBytes: () => Infinity,
    isReady: (log) => slices > 0 && !log.isBusy,
    onMoved() {},
    onGivenUp: (_, reason) => assert.fail(reason),
  });
  async function until(isDone: () => boolean): Promise<void> {
    for (let turn = 1; !isDone(); turn++) {
      assert(turn < 50_000, `it takes too long: ${isDone}`);
      if (turn % 100 === 0) time.advance(250);
      await Promise.resolve();
    }
  }
  /** Writes a record into a segment of its own. */
  async function write(key: string, value: string | null): Promise<void> {
    const builder = new BatchBuilder();
    const bytes = value === null ? null : encodeUtf8(value);
    builder.append({ timestamp: time.nowMs, key: encodeUtf8(key), value: bytes });
    appended(log().append(builder.build(), { leaderEpoch: 0 }));
    log().roll();
    await log().flush();
    await log().flusher.idle();
    log().highWatermark = log().logEndOffset;
  }
  return {
    disk,
    time,
    logs,
    log,
    write,
    async copy(count: number): Promise<void> {
      slices = count;
      await mover.move(log(), logs.directories[1]!);
      await until(() => slices === 0);
    },
    async finish(): Promise<void> {
      slices = Infinity;
      mover.start();
      await until(() => logs.directoryOf(log()) === "/b");
    },
    async compact(): Promise<void> {
      for (let pass = 0; pass < 3; pass++) {
        await write("fill", "x");
        time.advance(1000);
        await logs.compaction.run();
      }
    },
    /** The last of "old", "new" and "deleted" that the log says about the key "gone". */
    async last(): Promise<string | undefined> {
      const texts = (await readAll(log())).map(({ payload }) => new TextDecoder().decode(payload));
      const text = texts.findLast((one) => one.includes("gone"));
      return text === undefined ? "deleted" : /old|new/.exec(text)?.[0] ?? "deleted";
    },
  };
}

for (const restarts of [false, true]) {
  Deno.test(`a key deleted by a tombstone during a move between log directories stays deleted${restarts ? " after a restart" : ""}`, async () => {
    let node = await start(COMPACTED);
    await node.write("gone", "old");
    await node.write("kept", "x");
    await node.copy(1);
    await node.write("gone", null);
    if (restarts) {
      await node.logs.close();
      node = await start(COMPACTED, node.disk, node.time);
    }
    await node.compact();
    await node.finish();
    assert.equal(await node.last(), "deleted");
    await node.compact();
    assert(node.log().compaction.deletionsEnd >= 3, "the tombstone goes after the move");
    node.logs.abandon();
  });
}

Deno.test("a log that is fully truncated and rewritten in the same epoch during a move ends up with only the new records", async () => {
  const node = await start(tinyConfig);
  await node.write("gone", "old");
  await node.write("kept", "x");
  await node.copy(1);
  await node.log().truncateFullyAndStartAt(0);
  await node.write("gone", "new");
  await node.finish();
  assert.equal(await node.last(), "new");
  node.logs.abandon();
});

Deno.test("truncating a moving log above the offset copied so far does not truncate its future log", async () => {
  const node = await start(tinyConfig);
  for (const key of ["a", "b", "c"]) await node.write(key, "x");
  await node.copy(1);
  const copy = node.logs.futures.of(node.log())!;
  const { truncations } = copy;
  await node.log().truncateTo(2);
  await node.finish();
  assert.deepEqual([copy.truncations, copy.logEndOffset], [truncations, 2]);
  node.logs.abandon();
});

Deno.test("retention.ms raised during a move also applies to the future log, which keeps its records", async () => {
  const node = await start({ ...tinyConfig, retentionMs: 60_000 });
  await node.write("gone", "old");
  await node.write("kept", "x");
  await node.copy(1);
  node.log().config = { ...tinyConfig, retentionMs: 3_600_000 };
  node.time.advance(120_000);
  await node.logs.retention.run();
  await node.finish();
  assert.equal(await node.last(), "old");
  node.logs.abandon();
});

Deno.test("a log that is being copied again keeps that reason for its missing end when it is moved or reopened", async () => {
  const node = await start(tinyConfig);
  for (const key of ["a", "b"]) await node.write(key, "x");
  const state = () => [node.log().integrity.expectedEnd, node.log().integrity.isRecopying];
  await node.copy(1);
  node.log().repair.onRecopy(10);
  await node.finish();
  assert.deepEqual(state(), [10, true]);
  assert.equal(await node.logs.reopen(node.log()), node.log());
  assert.deepEqual(state(), [10, true]);
  node.logs.abandon();
});
