/** Logs move between data directories (KIP-113) and are whole in one of them whenever the process or the machine ends. */

import assert from "node:assert/strict";
import type { Uuid } from "../../../../../src/common/core/ids.ts";
import { Prng } from "../../../../simulator/prng.ts";
import { writeOffsetCheckpoint } from "../../../../../src/engine/log/files/checkpoint_file.ts";
import { RECOVERY_POINT_CHECKPOINT } from "../../../../../src/engine/log/files/file_names.ts";
import { LogManager } from "../../../../../src/engine/log/log_manager.ts";
import { LogMover, type LogMoverSettings } from "../../../../../src/engine/log/moves/log_mover.ts";
import type { PartitionLog } from "../../../../../src/engine/log/partition_log.ts";
import { DiskError } from "../../../../../src/common/platform/disk.ts";
import { CrashDisk } from "../../../../harness/crash_disk.ts";
import {
  appended,
  batchOf,
  manualPlatform,
  ManualTime,
  readAll,
  RestlessTime,
  tinyConfig,
} from "../../../../harness/log_world.ts";

const topicId = "yZb7s2CqTLepIWqJH7Yd8w" as Uuid;
const PRODUCER = { producerId: 7, producerEpoch: 1, timestamp: 2e12 };

/** A process with two data directories; it dies at its `lastOperation`-th operation on the disk. */
async function start(
  disk: CrashDisk,
  lastOperation = Infinity,
  { time = new RestlessTime(), ...settings }: Partial<LogMoverSettings> & { readonly time?: ManualTime } = {},
) {
  let operations = 0;
  disk.onOperation = (_, path) => {
    if (++operations > lastOperation) throw new DiskError("io", path, "the process is gone");
  };
  const logs = await LogManager.open({
    platform: manualPlatform(disk, time),
    directories: ["/a", "/b"],
    configOf: () => tinyConfig,
  });
  const gone: string[] = [];
  const mover = new LogMover(logs, {
    atOnce: () => 1,
    quota: { waitMs: 0, record() {} },
    roomBytes: () => Infinity,
    isReady: (log) => !log.isBusy,
    onMoved: ({ name }) => logs.futures.release(name),
    onGivenUp: (_, reason) => gone.push(reason),
    ...settings,
  });
  const log = () => logs.get("t", 0)!;
  return { logs, mover, log, gone, count: () => operations, isDead: () => operations >= lastOperation };
}

type Process = Awaited<ReturnType<typeof start>>;

function write(log: PartitionLog, index: number): boolean {
  const batch = batchOf([`value ${index}`], { ...PRODUCER, baseSequence: index });
  return log.append(batch, { leaderEpoch: 3 }).error === null;
}

async function texts(log: PartitionLog): Promise<number[]> {
  return (await readAll(log)).map((batch) => batch.baseOffset);
}

async function until(condition: () => boolean): Promise<void> {
  for (let turn = 0; !condition(); turn++) {
    assert.ok(turn < 5000, `it takes too long: ${condition}`);
    await Promise.resolve();
  }
}

/** Writes ten records, and moves the log while thirty more come. Returns how many were taken. */
async function moveAndWrite(
  { logs, mover, log, isDead }: Process,
): Promise<{ taken: number; durable: number }> {
  let [taken, durable] = [0, 0];
  const next = () => {
    if (!isDead() && write(log(), taken)) taken++;
  };
  try {
    logs.getOrCreate("t", 0, { topicId, config: tinyConfig });
    while (taken < 10 && !isDead()) next();
    if (await log().flush()) durable = taken;
    const move = mover.move(log(), logs.directories[1]!);
    for (let index = 0; index < 30; index++) {
      next();
      for (let turn = 0; turn < 20; turn++) await Promise.resolve();
      const reached = taken;
      if (index % 7 === 0 && await log().flush()) durable = reached;
    }
    await move;
    if (!isDead()) await until(() => logs.futures.all().length === 0 || isDead());
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
  }
  return { taken, durable };
}

