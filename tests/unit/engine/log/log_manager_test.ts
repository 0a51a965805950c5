/** The log manager: a data directory from start to stop. */

import assert from "node:assert/strict";
import { offsetForTimestamp } from "../../../../src/engine/log/read/list_offsets.ts";
import { encodeUtf8 } from "../../../../src/common/core/bytes/bytes.ts";
import type { Uuid } from "../../../../src/common/core/ids.ts";
import { Prng } from "../../../simulator/prng.ts";
import {
  readOffsetCheckpoint,
  writeOffsetCheckpoint,
} from "../../../../src/engine/log/files/checkpoint_file.ts";
import {
  HIGH_WATERMARK_CHECKPOINT,
  INVENTORY,
  RECOVERY_POINT_CHECKPOINT,
  RUNNING_MARKER,
} from "../../../../src/engine/log/files/file_names.ts";
import type { LogConfig } from "../../../../src/engine/log/log_config.ts";
import { LogManager, type LogManagerOptions } from "../../../../src/engine/log/log_manager.ts";
import { abortedTransactions } from "../../../../src/engine/log/producers/aborted_transactions.ts";
import type { PartitionLog } from "../../../../src/engine/log/partition_log.ts";
import { DiskError } from "../../../../src/common/platform/disk.ts";
import { txnMarkerBatch } from "../../../../src/common/records/txn_marker.ts";
import { CrashDisk } from "../../../harness/crash_disk.ts";
import {
  appended,
  batchOf,
  manualPlatform,
  ManualTime,
  readAll,
  tinyConfig,
} from "../../../harness/log_world.ts";
import type { LogEvent } from "../../../../src/engine/log/log_context.ts";

const topicId = "yZb7s2CqTLepIWqJH7Yd8w" as Uuid;
const leader = { leaderEpoch: 0 };

interface World extends Partial<LogManagerOptions> {
  readonly disk?: CrashDisk;
  readonly config?: Partial<LogConfig>;
  readonly time?: ManualTime;
}

async function open(world: World = {}) {
  const { disk = new CrashDisk(), time = new ManualTime(), config: overrides, ...options } = world;
  const config = { ...tinyConfig, ...overrides };
  const events: LogEvent[] = [];
  const manager = await LogManager.open({
    platform: manualPlatform(disk, time),
    directories: ["/data"],
    configOf: () => config,
    report: (event) => events.push(event),
    ...options,
  });
  const create = (topic: string, partition = 0) => manager.getOrCreate(topic, partition, { topicId, config });
  return { manager, disk, time, events, create, config };
}

/** Lets everything run that waits only for promises. */
async function settle(): Promise<void> {
  for (let turn = 0; turn < 200; turn++) await Promise.resolve();
}

function fill(log: PartitionLog, count: number): void {
  for (let index = 0; index < count; index++) appended(log.append(batchOf([`value ${index}`]), leader));
}

/** Appends a transaction of one record and its end. */
function abortOne(log: PartitionLog): void {
  const transactional = { producerId: 7, producerEpoch: 0, baseSequence: 0, isTransactional: true };
  appended(log.append(batchOf(["aborted"], transactional), leader));
  const abort = { producerId: 7, producerEpoch: 0, coordinatorEpoch: 0, committed: false, timestamp: 1000 };
  appended(log.append(txnMarkerBatch(abort), { ...leader, origin: "coordinator" }));
}

Deno.test("logs reopen without recovery after a clean stop", async () => {
  const first = await open();
  fill(first.create("a"), 30);
  fill(first.create("b-c", 7), 3);
  first.create("empty");
  first.manager.get("a", 0)!.highWatermark = 20;
  first.manager.get("a", 0)!.raiseLogStartOffset(5);
  await settle();
  await first.manager.close();
  assert.match(new TextDecoder().decode(first.disk.readFile("/data/.kafka_cleanshutdown")), /"version":0/);
  const second = await open({ disk: first.disk });
  assert.deepEqual(second.events, []);
  assert.equal(
    first.disk.exists("/data/.kafka_cleanshutdown"),
    false,
    "the marker vouches for one start only",
  );
  assert.deepEqual([...second.manager.logs()].map((log) => [log.name, log.logEndOffset, log.topicId]), [
    ["a-0", 30, topicId],
    ["b-c-7", 3, topicId],
    ["empty-0", 0, topicId],
  ]);
  const log = second.manager.get("a", 0)!;
  assert.deepEqual([log.highWatermark, log.logStartOffset, log.recoveryPoint], [20, 5, 30]);
});

