/** Logs that have to be checked after a power cut, and are opened while the others are in use. */

import assert from "node:assert/strict";
import type { Uuid } from "../../../../src/common/core/ids.ts";
import { LogManager } from "../../../../src/engine/log/log_manager.ts";
import { DiskError } from "../../../../src/common/platform/disk.ts";
import { CrashDisk } from "../../../harness/crash_disk.ts";
import { appendValues, manualPlatform, RestlessTime, tinyConfig } from "../../../harness/log_world.ts";

const topicId = "yZb7s2CqTLepIWqJH7Yd8w" as Uuid;
const config = { ...tinyConfig, segmentBytes: 100_000 };

async function settle(): Promise<void> {
  for (let turn = 0; turn < 2000; turn++) await Promise.resolve();
}

/** The disk of a machine that runs on "monday", has lost its power, and had these logs with so many records. */
async function cutOff(lengths: Readonly<Record<string, number>>): Promise<CrashDisk> {
  const disk = new CrashDisk();
  disk.bootId = "sunday";
  const manager = await open(disk);
  for (const [topic, length] of Object.entries(lengths)) {
    const log = manager.getOrCreate(topic, 0, { topicId, config });
    appendValues(log, length);
    log.highWatermark = length;
    log.raiseLogStartOffset(1);
    await log.flush();
  }
  await settle();
  for (const kind of ["logStartOffsets", "highWatermarks"] as const) await manager.checkpoint(kind);
  manager.noteBrokerEpoch(7);
  const left = disk.afterKill();
  left.bootId = "monday";
  return left;
}

function open(disk: CrashDisk, time = new RestlessTime()): Promise<LogManager> {
  return LogManager.open({
    platform: manualPlatform(disk, time),
    directories: ["/data"],
    configOf: () => config,
    checkLater: { isUrgent: (topic) => topic.startsWith("__") },
  });
}

/** Holds up whatever a disk does with one log, until it is let go. */
function hold(disk: CrashDisk, name: string): () => void {
  const { promise, resolve } = Promise.withResolvers<void>();
  let at = "";
  disk.onOperation = (_, path) => at = path;
  disk.pause = () => at.includes(`/${name}/`) ? promise : Promise.resolve();
  return resolve;
}

function names(manager: LogManager): string[] {
  return [...manager.logs()].map(({ name }) => name);
}

Deno.test("background recovery handles internal topics first, then shorter logs, and prioritizes a log that is requested", async () => {
  const lengths = { long: 40, short: 5, wanted: 90, __urgent: 20 };
  const manager = await open(await cutOff(lengths));
  const settled: string[] = [];
  manager.unchecked.onSettled = ({ topic }) => settled.push(topic);
  assert.deepEqual(names(manager), [], "the start waits for none");
  assert.equal(manager.unchecked.want("wanted-0"), true);
  await settle();
  assert.deepEqual(settled.toSorted(), Object.keys(lengths).toSorted());
  assert.deepEqual(settled.filter((topic) => topic !== "wanted"), ["__urgent", "short", "long"]);
  assert.notEqual(settled.at(-1), "wanted");
  assert.equal(manager.unchecked.want("wanted-0"), false);
  assert.equal(manager.get("wanted", 0)!.logEndOffset, 90);
});

Deno.test("a requested short log is recovered without waiting for another log's stalled recovery", async () => {
  const disk = await cutOff({ long: 90, short: 5, __busy: 50 });
  const letGo = hold(disk, "__busy-0");
  const manager = await open(disk);
  await settle();
  assert.deepEqual(names(manager), []);
  manager.unchecked.want("short-0");
  await settle();
  assert.deepEqual(names(manager), ["short-0"]);
  letGo();
  await settle();
  assert.deepEqual(names(manager).toSorted(), ["__busy-0", "long-0", "short-0"]);
});

Deno.test("checkpoint files keep their entries for logs that are not recovered yet", async () => {
  const disk = await cutOff({ a: 9, b: 5 });
  const letGo = hold(disk, "b-0");
  const manager = await open(disk);
  await settle();
  for (const kind of ["recoveryPoints", "logStartOffsets", "highWatermarks"] as const) {
    await manager.checkpoint(kind);
  }
  const { logStartOffset, highWatermark } = (await openAll(disk.afterKill())).get("b", 0)!;
  assert.deepEqual([logStartOffset, highWatermark], [1, 5]);
  letGo();
});

/** Opens everything, and waits until it is checked. */
async function openAll(disk: CrashDisk): Promise<LogManager> {
  const manager = await open(disk);
  await settle();
  return manager;
}

Deno.test("after a stop or kill during recovery, no clean shutdown marker exists and the previous broker epoch is -1", async () => {
  for (const isKill of [true, false]) {
    const disk = await cutOff({ a: 9, b: 5 });
    const letGo = hold(disk, "b-0");
    const manager = await open(disk);
    manager.noteBrokerEpoch(8);
    await settle();
    const stopped = isKill ? null : manager.close({ brokerEpoch: 8 });
    letGo();
    await stopped;
    assert.equal(disk.exists("/data/.kafka_cleanshutdown"), false);
    const next = isKill ? await open(disk.afterKill()) : await open(disk);
    assert.equal(next.previousBrokerEpoch, -1);
  }
});

Deno.test("a kill after recovery has finished keeps the previous broker epoch", async () => {
  const disk = await cutOff({ a: 9, b: 5 });
  const manager = await open(disk);
  manager.noteBrokerEpoch(8);
  await settle();
  assert.equal((await open(disk.afterKill())).previousBrokerEpoch, 8);
});

Deno.test("a log can be deleted before and during its recovery, and its name can then be reused", async () => {
  for (const held of ["a-0", "b-0"]) {
    const disk = await cutOff({ a: 9, b: 5 });
    const letGo = hold(disk, held);
    const manager = await open(disk);
    await settle();
    manager.delete("a", 0);
    letGo();
    await settle();
    assert.equal(manager.unchecked.has("a-0"), false);
    assert.equal(manager.getOrCreate("a", 0, { topicId, config }).logEndOffset, 0);
    assert.equal(manager.get("b", 0)!.logEndOffset, 5);
    await manager.close();
    const again = await open(disk);
    assert.deepEqual(
      [...again.logs()].map(({ logEndOffset }) => logEndOffset),
      [0, 5],
      `while ${held} was checked`,
    );
  }
});

Deno.test("background recovery is retried after a disk-full error, and an I/O error takes the log directory offline", async () => {
  const disk = await cutOff({ a: 9, b: 5 });
  const time = new RestlessTime();
  let code: "no-space" | "io" = "no-space";
  const fail = (operation: string, path: string) => {
    if (operation === "sync" && path.includes("/b-0/")) throw new DiskError(code, path, code);
  };
  disk.onOperation = fail;
  const manager = await open(disk, time);
  await settle();
  assert.deepEqual([names(manager), manager.unchecked.want("b-0")], [["a-0"], true]);
  code = "io";
  time.advance(5_000);
  await settle();
  assert.deepEqual([manager.unchecked.want("b-0"), manager.unchecked.has("b-0")], [false, true]);
  assert.deepEqual(manager.failedDirectories, ["/data"]);
  assert.notEqual(manager.get("a", 0)!.offline, null);
});
