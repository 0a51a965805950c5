/** A share partition in random histories of workers, failing writes and new leaders, against what they must see. */

import assert from "node:assert/strict";
import { AcknowledgeType } from "../../../../../src/engine/coordinator/share/acknowledgements.ts";
import { ByteWriter } from "../../../../../src/common/core/bytes/bytes.ts";
import { codecOf } from "../../../../../src/common/protocol/codec.ts";
import { shareUpdateValue } from "../../../../../src/common/protocol/records/groups/share_state.ts";
import {
  StateBatches,
  withFittingReasons,
} from "../../../../../src/engine/coordinator/share/state_batches.ts";
import type { StateBatch } from "../../../../../src/engine/coordinator/share/types.ts";
import { Prng } from "../../../../simulator/prng.ts";
import { plain, World } from "./share_world.ts";

const { ACCEPT, RELEASE, REJECT } = AcknowledgeType;

function runHistory(seed: number): void {
  const prng = new Prng(seed);
  const settings = {
    ...plain,
    backoffMs: prng.pick([0, 50]),
    delays: prng.chance(0.5),
    ordersKeys: prng.chance(0.5),
  };
  const world = new World(settings);
  const finished = new Set<number>();
  const held = new Map<number, { member: string; untilMs: number }>();
  const releasedMs = new Map<number, number>();
  const sentMs = new Map<number, number>();
  const runNow = new Set<number>();
  const postponedUntilMs = new Map<number, number>();
  const fetch = (member: string) => {
    const [maxRecords, isStrict] = [1 + prng.below(30), prng.chance(0.5)];
    const offsets = world.fetch(member, maxRecords, isStrict);
    assert.ok(!isStrict || offsets.length <= maxRecords, "a strict limit holds");
    for (const [index, offset] of offsets.entries()) {
      const { key, dueMs } = world.records.get(offset)!;
      assert.ok(offset > (offsets[index - 1] ?? -1), "offsets ascend");
      assert.ok(!finished.has(offset), `${offset} is not delivered after it is finished`);
      assert.ok((held.get(offset)?.untilMs ?? 0) <= world.nowMs, `${offset} has one holder`);
      assert.ok(!settings.delays || dueMs <= world.nowMs || runNow.has(offset), `${offset} is not early`);
      assert.ok(
        (releasedMs.get(offset) ?? -Infinity) + settings.backoffMs <= world.nowMs,
        `${offset} backs off`,
      );
      assert.ok((postponedUntilMs.get(offset) ?? 0) <= world.nowMs, `${offset} stays postponed`);
      held.set(offset, { member, untilMs: world.nowMs + settings.lockMs });
      if (!settings.ordersKeys || key === null) continue;
      for (const other of world.records.values()) {
        if (other.key !== key || other.offset === offset || finished.has(other.offset)) continue;
        assert.ok(
          (held.get(other.offset)?.untilMs ?? 0) <= world.nowMs,
          `one record of the key of ${offset} is out`,
        );
        // A record that was sent first and is due first runs first.
        const isDelayed = settings.delays && other.dueMs >= 0 &&
          (other.dueMs > (dueMs < 0 ? sentMs.get(offset)! : dueMs) || runNow.has(offset));
        const isArchiving = world.leader.deadLetters.some((one) =>
          one.first <= other.offset && other.offset <= one.last
        );
        assert.ok(
          other.offset > offset || isDelayed || isArchiving,
          `${offset} does not pass ${other.offset}`,
        );
        assert.ok(
          !(releasedMs.has(other.offset) || postponedUntilMs.has(other.offset)) || isArchiving,
          `${offset} does not run between two deliveries of ${other.offset}`,
        );
      }
    }
  };
  const acknowledge = (types: readonly number[], isStored: boolean) => {
    const sent = [...held].filter(() => prng.chance(0.6)).map(([offset, { member }]) => ({
      offset,
      member,
      type: prng.pick(types),
    }))
      .filter(({ member, offset, type }) => world.acknowledge(member, offset, type));
    world.store(isStored);
    for (const { offset, type } of isStored ? sent : []) {
      held.delete(offset);
      if (type === ACCEPT) finished.add(offset);
      else releasedMs.set(offset, world.nowMs);
    }
  };
  const postpone = () => {
    const retryAfterMs = 1 + prng.below(3000);
    for (const [offset, { member }] of [...held].filter(() => prng.chance(0.3))) {
      if (!world.acknowledge(member, offset, RELEASE, { isUnused: true, retryAfterMs })) continue;
      held.delete(offset);
      postponedUntilMs.set(offset, world.nowMs + retryAfterMs);
    }
    // The leader repeats a write that has failed.
    world.store(prng.chance(0.8));
    world.store();
  };
  const writeLetters = () => {
    for (const { first, last } of world.leader.deadLetters) {
      for (let offset = first; offset <= last; offset++) finished.add(offset);
      world.leader.onDeadLetters(first, last);
    }
    world.store();
  };
  const operate = () => {
    if (world.endOffset === 0) return;
    const offset = Math.max(0, world.endOffset - 1 - prng.below(60));
    world.leader.tick(world.now);
    world.store();
    const state = world.stateOf(offset);
    assert.equal(state === undefined, finished.has(offset), `the list has ${offset} until it is finished`);
    const action = prng.pick(["cancel", "runNow"] as const);
    const isRefused = state === undefined || state === "running" ||
      (action === "runNow" && (state === "blocked" || state === "failed"));
    assert.equal(world.changeJob(action, offset), !isRefused, `${action} of ${offset}, which is ${state}`);
    if (isRefused) return;
    releasedMs.delete(offset);
    if (state !== "ready") postponedUntilMs.delete(offset);
    held.delete(offset);
    (action === "cancel" ? finished : runNow).add(offset);
  };
  for (let step = 0; step < 300; step++) {
    const dice = prng.below(100);
    if (dice < 15) {
      world.append(
        Array.from({ length: 1 + prng.below(12) }, () => ({
          key: prng.chance(0.2) ? null : 1 + prng.below(8),
          dueMs: prng.chance(0.3) ? world.nowMs + prng.below(2000) - 200 : -1,
        })).map((one) => ({ ...one, dueMs: Math.max(-1, one.dueMs) })),
      );
      for (const { offset } of world.batches.at(-1)!) sentMs.set(offset, world.nowMs);
    } else if (dice < 50) fetch(prng.pick(["a", "b", "c"]));
    else if (dice < 54) postpone();
    else if (dice < 75) acknowledge([ACCEPT, ACCEPT, RELEASE, RELEASE, REJECT], prng.chance(0.9));
    else if (dice < 80) writeLetters();
    else if (dice < 85) operate();
    else if (dice < 97) world.nowMs += prng.below(300);
    else {
      held.clear();
      if (dice < 99) world.failOver();
      else world.loseBatches(Math.max(0, world.batches.length - prng.below(4)));
      for (const known of [finished, releasedMs, runNow, postponedUntilMs]) {
        for (const offset of known.keys()) if (offset >= world.endOffset) known.delete(offset);
      }
    }
  }
  for (let round = 0; round < 5_000 && finished.size < world.endOffset; round++) {
    world.nowMs += 50;
    fetch("a");
    acknowledge([ACCEPT], true);
    writeLetters();
  }
  assert.deepEqual(
    [finished.size, world.lag],
    [world.endOffset, 0],
    "every record ends, and the lag with it",
  );
}

