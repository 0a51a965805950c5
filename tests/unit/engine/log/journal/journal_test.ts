/** The journal of a data directory: what it makes durable, and when its entries go. */

import assert from "node:assert/strict";
import { hexOfUuid } from "../../../../../src/common/core/bytes/uuid.ts";
import type { Uuid } from "../../../../../src/common/core/ids.ts";
import { DiskError } from "../../../../../src/common/platform/disk.ts";
import { crc32c } from "../../../../../src/common/records/checksums/crc32c.ts";
import { LogManager } from "../../../../../src/engine/log/log_manager.ts";
import type { PartitionLog } from "../../../../../src/engine/log/partition_log.ts";
import { valuesIn } from "../../../../harness/batches.ts";
import { CrashDisk } from "../../../../harness/crash_disk.ts";
import { appended, batchOf, manualPlatform, ManualTime, tinyConfig } from "../../../../harness/log_world.ts";
import { seeds } from "../../../../harness/sample.ts";
import { Prng } from "../../../../simulator/prng.ts";

const JOURNAL = "/data/.sluice_journal";
const TOPIC_ID = "yZb7s2CqTLepIWqJH7Yd8w" as Uuid;
const LATER_ID = "Qm3kV0aJRwCk1o9xT2nL5g" as Uuid;
const FIRST_SEGMENT = "/data/a-0/00000000000000000000.log";
const loseAll = () => 0;

async function open(disk = new CrashDisk(), segmentBytes = 1 << 30) {
  const time = new ManualTime();
  const config = { ...tinyConfig, segmentBytes, segmentIndexBytes: 1 << 20, maxMessageBytes: 1 << 20 };
  const manager = await LogManager.open({
    platform: manualPlatform(disk, time),
    directories: ["/data"],
    configOf: () => config,
  });
  /** Returns a log whose next small append goes through the journal. */
  const create = async (topic: string, topicId = TOPIC_ID) => {
    const log = manager.getOrCreate(topic, 0, { topicId, config });
    await log.saveTopicId(topicId);
    await commit(log, "first");
    return log;
  };
  return { manager, disk, time, config, create };
}

function commit(log: PartitionLog, value: string, leaderEpoch = 0): Promise<boolean> {
  appended(log.append(batchOf([value]), { leaderEpoch }));
  log.highWatermark = log.logEndOffset;
  return log.flushedTo(log.logEndOffset);
}

async function settle(): Promise<void> {
  for (let turn = 0; turn < 500; turn++) await Promise.resolve();
}

function valuesOf(disk: CrashDisk, directory = "/data/a-0"): (string | null)[] {
  return disk.list(directory).filter(({ name }) => name.endsWith(".log"))
    .flatMap(({ name }) => valuesIn(disk.readFile(`${directory}/${name}`)));
}

function journalHas(disk: CrashDisk, text: string): boolean {
  return disk.exists(JOURNAL) && new TextDecoder("latin1").decode(disk.readFile(JOURNAL)).includes(text);
}

function recordSyncs(disk: CrashDisk): string[] {
  const synced: string[] = [];
  disk.onOperation = (operation, path) => void (operation === "sync" && synced.push(path));
  return synced;
}

Deno.test("small appends to many logs share one sync, and survive a power cut", async () => {
  const { create, disk } = await open();
  const logs = await Promise.all(["a", "b", "c"].map((topic) => create(topic)));
  await settle();
  assert.equal(disk.exists(JOURNAL), false, "the file is created for its first entry");
  const synced = recordSyncs(disk);
  assert.deepEqual(await Promise.all(logs.map((log) => commit(log, log.name))), [true, true, true]);
  assert.deepEqual(synced, [JOURNAL]);
  const after = await open(disk.crash(loseAll));
  for (const { name } of logs) assert.deepEqual(valuesOf(after.disk, `/data/${name}`), ["first", name]);
  assert.equal(after.disk.exists(JOURNAL), false);
});

Deno.test("no record is durable before its log's topic id, or a later topic could adopt it", async () => {
  const { manager, disk, config } = await open();
  const logs = Array.from(
    { length: 100 },
    (_, index) => manager.getOrCreate("a", index, { topicId: TOPIC_ID, config }),
  );
  assert.equal(await commit(logs.at(-1)!, "first"), true);
  assert.equal((await open(disk.crash(loseAll))).manager.get("a", 99)!.topicId, TOPIC_ID);
});

Deno.test("a large append is synced in its segment, and later entries continue it", async () => {
  const { create, disk } = await open();
  const log = await create("a");
  await settle();
  const synced = recordSyncs(disk);
  const large = "x".repeat(300_000);
  await commit(log, large);
  await commit(log, "small");
  assert.deepEqual(synced, [FIRST_SEGMENT, JOURNAL]);
  assert.deepEqual(valuesOf((await open(disk.crash(loseAll))).disk), ["first", large, "small"]);
});

