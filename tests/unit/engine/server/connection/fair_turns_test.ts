/** A client with a small request is served soon, however many others have sent large ones at the same moment. */

import assert from "node:assert/strict";
import { Turns } from "../../../../../src/common/core/work/turns.ts";
import { FairTurns } from "../../../../../src/engine/server/connection/fair_turns.ts";

/** Turns that the test ends, on a clock that only work moves. */
function world() {
  const time = { nowMs: 0 };
  const turns: (() => void)[] = [];
  const loop = new Turns();
  const fairTurns = new FairTurns({
    clock: { wallMs: () => 0, monotonicMs: () => time.nowMs },
    timers: { yield: () => new Promise((resolve) => turns.push(resolve)), turns: loop },
  });
  const work = (tookMs: number) => {
    time.nowMs += tookMs;
    fairTurns.onServed(tookMs);
  };
  return { time, turns, loop, fairTurns, work };
}

const small = (isHighPriority: boolean, user = "loud") => ({
  user,
  isFirst: false,
  isHighPriority,
  compactedBytes: 0,
});
const bulk = (compactedBytes: number, user = "loud") => ({ ...small(true, user), compactedBytes });

Deno.test("fair scheduling: work beyond an iteration's time budget is deferred in order, and small new requests do not wait for it", async () => {
  const { time, turns, fairTurns, work } = world();
  const served: string[] = [];
  const serve = (name: string, tookMs: number) => {
    served.push(name);
    work(tookMs);
  };
  const arrive = (name: string, tookMs: number, isFirst = false) => {
    if (fairTurns.mayServe(time.nowMs, small(isFirst), () => serve(name, tookMs))) serve(name, tookMs);
  };
  for (let index = 0; index < 100; index++) arrive(`large ${index}`, 0.5);
  assert.equal(served.length, 24, "12 ms of work");
  arrive("known", 0, true);
  let largest = 0;
  for (let turn = 0; served.length < 101 + turn; turn++) {
    assert.equal(turns.length, 1);
    const before = time.nowMs;
    turns.shift()!();
    await new Promise((resolve) => setTimeout(resolve, 0));
    if (turn === 0) assert.equal(served[24], "known", "who takes the answers goes first");
    arrive(`small ${turn}`, 0);
    assert.equal(served.at(-1), `small ${turn}`, "it does not wait for the large ones");
    largest = Math.max(largest, time.nowMs - before);
  }
  assert.ok(largest <= 3, `${largest} ms`);
  const order = served.filter((name) => name.startsWith("large"));
  assert.deepEqual(order, Array.from({ length: 100 }, (_, index) => `large ${index}`));
  assert.equal(turns.length, 0, "nothing is left behind");
});

Deno.test("fair scheduling: one large request is served per event-loop iteration even while existing clients send continuously", async () => {
  const { time, turns, fairTurns, work } = world();
  let asking: (() => void)[] = [];
  const known = () => {
    const serve = () => {
      work(1);
      asking.push(known);
    };
    if (fairTurns.mayServe(time.nowMs, small(true), serve)) serve();
  };
  for (let index = 0; index < 50; index++) known();
  let served = 0;
  for (let index = 0; index < 10; index++) {
    assert.equal(fairTurns.mayServe(time.nowMs, small(false), () => served++), false);
  }
  for (let turn = 1; turn <= 10; turn++) {
    turns.shift()!();
    await new Promise((resolve) => setTimeout(resolve, 0));
    const again = asking;
    asking = [];
    for (const ask of again) ask();
    assert.equal(served, turn);
  }
});

Deno.test("fair scheduling: while background work is behind, bulk requests wait for later iterations and small ones do not", async () => {
  for (const [bulkLimitMs, servedAtOnce] of [[Infinity, 20], [1, 3]] as const) {
    const { time, turns, loop, fairTurns, work } = world();
    loop.bulkLimitMs = bulkLimitMs;
    let served = 0;
    const serve = () => {
      served++;
      work(0.5);
    };
    for (let index = 0; index < 20; index++) {
      if (fairTurns.mayServe(time.nowMs, bulk(16_384), serve)) serve();
    }
    assert.equal(served, servedAtOnce);
    assert.equal(fairTurns.mayServe(time.nowMs, small(true), () => assert.fail("it has waited")), true);
    while (turns.length > 0) {
      turns.shift()!();
      await new Promise((resolve) => setTimeout(resolve, 0));
    }
    assert.equal(served, 20);
  }
});

Deno.test("fair scheduling: no bulk request is served while their limit is 0", async () => {
  const { time, turns, loop, fairTurns } = world();
  let isServed = false;
  loop.bulkLimitMs = 0;
  assert.equal(
    fairTurns.mayServe(time.nowMs, bulk(1 << 20), () => isServed = true),
    false,
  );
  for (const limitMs of [0, 0, 1]) {
    loop.bulkLimitMs = limitMs;
    turns.shift()!();
    await new Promise((resolve) => setTimeout(resolve, 0));
    assert.equal(isServed, limitMs > 0);
  }
  assert.equal(turns.length, 0);
});

Deno.test("fair scheduling: a new connection and another user do not wait for one user's queued requests", async () => {
  for (const isHighPriority of [true, false]) {
    const { time, turns, fairTurns, work } = world();
    const served: string[] = [];
    const arrive = (name: string, request: ReturnType<typeof small>) => {
      const serve = () => {
        served.push(name);
        work(1);
      };
      if (fairTurns.mayServe(time.nowMs, request, serve)) serve();
    };
    for (let index = 0; index < 500; index++) arrive("loud", small(isHighPriority));
    served.length = 0;
    arrive("new", { ...small(true), isFirst: true });
    arrive("calm", small(isHighPriority, "calm"));
    while (turns.length > 0) {
      turns.shift()!();
      await new Promise((resolve) => setTimeout(resolve, 0));
    }
    assert.deepEqual(served.slice(0, 3).sort(), ["calm", "loud", "new"]);
  }
});

Deno.test("fair scheduling: a compaction that is behind delays only the users who write the most to compacted topics", () => {
  const { time, loop, fairTurns } = world();
  loop.bulkLimitMs = 0;
  const isServed = (request: ReturnType<typeof small>) => fairTurns.mayServe(time.nowMs, request, () => {});
  const requests = [bulk(1 << 20), bulk(1 << 20, "also loud"), bulk(16_384, "calm"), small(false)];
  assert.deepEqual(requests.map(isServed), [false, false, true, true]);
});

Deno.test("fair scheduling: rare small requests cause one extra iteration for each 3 ms of work", async () => {
  const { time, turns, fairTurns, work } = world();
  let measured = 0;
  for (let index = 0; index < 100; index++) {
    time.nowMs += 10;
    assert.equal(fairTurns.mayServe(time.nowMs, small(true), () => assert.fail("it has waited")), true);
    work(0.125);
    if (turns.length === 0) continue;
    measured++;
    turns.shift()!();
    await new Promise((resolve) => setTimeout(resolve, 0));
  }
  assert.equal(measured, 4);
});
