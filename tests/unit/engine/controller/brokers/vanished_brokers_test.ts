/** Brokers that vanish without a word: what others say of them counts only where the controller hears nothing either. */

import assert from "node:assert/strict";
import { nodeId } from "../../../../../src/common/core/ids.ts";
import { World } from "../world.ts";

async function startCluster() {
  const world = await World.start();
  for (const id of [1, 2, 3]) await world.addBroker(id);
  await world.createTopic("t", { assignments: [[2, 1, 3]] });
  return world;
}

function isFenced(world: World, id: number): boolean | undefined {
  return world.controller.image.brokers.get(nodeId(id))?.fenced;
}

/** Lets time pass and everybody but the silent ones send heartbeats. */
async function pass(world: World, ms: number, silent: readonly number[]): Promise<void> {
  for (let passed = 0; passed < ms; passed += 50) {
    world.time.advance(50);
    for (const { id, epoch } of world.controller.image.brokers.values()) {
      if (!silent.includes(id)) await world.heartbeat(id, epoch);
    }
  }
}

Deno.test("a broker that sends no heartbeats and that other brokers report as unreachable is fenced within a second", async () => {
  const world = await startCluster();
  await pass(world, 400, [2]);
  world.controller.setUnreachable(new Set([nodeId(2)]));
  await pass(world, 300, [2]);
  assert.equal(isFenced(world, 2), false);
  await pass(world, 150, [2]);
  await world.until(() => isFenced(world, 2) === true);
  assert.deepEqual([world.partition("t").leader, world.partition("t").isr], [1, [1, 3]]);
  await world.controller.shutdown();
});

Deno.test("a broker is not fenced if the controller or the other brokers can still reach it", async () => {
  const world = await startCluster();
  world.controller.setUnreachable(new Set([nodeId(2)]));
  await pass(world, 3_000, [3]);
  assert.deepEqual([isFenced(world, 2), isFenced(world, 3)], [false, false]);
  await pass(world, 9_000, [3]);
  await world.until(() => isFenced(world, 3) === true);
  assert.equal(isFenced(world, 2), false);
  await world.controller.shutdown();
});

Deno.test("a newly active controller waits more than a second before fencing a broker that gossip reports as unreachable", async () => {
  // It asked the controller before once more, which was gone, and took most of a second for that.
  const world = await startCluster();
  await world.restart();
  world.controller.setUnreachable(new Set([nodeId(2)]));
  await pass(world, 1_000, [2]);
  assert.equal(isFenced(world, 2), false);
  await pass(world, 600, [2]);
  await world.until(() => isFenced(world, 2) === true);
  await world.controller.shutdown();
});

for (
  const [ending, silent, unreachable, withinMs] of [
    ["they respond again", [2], [2], 350],
    ["they are unreachable too", [2, 3, 4], [2, 3, 4], 50],
    ["three seconds have passed", [2, 3, 4], [2], 1_600],
  ] as const
) {
  Deno.test(`while two reachable brokers are late, an unreachable one is fenced only when ${ending}`, async () => {
    const world = await startCluster();
    await world.addBroker(4);
    world.controller.setUnreachable(new Set([nodeId(2)]));
    await pass(world, 2_000, [2, 3, 4]);
    assert.equal(isFenced(world, 2), false);
    world.controller.setUnreachable(new Set(unreachable.map(nodeId)));
    await pass(world, withinMs, silent);
    await world.until(() => isFenced(world, 2) === true);
    await world.controller.shutdown();
  });
}