Deno.test("under random events, each record is accepted or dead-lettered, has one holder at a time, and respects its delay, postponement and key order", () => {
  for (let seed = 1; seed <= 80; seed++) {
    try {
      runHistory(seed);
    } catch (error) {
      throw new Error(`seed ${seed}`, { cause: error });
    }
  }
});

Deno.test("share state checkpoints stay below 10,000 ranges with many delayed records, and new leaders deliver each record once", () => {
  const prng = new Prng(1);
  const world = new World({ ...plain, maxLocks: 2000, delays: true });
  // Many records have the same due time.
  for (let batch = 0; batch < 600; batch++) {
    world.append(
      Array.from({ length: 100 }, () => ({ key: null, dueMs: prng.chance(0.1) ? -1 : 10 * prng.below(40) })),
    );
  }
  const accepted = new Set<number>();
  for (let round = 1; accepted.size < world.endOffset; round++) {
    assert.ok(round < 1000, "it ends");
    const offsets = world.fetch("a", 500, true);
    if (offsets.length === 0) world.nowMs += 10;
    if (round % 23 === 0) {
      world.failOver();
      continue;
    }
    for (const offset of offsets) {
      assert.ok(!accepted.has(offset) && world.records.get(offset)!.dueMs <= world.nowMs, String(offset));
      assert.ok(world.acknowledge("a", offset, ACCEPT));
      accepted.add(offset);
    }
    world.store();
  }
  assert.ok(world.checkpoints > 1 && world.mostRanges < 10_000, `${world.checkpoints}, ${world.mostRanges}`);
  assert.equal(world.lag, 0);
});

