/** What clients may make a server hold: requests that nobody finishes and answers that nobody reads. */

import assert from "node:assert/strict";
import { silentLogger } from "../../../../src/common/core/logger.ts";
import { perSecond, WarningLimiter } from "../../../../src/common/core/warning_limiter.ts";
import type { Connection } from "../../../../src/common/platform/network/network.ts";
import { BufferPool } from "../../../../src/engine/server/connection/buffer_pool.ts";
import { ReceiveBuffer } from "../../../../src/engine/server/connection/receive_buffer.ts";
import { RequestMemory, type Sender } from "../../../../src/engine/server/limits/request_memory.ts";
import { type FrameHandler, RequestReader } from "../../../../src/engine/server/connection/request_reader.ts";
import { UnsentResponses } from "../../../../src/engine/server/limits/unsent_responses.ts";
import { ManualTime } from "../../../harness/log_world.ts";

const MIB = 1024 * 1024;

function sender(holder = "loud"): Sender & { lastActiveMs: number; isClosed: boolean } {
  return {
    holder,
    lastActiveMs: 0,
    isClosed: false,
    giveUp() {
      this.isClosed = true;
    },
  };
}
Deno.test("a large request waits until requests in progress release their memory, while a small request starts immediately", () => {
  const time = new ManualTime();
  const memory = new RequestMemory(128 * MIB, { clock: time.clock, timers: time });
  const begun: string[] = [];
  const claim = (bytes: number, name: string) => memory.claim(bytes, sender(), () => begun.push(name));
  const first = claim(100 * MIB, "first");
  const second = claim(10 * MIB, "second");
  claim(MIB, "ordinary");
  assert.deepEqual(begun, ["first", "ordinary"]);
  memory.release(second);
  claim(20 * MIB, "third");
  memory.release(first);
  assert.deepEqual(begun, ["first", "ordinary", "third"]);
  memory.close();
});

Deno.test("`queued.max.request.bytes=0` is no limit, as in Kafka", () => {
  const time = new ManualTime();
  const memory = new RequestMemory(0, { clock: time.clock, timers: time });
  let begun = 0;
  for (const bytes of [MIB, 100 * MIB, 100 * MIB]) memory.claim(bytes, sender(), () => begun++);
  memory.close();
  assert.equal(begun, 3);
});

Deno.test("small requests may overtake a large request that waits for memory, but the large request is eventually admitted", () => {
  const time = new ManualTime();
  const memory = new RequestMemory(8 * MIB, { clock: time.clock, timers: time });
  const begun: string[] = [];
  const claim = (bytes: number, name: string) => memory.claim(bytes, sender(), () => begun.push(name));
  const first = claim(100 * MIB, "first");
  const [large, small] = [claim(50 * MIB, "large"), claim(10 * MIB, "small")];
  memory.release(first);
  assert.deepEqual(begun, ["first", "small"]);
  time.advance(4000);
  const later = claim(9 * MIB, "later");
  memory.release(small);
  assert.deepEqual(begun, ["first", "small", "later"]);
  time.advance(1000);
  claim(9 * MIB, "last");
  memory.release(later);
  assert.deepEqual(begun, ["first", "small", "later", "large"]);
  memory.release(large);
  assert.equal(begun.at(-1), "last");
  memory.close();
});

Deno.test("a client does not count as stalled if the event loop was late to read its data", () => {
  const time = new ManualTime();
  const memory = new RequestMemory(8 * MIB, { clock: time.clock, timers: time });
  const active = sender();
  active.lastActiveMs = time.clock.monotonicMs();
  memory.claim(10 * MIB, active, () => {});
  memory.claim(10 * MIB, sender(), () => {});
  time.advance(5000);
  assert.equal(active.isClosed, false);
  time.advance(1000);
  assert.equal(active.isClosed, true);
  memory.close();
});

Deno.test("a client that stalls in the middle of a request is disconnected only when other requests are waiting for memory", () => {
  const time = new ManualTime();
  const memory = new RequestMemory(8 * MIB, { clock: time.clock, timers: time });
  const [stopped, active] = [sender(), sender()];
  const lastMs = time.clock.monotonicMs();
  stopped.lastActiveMs = active.lastActiveMs = lastMs;
  memory.claim(5 * MIB, stopped, () => {});
  memory.claim(5 * MIB, active, () => {});
  for (let second = 0; second < 20; second++) time.advance(1000);
  assert.equal(stopped.isClosed, false, "nobody waits");
  memory.claim(5 * MIB, sender(), () => {});
  active.lastActiveMs = time.clock.monotonicMs();
  time.advance(1000);
  assert.deepEqual([stopped.isClosed, active.isClosed], [true, false]);
  memory.close();
});

