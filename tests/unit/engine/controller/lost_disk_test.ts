/** A broker comes back with an empty directory in place of the one that had its replicas, or its disk is full. */

import assert from "node:assert/strict";
import type { Uuid } from "../../../../src/common/core/ids.ts";
import { LOST_DIRECTORY } from "../../../../src/common/metadata/directories.ts";
import { ErrorCode } from "../../../../src/common/protocol/error_codes.ts";
import { electLeaders } from "../../../../src/common/protocol/messages/43_elect_leaders.ts";
import { alterPartition } from "../../../../src/common/protocol/messages/56_alter_partition.ts";
import { brokerHeartbeat } from "../../../../src/common/protocol/messages/63_broker_heartbeat.ts";
import { assignReplicasToDirs } from "../../../../src/common/protocol/messages/73_assign_replicas_to_dirs.ts";
import { World } from "./world.ts";

/** Lets a broker come back whose last process was killed. */
async function comeBack(world: World, id: number, previousEpoch: number, logDirs?: readonly string[]) {
  world.run(12_000);
  await world.until(() => [...world.controller.image.brokers.values()].every(({ fenced }) => fenced));
  return await world.addBroker(id, {
    previousEpoch,
    ...(logDirs === undefined ? {} : { logDirs: logDirs as never }),
  });
}

async function assign(world: World, brokerId: number, brokerEpoch: number, directory: string) {
  const topicId = world.controller.image.topics.byName.get("t")!.id;
  const { directories } = await world.ask(assignReplicasToDirs, {
    brokerId,
    brokerEpoch,
    directories: [{ id: directory, topics: [{ topicId, partitions: [{ partitionIndex: 0 }] }] }],
  });
  return directories[0]?.topics[0]?.partitions[0]?.errorCode;
}

Deno.test("lost disk: the replica that still has the records is elected, although the replica that lost its disk was last in the ISR", async () => {
  const world = await World.start();
  const [one, two] = [await world.addBroker(1), await world.addBroker(2)];
  await world.createTopic("t", { assignments: [[1, 2]], configs: { "min.insync.replicas": "2" } });
  // Broker 2 is killed and its next process is there at once, then 1 is killed: 1 was the last in sync.
  const two2 = await world.addBroker(2, { previousEpoch: two, fenced: true });
  assert.deepEqual([world.partition("t").isr, world.partition("t").elr], [[1], [2]]);
  const empty = world.uuid();
  const epoch = await comeBack(world, 1, -1, [empty]);
  assert.equal(world.partition("t").leader, -1);
  assert.equal(await assign(world, 1, epoch, empty), ErrorCode.INELIGIBLE_REPLICA);
  await world.addBroker(2, { previousEpoch: two2 });
  assert.deepEqual([world.partition("t").leader, world.partition("t").isr], [2, [2]]);
  assert.equal(await assign(world, 1, epoch, empty), ErrorCode.NONE);
  assert.ok(one > 0);
  await world.controller.shutdown();
});

Deno.test("lost disk: a partition whose only replica is lost gets an empty leader only after an operator requests an unclean election", async () => {
  const world = await World.start();
  await world.addBroker(1);
  await world.createTopic("t");
  const empty = world.uuid();
  const epoch = await comeBack(world, 1, -1, [empty]);
  await world.heartbeat(1, epoch);
  assert.equal(world.partition("t").leader, -1);
  const { replicaElectionResults } = await world.ask(electLeaders, {
    electionType: 1,
    topicPartitions: [{ topic: "t", partitions: [0] }],
  });
  assert.equal(replicaElectionResults[0]?.partitionResult[0]?.errorCode, ErrorCode.NONE);
  assert.deepEqual([world.partition("t").leader, world.partition("t").isr], [1, [1]]);
  assert.equal(await assign(world, 1, epoch, empty), ErrorCode.NONE);
  assert.deepEqual(world.partition("t").directories, [empty]);
  await world.controller.shutdown();
});