Deno.test("a delayed job that was cancelled, or run early and accepted, is not redelivered after checkpoints and leader changes", () => {
  const world = new World({ ...plain, maxLocks: 2000, delays: true });
  const pairs = (count: number) =>
    Array.from({ length: count }, (_, at) => ({ key: null, dueMs: at % 2 ? -1 : 9000 }));
  const drain = () => {
    const ran: number[] = [];
    for (let offsets; (offsets = world.fetch("a", 500, true)).length > 0; world.store()) {
      for (const offset of offsets) assert.ok(world.acknowledge("a", offset, ACCEPT));
      ran.push(...offsets);
    }
    return ran;
  };
  world.append(pairs(10));
  drain();
  assert.ok(world.changeJob("cancel", 2) && world.changeJob("runNow", 4));
  world.failOver();
  assert.deepEqual(drain(), [4]);
  for (let round = 1; round <= 2; round++) {
    world.append(pairs(18_000));
    drain();
    assert.equal(world.checkpoints, round);
    world.failOver();
  }
  assert.deepEqual(drain(), []);
  world.nowMs = 9000;
  assert.deepEqual(drain().filter((offset) => offset < 10), [0, 6, 8]);
});

for (
  const [name, settings, keyOf] of [
    ["one slow key", { ordersKeys: true }, (at: number) => at % 2 ? null : 1],
    ["jobs that fail", { backoffMs: 3_600_000 }, () => null],
    ["Kafka's settings", {}, () => null],
  ] as const
) {
  Deno.test(`the share state fits into one record with batches of 70,000 records and ${name}`, () => {
    const world = new World({ ...plain, maxLocks: 4000, ...settings });
    for (const _ of [1, 2]) {
      world.append(Array.from({ length: 70_000 }, (_, at) => ({ key: keyOf(at), dueMs: -1 })));
    }
    let accepted = 0;
    for (let offsets; (offsets = world.fetch("a", 4000, false)).length > 0; world.store()) {
      const odd = offsets.filter((offset) => offset % 2 === 1);
      for (const offset of odd) world.acknowledge("a", offset, ACCEPT);
      if ("backoffMs" in settings) { for (const offset of odd) world.acknowledge("a", offset - 1, RELEASE); }
      accepted += odd.length;
    }
    assert.ok(
      accepted >= 10_000 && world.mostRanges <= 51_000,
      `${accepted} ran, ${world.mostRanges} ranges`,
    );
  });
}

Deno.test("a new leader keeps a job's retry time set by a worker or an operator, and does not raise its delivery count", () => {
  const world = new World({ ...plain, backoffMs: 50, delays: true });
  world.append([{ key: null, dueMs: -1 }, { key: null, dueMs: 1e9 }]);
  world.fetch("a", 10, true);
  const release = { firstOffset: 0, lastOffset: 0, acknowledgeTypes: [RELEASE], retryAfterMs: 5000 };
  world.leader.acknowledge("a", [release], world.now);
  world.store();
  assert.ok(world.changeJob("runNow", 1));
  world.nowMs += 2000;
  world.failOver();
  world.nowMs += 2999;
  assert.deepEqual(world.fetch("a", 10, true), [1]);
  assert.equal(world.leader.jobs(world.now).describe(world.records.get(1)!)!.deliveryCount, 1);
  world.nowMs += 1;
  assert.deepEqual(world.fetch("a", 10, true), [0]);
});

Deno.test("after a leader change, a job waiting for its retry still runs before an older delayed job with the same key", () => {
  const world = new World({ ...plain, backoffMs: 50, delays: true, ordersKeys: true });
  for (const dueMs of [10, -1, -1]) world.append([{ key: 1, dueMs }]);
  assert.deepEqual(world.fetch("a", 10, true), [1]);
  world.acknowledge("a", 1, RELEASE);
  world.store();
  world.nowMs += 20;
  world.failOver();
  const ran: number[] = [];
  for (let round = 0; round < 10; round++, world.nowMs += 20, world.store()) {
    for (const offset of world.fetch("a", 10, true)) {
      ran.push(offset);
      world.acknowledge("a", offset, ACCEPT);
    }
  }
  assert.deepEqual(ran, [1, 0, 2]);
});

Deno.test("with key ordering, a job with another key is delivered although 99,998 blocked jobs of one key precede it", () => {
  const world = new World({ ...plain, ordersKeys: true });
  world.append(Array.from({ length: 100_000 }, (_, at) => ({ key: at < 99_999 ? 1 : 2, dueMs: -1 })));
  assert.deepEqual(world.fetch("a", 10, true), [0, 99_999]);
});