Deno.test("a client does not count as stalled while the broker is not reading from it", async () => {
  const time = new ManualTime();
  const room = Promise.withResolvers<void>();
  const refusals = new WarningLimiter({ clock: time.clock, logger: silentLogger }, perSecond(1));
  let mayGoOn = false;
  const handler = { closed: false, handleFrames: () => mayGoOn, room: () => room.promise };
  const stream = { read: () => mayGoOn ? new Promise(() => {}) : Promise.resolve(1) };
  const reader = new RequestReader(stream as unknown as Connection, handler as unknown as FrameHandler, {
    received: new ReceiveBuffer(new BufferPool(), MIB),
    tools: { clock: time.clock, timers: time, refusals },
    times: { nowMs: 0, receivedMs: 0, lastActiveMs: 0 },
  });
  void reader.run();
  await Promise.resolve();
  time.advance(60_000);
  assert.equal(reader.lastActiveMs, Infinity);
  mayGoOn = true;
  room.resolve();
  await new Promise((resolve) => setTimeout(resolve, 0));
  assert.equal(reader.lastActiveMs, time.clock.monotonicMs());
});

Deno.test("when unsent responses exceed the memory limit, the connection with the oldest unsent response is closed", () => {
  const time = new ManualTime();
  const unsent = new UnsentResponses(3 * MIB, { clock: time.clock, timers: time });
  const closed: string[] = [];
  const add = (name: string) => {
    unsent.add({
      holder: "loud",
      bytes: 2 * MIB,
      sinceMs: time.clock.monotonicMs(),
      giveUp: () => closed.push(name),
    });
  };
  add("first");
  time.advance(10_000);
  assert.deepEqual(closed, []);
  add("second");
  time.advance(1000);
  assert.deepEqual(closed, ["first"]);
  for (let second = 0; second < 20; second++) time.advance(1000);
  assert.deepEqual(closed, ["first"]);
});

Deno.test("responses shrink to a whole number of bytes as their memory fills", () => {
  const time = new ManualTime();
  const unsent = new UnsentResponses(16 * MIB, { clock: time.clock, timers: time });
  unsent.add({ holder: "loud", bytes: 1, sinceMs: 0, giveUp() {} });
  assert.equal(unsent.roomOf(sender()).responseBytes, MIB - 1);
});

Deno.test("above the memory limit, slow readers keep their connections, and freed memory goes to the longest waiter", () => {
  const time = new ManualTime();
  const unsent = new UnsentResponses(MIB, { clock: time.clock, timers: time });
  const events: string[] = [];
  const [stalled, ...slow] = ["stalled", "slow", "slow"].map((name) =>
    unsent.add({
      holder: "loud",
      bytes: 2 * MIB,
      sinceMs: time.clock.monotonicMs(),
      giveUp: () => events.push(`closed ${name}`),
    })
  );
  for (const name of ["first", "second"]) unsent.roomOf(sender()).whenFree(() => events.push(`woke ${name}`));
  for (let second = 0; second < 60; second++) {
    for (const response of slow) response.sinceMs = time.clock.monotonicMs();
    time.advance(1000);
  }
  assert.deepEqual(events, ["closed stalled"]);
  for (const response of [...slow, stalled!]) unsent.remove(response);
  assert.deepEqual(events, ["closed stalled", "woke first"]);
});

Deno.test("while one user's requests fill the memory, another user's request is received at once", () => {
  const time = new ManualTime();
  const memory = new RequestMemory(8 * MIB, { clock: time.clock, timers: time });
  const begun: string[] = [];
  for (const user of ["loud", "loud", "loud", "loud", "calm", "calm"]) {
    memory.claim(MIB, sender(user), () => begun.push(user));
  }
  assert.deepEqual(begun, ["loud", "loud", "calm"]);
  memory.close();
});

Deno.test("one user's unread responses neither shrink, delay nor close those of another user", () => {
  const time = new ManualTime();
  const unsent = new UnsentResponses(64 * MIB, { clock: time.clock, timers: time });
  const closed: string[] = [];
  for (const [holder, bytes] of [["calm", MIB], ["loud", 33 * MIB], ["loud", 33 * MIB]] as const) {
    unsent.add({ holder, bytes, sinceMs: time.clock.monotonicMs(), giveUp: () => closed.push(holder) });
  }
  const [loud, calm] = [unsent.roomOf(sender("loud")), unsent.roomOf(sender("calm"))];
  assert.deepEqual([loud.isFull, calm.isFull], [true, false]);
  assert.ok(calm.responseBytes > MIB && loud.responseBytes < MIB / 8);
  for (let second = 0; second < 20; second++) time.advance(1000);
  assert.deepEqual(closed, ["loud"]);
});

Deno.test("records that are still being read count toward the limit, until their connection closes", () => {
  const time = new ManualTime();
  const unsent = new UnsentResponses(MIB, { clock: time.clock, timers: time });
  const [reading, waiting] = [unsent.roomOf(sender()), unsent.roomOf(sender())];
  reading.reserve({}, 2 * MIB);
  assert.equal(waiting.isFull, true);
  let isWoken = false;
  waiting.whenFree(() => isWoken = true);
  reading.close();
  assert.deepEqual([waiting.isFull, isWoken], [false, true]);
});