Deno.test("opening a second log manager on a data directory fails with a lock error until the first manager is closed", async () => {
  const { disk, manager } = await open();
  await assert.rejects(open({ disk }), (error) => error instanceof DiskError && error.code === "locked");
  await manager.close();
  await (await open({ disk })).manager.close();
});

Deno.test("after a kill each log is recovered from its recovery point", async () => {
  const { disk, manager, create } = await open();
  const log = create("a");
  fill(log, 30);
  await log.flush();
  await log.flusher.idle();
  await manager.checkpoint("recoveryPoints");
  fill(log, 3);
  const again = await open({ disk: disk.afterKill() });
  assert.equal(again.manager.get("a", 0)!.logEndOffset, 33);
  const [event] = again.events;
  assert.equal(
    event?.kind === "recovered" && event.scannedBytes < log.sizeBytes / 2,
    true,
    "only what is not flushed",
  );
});

Deno.test("a kill without a reboot keeps the previous broker epoch, but a reboot or a disk failure resets it to -1", async () => {
  const disk = new CrashDisk();
  disk.bootId = "monday";
  const first = await open({ disk });
  first.manager.noteBrokerEpoch(7);
  fill(first.create("a"), 3);
  await settle();
  const rebooted = disk.afterKill();
  rebooted.bootId = "tuesday";
  assert.equal((await open({ disk: rebooted })).manager.previousBrokerEpoch, -1);
  const killed = rebooted.afterKill();
  killed.bootId = "monday";
  const second = await open({ disk: killed });
  assert.equal(second.manager.previousBrokerEpoch, 7);
  killed.onOperation = (operation, path) => {
    if (operation === "write") throw new DiskError("io", path, "write: failed");
  };
  second.manager.get("a", 0)!.append(batchOf(["lost"]), leader);
  killed.onOperation = () => {};
  assert.equal((await open({ disk: killed.afterKill() })).manager.previousBrokerEpoch, -1);
});

Deno.test("after a kill without a reboot, startup keeps all records and performs no sync", async () => {
  const disk = new CrashDisk();
  disk.bootId = "monday";
  const first = await open({ disk });
  first.manager.noteBrokerEpoch(7);
  const log = first.create("a");
  fill(log, 3);
  await log.flush();
  await settle();
  const flushed = log.logEndOffset;
  await first.manager.checkpoint("recoveryPoints");
  fill(log, 3);
  const end = log.logEndOffset;

  const killed = disk.afterKill();
  let syncs = 0;
  killed.onOperation = (operation, path) => {
    if (operation === "sync" && path.endsWith(".log")) syncs++;
  };
  const second = await open({ disk: killed });
  const again = second.manager.get("a", 0)!;
  assert.deepEqual([again.logEndOffset, again.recoveryPoint, syncs], [end, flushed, 0]);
  assert.equal(await again.flush(), true);
  await settle();
  assert.deepEqual([again.recoveryPoint, syncs > 0], [end, true]);
});

Deno.test("unsynced data of a killed process is synced before its partition directory is renamed, and survives a crash (seed 730146)", async () => {
  const disk = new CrashDisk();
  disk.bootId = "monday";
  const first = await open({ disk });
  first.manager.noteBrokerEpoch(7);
  const { manager } = first;
  fill(first.create("a"), 3);
  await manager.get("a", 0)!.flush();
  fill(manager.get("a", 0)!, 3);
  const killed = disk.afterKill();
  const second = await open({ disk: killed });
  const file = `${second.manager.setAside("a", 0)}/00000000000000000000.log`;
  await settle();
  const whole = killed.readFile(file);
  assert.deepEqual(killed.crash(() => 0).readFile(file), whole);
});