Deno.test("steady small appends reach the journal without a read of their segment", async () => {
  const { create, disk } = await open();
  const log = await create("a");
  for (const value of ["second", "third"]) await commit(log, value);
  const reads: string[] = [];
  disk.onOperation = (operation, path) => void (operation === "read" && reads.push(path));
  for (let count = 0; count < 50; count++) await commit(log, "x".repeat(300));
  assert.deepEqual(reads, []);
});

Deno.test("appends of any sizes survive a power cut, however they fall into rounds", async () => {
  for (const seed of seeds({ gate: 10, long: 300 })) {
    const prng = new Prng(seed);
    const { create, disk } = await open();
    const log = await create("a");
    const values = ["first"];
    const commits: Promise<boolean>[] = [];
    while (values.length < 100) {
      values.push(`${values.length} `.padEnd(prng.below(prng.pick([20, 700, 3000])), "x"));
      commits.push(commit(log, values.at(-1)!));
      for (let turns = prng.below(30); turns > 0; turns--) await Promise.resolve();
    }
    await Promise.all(commits);
    assert.deepEqual(valuesOf((await open(disk.crash(loseAll))).disk), values, `seed ${seed}`);
  }
});

Deno.test("a commit after a roll does not wait for the paced write-back of the closed segment", async () => {
  for (const isAfterPause of [false, true]) {
    const { create } = await open(Object.assign(new CrashDisk(), { writeBackBytes: 4096 }));
    const log = await create("a");
    await commit(log, "x".repeat(10_000));
    log.roll();
    if (isAfterPause) await settle();
    // No time passes, so the write-back does not begin.
    assert.equal(await Promise.race([commit(log, "next"), settle()]), true);
  }
});

Deno.test("the journal reuses its blocks, and does not outgrow 16 MiB", async () => {
  const { create, disk } = await open();
  const log = await create("a");
  const synced = recordSyncs(disk);
  for (let count = 0; count < 1000; count++) await commit(log, "x".repeat(30_000));
  assert.ok(disk.fileSize(JOURNAL) <= 16 * 1024 * 1024);
  assert.ok(synced.filter((path) => path === FIRST_SEGMENT).length < 10);
  assert.equal((await open(disk.crash(loseAll))).manager.get("a", 0)!.logEndOffset, 1001);
});

Deno.test("a clean stop leaves no journal", async () => {
  const { create, disk, manager } = await open();
  await commit(await create("a"), "second");
  await manager.close();
  assert.equal(disk.crash(loseAll).exists(JOURNAL), false);
});

Deno.test("after a kill, the entries stay until their segments are synced", async () => {
  const before = new CrashDisk();
  before.bootId = "monday";
  const { create, manager } = await open(before);
  manager.noteBrokerEpoch(1);
  await commit(await create("a"), "second");
  const { disk } = await open(before.afterKill());
  assert.deepEqual(valuesOf((await open(disk.crash(loseAll))).disk), ["first", "second"]);
});

Deno.test("appends are durable on a disk that has no space for a journal", async () => {
  const { create, disk } = await open();
  const log = await create("a");
  disk.freeBytes = 1000;
  assert.equal(await commit(log, "second"), true);
  assert.deepEqual(valuesOf((await open(disk.crash(loseAll))).disk), ["first", "second"]);
});

Deno.test("a truncation goes on if a full copy-on-write disk refuses to erase its entries", async () => {
  const { create, disk } = await open();
  const log = await create("a");
  await commit(log, "second");
  disk.onOperation = (operation, path) => {
    if (operation === "write" && path === JOURNAL) throw new DiskError("no-space", path, "full");
  };
  await log.truncateTo(1);
  assert.equal(log.offline, null);
  assert.deepEqual(valuesOf((await open(disk.crash(loseAll))).disk), ["first"]);
});

Deno.test("if a segment cannot be synced, its entries stay for the next start", async () => {
  const { create, disk, time, manager } = await open();
  await commit(await create("a"), "second");
  disk.onOperation = (operation, path) => {
    if (operation === "sync" && path === FIRST_SEGMENT) throw new DiskError("no-space", path, "full");
  };
  time.advance(61_000);
  await settle();
  assert.deepEqual(manager.failedDirectories, ["/data"]);
  await manager.close();
  assert.deepEqual(valuesOf((await open(disk.crash(loseAll))).disk), ["first", "second"]);
});

Deno.test("trimmed records leave the journal before their segment's file is deleted", async () => {
  const { create, disk, time } = await open();
  const log = await create("a");
  await commit(log, "secret");
  assert.ok(journalHas(disk, "secret"));
  log.roll();
  log.raiseLogStartOffset(2, { deleteDelayMs: 0 });
  await settle();
  time.advance(1);
  await settle();
  assert.deepEqual(disk.list("/data/a-0").filter(({ name }) => name.includes("0000.log")), []);
  assert.equal(journalHas(disk, "secret"), false);
});

