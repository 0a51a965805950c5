/** Work on many things lets others have their turn; work on few does not wait for anybody. */

import assert from "node:assert/strict";
import { inOneTurn, runSteps, Stopped } from "../../../../../src/common/core/work/runner.ts";
import { begin, mapInGroups, mapSteps } from "../../../../../src/common/core/work/steps.ts";
import { Turns } from "../../../../../src/common/core/work/turns.ts";

Deno.test("long-running work is split across event-loop iterations and keeps its order, and short work finishes synchronously", async () => {
  let nowMs = 0;
  let turns = 0;
  const turnsTaken = new Turns();
  const loop = {
    clock: { monotonicMs: () => nowMs },
    timers: { yield: () => (turns++, Promise.resolve()), turns: turnsTaken },
  };
  const work = { loop, what: "a test" };
  const items = Array.from({ length: 1000 }, (_, index) => index);
  const slowly = (item: number, index: number) => {
    nowMs += 0.1;
    return item * 2 + index;
  };
  assert.deepEqual(
    runSteps(mapSteps(items.slice(0, 32), slowly), work),
    items.slice(0, 32).map((one) => one * 3),
  );
  const made = runSteps(mapSteps(items, slowly), work);
  assert.ok(made instanceof Promise);
  assert.deepEqual(await made, items.map((one) => one * 3));
  assert.ok(turns >= 10, `${turns} turns for 100 ms of work`);
  assert.ok(
    Array.isArray(runSteps(mapSteps(items, (one) => one), work)),
    "a thousand quick ones need no second turn",
  );
});

Deno.test("work on items of 1 ms each yields to the event loop in less than 14 ms", async () => {
  let nowMs = 0;
  const turnsTaken = new Turns();
  const loop = {
    clock: { monotonicMs: () => nowMs },
    timers: { yield: () => Promise.resolve(), turns: turnsTaken },
  };
  function* slowly() {
    for (let index = 0; index < 50; index++) {
      nowMs += index < 20 ? 0.001 : 1.5;
      yield;
    }
  }
  await runSteps(slowly(), { loop, what: "a test" });
  const longestMs = turnsTaken.longest(nowMs).get("a test") ?? 0;
  assert.ok(longestMs < 14, `a turn of ${longestMs} ms`);
});

Deno.test("inOneTurn records the duration of synchronous work, even if the work throws", () => {
  let nowMs = 0;
  const turns = new Turns();
  const loop = {
    clock: { monotonicMs: () => nowMs },
    timers: { yield: () => Promise.resolve(), turns },
  };
  assert.equal(inOneTurn(loop, "a result", () => (nowMs += 10)), 10);
  assert.throws(() =>
    inOneTurn(loop, "an error", () => {
      nowMs += 20;
      throw new Error("no");
    })
  );
  assert.deepEqual([...turns.longest(nowMs)], [["a result", 10], ["an error", 20]]);
});

Deno.test("asynchronous items start in order, yield to other work and are awaited together, and failures propagate", async () => {
  let nowMs = 0;
  let turns = 0;
  const loop = {
    clock: { monotonicMs: () => nowMs },
    timers: { yield: () => (turns++, Promise.resolve()) },
  };
  const work = { loop, what: "a test" };
  const items = Array.from({ length: 100 }, (_, index) => index);
  const waiting: (() => void)[] = [];
  const slowly = (item: number) => {
    nowMs += 1;
    return new Promise<number>((resolve) => {
      waiting.push(() => resolve(item));
      if (waiting.length === items.length) { for (const end of waiting.reverse()) end(); }
    });
  };
  const begun = runSteps(begin(items, slowly), work);
  assert.deepEqual(await begun, items);
  assert.ok(turns >= 20, `${turns} turns for 100 ms of work`);
  const fail = (item: number) => {
    nowMs += 1;
    return item === 3 ? Promise.reject(new Error("the fourth")) : Promise.resolve(item);
  };
  await assert.rejects(async () => await runSteps(begin(items, fail), work), /the fourth/);
});

