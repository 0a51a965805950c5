/** What the active controller does by itself: leaders go back, internal topics grow, brokers get their share. */

import assert from "node:assert/strict";
import type { NodeId } from "../../../../src/common/core/ids.ts";
import { incrementalAlterConfigs } from "../../../../src/common/protocol/messages/44_incremental_alter_configs.ts";
import { alterPartitionReassignments } from "../../../../src/common/protocol/messages/45_alter_partition_reassignments.ts";
import {
  brokerHeartbeat,
  type BrokerHeartbeatRequest,
} from "../../../../src/common/protocol/messages/63_broker_heartbeat.ts";
import { unregisterBroker } from "../../../../src/common/protocol/messages/64_unregister_broker.ts";
import { Brokers } from "./brokers.ts";

type Loads = NonNullable<BrokerHeartbeatRequest["loads"]>;

Deno.test("a preferred replica regains leadership within seconds after rejoining the ISR", async () => {
  const brokers = await Brokers.start(2);
  const { world } = brokers;
  await world.createTopic("t", { assignments: [[2, 1]] });
  await world.heartbeat(2, brokers.epochs.get(2)!, { wantFence: true });
  assert.equal(world.partition("t").leader, 1);
  await world.heartbeat(2, brokers.epochs.get(2)!);
  await brokers.setIsr("t", 0, [1, 2]);
  await brokers.pass(9_500);
  assert.equal(world.partition("t").leader, 1);
  await brokers.pass(1_000);
  assert.equal(world.partition("t").leader, 2);
  await world.controller.shutdown();
});

Deno.test("a preferred replica regains leadership after rejoining the ISR, even if the controller fails over first", async () => {
  const brokers = await Brokers.start(2);
  const { world } = brokers;
  await world.createTopic("t", { assignments: [[2, 1]] });
  await world.heartbeat(2, brokers.epochs.get(2)!, { wantFence: true });
  await world.heartbeat(2, brokers.epochs.get(2)!);
  await brokers.setIsr("t", 0, [1, 2]);
  await world.restart();
  await brokers.pass(10_500);
  assert.equal(world.partition("t").leader, 2);
  await world.controller.shutdown();
});

Deno.test("with auto.leader.rebalance.enable=false, leadership does not return to the preferred replica", async () => {
  const brokers = await Brokers.start(2, { "auto.leader.rebalance.enable": false });
  const { world } = brokers;
  await world.createTopic("t", { assignments: [[2, 1]] });
  await world.heartbeat(2, brokers.epochs.get(2)!, { wantFence: true });
  await world.heartbeat(2, brokers.epochs.get(2)!);
  await brokers.setIsr("t", 0, [1, 2]);
  await brokers.pass(310_000);
  assert.equal(world.partition("t").leader, 1);
  await world.controller.shutdown();
});

Deno.test("a leaderless partition gets an out-of-sync leader once unclean leader elections are enabled", async () => {
  const brokers = await Brokers.start(2, { "min.insync.replicas": 1 });
  const { world } = brokers;
  await world.createTopic("t", { assignments: [[2, 1]] });
  await brokers.setIsr("t", 0, [2]);
  await world.heartbeat(2, brokers.epochs.get(2)!, { wantFence: true });
  assert.equal(world.partition("t").leader, -1);
  const config = { name: "unclean.leader.election.enable", configOperation: 0, value: "True" };
  await world.ask(incrementalAlterConfigs, {
    resources: [{ resourceType: 2, resourceName: "t", configs: [config] }],
    validateOnly: false,
  });
  world.time.advance(1);
  await world.until(() => world.partition("t").leader === 1);
  assert.equal(world.partition("t").leaderRecoveryState, 1);
  await world.controller.shutdown();
});

Deno.test("internal topics gain replicas up to their configured replication factor as brokers join", async () => {
  const brokers = await Brokers.start(1, {
    "rebalance.mode": "off",
    "share.coordinator.state.topic.replication.factor": 2,
  });
  const { world } = brokers;
  await world.createTopic("__consumer_offsets", { partitions: 6 });
  await world.createTopic("__share_group_state");
  await world.createTopic("mine", { partitions: 6 });
  await brokers.add(2);
  await brokers.add(3);
  await brokers.add(4);
  await brokers.pass(5_000);
  for (let index = 0; index < 6; index++) {
    const { replicas, isr } = world.partition("__consumer_offsets", index);
    assert.equal(replicas[0], 1);
    assert.deepEqual([replicas.length, new Set(isr).size], [3, 3]);
    assert.equal(world.partition("mine", index).replicas.length, 1);
  }
  assert.equal(world.partition("__share_group_state").replicas.length, 2);
  assert.equal(brokers.counts[0], 13);
  await world.controller.shutdown();
});