Deno.test("after a clean stop and a reboot, a kill during startup keeps the previous broker epoch", async () => {
  const disk = new CrashDisk();
  disk.bootId = "monday";
  const first = await open({ disk });
  first.manager.noteBrokerEpoch(7);
  fill(first.create("a"), 3);
  await first.manager.close({ brokerEpoch: 7 });
  const rebooted = disk.afterKill();
  rebooted.bootId = "tuesday";
  assert.equal((await open({ disk: rebooted })).manager.previousBrokerEpoch, 7);
  const killed = rebooted.afterKill();
  assert.equal((await open({ disk: killed })).manager.previousBrokerEpoch, 7);
  killed.bootId = "wednesday";
  assert.equal((await open({ disk: killed.afterKill() })).manager.previousBrokerEpoch, -1);
});

/** A directory that this release closed with broker epoch 7, and that another program has opened since. */
async function takenOver(): Promise<CrashDisk> {
  const disk = new CrashDisk();
  disk.bootId = "monday";
  const { manager, create } = await open({ disk });
  manager.noteBrokerEpoch(7);
  fill(create("a"), 30);
  await manager.close({ brokerEpoch: 7 });
  disk.remove("/data/.kafka_cleanshutdown");
  return disk;
}

Deno.test("after Kafka ran on the data directory and was killed, the broker epoch that Sluice saved earlier is reset to -1", async () => {
  for (const newEpoch of [-1, 9]) {
    const disk = await takenOver();
    const offsets = new Map([["a-0", 30]]);
    await writeOffsetCheckpoint(disk, `/data/${HIGH_WATERMARK_CHECKPOINT}`, { offsets, isChecked: false });
    const second = await open({ disk: disk.afterKill() });
    assert.equal(second.manager.previousBrokerEpoch, -1);
    if (newEpoch < 0) await second.manager.checkpoint("highWatermarks");
    else second.manager.noteBrokerEpoch(newEpoch);
    await settle();
    assert.equal((await open({ disk: second.disk.afterKill() })).manager.previousBrokerEpoch, newEpoch);
  }
});

Deno.test("segments deleted by an earlier Sluice release before its first checkpoint are not reported as missing at startup", async () => {
  for (const hasRun of [false, true]) {
    const disk = await takenOver();
    if (hasRun) await disk.writeFileAtomic(`/data/${RUNNING_MARKER}`, encodeUtf8("8 monday"));
    for (const name of [INVENTORY, "00000000000000000000.log"]) disk.remove(`/data/a-0/${name}`);
    const { events } = await open({ disk: disk.afterKill() });
    assert.equal(events.some(({ kind }) => kind === "damaged"), !hasRun);
  }
});

Deno.test("aborted transactions found by recovery are still known after a power failure", async () => {
  const first = await open();
  const log = first.create("a");
  abortOne(log);
  fill(log, 20);
  assert.ok(log.segments.list.length > 1);
  // Killed before any index was written, recovered, and then the power is cut: what is not durable is gone.
  const second = await open({ disk: first.disk.afterKill() });
  await second.manager.checkpoint("recoveryPoints");
  const sound = second.disk.crash(() => 0);
  // A disk that said too early that it had written the file (seed 800664).
  const forgetful = second.disk.crash(() => 0);
  const index = forgetful.open("/data/a-0/00000000000000000000.txnindex");
  index.truncate(0);
  index.close();
  for (const disk of [sound, forgetful]) {
    const recovered = (await open({ disk })).manager.get("a", 0)!;
    assert.equal(recovered.logEndOffset, 22);
    assert.deepEqual(
      abortedTransactions(recovered, 0, { endOffset: 22 }).map(({ firstOffset }) => firstOffset),
      [0],
    );
  }
});

Deno.test("deleted indexes are rebuilt, including the index of aborted transactions", async () => {
  const first = await open();
  const log = first.create("a");
  abortOne(log);
  fill(log, 20);
  assert.ok(log.segments.list.length > 1);
  await first.manager.close();
  const disk = first.disk.afterKill();
  for (const { name } of disk.list("/data/a-0")) if (name.endsWith("index")) disk.remove(`/data/a-0/${name}`);
  const opened = (await open({ disk })).manager.get("a", 0)!;
  const found = abortedTransactions(opened, 0, { endOffset: 22 });
  assert.deepEqual(found.map(({ firstOffset }) => firstOffset), [0]);
  // Otherwise each start would read the whole log.
  const unindexed = opened.segments.list.filter((one) => one.sealed && !disk.exists(one.path(".index")));
  assert.deepEqual(unindexed, []);
});

