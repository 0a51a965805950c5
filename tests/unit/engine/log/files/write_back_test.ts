/** Early write-back, on a disk with a fixed rate in virtual time. */

import assert from "node:assert/strict";
import { type GrowingFile, WriteBack } from "../../../../../src/engine/log/files/write_back.ts";
import { DiskError } from "../../../../../src/common/platform/disk.ts";
import { CrashDisk } from "../../../../harness/crash_disk.ts";
import { batchOf, logContext, ManualTime, tinyConfig } from "../../../../harness/log_world.ts";
import { createLog } from "../../../../../src/engine/log/new_log.ts";

const PIECE = 32 * 1024;
const MB = 1_000_000;

function diskOf(writeBackBytes: number): CrashDisk {
  return Object.assign(new CrashDisk(), { writeBackBytes });
}

class Volume {
  readonly time = new ManualTime();
  readonly writeBack = new WriteBack({ disk: diskOf(PIECE), clock: this.time.clock, timers: this.time });
  requests = 0;
  writtenBytes = 0;
  longestQueueMs = 0;
  mostBacklogBytes = 0;
  readonly #bytesPerMs: number;
  #queueEndsMs = 0;

  constructor(bytesPerSecond: number) {
    this.#bytesPerMs = bytesPerSecond / 1000;
  }

  /** Returns a function that appends to a new file, and returns the delay of its writer. */
  file(): (bytes: number) => number {
    let writtenTo = 0;
    const file = {
      sizeBytes: 0,
      writeBack: (from, length) => {
        assert.equal(from, writtenTo, "no page is skipped or written twice");
        assert((writtenTo += length) <= file.sizeBytes, "only whole pieces are written");
        return this.#transfer(length);
      },
    } satisfies GrowingFile as GrowingFile & { sizeBytes: number };
    return (bytes) => {
      file.sizeBytes += bytes;
      this.writeBack.onWritten(file, file.sizeBytes - bytes);
      return this.writeBack.delayMs(file, "producer");
    };
  }

  /** Calls `write` once in each millisecond. */
  async run(durationMs: number, write: (atMs: number) => void): Promise<void> {
    for (let atMs = 0; atMs < durationMs; atMs++) {
      write(atMs);
      this.mostBacklogBytes = Math.max(this.mostBacklogBytes, this.writeBack.backlogBytes);
      this.time.advance(1);
      for (let turn = 0; turn < 5; turn++) await Promise.resolve();
    }
  }

  async #transfer(bytes: number): Promise<number> {
    this.#queueEndsMs = Math.max(this.#queueEndsMs, this.time.nowMs) + bytes / this.#bytesPerMs;
    const tookMs = this.#queueEndsMs - this.time.nowMs;
    this.requests++;
    this.longestQueueMs = Math.max(this.longestQueueMs, tookMs);
    await this.time.sleep(tookMs);
    this.writtenBytes += bytes;
    return tookMs;
  }
}

for (const partitions of [6, 1000]) {
  Deno.test(`appends to ${partitions} partitions that use a fifth of the disk's throughput are not throttled by write-back`, async () => {
    const volume = new Volume(25 * MB);
    const files = Array.from({ length: partitions }, () => volume.file());
    await volume.run(40_000, (atMs) => assert.equal(files[atMs % partitions]!(5000), 0));
    assert(volume.writtenBytes > 190 * MB - partitions * PIECE, `${volume.writtenBytes} bytes are written`);
    assert(volume.longestQueueMs < 100, `the disk had work for ${volume.longestQueueMs} ms`);
    assert(!volume.writeBack.isSaturated);
  });
}

Deno.test("small appends spread over 5,000 partitions trigger no page cache write-back", async () => {
  const volume = new Volume(25 * MB);
  const files = Array.from({ length: 5000 }, () => volume.file());
  await volume.run(20_000, (atMs) => files[atMs % files.length]!(200));
  assert.equal(volume.requests, 0);
});

for (const [rate, writers] of [[25, 1], [25, 30], [500, 6]] as const) {
  Deno.test(`${writers} full-speed writers reach 90% of a ${rate} MB/s disk's throughput, and a low-volume writer is never throttled`, async () => {
    const volume = new Volume(rate * MB);
    const small = volume.file();
    const greedy = Array.from({ length: writers }, () => ({ append: volume.file(), dueMs: 0 }));
    await volume.run(20_000, (atMs) => {
      assert.equal(small(100), 0);
      for (const one of greedy) if (atMs >= one.dueMs) one.dueMs = atMs + one.append(MB);
    });
    assert(volume.writtenBytes > 0.9 * 20 * rate * MB, `${volume.writtenBytes} bytes are written`);
    assert(
      volume.mostBacklogBytes < (rate / 2 + 2 * writers) * MB,
      `${volume.mostBacklogBytes} bytes waited`,
    );
    assert(volume.longestQueueMs < 100, `the disk had work for ${volume.longestQueueMs} ms`);
    assert(volume.writeBack.isSaturated || rate === 500);
  });
}

Deno.test("with write-back disabled, no write-back request is issued and no append is delayed", async () => {
  const volume = new Volume(MB);
  volume.writeBack.isEnabled = false;
  const append = volume.file();
  await volume.run(1000, () => assert.equal(append(MB), 0));
  assert.equal(volume.requests, 0);
});

Deno.test("pieces that a sync has written need no write-back", async () => {
  const [disk, time] = [diskOf(16), new ManualTime()];
  const writeBack = new WriteBack({ disk, clock: time.clock, timers: time });
  const context = { ...logContext(disk).context, writeBack };
  const log = createLog(context, { directory: "/t-0", config: tinyConfig, topicId: null });
  log.append(batchOf(["x"]), { leaderEpoch: 0 });
  const syncedPieces = Math.floor(log.active.sizeBytes / 16);
  const syncing = log.active.sync();
  log.append(batchOf(["y"]), { leaderEpoch: 0 });
  await syncing;
  assert.equal(writeBack.backlogBytes, (Math.floor(log.active.sizeBytes / 16) - syncedPieces) * 16);
  await log.active.sync();
  assert.equal(writeBack.backlogBytes, 0);
});

// Linux reports a failed write once. A sync after the write-back would succeed, although the records are gone.
Deno.test("a failed write-back takes the log offline before its records count as durable", async () => {
  const [disk, time] = [diskOf(16), new ManualTime()];
  const writeBack = new WriteBack({ disk, clock: time.clock, timers: time });
  const context = { ...logContext(disk).context, writeBack };
  const log = createLog(context, { directory: "/t-0", config: tinyConfig, topicId: null });
  log.active.file().writeBack = () => Promise.reject(new DiskError("no-space", "/t-0", "the disk is full"));
  log.append(batchOf(["x"]), { leaderEpoch: 0 });
  time.advance(1000);
  assert.equal(await log.flushedTo(1), false);
  assert.notEqual(log.offline, null);
});