Deno.test("overlapping state batches merge per offset: the higher delivery count wins, then the higher delivery state", () => {
  const prng = new Prng(2);
  const byOffset = (batches: readonly StateBatch[]) => {
    const ranks = new Array<number>(40).fill(-1);
    for (const { firstOffset, lastOffset, deliveryCount, deliveryState } of batches) {
      for (let at = firstOffset; at <= lastOffset; at++) {
        ranks[at] = Math.max(ranks[at]!, 5 * deliveryCount + deliveryState);
      }
    }
    return ranks;
  };
  for (let round = 0; round < 2000; round++) {
    const batches = Array.from({ length: prng.below(8) }, () => prng.below(30)).map((firstOffset) => ({
      firstOffset,
      lastOffset: firstOffset + prng.below(10),
      deliveryState: prng.pick([0, 2]),
      deliveryCount: prng.below(2),
      retryAtMs: -1,
      reason: null,
    }));
    const startOffset = prng.below(10);
    const merged = new StateBatches(batches, startOffset).toArray();
    assert.deepEqual(byOffset(merged), byOffset(batches).fill(-1, 0, startOffset));
    const changes = byOffset(merged).filter((rank, at, all) => rank >= 0 && rank !== all[at - 1]);
    assert.equal(merged.length, changes.length, "neighbours are joined");
  }
});

Deno.test("each unacknowledged record that compaction removes from a share partition is counted as missing exactly once", () => {
  for (let seed = 1; seed <= 200; seed++) {
    const prng = new Prng(seed);
    const world = new World({
      ...plain,
      backoffMs: 50,
      delays: prng.chance(0.5),
      ordersKeys: prng.chance(0.5),
    });
    const record = () => ({ key: prng.pick([null, 1, 2, 3]), dueMs: prng.pick([-1, -1, 300]) });
    for (let count = 0; count < 8; count++) world.append(Array.from({ length: 1 + prng.below(6) }, record));
    const accepted = new Set<number>();
    const work = (rounds: number, typeOf: (offset: number) => number) => {
      for (let round = 0; round < rounds; round++, world.nowMs += 20) {
        for (const offset of world.fetch("a", 1 + prng.below(8), prng.chance(0.5))) {
          const type = typeOf(offset);
          assert.ok(world.acknowledge("a", offset, type));
          if (type === ACCEPT) accepted.add(offset);
        }
        world.store();
      }
    };
    work(prng.below(5), () => prng.pick([ACCEPT, RELEASE]));
    assert.equal(world.missing, 0);
    const lost = world.compact(() => prng.chance(0.3)).filter((offset) => !accepted.has(offset));
    if (prng.chance(0.3)) world.failOver();
    work(100, (offset) => lost.includes(offset) ? AcknowledgeType.GAP : ACCEPT);
    assert.deepEqual(
      [world.missing, accepted.size],
      [lost.length, world.endOffset - lost.length],
      `seed ${seed}`,
    );
  }
});

Deno.test("a new leader keeps the end of a back-off and the reason of the failure", () => {
  const world = new World({ ...plain, backoffMs: 300 });
  world.append([{ key: null, dueMs: -1 }]);
  world.fetch("a", 1, true);
  world.acknowledge("a", 0, RELEASE, { reason: "the database is down" });
  world.store();
  const describe = () => world.leader.jobs(world.now).describe(world.records.get(0)!);
  const before = describe();
  assert.deepEqual([before?.dueMs, before?.reason], [302, "the database is down"]);
  world.nowMs += 200;
  world.failOver();
  assert.deepEqual([describe(), world.fetch("a", 1, true)], [before, []]);
  world.nowMs += 101;
  assert.deepEqual(world.fetch("a", 1, true), [0]);
});

Deno.test("a back-off whose end an earlier release has not stored starts again", () => {
  const world = new World({ ...plain, backoffMs: 300 });
  world.append([{ key: null, dueMs: -1 }]);
  const released = { firstOffset: 0, lastOffset: 0, deliveryState: 0, deliveryCount: 1 };
  world.stored.batches.merge([{ ...released, retryAtMs: -1, reason: null }], 0);
  world.failOver();
  assert.equal(world.leader.jobs(world.now).describe(world.records.get(0)!)?.dueMs, 301);
});

Deno.test("the longest failure reasons are shortened until a state fits into one record", () => {
  for (const count of [100, 10_000, 32_000]) {
    const batches = Array.from({ length: count }, (_, offset) => ({
      firstOffset: offset,
      lastOffset: offset,
      deliveryState: 0,
      deliveryCount: 1,
      retryAtMs: 1_800_000_000_000,
      reason: offset === 0 ? "short" : "\u20ac".repeat(1_000),
    }));
    const stateBatches = withFittingReasons(batches);
    const writer = new ByteWriter(1024);
    codecOf(shareUpdateValue, 0).encode(writer, {
      snapshotEpoch: 0,
      leaderEpoch: 0,
      startOffset: 0,
      stateBatches,
    });
    assert.ok(writer.written.length < 1_001_000, `${writer.written.length} bytes`);
    const [short, long] = stateBatches.map(({ reason }) => reason);
    if (count === 100) assert.equal(stateBatches, batches);
    else if (count === 10_000) assert.deepEqual([short, long], ["short", `${"\u20ac".repeat(20)}...`]);
    else assert.equal(long, null);
  }
});