Deno.test("mapInGroups yields to the event loop between items that each take 20 ms to start", async () => {
  for (const [count, turnsWanted] of [[1, 0], [20, 19], [100, 99]] as const) {
    let nowMs = 0;
    let turns = 0;
    const loop = {
      clock: { monotonicMs: () => nowMs },
      timers: { yield: () => (turns++, Promise.resolve()) },
    };
    const items = Array.from({ length: count }, (_, index) => index);
    const slowly = (item: number) => {
      nowMs += 20;
      return Promise.resolve(item);
    };
    assert.deepEqual(await runSteps(mapInGroups(items, slowly), { loop, what: "a test" }), items);
    assert.ok(turns >= turnsWanted, `${turns} turns between ${count} things of 20 ms`);
  }
});

Deno.test("runSteps returns the result synchronously for short work, and a promise for long work", async () => {
  let nowMs = 0;
  const loop = { clock: { monotonicMs: () => nowMs }, timers: { yield: () => Promise.resolve() } };
  function* sum(eachMs: number) {
    let total = 0;
    for (let at = 1; at <= 100; at++) {
      nowMs += eachMs;
      total += at;
      yield;
    }
    return total;
  }
  assert.equal(runSteps(sum(0), { loop, what: "a test" }), 5050);
  const later = runSteps(sum(1), { loop, what: "a test" });
  assert.ok(later instanceof Promise);
  assert.equal(await later, 5050);
});

Deno.test("work that starts in an event-loop iteration that is already long yields early and continues in the next iteration", async () => {
  let nowMs = 0;
  const nextTurn: (() => void)[] = [];
  const yields: (() => void)[] = [];
  const loop = {
    clock: { monotonicMs: () => nowMs },
    timers: {
      yield: () => new Promise<void>((resolve) => yields.push(resolve)),
      turns: new Turns((task) => nextTurn.push(task)),
    },
  };
  const items = Array.from({ length: 40 }, (_, index) => index);
  const slowly = (item: number) => (nowMs += 0.1, item);
  const begin = () => runSteps(mapSteps(items, slowly), { loop, what: "a test" });
  const begun = Array.from({ length: 20 }, begin);
  assert.ok(nowMs < 4 + 20, `a turn of ${nowMs} ms`);
  assert.ok(begun.slice(1).every((one) => one instanceof Promise));
  for (let turn = 0; turn < yields.length; turn++) {
    yields[turn]!();
    await Promise.resolve();
  }
  assert.deepEqual(await Promise.all(begun), begun.map(() => items));
  nextTurn.shift()!();
  assert.equal(loop.timers.turns.spentMs, 0);
});

Deno.test("time that mapInGroups spends awaiting results is not recorded as a long event-loop iteration", async () => {
  let nowMs = 0;
  const turns = new Turns();
  const loop = {
    clock: { monotonicMs: () => nowMs },
    timers: { yield: () => Promise.resolve(), turns },
  };
  const answer = async (item: number) => {
    nowMs += 0.1;
    await new Promise((resolve) => setTimeout(resolve, 0));
    nowMs += 10;
    return item;
  };
  const items = Array.from({ length: 100 }, (_, index) => index);
  assert.deepEqual(await runSteps(mapInGroups(items, answer), { loop, what: "a test" }), items);
  assert.equal(turns.longest(nowMs).get("a test"), undefined);
});

/** Work of 0.2 ms a step, in the background of a loop that notes how long each of its pauses was. */
function backgroundWork() {
  const world = { nowMs: 1000, pauses: [] as number[], othersMs: 0 };
  const pause = () => {
    world.pauses.push(world.othersMs);
    world.nowMs += world.othersMs;
    return Promise.resolve();
  };
  const loop = { clock: { monotonicMs: () => world.nowMs }, timers: { yield: pause } };
  function* steps(count: number, doing: (step: number) => Promise<unknown> | void = () => {}) {
    for (let step = 0; step < count; step++) {
      world.nowMs += 0.2;
      yield doing(step);
    }
  }
  return { world, steps, work: { loop, what: "a test", hasShortTurns: true } };
}