Deno.test("a log moved to another log directory during appends keeps all records, its leader epoch and its producer state", async () => {
  const disk = new CrashDisk();
  const process = await start(disk);
  const { taken } = await moveAndWrite(process);
  assert.equal(taken, 40);
  const { log, logs } = process;
  assert.deepEqual([logs.directoryOf(log()), log().topicId, log().epochs.latestEpoch], ["/b", topicId, 3]);
  assert.deepEqual(await texts(log()), Array.from({ length: 40 }, (_, index) => index));
  assert.equal(log().producers.find(7)?.producerEpoch, 1);
  assert.ok(write(log(), 40), "its producer goes on");
  await until(() => !disk.list("/a").some(({ name }) => name === "t-0"));
  await logs.close();
  const again = await start(disk);
  assert.deepEqual([again.logs.directoryOf(again.log()), again.log().logEndOffset], ["/b", 41]);
});

Deno.test("after a kill at any point of a move between log directories, the restarted broker has all records and finishes the move", async () => {
  const whole = await start(new CrashDisk());
  await moveAndWrite(whole);
  for (let last = 30; last < whole.count() + 5; last++) {
    const disk = new CrashDisk();
    const killed = await start(disk, last).catch(() => null);
    const { taken } = killed === null ? { taken: 0 } : await moveAndWrite(killed);
    disk.onOperation = () => {};
    killed?.logs.abandon();
    const next = await start(disk);
    if (taken === 0) continue;
    assert.equal(next.log().logEndOffset, taken, `killed at operation ${last}`);
    assert.equal((await texts(next.log())).length, taken);
    assert.ok(!next.log().isShort && !disk.exists(`${next.log().directory}/.moved`), `killed at ${last}`);
    const isUnderWay = next.logs.futures.all().length > 0;
    next.mover.start();
    await until(() => next.logs.futures.all().length === 0);
    assert.equal((await texts(next.log())).length, taken);
    if (isUnderWay) assert.equal(next.logs.directoryOf(next.log()), "/b");
    next.logs.abandon();
  }
});

Deno.test("a power failure during a move between log directories loses no flushed record", async () => {
  const random = new Prng(5);
  for (let round = 0; round < 300; round++) {
    const disk = new CrashDisk();
    const cut = await start(disk, 40 + random.below(250)).catch(() => null);
    const { durable } = cut === null ? { durable: 0 } : await moveAndWrite(cut);
    cut?.logs.abandon();
    const next = await start(disk.crash(() => random.next()));
    if (durable === 0) continue;
    const offsets = await texts(next.log());
    assert.ok(offsets.length >= durable, `round ${round}: ${offsets.length} of ${durable} are left`);
    assert.deepEqual(offsets, offsets.map((_, index) => index));
    assert.ok(!next.log().isShort, `round ${round}`);
    next.logs.abandon();
  }
});

Deno.test("a flush of a moved log completes only after the .moved marker in the old directory is durable", async () => {
  const disk = new CrashDisk();
  const { logs, mover, log } = await start(disk);
  logs.getOrCreate("t", 0, { topicId, config: tinyConfig });
  const slow = Promise.withResolvers<void>();
  const syncDirectory = disk.syncDirectory.bind(disk);
  disk.syncDirectory = async (path) => {
    if (path === "/a/t-0" && disk.exists("/a/t-0/.moved")) await slow.promise;
    await syncDirectory(path);
  };
  await mover.move(log(), logs.directories[1]!);
  await until(() => logs.directoryOf(log()) === "/b");
  write(log(), 0);
  const flushed = log().flush();
  assert.equal(await Promise.race([flushed, pass(1000)]), undefined);
  slow.resolve();
  assert.ok(await flushed);
  assert.ok(disk.crash(() => 0).exists("/a/t-0/.moved"));
  logs.abandon();
});

