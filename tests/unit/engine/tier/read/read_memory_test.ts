/** How many reads of remote storage run and wait, and how readers share the memory and the queue. */

import assert from "node:assert/strict";
import { BrokerConfig } from "../../../../../src/common/config/broker_config.ts";
import { type HeldStretch, ReadMemory } from "../../../../../src/engine/tier/read/read_memory.ts";
import type { Stretch } from "../../../../../src/engine/tier/read/stretch.ts";
import { LONG_STRETCH_BYTES, STRETCH_BYTES } from "../../../../../src/engine/tier/read/stretch_loader.ts";
import { StoreScheduler } from "../../../../../src/engine/tier/store_scheduler.ts";
import { ManualTime } from "../../../../harness/log_world.ts";

const settle = () => new Promise((resolve) => setTimeout(resolve));

/** The readers from 1,000 on belong to a second user. */
const readerOf = (connectionId: number) => ({ connectionId, user: connectionId < 1_000 ? "loud" : "calm" });

/** Reads that end when the test says so. Time stands still, so no timeout makes room. */
function readsWith(threads: number, pending: number) {
  const config = BrokerConfig.of({
    "remote.log.reader.threads": threads,
    "remote.log.reader.max.pending.tasks": pending,
  });
  const time = new ManualTime();
  const memory = new ReadMemory(
    { clock: time.clock, timers: time },
    {
      scheduler: new StoreScheduler(config),
      waiting: () => config.get("remote.log.reader.max.pending.tasks"),
      isThrottled: () => false,
    },
  );
  const begun: { readonly reader: number; readonly byteLength: number }[] = [];
  const running: (() => void)[] = [];
  const held = new Set<HeldStretch>();
  const dropped: number[] = [];
  const load = async (reader: number, byteLength: number) => {
    begun.push({ reader, byteLength });
    await new Promise<void>((resolve) => running.push(resolve));
    const stretch = { bytes: new Uint8Array(byteLength) } as unknown as Stretch;
    const one = {
      stretch,
      reader: readerOf(reader),
      isRead: false,
      usedMs: time.clock.monotonicMs(),
      drop: () => void held.delete(one),
    };
    held.add(one);
    return one;
  };
  return {
    memory,
    begun,
    dropped,
    heldBy: (reader: number) => [...held].filter((one) => one.reader.connectionId === reader),
    add: (reader: number, wantedBytes = STRETCH_BYTES, partition: unknown = {}) =>
      memory.add({
        reader: readerOf(reader),
        partition,
        wantedBytes,
        load: (bytes) => load(reader, bytes),
        onDropped: () => dropped.push(reader),
      }),
    /** Ends reads until none is running. */
    async finish(most = Infinity) {
      await settle();
      for (let count = 0; count < most && running.length > 0; count++) {
        running.shift()!();
        await settle();
      }
    },
    [Symbol.dispose]: () => memory.close(),
  };
}

Deno.test("tier: remote reads are limited by remote.log.reader.threads and max.pending.tasks, and a queued read starts later", async () => {
  using reads = readsWith(2, 1);
  assert.deepEqual([1, 2, 3, 4].map(() => reads.add(1)), [true, true, true, false]);
  await settle();
  assert.equal(reads.begun.length, 2);
  await reads.finish(1);
  assert.equal(reads.begun.length, 3);
});

Deno.test("tier: a sequential consumer gets larger remote reads only while no other reads are queued", async () => {
  using reads = readsWith(1, 10);
  for (let count = 0; count < 3; count++) reads.add(1, LONG_STRETCH_BYTES);
  await reads.finish();
  assert.deepEqual(reads.begun.map(({ byteLength }) => byteLength), [
    LONG_STRETCH_BYTES,
    STRETCH_BYTES,
    LONG_STRETCH_BYTES,
  ]);
});

Deno.test("tier: a reader takes a place in a full queue from the reader who has the most, and then goes second", async () => {
  using reads = readsWith(1, 5);
  while (reads.add(1));
  assert.equal(reads.add(2), true);
  assert.deepEqual(reads.dropped, [1]);
  await reads.finish();
  assert.deepEqual(reads.begun.map(({ reader }) => reader), [1, 1, 2, 1, 1, 1]);
});

for (const slowReaders of [1, 5]) {
  Deno.test(`tier: ${slowReaders} readers who have filled the memory and read nothing do not stop another`, async () => {
    using reads = readsWith(10, 100);
    for (let count = 0; count < 60; count++) reads.add(count % slowReaders);
    await reads.finish();
    assert.ok(reads.begun.length >= 45 && reads.begun.length <= 48, "they use the whole memory, and no more");
    const slowReads = reads.begun.length;
    const fast = 100;
    for (let count = 0; count < 30; count++) {
      reads.add(fast);
      await reads.finish();
      const unread = reads.heldBy(fast).find(({ isRead }) => !isRead);
      assert.ok(unread !== undefined, `read ${count} has run`);
      unread.isRead = true;
      reads.memory.use(unread);
    }
    assert.equal(reads.begun.length, slowReads + 30, "nothing is loaded only to be evicted again");
  });
}

Deno.test("tier: nothing is loaded in advance for a reader who has much left to read", async () => {
  using reads = readsWith(10, 100);
  for (let count = 0; count < 20; count++) reads.add(1);
  await reads.finish();
  assert.deepEqual([1, 2].map((reader) => reads.memory.mayReadAhead(readerOf(reader))), [false, true]);
});

Deno.test("a user's hundreds of readers fill neither the threads, the queue nor the memory for another user", async () => {
  const reads = readsWith(2, 100);
  for (let reader = 0; reader < 500; reader++) reads.add(reader);
  assert.equal(reads.add(1_000), true);
  await reads.finish(2);
  assert.ok(reads.begun.some(({ reader }) => reader === 1_000), "it overtakes the queue");
  await reads.finish();
  for (let count = 0; count < 3; count++) reads.add(1_000);
  await reads.finish();
  assert.equal(reads.heldBy(1_000).length, 4);
  reads.memory.close();
});

Deno.test("the reads of a partition that hang leave half of the threads to the other partitions", async () => {
  const reads = readsWith(10, 100);
  for (let reader = 0; reader < 14; reader++) reads.add(reader, STRETCH_BYTES, "hanging");
  reads.add(99, STRETCH_BYTES, "healthy");
  await settle();
  assert.deepEqual(reads.begun.map(({ reader }) => reader), [0, 1, 2, 3, 4, 99]);
  await reads.finish();
  assert.equal(reads.begun.length, 15);
  reads.memory.close();
});
