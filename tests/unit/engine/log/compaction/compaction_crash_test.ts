/** Crashes while logs are compacted: no key loses its last record, and nothing comes back changed. */

import assert from "node:assert/strict";
import { encodeUtf8 } from "../../../../../src/common/core/bytes/bytes.ts";
import { Prng } from "../../../../simulator/prng.ts";
import { ZERO_UUID } from "../../../../../src/common/core/bytes/uuid.ts";
import { LogManager } from "../../../../../src/engine/log/log_manager.ts";
import type { PartitionLog } from "../../../../../src/engine/log/partition_log.ts";
import { DiskError } from "../../../../../src/common/platform/disk.ts";
import { verifyBatch } from "../../../../../src/common/records/batch.ts";
import { BatchBuilder } from "../../../../../src/common/records/batch_builder.ts";
import { txnMarkerBatch } from "../../../../../src/common/records/txn_marker.ts";
import { recordsOf } from "../../../../../src/common/records/record.ts";
import { CrashDisk } from "../../../../harness/crash_disk.ts";
import {
  appended,
  manualPlatform,
  readAll,
  RestlessTime,
  tinyConfig,
} from "../../../../harness/log_world.ts";
import { seeds } from "../../../../harness/sample.ts";

const config = {
  ...tinyConfig,
  segmentBytes: 500,
  cleanupCompact: true,
  cleanupDelete: false,
  minCleanableDirtyRatio: 0,
  deleteRetentionMs: Number.MAX_SAFE_INTEGER / 2,
  fileDeleteDelayMs: 0,
};

interface ModelRecord {
  readonly key: string;
  readonly value: string | null;
}

class CompactionHistory {
  readonly #prng: Prng;
  #disk = new CrashDisk();
  /** Every record ever written, by its offset. */
  #records: ModelRecord[] = [];
  #durableOffset = 0;

  constructor(seed: number) {
    this.#prng = new Prng(seed);
  }