Deno.test("lost disk: a sole replica leads again once its broker reports that the log had moved to a healthy disk before the failure", async () => {
  const world = await World.start();
  const [failing, healthy] = [world.uuid(), world.uuid()];
  const epoch = await world.addBroker(1, { logDirs: [failing, healthy] });
  await world.createTopic("t");
  await assign(world, 1, epoch, failing);
  await world.ask(brokerHeartbeat, {
    brokerId: 1,
    brokerEpoch: epoch,
    currentMetadataOffset: world.controller.image.offset,
    wantFence: false,
    wantShutDown: false,
    offlineLogDirs: [failing],
  });
  assert.equal(world.partition("t").leader, -1);
  assert.equal(await assign(world, 1, epoch, healthy), ErrorCode.NONE);
  assert.deepEqual([world.partition("t").leader, world.partition("t").isr], [1, [1]]);
  await world.controller.shutdown();
});

Deno.test("full disk: a replica on a full disk loses leadership and leaves the ISR until space is freed, unless it is the only replica", async () => {
  const world = await World.start();
  const directory = world.uuid();
  const epoch = await world.addBroker(1, { logDirs: [directory] });
  await world.addBroker(2);
  await world.createTopic("shared", { assignments: [[1, 2]] });
  await world.createTopic("alone", { assignments: [[1]] });
  const tell = (fullLogDirs: readonly Uuid[]) =>
    world.ask(brokerHeartbeat, {
      brokerId: 1,
      brokerEpoch: epoch,
      currentMetadataOffset: world.controller.image.offset,
      wantFence: false,
      wantShutDown: false,
      fullLogDirs,
    });
  const join = async () => {
    const { leader, leaderEpoch, partitionEpoch } = world.partition("shared");
    const { id } = world.controller.image.topics.byName.get("shared")!;
    const { topics } = await world.ask(alterPartition, {
      brokerId: leader,
      brokerEpoch: world.controller.image.brokers.get(leader)!.epoch,
      topics: [{
        topicId: id,
        partitions: [{
          partitionIndex: 0,
          leaderEpoch,
          newIsr: [],
          newIsrWithEpochs: [{ brokerId: 1 }, { brokerId: 2 }],
          leaderRecoveryState: 0,
          partitionEpoch,
        }],
      }],
    });
    return topics[0]?.partitions[0]?.errorCode;
  };
  await tell([directory]);
  assert.deepEqual([world.partition("shared").leader, world.partition("shared").isr], [2, [2]]);
  assert.deepEqual([world.partition("alone").leader, world.partition("alone").isr], [1, [1]]);
  assert.equal(await join(), ErrorCode.INELIGIBLE_REPLICA);
  await tell([]);
  assert.equal(await join(), ErrorCode.NONE);
  assert.deepEqual(world.partition("shared").isr, [1, 2]);
  await world.controller.shutdown();
});

Deno.test("a former leader whose lost log was recreated is elected again once no other replica is eligible (seed 2140203)", async () => {
  const world = await World.start();
  const directory = world.uuid();
  const [one, two] = [await world.addBroker(1, { logDirs: [directory] }), await world.addBroker(2)];
  await world.createTopic("t", { assignments: [[1, 2]], configs: { "min.insync.replicas": "2" } });
  await world.addBroker(2, { previousEpoch: two, fenced: true });
  const epoch = await world.addBroker(1, { previousEpoch: one, logDirs: [directory], fenced: true });
  assert.equal(await assign(world, 1, epoch, LOST_DIRECTORY), ErrorCode.NONE);
  await world.heartbeat(1, epoch);
  assert.equal(await assign(world, 1, epoch, directory), ErrorCode.INELIGIBLE_REPLICA);
  await world.addBroker(2, { previousEpoch: -1 });
  assert.equal(world.partition("t").leader, -1);
  assert.equal(await assign(world, 1, epoch, directory), ErrorCode.NONE);
  assert.equal(world.partition("t").leader, 1);
  await world.controller.shutdown();
});