Deno.test("with one broker per core, internal topics have one replica per machine", async () => {
  const brokers = await Brokers.start(2, { "rebalance.mode": "off", "broker.cores": "2" });
  const { world } = brokers;
  await world.createTopic("__consumer_offsets", { partitions: 2 });
  await brokers.pass(5_000);
  assert.equal(world.partition("__consumer_offsets").replicas.length, 1);
  brokers.epochs.set(3, await world.addBroker(3, { host: "10.0.0.3" }));
  brokers.epochs.set(4, await world.addBroker(4, { host: "10.0.0.3" }));
  await brokers.pass(5_000);
  for (const index of [0, 1]) {
    const machines = world.partition("__consumer_offsets", index).replicas.map((id) => id > 2);
    assert.deepEqual(machines.sort(), [false, true]);
  }
  await world.controller.shutdown();
});

Deno.test("a new broker gets an even share of the replicas after a delay, at most rebalance.max.concurrent.moves at a time", async () => {
  const brokers = await Brokers.start(2, { "rebalance.max.concurrent.moves": 3 });
  const { world } = brokers;
  await world.createTopic("t", { partitions: 30, replicationFactor: 2 });
  await brokers.add(3);
  await brokers.pass(9_500, false);
  assert.deepEqual(brokers.moving, []);
  await brokers.pass(1_000, false);
  assert.equal(brokers.moving.length, 3);
  await brokers.pass(20_000, false);
  assert.equal(brokers.moving.length, 3);
  await brokers.pass(20_000);
  assert.deepEqual([brokers.moving.length, brokers.counts], [0, [20, 20, 20]]);
  // Leaderships follow the preferred replicas.
  await brokers.pass(70_000);
  const leaders = [1, 2, 3].map((id) =>
    Array.from({ length: 30 }, (_, index) => world.partition("t", index).leader).filter((one) => one === id)
      .length
  );
  assert.deepEqual(leaders, [10, 10, 10]);
  await world.controller.shutdown();
});

Deno.test("setting rebalance.mode=off at runtime stops replicas from being moved to a new broker", async () => {
  const brokers = await Brokers.start(1);
  const { world } = brokers;
  await world.createTopic("t", { partitions: 10 });
  const setMode = (value: string) =>
    world.ask(incrementalAlterConfigs, {
      resources: [{
        resourceType: 4,
        resourceName: "",
        configs: [{ name: "rebalance.mode", configOperation: 0, value }],
      }],
      validateOnly: false,
    });
  assert.equal((await setMode("off")).responses[0]!.errorCode, 0);
  await brokers.add(2);
  await brokers.pass(30_000);
  assert.deepEqual(brokers.counts, [10, 0]);
  await setMode("join");
  await brokers.add(3);
  await brokers.pass(30_000);
  assert.deepEqual([...brokers.counts].sort(), [3, 3, 4]);
  await world.controller.shutdown();
});

Deno.test("the replicas of a permanently lost broker are recreated on other brokers", async () => {
  const brokers = await Brokers.start(4);
  const { world } = brokers;
  await world.createTopic("t", { partitions: 12, replicationFactor: 3 });
  brokers.epochs.delete(4);
  const answer = await world.ask(unregisterBroker, { brokerId: 4 });
  assert.equal(answer.errorCode, 0);
  await brokers.pass(30_000);
  assert.deepEqual(brokers.counts, [12, 12, 12]);
  for (let index = 0; index < 12; index++) {
    assert.equal(new Set<NodeId>(world.partition("t", index).isr).size, 3);
  }
  await world.controller.shutdown();
});

Deno.test("an unregistered broker's replicas are recreated on other brokers even if the controller fails over first (seed 700415)", async () => {
  const brokers = await Brokers.start(3);
  const { world } = brokers;
  await world.createTopic("t", { assignments: [[1, 3]] });
  brokers.epochs.delete(3);
  await world.ask(unregisterBroker, { brokerId: 3 });
  await world.restart();
  await brokers.pass(30_000);
  assert.deepEqual([...world.partition("t").isr].sort(), [1, 2]);
  await world.controller.shutdown();
});