Deno.test("a power failure while the index of aborted transactions is rebuilt leaves no partial index", async () => {
  const prng = new Prng(1);
  for (let attempt = 0; attempt < 100; attempt++) {
    const first = await open();
    const log = first.create("a");
    abortOne(log);
    fill(log, 20);
    await first.manager.close();
    const disk = first.disk.afterKill();
    for (const suffix of [".index", ".txnindex"]) disk.remove(log.segments.first.path(suffix));
    await disk.syncDirectory(log.directory);
    const left = await new Promise<CrashDisk>((resolve) => {
      disk.onOperation = (operation, path) => {
        if (operation === "sync" && path.includes(".txnindex")) resolve(disk.crash(() => prng.next()));
      };
      open({ disk }).catch(() => {});
    });
    const again = (await open({ disk: left })).manager.get("a", 0)!;
    const found = abortedTransactions(again, 0, { endOffset: 22 });
    assert.deepEqual(found.map(({ producerId }) => producerId), [7], `attempt ${attempt}`);
  }
});

Deno.test("an empty index of aborted transactions is verified once, not at each start", async () => {
  // Kafka and a log that was cut leave one where all entries are gone.
  const first = await open();
  const log = first.create("a");
  fill(log, 20);
  await first.manager.close();
  first.disk.open(log.segments.first.path(".txnindex"), { create: true }).close();
  const second = await open({ disk: first.disk.afterKill() });
  assert.deepEqual(second.events.map(({ kind }) => kind), ["rebuilt"]);
  await second.manager.close();
  const third = await open({ disk: second.disk.afterKill() });
  assert.deepEqual(third.events, []);
});

Deno.test("a log's leader epoch cache is unchanged after two consecutive kills (seed 510399)", async () => {
  const disk = new CrashDisk();
  disk.bootId = "monday";
  const first = await open({ disk });
  first.manager.noteBrokerEpoch(7);
  const log = first.create("a");
  for (let leaderEpoch = 1; leaderEpoch <= 30; leaderEpoch++) {
    appended(log.append(batchOf([`value ${leaderEpoch}`]), { leaderEpoch }));
    if (leaderEpoch > 1) continue;
    await log.flush();
    await settle();
  }
  const second = await open({ disk: disk.afterKill() });
  await second.manager.checkpoint("recoveryPoints");
  const third = await open({ disk: second.disk.afterKill() });
  assert.deepEqual(third.manager.get("a", 0)!.epochs.entries, log.epochs.entries);
});

Deno.test("a corrupt recovery point checkpoint is reported, and the logs are recovered from the beginning without loss", async () => {
  const { disk, manager, create } = await open();
  fill(create("a"), 5);
  await manager.checkpoint("recoveryPoints");
  disk.open("/data/recovery-point-offset-checkpoint").write(new Uint8Array([120]), 0);
  const again = await open({ disk: disk.afterKill() });
  assert.equal(again.manager.get("a", 0)!.logEndOffset, 5);
  assert.equal(again.events[0]?.kind, "rebuilt");
});

Deno.test("the files of many deleted logs are removed a few at a time, without a sync for each", async () => {
  class CountingDisk extends CrashDisk {
    syncs = 0;
    removals = 0;
    mostAtOnce = 0;
    override syncDirectory(path: string): Promise<void> {
      if (path === "/data") this.syncs++;
      return super.syncDirectory(path);
    }
    override async removeAside(path: string): Promise<void> {
      this.mostAtOnce = Math.max(this.mostAtOnce, ++this.removals);
      await Promise.resolve();
      await super.removeAside(path);
      this.removals--;
    }
  }
  const disk = new CountingDisk();
  const { manager, time, create, config } = await open({ disk });
  for (let partition = 0; partition < 50; partition++) fill(create("a", partition), 1);
  for (let partition = 0; partition < 50; partition++) manager.delete("a", partition);
  disk.syncs = 0;
  time.advance(config.fileDeleteDelayMs);
  for (let round = 0; round < 10; round++) await settle();
  assert.deepEqual(disk.list("/data").filter(({ isDirectory }) => isDirectory), []);
  assert.ok(disk.mostAtOnce <= 8, `${disk.mostAtOnce} at once`);
  // Checkpoints are written at the same time.
  assert.ok(disk.syncs < 10, `${disk.syncs} syncs`);
});