Deno.test("moving a log back to its current directory cancels the pending move and removes the future log", async () => {
  let isReady = false;
  const { logs, mover, log } = await start(new CrashDisk(), Infinity, { isReady: () => isReady });
  logs.getOrCreate("t", 0, { topicId, config: tinyConfig });
  appended(log().append(batchOf(["one"]), { leaderEpoch: 0 }));
  const [here, there] = logs.directories;
  await mover.move(log(), there!);
  assert.deepEqual(logs.futures.all().map((copy) => logs.directoryOf(copy)), ["/b"]);
  await mover.move(log(), here!);
  assert.deepEqual([logs.futures.all(), logs.directoryOf(log())], [[], "/a"]);
  isReady = true;
  await mover.move(log(), there!);
  await until(() => logs.directoryOf(log()) === "/b");
  logs.abandon();
});

Deno.test("a move that could not start on a full disk can be requested again", async () => {
  const disk = new CrashDisk();
  const { logs, mover, log } = await start(disk);
  logs.getOrCreate("t", 0, { topicId, config: tinyConfig });
  write(log(), 0);
  disk.onOperation = (operation, path) => {
    if (operation === "write" && path.startsWith("/b/")) {
      throw new DiskError("no-space", path, "the disk is full");
    }
  };
  await assert.rejects(mover.move(log(), logs.directories[1]!), { code: "no-space" });
  disk.onOperation = () => {};
  await mover.move(log(), logs.directories[1]!);
  await until(() => logs.directoryOf(log()) === "/b");
});

// Seed 9600041 of the simulator.
Deno.test("a move between log directories completes even if retention deletes records during the copy", async () => {
  const disk = new CrashDisk();
  const { logs, mover, log } = await start(disk);
  logs.getOrCreate("t", 0, { topicId, config: tinyConfig });
  for (let count = 0; count < 30; count++) write(log(), count);
  await log().flush();
  log().tail.clear();
  let isRemoved = false;
  disk.onOperation = (operation, path) => {
    if (operation !== "read" || isRemoved || !path.startsWith("/a/t-0/")) return;
    isRemoved = true;
    log().raiseLogStartOffset(20);
  };
  await mover.move(log(), logs.directories[1]!);
  await until(() => logs.directoryOf(log()) === "/b");
  assert.deepEqual([isRemoved, log().logStartOffset], [true, 20]);
  logs.abandon();
});

// Seed 9300027 of the simulator.
Deno.test("cancelling a move while it is starting leaves the log in its original directory, with no future log and no disk error", async () => {
  const disk = new CrashDisk();
  const { logs, mover, log } = await start(disk);
  logs.getOrCreate("t", 0, { topicId, config: tinyConfig });
  write(log(), 0);
  let isTakenBack = false;
  disk.onOperation = (operation, path) => {
    if (operation !== "sync" || !path.includes("-future/partition.metadata") || isTakenBack) return;
    isTakenBack = true;
    logs.futures.drop("t-0");
  };
  await mover.move(log(), logs.directories[1]!);
  assert.deepEqual([isTakenBack, logs.directoryOf(log()), logs.futures.all().length], [true, "/a", 0]);
  logs.abandon();
});

Deno.test("after the future log's disk fails, the partition can still be deleted or moved back to its original directory", async () => {
  for (const way of ["deleted", "moved"]) {
    const disk = new CrashDisk();
    const { logs, mover, log } = await start(disk, Infinity, { isReady: () => false });
    logs.getOrCreate("t", 0, { topicId, config: tinyConfig });
    await mover.move(log(), logs.directories[1]!);
    disk.onOperation = (_, path) => {
      if (path.startsWith("/b")) throw new DiskError("io", path, "the disk has failed");
    };
    if (way === "deleted") logs.delete("t", 0);
    else await mover.move(log(), logs.directories[0]!);
    assert.deepEqual([disk.exists("/a/t-0"), logs.futures.all()], [way === "moved", []]);
    logs.abandon();
  }
});