  async round(): Promise<void> {
    const prng = this.#prng;
    let left = 20 + prng.below(150);
    this.#disk.onOperation = (operation, path) => {
      if (left-- <= 0) throw new DiskError("io", path, `${operation} ${path}: the machine has crashed`);
    };
    try {
      const manager = await this.#open();
      const log = manager.getOrCreate("t", 0, { topicId: ZERO_UUID, config });
      while (left > 0 && log.offline === null) await this.#step(manager, log);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
    }
    this.#disk = prng.chance(0.3) ? this.#disk.afterKill() : this.#disk.crash(() => prng.next());
    await this.#check();
  }

  async #open(): Promise<LogManager> {
    const manager = await LogManager.open({
      platform: manualPlatform(this.#disk, new RestlessTime()),
      directories: ["/data"],
      configOf: () => config,
      maxOpenFiles: 4,
      tailCacheBytes: this.#prng.pick([0, 1 << 20]),
    });
    manager.compaction.settings = {
      mapBytes: this.#prng.pick([1, 1 << 20]),
      maxSegmentBytes: this.#prng.pick([150, 300, 1 << 20]),
    };
    return manager;
  }

  async #step(manager: LogManager, log: PartitionLog): Promise<void> {
    const dice = this.#prng.next();
    if (dice < 0.7) return this.#append(log);
    const end = log.logEndOffset;
    const flushed = log.flush();
    for (let turns = 0; turns < 300 && log.offline === null && log.flushedOffset < end; turns++) {
      await Promise.resolve();
    }
    if (log.flushedOffset < end) return;
    await flushed;
    this.#durableOffset = Math.max(this.#durableOffset, end);
    log.highWatermark = end;
    if (dice > 0.85) await manager.compaction.run();
  }

  #append(log: PartitionLog): void {
    const prng = this.#prng;
    const builder = new BatchBuilder({ compression: prng.pick(["none", "gzip"]) });
    const batch: ModelRecord[] = [];
    for (let count = 1 + prng.below(3); count > 0; count--) {
      const key = `key ${prng.below(15)}`;
      const value = prng.chance(0.2) ? null : `${log.logEndOffset}`.padEnd(prng.below(60), "v");
      builder.append({
        timestamp: 1000,
        key: encodeUtf8(key),
        value: value === null ? null : encodeUtf8(value),
      });
      batch.push({ key, value });
    }
    if (log.append(builder.build(), { leaderEpoch: 0 }).error === null) this.#records.push(...batch);
  }

  async #check(): Promise<void> {
    this.#disk.onOperation = () => {};
    const manager = await this.#open();
    const log = manager.get("t", 0);
    const end = log?.logEndOffset ?? 0;
    assert.equal(
      end >= this.#durableOffset,
      true,
      `the log ends at ${end}, ${this.#durableOffset} is durable`,
    );
    this.#records = this.#records.slice(0, end);
    this.#durableOffset = end;
    if (log !== undefined) await this.#checkRecords(log);
    const names = log === undefined ? [] : this.#disk.list("/data/t-0").map(({ name }) => name);
    assert.deepEqual(names.filter((name) => /cleaned|swap|deleted/.test(name)), []);
    manager.abandon();
    this.#disk = this.#disk.afterKill();
  }

  async #checkRecords(log: PartitionLog): Promise<void> {
    assert.equal(log.integrity.needsRepair, false);
    const present = new Set<number>();
    const decoder = new TextDecoder();
    for (const batch of await readAll(log)) {
      assert.equal(verifyBatch(batch.bytes, batch.at), null);
      for (const { offset, key, value } of recordsOf(batch)) {
        const found = { key: decoder.decode(key!), value: value === null ? null : decoder.decode(value) };
        assert.deepEqual(found, this.#records[offset], `offset ${offset}`);
        present.add(offset);
      }
    }
    const last = new Map(this.#records.map(({ key }, offset) => [key, offset]));
    for (const [key, offset] of last) {
      assert.equal(present.has(offset), true, `the last record of ${key}, at ${offset}`);
    }
    for (let offset = log.firstDirtyOffset; offset < log.logEndOffset; offset++) {
      // What a pass has done without being able to save how far it got may be missing, but only for a later record.
      if (!present.has(offset)) assert.equal(last.get(this.#records[offset]!.key)! > offset, true);
    }
    // It goes on.
    appended(log.append(new Uint8Array(this.#nextBatch()), { leaderEpoch: 0 }));
    this.#records.push({ key: "key 1", value: "next" });
  }

  #nextBatch(): Uint8Array {
    const builder = new BatchBuilder();
    builder.append({ timestamp: 1000, key: encodeUtf8("key 1"), value: encodeUtf8("next") });
    return builder.build();
  }
}

Deno.test("random crashes during compaction never lose the latest record of a key", async () => {
  for (const seed of seeds({ gate: 25, long: 80 })) {
    const history = new CompactionHistory(seed);
    try {
      for (let round = 0; round < 6; round++) await history.round();
    } catch (error) {
      throw new Error(`seed ${seed}: ${error instanceof Error ? error.message : error}`, { cause: error });
    }
  }
});

Deno.test("a disk failure after the original segment was renamed does not discard the compacted segment, so no key is lost", async () => {
  const disk = new CrashDisk();
  const open = () =>
    LogManager.open({
      platform: manualPlatform(disk, new RestlessTime()),
      directories: ["/data"],
      configOf: () => config,
      maxOpenFiles: 4,
      tailCacheBytes: 0,
    });
  const manager = await open();
  const log = manager.getOrCreate("t", 0, { topicId: ZERO_UUID, config });
  const producer = { producerId: 7, producerEpoch: 0 };
  const append = (key: string, options = {}) => {
    const builder = new BatchBuilder(options);
    builder.append({ timestamp: 1000, key: encodeUtf8(key), value: encodeUtf8("v") });
    appended(log.append(builder.build(), { leaderEpoch: 0 }));
  };
  append("aborted", { ...producer, baseSequence: 0, isTransactional: true });
  const abort = txnMarkerBatch({ ...producer, committed: false, coordinatorEpoch: 0, timestamp: 1000 });
  appended(log.append(abort, { leaderEpoch: 0, origin: "coordinator" }));
  for (const key of ["once", "twice", "twice"]) append(key);
  log.roll();
  append("last");
  assert.equal(await log.flush(), true);
  await log.flusher.idle();
  log.highWatermark = log.logEndOffset;
  let hasFailed = false;
  disk.onOperation = (operation, path) => {
    if (operation !== "rename" || !path.includes(".txnindex") || path.includes("cleaned")) return;
    if (hasFailed || path.includes("swap")) return;
    hasFailed = true;
    throw new DiskError("io", path, "the disk fails once");
  };
  await manager.compaction.run();
  assert.equal(hasFailed, true);
  manager.abandon();
  disk.onOperation = () => {};
  const again = (await open()).get("t", 0)!;
  const keys = (await readAll(again)).flatMap((batch) =>
    batch.isControl ? [] : [...recordsOf(batch)].map(({ key }) => new TextDecoder().decode(key!))
  );
  for (const key of ["once", "twice", "last"]) assert.ok(keys.includes(key), `${key} is among ${keys}`);
});