Deno.test("background work yields several times within 2 ms of work, and time spent awaiting a promise causes no yield", async () => {
  const { world, steps, work } = backgroundWork();
  await runSteps(steps(10), work);
  assert.ok(world.pauses.length >= 4, `${world.pauses.length} pauses in 2 ms of work`);
  world.pauses = [];
  await runSteps(steps(2, () => Promise.resolve().then(() => void (world.nowMs += 50))), work);
  assert.deepEqual(world.pauses, []);
});

Deno.test("background work takes all of an idle event loop, and its share of a busy one", async () => {
  const cases = [
    { othersMs: 0, urgency: 0, percent: 100 },
    { othersMs: 3.6, urgency: 0, percent: 10 },
    { othersMs: 3.6, urgency: 0.1, percent: 70 },
    { othersMs: 2, urgency: 1, percent: 90 },
    // The time slice has a limit, so that clients do not wait long.
    { othersMs: 30, urgency: 1, percent: 40 },
  ];
  for (const { othersMs, urgency, percent } of cases) {
    const { world, steps, work } = backgroundWork();
    world.othersMs = othersMs;
    await runSteps(steps(5000), { ...work, urgency: () => urgency });
    assert.equal(Math.round(1000 / (world.nowMs - 1000) * 10) * 10, percent);
  }
});

Deno.test("background work that is behind limits the bulk requests to the time that leaves it its share", async () => {
  for (const [urgency, limitMs] of [[0, Infinity], [1 / 24, 20], [0.5, 20 / 12]] as const) {
    const { steps, work } = backgroundWork();
    const turns = new Turns();
    const limits = new Set<number>();
    const timers = { turns, yield: () => Promise.resolve(void limits.add(turns.bulkLimitMs)) };
    await runSteps(steps(10), { ...work, loop: { ...work.loop, timers }, urgency: () => urgency });
    assert.deepEqual([...limits], [limitMs]);
    assert.equal(turns.bulkLimitMs, Infinity);
  }
});

Deno.test("background work gets its share beside requests that each outlast its slice, and delays them at most 200 ms", async () => {
  for (const [requestMs, percent] of [[5, 96], [20, 91]] as const) {
    const { world, steps, work } = backgroundWork();
    const turns = new Turns();
    let [servedMs, longestMs] = [world.nowMs, 0];
    const serve = () => {
      if (turns.bulkLimitMs === 0) return Promise.resolve();
      longestMs = Math.max(longestMs, world.nowMs - servedMs);
      servedMs = world.nowMs += requestMs;
      return Promise.resolve();
    };
    const loop = { ...work.loop, timers: { turns, yield: serve } };
    await runSteps(steps(50_000), { ...work, loop, urgency: () => 1 });
    assert.equal(Math.round(100 * 10_000 / (world.nowMs - 1000)), percent);
    assert.ok(longestMs < 205, `${longestMs} ms`);
  }
});

Deno.test("cancelled work rejects at its next yield or wait, and its cleanup code runs", async () => {
  for (const isWaiting of [false, true]) {
    const { steps, work } = backgroundWork();
    let isStopped = false;
    let hasCleanedUp = false;
    let taken = 0;
    const steady = function* () {
      try {
        yield* steps(1000, () => {
          isStopped = ++taken === 100;
          return isWaiting ? Promise.resolve() : undefined;
        });
      } finally {
        yield Promise.resolve();
        hasCleanedUp = true;
      }
    };
    await assert.rejects(
      async () => await runSteps(steady(), { ...work, isStopped: () => isStopped || taken > 100 }),
      Stopped,
    );
    assert.ok(hasCleanedUp && taken < 110, `${taken} steps`);
  }
});