Deno.test("a deleted log's directory is renamed to -delete and removed after a delay, and the partition can be recreated at once", async () => {
  const { disk, manager, create, time } = await open({ config: { fileDeleteDelayMs: 60_000 } });
  fill(create("a"), 10);
  await settle();
  manager.delete("a", 0);
  assert.equal(manager.get("a", 0), undefined);
  const names = () => disk.list("/data").map(({ name }) => name).filter((name) => name.startsWith("a"));
  assert.match(names()[0]!, /^a-0\.[0-9a-f]{32}-delete$/);
  assert.equal(create("a").logEndOffset, 0);
  time.advance(60_000);
  await settle();
  assert.deepEqual(names(), ["a-0"]);
  manager.delete("nowhere", 0);
});

Deno.test("deletions that were pending when the process stopped are finished at the next start", async () => {
  const { disk, manager, create } = await open();
  create("a");
  await settle();
  manager.delete("a", 0);
  await manager.close();
  const again = await open({ disk });
  assert.deepEqual(
    [again.manager.count, disk.list("/data").some(({ name }) => name.endsWith("-delete"))],
    [0, false],
  );
});

Deno.test("the log manager does not load __cluster_metadata, -future or lost+found directories as logs", async () => {
  const disk = new CrashDisk();
  for (const name of ["__cluster_metadata-0", "a-0-future", "lost+found"]) {
    disk.makeDirectory(`/data/${name}`);
  }
  const { manager } = await open({ disk, isForeign: ({ topic }) => topic === "__cluster_metadata" });
  assert.equal(manager.count, 0);
  assert.equal(disk.exists("/data/__cluster_metadata-0"), true);
});

Deno.test("a non-empty segment older than segment.ms is rolled even without appends", async () => {
  const { create, time } = await open({ config: { segmentMs: 10_000, segmentBytes: 1 << 20 } });
  const log = create("a");
  time.advance(60_000);
  assert.equal(log.segments.count, 1, "an empty segment stays");
  appended(log.append(batchOf(["a"], { timestamp: time.nowMs }), leader));
  time.advance(5000);
  await settle();
  assert.equal(log.segments.count, 1);
  time.advance(6000);
  await settle();
  assert.equal(log.segments.count, 2);
  appended(log.append(batchOf(["old"], { timestamp: 1 }), leader));
  time.advance(5000);
  await settle();
  assert.equal(log.segments.count, 2, "old records in a new segment do not make it old");
});

Deno.test("a segment last modified more than segment.ms before startup is rolled after startup", async () => {
  const first = await open({ config: { segmentBytes: 1 << 20 } });
  appended(first.create("a").append(batchOf(["a"]), leader));
  await first.manager.close();
  const time = new ManualTime();
  first.disk.modifiedAtMs = time.nowMs - 20_000;
  const again = await open({ disk: first.disk, time, config: { segmentMs: 10_000 } });
  time.advance(1000);
  await settle();
  assert.equal(again.manager.get("a", 0)!.segments.count, 2);
});

Deno.test("a log is flushed once flush.ms has elapsed or flush.messages records have been appended", async () => {
  const { create, time } = await open({ config: { flushMs: 3000, flushMessages: 10 } });
  const log = create("a");
  fill(log, 3);
  time.advance(1500);
  await settle();
  assert.equal(log.flushedOffset, 0);
  time.advance(2000);
  await settle();
  assert.equal(log.flushedOffset, 3);
  fill(log, 10);
  await settle();
  assert.equal(log.flushedOffset, 13);
});

Deno.test("with the default config, the recovery point lags the log end by at most two minutes of appends", async () => {
  const { create, time } = await open();
  const log = create("a");
  for (let minute = 0; minute < 5; minute++) {
    fill(log, 3);
    time.advance(60_000);
    await settle();
  }
  assert.ok(log.recoveryPoint >= 9, `the recovery point is at ${log.recoveryPoint} of 15`);
});