Deno.test("a reassignment to a broker that is permanently lost is cancelled, and the partition keeps its original replicas", async () => {
  const brokers = await Brokers.start(3);
  const { world } = brokers;
  await world.createTopic("t", { assignments: [[1, 2]] });
  await world.ask(alterPartitionReassignments, {
    timeoutMs: 1000,
    topics: [{ name: "t", partitions: [{ partitionIndex: 0, replicas: [1, 3] }] }],
  });
  assert.deepEqual(world.partition("t").addingReplicas, [3]);
  brokers.epochs.delete(3);
  await world.ask(unregisterBroker, { brokerId: 3 });
  const { replicas, addingReplicas, removingReplicas, isr } = world.partition("t");
  assert.deepEqual([replicas, addingReplicas, removingReplicas, isr], [[1, 2], [], [], [1, 2]]);
  await world.controller.shutdown();
});

Deno.test("a reassignment to a lost broker is not cancelled while a newly added replica is the only in-sync replica", async () => {
  const brokers = await Brokers.start(4);
  const { world } = brokers;
  await world.createTopic("t", { assignments: [[1]] });
  await world.ask(alterPartitionReassignments, {
    timeoutMs: 1000,
    topics: [{ name: "t", partitions: [{ partitionIndex: 0, replicas: [2, 3] }] }],
  });
  await brokers.setIsr("t", 0, [1, 2]);
  await world.heartbeat(1, brokers.epochs.get(1)!, { wantFence: true });
  await world.ask(unregisterBroker, { brokerId: 3 });
  const { leader, isr, replicas } = world.partition("t");
  assert.deepEqual([leader, isr, replicas], [2, [2], [2, 3, 1]]);
  await world.controller.shutdown();
});

Deno.test("an idle single-node controller writes no no-op records to the metadata log", async () => {
  const brokers = await Brokers.start(1);
  const before = brokers.world.controller.image.offset;
  await brokers.pass(5_000);
  assert.equal(brokers.world.controller.image.offset, before);
  await brokers.world.controller.shutdown();
});

Deno.test("when a broker joins, the controller requests partition sizes and balances both replica counts and bytes", async () => {
  const brokers = await Brokers.start(1);
  const { world } = brokers;
  const topicId = await world.createTopic("t", { partitions: 8 });
  const sizeOf = (index: number) => index < 4 ? 1_000_000 : 10;
  await brokers.add(2);
  const beat = (loads: Loads | null = null) =>
    world.ask(brokerHeartbeat, {
      brokerId: 1,
      brokerEpoch: brokers.epochs.get(1)!,
      currentMetadataOffset: world.controller.image.offset,
      wantFence: false,
      wantShutDown: false,
      loads,
    });
  assert.equal((await beat()).tellLoads, true);
  const partitions = Array.from({ length: 8 }, (_, partitionIndex) => ({
    partitionIndex,
    sizeBytes: sizeOf(partitionIndex),
    bytesPerSecond: 0,
  }));
  await beat([{ topicId, partitions }]);
  assert.equal((await beat()).tellLoads, false);
  await brokers.pass(12_000);
  assert.deepEqual(brokers.counts, [4, 4]);
  const here = Array.from({ length: 8 }, (_, index) => index)
    .filter((index) => world.partition("t", index).replicas[0] === 2);
  assert.equal(here.filter((index) => sizeOf(index) > 10).length, 2, `broker 2 has ${here}`);
  await world.controller.shutdown();
});

Deno.test("a rebalance that changes the preferred leader of 1,200 partitions, more than fit in one metadata write, completes", async () => {
  const brokers = await Brokers.start(2);
  const { world } = brokers;
  await world.createTopic("t", { assignments: Array.from({ length: 2400 }, () => [1, 2]) });
  await world.addBroker(3);
  await world.ask(unregisterBroker, { brokerId: 3, staysOut: false });
  await brokers.pass(30_000);
  const { partitions } = world.controller.image.topics.byName.get("t")!;
  assert.equal(partitions.filter(({ replicas }) => replicas[0] === 2).length, 1200);
  await world.controller.shutdown();
});