Deno.test("the records of a deleted log leave the journal, and a kept log has them all", async () => {
  for (const isCutAtOnce of [true, false]) {
    const { create, disk, manager } = await open();
    await commit(await create("a"), "secret");
    await settle();
    if (isCutAtOnce) disk.renamesOpenFiles = true;
    const kept = `/data/a-0.${hexOfUuid(TOPIC_ID)}-delete`;
    await disk.writeFileAtomic(`/data/.sluice_deleted-${hexOfUuid(TOPIC_ID)}`, new Uint8Array(1));
    if (isCutAtOnce) disk.rename("/data/a-0", kept);
    else manager.delete("a", 0, { keptAs: TOPIC_ID });
    await settle();
    await disk.syncDirectory("/data");
    assert.equal(journalHas(disk, "secret"), isCutAtOnce);
    assert.deepEqual(valuesOf((await open(disk.crash(loseAll))).disk, kept), ["first", "secret"]);
  }
});

Deno.test("entries are not applied to files that another program has changed since", async () => {
  const changes: Record<string, (disk: CrashDisk) => Promise<unknown>> = {
    "other records after the same first one": async (disk) => {
      await commit((await open(disk)).manager.get("a", 0)!, "other");
    },
    "other records from the start on": async (disk) => {
      const log = (await open(disk)).manager.get("a", 0)!;
      await log.truncateTo(0);
      await commit(log, "a much longer first record");
    },
    "a later topic": async (disk) => {
      disk.remove("/data/a-0");
      await (await open(disk)).create("a", LATER_ID);
    },
  };
  for (const [name, change] of Object.entries(changes)) {
    const { create, disk: first } = await open();
    await commit(await create("a"), "second");
    const second = first.crash(loseAll);
    const journal = second.readFile(JOURNAL);
    second.remove(JOURNAL);
    await change(second);
    const expected = valuesOf(second);
    await second.writeFileAtomic(JOURNAL, journal);
    assert.deepEqual(valuesOf((await open(second.crash(loseAll))).disk), expected, name);
  }
});

Deno.test("a journal of a later release is refused, and stays", async () => {
  const { create, disk: before } = await open();
  await commit(await create("a"), "second");
  const disk = before.crash(loseAll);
  const bytes = disk.readFile(JOURNAL);
  const view = new DataView(bytes.buffer);
  bytes[8] = 2;
  view.setUint32(0, crc32c(bytes, 4, view.getUint32(4)));
  await disk.writeFileAtomic(JOURNAL, bytes);
  await assert.rejects(open(disk), /has version 2, expected 1/);
  assert.ok(disk.exists(JOURNAL));
});

/** What a log may contain after a crash: all of `durable`, and beyond that only a prefix of `written`. */
interface Expected {
  durable: string[];
  written: string[];
}

/** Appends, rolls, truncates and checkpoints at random, until the work is done or the disk has crashed. */
async function work(disk: CrashDisk, prng: Prng, expected: Map<string, Expected>): Promise<void> {
  const { create, time } = await open(disk, 1500);
  const logs = [await create("a"), await create("b")];
  for (const { name } of logs) expected.set(name, { durable: ["first"], written: ["first"] });
  const step = async (log: PartitionLog, epoch: number) => {
    const model = expected.get(log.name)!;
    if (prng.chance(0.15)) {
      const offset = prng.below(model.written.length + 1);
      model.durable = model.durable.slice(0, offset);
      await log.truncateTo(offset);
      if (!disk.crashed) model.written = model.written.slice(0, offset);
      return;
    }
    const value = `${epoch} ${"x".repeat(prng.below(600))}`;
    model.written = [...model.written, value];
    if (await commit(log, value, epoch)) model.durable = model.written;
  };
  for (let epoch = 1; epoch < 16 && !disk.crashed; epoch++) {
    await Promise.all(logs.map((log) => step(log, epoch)));
    if (prng.chance(0.1)) time.advance(60_000);
  }
}

Deno.test("a power cut at any operation keeps each committed record, and revives no truncated one", async () => {
  for (const seed of seeds({ gate: 2, long: 30 })) {
    for (let point = 0, isCut = true; isCut; point++) {
      const disk = new CrashDisk();
      const luck = new Prng(seed * 10_000 + point);
      const crashed = Promise.withResolvers<CrashDisk>();
      const expected = new Map<string, Expected>();
      let left = point;
      disk.onOperation = (operation) => {
        if (operation === "read" || expected.size === 0 || left-- > 0) return;
        crashed.resolve(disk.crash(() => luck.next()));
      };
      // The work of a crashed disk fails or never ends.
      const worked = work(disk, new Prng(seed), expected).catch((error) => assert.ok(disk.crashed, error));
      await Promise.race([worked, crashed.promise]);
      isCut = disk.crashed;
      const after = await open(isCut ? await crashed.promise : disk.crash(() => luck.next()));
      for (const [name, { durable, written }] of expected) {
        const found = valuesOf(after.disk, `/data/${name}`);
        assert.ok(found.length >= durable.length, `seed ${seed}, point ${point}: ${name} has lost records`);
        assert.deepEqual(found, written.slice(0, found.length), `seed ${seed}, point ${point}: ${name}`);
      }
    }
  }
});