Deno.test("with flush.messages=1, acknowledgements wait for an fsync, and concurrent appends share one fsync", async () => {
  const { create, disk } = await open({ config: { flushMessages: 1, segmentBytes: 1 << 20 } });
  const log = create("a");
  fill(log, 1);
  await log.flush();
  let syncs = 0;
  disk.onOperation = (operation, path) =>
    void (operation === "sync" && /(\.log|_journal)$/.test(path) && syncs++);
  const acks = [];
  for (let index = 1; index < 20; index++) {
    fill(log, 1);
    acks.push(log.flushedTo(index + 1));
  }
  assert.deepEqual(await Promise.all(acks), acks.map(() => true));
  assert.equal(syncs, 1);
});

Deno.test("the high watermark, recovery point and log start offset checkpoints are written periodically", async () => {
  const { create, disk, time } = await open();
  const log = create("a");
  fill(log, 5);
  log.highWatermark = 4;
  log.raiseLogStartOffset(2);
  await log.flush();
  await log.flusher.idle();
  const lineOf = (file: string) => new TextDecoder().decode(disk.readFile(`/data/${file}`)).split("\n")[2];
  time.advance(5000);
  await settle();
  assert.equal(lineOf("replication-offset-checkpoint"), "a 0 4");
  time.advance(60_000);
  await settle();
  assert.equal(lineOf("recovery-point-offset-checkpoint"), "a 0 5");
  assert.equal(lineOf("log-start-offset-checkpoint"), "a 0 2");
});

Deno.test("open files and index memory stay within their limits, however many segments are read", async () => {
  const { create, manager } = await open({ maxOpenFiles: 4, tailCacheBytes: 0, maxIndexBytes: 2000 });
  const logs = Array.from({ length: 6 }, (_, partition) => create("a", partition));
  for (const log of logs) fill(log, 40);
  for (const log of logs) await log.flush();
  for (const log of logs) await log.flusher.idle();
  for (const log of logs) assert.equal((await readAll(log)).length, 40);
  const { pool } = manager.context;
  assert.equal(pool.openCount <= 4, true);
  assert.equal(pool.indexBytes <= 2000, true);
});

/** Logs whose indexes are not in memory, and have no room there together. */
async function withLittleIndexMemory() {
  const first = await open();
  for (let partition = 0; partition < 8; partition++) {
    const log = first.create("a", partition);
    for (let timestamp = 0; timestamp < 40; timestamp++) {
      appended(log.append(batchOf(["x".repeat(20)], { timestamp }), leader));
    }
    assert.ok(log.segments.count > 2);
  }
  await first.manager.close();
  const { manager } = await open({ disk: first.disk.afterKill(), maxIndexBytes: 100 });
  return [...manager.logs()];
}

Deno.test("concurrent timestamp lookups in many logs return the correct offsets while indexes are evicted from memory", async () => {
  const logs = await withLittleIndexMemory();
  const found = await Promise.all(logs.map((log) => offsetForTimestamp(log, 3)));
  assert.deepEqual(found, logs.map(() => ({ timestampMs: 3, offset: 3, leaderEpoch: 0 })));
});

Deno.test("concurrent truncations of many logs inside closed segments succeed while indexes are evicted from memory", async () => {
  const logs = await withLittleIndexMemory();
  await Promise.all(logs.map((log) => log.truncateTo(5)));
  for (const log of logs) {
    appended(log.append(batchOf(["next"]), leader));
    assert.deepEqual([log.logEndOffset, (await readAll(log)).length], [6, 6]);
  }
});

Deno.test("when one log has a disk error at shutdown, the other logs are closed and no clean shutdown marker is written", async () => {
  const { create, disk, manager, events } = await open();
  fill(create("a"), 3);
  fill(create("b"), 3);
  disk.onOperation = (operation, path) => {
    if (operation === "sync" && path.startsWith("/data/a-0/")) {
      throw new DiskError("io", path, "made to fail");
    }
  };
  await manager.close();
  assert.equal(disk.exists("/data/.kafka_cleanshutdown"), false);
  assert.deepEqual(events.map(({ kind, log }) => [kind, log]), [["offline", "a-0"]]);
  disk.onOperation = () => {};
  const again = await open({ disk });
  assert.deepEqual([...again.manager.logs()].map((log) => log.logEndOffset), [3, 3]);
});