Deno.test("a log can be moved if its start offset is in the middle of a batch", async () => {
  const { logs, mover, log, gone } = await start(new CrashDisk());
  logs.getOrCreate("t", 0, { topicId, config: tinyConfig });
  appended(log().append(batchOf(["a", "b", "c", "d"]), { leaderEpoch: 0 }));
  log().highWatermark = 4;
  log().raiseLogStartOffset(2);
  await mover.move(log(), logs.directories[1]!);
  await until(() => logs.directoryOf(log()) === "/b" || gone.length > 0);
  assert.deepEqual([gone, log().logStartOffset, log().logEndOffset, await texts(log())], [[], 2, 4, [0]]);
  logs.abandon();
});

Deno.test("a log start offset raised after the future log has caught up is preserved when the move completes", async () => {
  const { logs, mover, log } = await start(new CrashDisk(), Infinity, {
    isReady(current) {
      if (logs.futures.of(current)?.logEndOffset === 2) current.raiseLogStartOffset(1);
      return !current.isBusy;
    },
  });
  logs.getOrCreate("t", 0, { topicId, config: tinyConfig });
  for (const index of [0, 1]) write(log(), index);
  log().highWatermark = 2;
  await mover.move(log(), logs.directories[1]!);
  await until(() => logs.directoryOf(log()) === "/b");
  assert.equal(log().logStartOffset, 1);
  logs.abandon();
});

Deno.test("a restart right after a move loads the log from the destination, although the source directory still exists (seed 6302152)", async () => {
  const disk = new CrashDisk();
  const { logs, mover, log } = await start(disk);
  logs.getOrCreate("t", 0, { topicId, config: tinyConfig });
  write(log(), 0);
  for (const [from, to] of [["/a", "/b"], ["/b", "/a"]] as const) {
    await mover.move(log(), logs.directories.find(({ path }) => path === to)!);
    await until(() => logs.directoryOf(log()) === to);
    if (to === "/b") await until(() => !disk.list(from).some(({ name }) => name === "t-0"));
  }
  await logs.close();
  assert.ok(disk.exists("/b/t-0"), "the former log is still there");
  const again = await start(disk);
  assert.equal(again.logs.directoryOf(again.log()), "/a");
  again.logs.abandon();
});

Deno.test("the source log left behind by a move is not reported as truncated because of the moved log's checkpoints (seed 453001)", async () => {
  const disk = new CrashDisk();
  const first = await start(disk);
  first.logs.getOrCreate("t", 0, { topicId, config: tinyConfig });
  write(first.log(), 0);
  await first.mover.move(first.log(), first.logs.directories[1]!);
  await until(() => first.logs.directoryOf(first.log()) === "/b");
  write(first.log(), 1);
  await first.logs.close();
  assert.ok(disk.exists("/a/t-0"), "the former log is still there");
  // A copy that moves back has its entries in the old directory.
  await writeOffsetCheckpoint(disk, `/a/${RECOVERY_POINT_CHECKPOINT}`, { offsets: new Map([["t-0", 2]]) });
  const events: string[] = [];
  const logs = await LogManager.open({
    platform: manualPlatform(disk, new ManualTime()),
    directories: ["/a", "/b"],
    configOf: () => tinyConfig,
    report: ({ kind }) => events.push(kind),
  });
  assert.deepEqual([logs.get("t", 0)!.logEndOffset, events.includes("damaged")], [2, false]);
  logs.abandon();
});

Deno.test("the source log left behind by a move is not reported as corrupt because of deleted segments (seed 1100018)", async () => {
  const disk = new CrashDisk();
  const first = await start(disk);
  first.logs.getOrCreate("t", 0, { topicId, config: tinyConfig });
  for (let index = 0; index < 40; index++) write(first.log(), index);
  await first.log().flush();
  await until(() => disk.exists("/a/t-0/leader-epoch-checkpoint"));
  first.log().raiseLogStartOffset(first.log().segments.list[1]!.baseOffset);
  await first.mover.move(first.log(), first.logs.directories[1]!);
  await until(() => first.logs.directoryOf(first.log()) === "/b");
  await first.logs.close();
  assert.ok(disk.exists("/a/t-0"), "the former log is still there");
  const events: string[] = [];
  const logs = await LogManager.open({
    platform: manualPlatform(disk, new ManualTime()),
    directories: ["/a", "/b"],
    configOf: () => tinyConfig,
    report: ({ kind }) => events.push(kind),
  });
  assert.deepEqual([logs.get("t", 0)!.logEndOffset, events.includes("damaged")], [40, false]);
  logs.abandon();
});

