/** Brokers that stop: what they lead goes to others first, and nobody is left with too few replicas (KIP-631). */

import assert from "node:assert/strict";
import type { NodeId, Uuid } from "../../../../../src/common/core/ids.ts";
import { alterPartition } from "../../../../../src/common/protocol/messages/56_alter_partition.ts";
import { World } from "../world.ts";

/** Three brokers, and a topic that needs two of its three replicas in sync; broker 1 is out of sync. */
async function oneBehind() {
  const world = await World.start();
  const epochs = [0];
  for (const id of [1, 2, 3]) epochs.push(await world.addBroker(id));
  await world.createTopic("t", { assignments: [[2, 3, 1]], configs: { "min.insync.replicas": "2" } });
  const setIsr = async (isr: readonly number[]) => {
    const { leader, leaderEpoch, partitionEpoch } = world.partition("t");
    const newIsrWithEpochs = isr.map((brokerId) => ({ brokerId, brokerEpoch: epochs[brokerId]! }));
    const partition = { partitionIndex: 0, leaderEpoch, partitionEpoch, newIsrWithEpochs };
    const answer = await world.ask(alterPartition, {
      brokerId: leader,
      brokerEpoch: epochs[leader]!,
      topics: [{
        topicId: world.controller.image.topics.byName.get("t")!.id,
        partitions: [partition],
      }],
    });
    return answer.topics[0]!.partitions[0]!.errorCode;
  };
  assert.equal(await setIsr([2, 3]), 0);
  const stop = (id: number) => world.heartbeat(id, epochs[id]!, { wantShutDown: true });
  const others = async (stopping: number) => {
    for (const id of [1, 2, 3]) if (id !== stopping) await world.heartbeat(id, epochs[id]!);
  };
  return { world, epochs, setIsr, stop, others };
}

Deno.test("a controlled shutdown of a leader or follower is not granted until a replica that is catching up joins the ISR", async () => {
  for (const stopping of [2, 3]) {
    const { world, setIsr, stop, others } = await oneBehind();
    assert.equal((await stop(stopping)).shouldShutDown, false);
    await others(stopping);
    assert.equal((await stop(stopping)).shouldShutDown, false);
    assert.deepEqual([world.partition("t").leader, world.partition("t").isr], [2, [2, 3]]);
    await setIsr([1, 2, 3]);
    assert.notEqual(world.partition("t").leader, stopping);
    await stop(stopping);
    await others(stopping);
    assert.equal((await stop(stopping)).shouldShutDown, true);
    assert.deepEqual([...world.partition("t").isr].sort(), [1, 2, 3].filter((id) => id !== stopping));
    await world.controller.shutdown();
  }
});

Deno.test("a stopping leader is not replaced by a replica that has fallen behind (seed 770018)", async () => {
  const { world, setIsr, stop } = await oneBehind();
  await stop(2);
  assert.equal(await setIsr([2]), 0);
  const { leader, isr, elr } = world.partition("t");
  assert.deepEqual([leader, isr, elr], [2, [2], [3]]);
  await stop(2);
  assert.deepEqual(
    [world.partition("t").leader, world.partition("t").elr],
    [3, [2]],
    "both have all that is committed",
  );
  await world.controller.shutdown();
});

Deno.test("a controlled shutdown is granted immediately if no out-of-sync replica is alive to catch up", async () => {
  const { world, epochs, stop } = await oneBehind();
  await world.heartbeat(1, epochs[1]!, { wantFence: true });
  assert.equal((await stop(3)).shouldShutDown, true);
  assert.deepEqual(world.partition("t").isr, [2]);
  await world.controller.shutdown();
});

Deno.test("a controlled shutdown is granted even if the broker has the only replica of a partition", async () => {
  const world = await World.start();
  const epoch = await world.addBroker(1);
  await world.addBroker(2);
  await world.createTopic("t", { assignments: [[1]] });
  await world.heartbeat(1, epoch, { wantShutDown: true });
  await world.heartbeat(2, world.controller.image.brokers.get(2 as never)!.epoch);
  assert.equal((await world.heartbeat(1, epoch, { wantShutDown: true })).shouldShutDown, true);
  await world.controller.shutdown();
});

Deno.test("a new controller moves no leadership to a broker until it has received a heartbeat from that broker (seed 700252)", async () => {
  const world = await World.start();
  const epochs = [0, await world.addBroker(1), await world.addBroker(2)];
  await world.createTopic("t", { assignments: [[1, 2]] });
  await world.restart();
  const stop = () => world.heartbeat(1, epochs[1]!, { wantShutDown: true });
  assert.equal((await stop()).shouldShutDown, false);
  assert.equal((await stop()).shouldShutDown, false);
  assert.deepEqual([world.partition("t").leader, world.partition("t").isr], [1, [1, 2]]);
  await world.heartbeat(2, epochs[2]!);
  await stop();
  assert.equal(world.partition("t").leader, 2);
  await world.heartbeat(2, epochs[2]!);
  assert.equal((await stop()).shouldShutDown, true);
  await world.controller.shutdown();
});

Deno.test("a cleanly stopped leader is elected again on its return if its successor has lost power meanwhile (seed 700000)", async () => {
  const world = await World.start();
  const epoch = await world.addBroker(1);
  await world.addBroker(2);
  await world.createTopic("t", { assignments: [[1, 2]] });
  const state = () => [world.partition("t").leader, world.partition("t").isr, world.partition("t").elr];
  assert.equal((await world.heartbeat(1, epoch, { wantShutDown: true })).shouldShutDown, false);
  assert.deepEqual(state(), [2, [1, 2], []]);
  const heir = await world.addBroker(2, { previousEpoch: -1, fenced: true });
  assert.deepEqual(state(), [-1, [1], []]);
  assert.equal((await world.heartbeat(1, epoch, { wantShutDown: true })).shouldShutDown, true);
  await world.heartbeat(2, heir);
  assert.deepEqual(state(), [-1, [], [1]]);
  await world.addBroker(1, { previousEpoch: epoch });
  assert.deepEqual(state(), [1, [1], []]);
  await world.controller.shutdown();
});

Deno.test("partitions on a slow disk get another in-sync leader, and no replica leaves the ISR", async () => {
  const { world, epochs, setIsr } = await oneBehind();
  await setIsr([1, 2, 3]);
  const slow = (id: number) => world.controller.image.brokers.get(id as NodeId)!.logDirs;
  const state = () => [world.partition("t").leader, [...world.partition("t").isr].sort()];
  await world.heartbeat(2, epochs[2]!, { slowLogDirs: slow(2) });
  assert.deepEqual(state(), [3, [1, 2, 3]]);
  // The preferred leader does not lead again before its disk is well.
  const pass = async (slowLogDirs: readonly Uuid[]) => {
    for (let turn = 0; turn < 30; turn++) {
      world.run(1000);
      await world.heartbeat(2, epochs[2]!, { slowLogDirs });
      for (const id of [1, 3]) await world.heartbeat(id, epochs[id]!);
    }
  };
  await pass(slow(2));
  assert.deepEqual(state(), [3, [1, 2, 3]]);
  // With all disks slow everything stays as it is.
  for (const id of [1, 3]) await world.heartbeat(id, epochs[id]!, { slowLogDirs: slow(id) });
  assert.deepEqual(state(), [3, [1, 2, 3]]);
  await world.controller.shutdown();
});