Deno.test("new logs go to the directory with the fewest logs", async () => {
  const { create, manager } = await open({ directories: ["/one", "/two"] });
  const directories = ["a", "b", "c", "d"].map((topic) => manager.directoryOf(create(topic)));
  assert.deepEqual(directories.sort(), ["/one", "/one", "/two", "/two"]);
});

Deno.test("an I/O error takes all logs in the same log directory offline, and logs in other directories stay writable", async () => {
  const { create, disk, manager, events } = await open({ directories: ["/data", "/other"] });
  const [first, elsewhere, neighbour] = [create("a"), create("b"), create("c")];
  assert.deepEqual([first, elsewhere, neighbour].map((log) => manager.directoryOf(log)), [
    "/data",
    "/other",
    "/data",
  ]);
  for (const log of [first, elsewhere, neighbour]) fill(log, 3);
  disk.onOperation = (operation, path) => {
    if (operation === "write" && path.startsWith("/data/a-0/")) {
      throw new DiskError("io", path, "made to fail");
    }
  };
  assert.equal(first.append(batchOf(["lost"]), leader).error, "storage-error");
  disk.onOperation = () => {};
  assert.equal(neighbour.append(batchOf(["refused"]), leader).error, "storage-error");
  assert.equal(elsewhere.append(batchOf(["kept"]), leader).error, null);
  assert.deepEqual(events.map(({ kind, log }) => [kind, log]), [["offline", "a-0"], ["offline", "/data"]]);
  assert.equal(manager.directoryOf(create("d")), "/other", "new logs go to a directory that works");
  await manager.close();
});

Deno.test("when a failed log directory returns, its log of a deleted topic does not replace the recreated topic's log", async () => {
  const directories = ["/data", "/other"];
  const { create, disk, manager } = await open({ directories });
  fill(create("a"), 30);
  await settle();
  await manager.close();
  const without = await open({ disk, directories, missing: new Set(["/data"]) });
  const newId = "AAAAAAAAAAAAAAAAAAAAJg" as Uuid;
  fill(without.manager.getOrCreate("a", 0, { topicId: newId, config: without.config }), 3);
  await settle();
  await without.manager.close();
  disk.modifiedMs = (path) => path.startsWith("/data/") ? 1000 : 2000;
  const { manager: all } = await open({ disk, directories });
  const log = all.get("a", 0)!;
  assert.deepEqual([all.directoryOf(log), log.topicId, log.logEndOffset], ["/other", newId, 3]);
  await all.close();
});

Deno.test("a log directory is listed as having a failed log until that log is deleted, but is not itself marked as failed", async () => {
  const { create, manager } = await open({ directories: ["/data", "/other"] });
  const [failed] = [create("a"), create("b")];
  assert.deepEqual([...manager.directoriesWithFailures], []);
  failed.fail(new DiskError("no-space", "/data/a-0", "made to fail"));
  assert.deepEqual([manager.failedDirectories, [...manager.directoriesWithFailures]], [[], ["/data"]]);
  manager.delete("a", 0);
  assert.deepEqual([...manager.directoriesWithFailures], []);
  await manager.close();
});

Deno.test("a shutdown that times out writes no clean shutdown marker, and the next start recovers all records", async () => {
  const { manager, disk, events, create } = await open();
  for (const topic of ["a", "b"]) fill(create(topic), 5);
  await settle();
  await manager.close({ withinMs: 0 });
  assert.deepEqual(events.map(({ kind }) => kind), ["unflushed"]);
  assert.equal(disk.exists("/data/.kafka_cleanshutdown"), false);
  const second = await open({ disk });
  assert.deepEqual([...second.manager.logs()].map((log) => [log.name, log.logEndOffset]), [
    ["a-0", 5],
    ["b-0", 5],
  ]);
  await second.manager.close({ withinMs: 1000 });
  assert.equal(disk.exists("/data/.kafka_cleanshutdown"), true);
});

Deno.test("closing the logs of a temporary directory writes no new files and no clean shutdown marker", async () => {
  const { manager, disk, events, create } = await open();
  fill(create("a"), 5);
  await settle();
  const before = disk.list("/data/a-0");
  await manager.close({ isTemporary: true });
  assert.deepEqual(disk.list("/data/a-0"), before);
  assert.equal(disk.exists("/data/.kafka_cleanshutdown"), false);
  assert.deepEqual(events, []);
  await (await open({ disk })).manager.close();
});