Deno.test("after a move and a crash, a retry of a batch below the log start offset is still detected as a duplicate (seed 6200322)", async () => {
  const disk = new CrashDisk();
  const { logs, mover, log } = await start(disk);
  logs.getOrCreate("t", 0, { topicId, config: tinyConfig });
  write(log(), 0);
  log().roll();
  appended(log().append(batchOf(["of nobody"]), { leaderEpoch: 3 }));
  log().highWatermark = 2;
  log().expireTo(1, 0);
  assert.deepEqual(await texts(log()), [1]);
  await mover.move(log(), logs.directories[1]!);
  await until(() => logs.directoryOf(log()) === "/b");
  const again = await start(disk.afterKill());
  assert.deepEqual([again.logs.directoryOf(again.log()), await texts(again.log())], ["/b", [1]]);
  assert.ok(write(again.log(), 0), "it is taken as what it is");
  assert.equal(again.log().logEndOffset, 2, "and not stored again");
  for (const each of [logs, again.logs]) each.abandon();
});

Deno.test("a log recreated in the source directory right after a move is not removed by the delayed deletion of the old log", async () => {
  const disk = new CrashDisk();
  const time = new ManualTime();
  const { logs, mover, log } = await start(disk, Infinity, { time });
  logs.getOrCreate("t", 0, { topicId, config: tinyConfig });
  write(log(), 0);
  await mover.move(log(), logs.directories[1]!);
  await until(() => logs.directoryOf(log()) === "/b");
  await pass(100);
  logs.delete("t", 0);
  const next = logs.getOrCreate("t", 0, { topicId: "zZb7s2CqTLepIWqJH7Yd8w" as Uuid, config: tinyConfig });
  assert.equal(logs.directoryOf(next), "/a", "it is where the first one was");
  for (let index = 0; index < 3; index++) write(next, index);
  // The readers of the log that has moved had their time.
  time.advance(2_000);
  await pass(100);
  await logs.close();
  assert.equal((await start(disk)).log().logEndOffset, 3);
});

/** Lets others go on for so many turns. */
async function pass(turns: number): Promise<void> {
  for (let turn = 0; turn < turns; turn++) await Promise.resolve();
}

Deno.test("a move is abandoned when the remaining data does not fit in the target directory, and the log stays in place", async () => {
  const disk = new CrashDisk();
  let roomBytes = 0;
  const { logs, mover, log, gone } = await start(disk, Infinity, { roomBytes: () => roomBytes });
  logs.getOrCreate("t", 0, { topicId, config: tinyConfig });
  for (let index = 0; index < 10; index++) write(log(), index);
  roomBytes = log().sizeBytes - 1;
  await mover.move(log(), logs.directories[1]!);
  await until(() => logs.futures.all().length === 0);
  assert.match(gone.join(), /^it needs .* and \/b has free space for/);
  assert.equal(logs.directoryOf(log()), "/a");
  roomBytes++;
  await mover.move(log(), logs.directories[1]!);
  await until(() => logs.directoryOf(log()) === "/b");
  logs.abandon();
});

Deno.test("a move between log directories also copies the .cut files in which recovery saved truncated data", async () => {
  const disk = new CrashDisk();
  const { logs, mover, log } = await start(disk);
  logs.getOrCreate("t", 0, { topicId, config: tinyConfig });
  write(log(), 0);
  const name = "00000000000000000000.log.1700000000000.cut";
  const bytes = Uint8Array.from({ length: 1_100_000 }, (_, index) => index % 251);
  await disk.writeFileAtomic(`/a/t-0/${name}`, bytes);
  await mover.move(log(), logs.directories[1]!);
  await until(() => !disk.exists("/a/t-0"));
  assert.deepEqual(disk.readFile(`/b/t-0/${name}`), bytes);
  logs.abandon();
});