Deno.test("closing 200 logs uses one sync for the whole data directory, but closing 2 logs does not", async () => {
  for (const count of [2, 200]) {
    const disk = new CrashDisk();
    const asked: string[] = [];
    const syncTogether = (paths: readonly string[]) => Promise.resolve(asked.push(...paths) > 0);
    const { manager, create } = await open({ disk: Object.assign(disk, { syncTogether }) });
    for (let index = 0; index < count; index++) fill(create(`topic-${index}`), 1);
    await settle();
    await manager.close();
    assert.deepEqual(asked, count === 2 ? [] : ["/data"]);
    const next = await open({ disk });
    assert.equal([...next.manager.logs()].filter(({ logEndOffset }) => logEndOffset === 1).length, count);
    assert.deepEqual(next.events, [], "nothing had to be recovered");
    await next.manager.close();
  }
});

Deno.test("a topic id that a crash removed from partition.metadata is written again, and is present at the next start", async () => {
  const first = await open();
  fill(first.create("a"), 3);
  await settle();
  await first.manager.close();
  first.disk.remove("/data/a-0/partition.metadata");
  first.disk.remove("/data/a-0/.sluice_owner");
  const second = await open({ disk: first.disk });
  assert.equal(second.manager.get("a", 0)!.topicId, null);
  second.create("a");
  await settle();
  const third = await open({ disk: second.disk.afterKill() });
  assert.equal(third.manager.get("a", 0)!.topicId, topicId);
});

Deno.test("a new log does not reuse the files that a failed deletion has left under its name", async () => {
  const { manager, disk, create } = await open();
  fill(create("a"), 20);
  disk.onOperation = (operation) => {
    if (operation === "rename") throw new DiskError("io", "/data/a-0", "the disk fails once");
  };
  assert.throws(() => manager.delete("a", 0), { code: "io" });
  disk.onOperation = () => {};
  const log = create("a");
  fill(log, 1);
  await manager.close();
  const again = (await open({ disk: disk.afterKill() })).manager.get("a", 0)!;
  assert.equal(again.logEndOffset, log.logEndOffset);
});

Deno.test("recovery points are checkpointed early once checkpointBytes of closed segments are durable", async () => {
  const { disk, time, create, config } = await open({ checkpointBytes: 3 * tinyConfig.segmentBytes });
  const log = create("a");
  const savedAfterRolls = async (segments: number) => {
    while (log.sizeBytes < segments * config.segmentBytes) fill(log, 1);
    await log.flusher.idle();
    time.advance(1000);
    await settle();
    return readOffsetCheckpoint(disk, `/data/${RECOVERY_POINT_CHECKPOINT}`).get("a-0") ?? 0;
  };
  assert.equal(await savedAfterRolls(2), 0);
  const saved = await savedAfterRolls(5);
  assert.equal(saved, log.active.baseOffset);
  assert.equal(await savedAfterRolls(7), saved);
  assert.ok(log.recoveryPoint > saved);
});

Deno.test("when one log directory fails, high watermark checkpoints are still written in the other directory", async () => {
  const { manager, disk, time, create } = await open({ directories: ["/a", "/b"] });
  const failed = create("a");
  const healthy = create("b");
  assert.deepEqual([manager.directoryOf(failed), manager.directoryOf(healthy)], ["/a", "/b"]);
  for (const log of [failed, healthy]) {
    fill(log, 2);
    await log.flush();
    log.highWatermark = 2;
    log.raiseLogStartOffset(1);
  }
  const error = new DiskError("io", "/a", "the disk has failed");
  disk.onOperation = (_operation, path) => {
    if (path.startsWith("/a")) throw error;
  };
  failed.fail(error);
  time.advance(5000);
  await settle();
  assert.equal(readOffsetCheckpoint(disk, `/b/${HIGH_WATERMARK_CHECKPOINT}`).get("b-0"), 2);
  await manager.checkpoint("logStartOffsets", [healthy]);
  await assert.rejects(manager.checkpoint("logStartOffsets", [failed]), { code: "io" });
});
