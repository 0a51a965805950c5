import assert from "node:assert/strict";
import { ConfigResourceType } from "../../../../../src/common/protocol/config_resources.ts";
import { brokerConfigs } from "../../../../../src/common/metadata/image.ts";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import { incrementalAlterConfigs } from "../../../../../src/common/protocol/messages/44_incremental_alter_configs.ts";
import { describeQuorum } from "../../../../../src/common/protocol/messages/55_describe_quorum.ts";
import { updateFeatures } from "../../../../../src/common/protocol/messages/57_update_features.ts";
import { describeCluster } from "../../../../../src/common/protocol/messages/60_describe_cluster.ts";
import { World } from "../world.ts";

function update(world: World, features: [string, number, number][], validateOnly = false) {
  const featureUpdates = features.map(([feature, maxVersionLevel, upgradeType]) => ({
    feature,
    maxVersionLevel,
    upgradeType,
  }));
  return world.ask(updateFeatures, { featureUpdates, validateOnly });
}

const [UPGRADE, SAFE, UNSAFE] = [1, 2, 3];

Deno.test("UpdateFeatures upgrades and safely downgrades features, and applies each request atomically (KIP-584, KIP-778)", async () => {
  const world = await World.start();
  await world.addBroker(1);
  const level = (name: string) => world.controller.image.features.get(name);
  assert.equal((await update(world, [["group.version", 0, SAFE!]])).errorCode, ErrorCode.NONE);
  assert.equal(level("group.version"), undefined);
  assert.equal((await update(world, [["group.version", 1, UPGRADE!]], true)).errorCode, ErrorCode.NONE);
  assert.equal(level("group.version"), undefined);
  const refused: [string, number, number][] = [
    ["group.version", 2, UPGRADE!],
    ["no.such.feature", 1, UPGRADE!],
    ["transaction.version", 1, UPGRADE!],
    ["metadata.version", 29, SAFE!],
    ["metadata.version", 29, UNSAFE!],
    ["metadata.version", 31, UPGRADE!],
    ["kraft.version", 2, UPGRADE!],
    ["kraft.version", 0, SAFE!],
  ];
  for (const one of refused) {
    const response = await update(world, [["group.version", 1, UPGRADE!], one]);
    const expected = one[0] === "group.version"
      ? ErrorCode.INVALID_REQUEST
      : ErrorCode.INVALID_UPDATE_VERSION;
    assert.equal(response.errorCode, expected, one.join());
    assert.equal(level("group.version"), undefined);
  }
  const same = await update(world, [["group.version", 1, UPGRADE!], ["kraft.version", 1, UPGRADE!]]);
  assert.equal(same.errorCode, ErrorCode.NONE);
  assert.equal(level("group.version"), 1);
  await world.controller.shutdown();
});

Deno.test("enabling eligible leader replicas sets a cluster-wide min.insync.replicas and removes per-broker overrides (KIP-966)", async () => {
  const world = await World.start({ "min.insync.replicas": 2 });
  const [, second] = [await world.addBroker(1), await world.addBroker(2)];
  await world.createTopic("t", { assignments: [[1, 2]] });
  await world.heartbeat(2, second, { wantFence: true });
  assert.deepEqual(world.partition("t").elr, [2]);
  const feature = "eligible.leader.replicas.version";
  assert.equal((await update(world, [[feature, 0, SAFE!]])).errorCode, ErrorCode.NONE);
  const minIsrOf = (name: string, value: string | null) =>
    world.ask(incrementalAlterConfigs, {
      resources: [{
        resourceType: ConfigResourceType.BROKER,
        resourceName: name,
        configs: [{ name: "min.insync.replicas", configOperation: value === null ? 1 : 0, value }],
      }],
      validateOnly: false,
    });
  await minIsrOf("", null);
  // From now on broker 1 commits alone.
  await minIsrOf("1", "1");
  assert.equal((await update(world, [[feature, 1, UPGRADE!]])).errorCode, ErrorCode.NONE);
  const { image } = world.controller;
  assert.equal(brokerConfigs(image).get("min.insync.replicas"), "2");
  assert.equal(brokerConfigs(image, 1).has("min.insync.replicas"), false);
  assert.deepEqual(world.partition("t").elr, []);
  await world.controller.shutdown();
});

Deno.test("disabling eligible leader replicas moves a leaderless partition's ELR into its ISR, so those replicas can still be elected", async () => {
  const world = await World.start({ "min.insync.replicas": 2 });
  const [first, second] = [await world.addBroker(1), await world.addBroker(2)];
  await world.createTopic("t", { assignments: [[1, 2]] });
  await world.heartbeat(2, second, { wantFence: true });
  await world.heartbeat(1, first, { wantFence: true });
  assert.deepEqual([world.partition("t").isr, world.partition("t").elr], [[], [1, 2]]);
  const feature = "eligible.leader.replicas.version";
  await update(world, [[feature, 0, SAFE!]]);
  assert.deepEqual([world.partition("t").isr, world.partition("t").elr], [[1, 2], []]);
  await update(world, [[feature, 1, UPGRADE!]]);
  const again = await world.addBroker(2, { previousEpoch: second, fenced: true });
  assert.deepEqual([world.partition("t").isr, world.partition("t").elr], [[1], [2]]);
  await update(world, [[feature, 0, SAFE!]]);
  await world.heartbeat(2, again);
  assert.equal(world.partition("t").leader, 2);
  await world.controller.shutdown();
});

Deno.test("DescribeQuorum on a single controller returns it as the only voter, and an error for a topic other than __cluster_metadata", async () => {
  const world = await World.start();
  const ask = (topicName: string) =>
    world.ask(describeQuorum, { topics: [{ topicName, partitions: [{ partitionIndex: 0 }] }] });
  const { topics, nodes } = await ask("__cluster_metadata");
  const partition = topics[0]!.partitions[0]!;
  assert.deepEqual(
    [partition.leaderId, partition.currentVoters.length, partition.observers.length],
    [1, 1, 0],
  );
  assert.equal(partition.highWatermark, world.controller.image.offset + 1);
  assert.equal(partition.currentVoters[0]?.logEndOffset, partition.highWatermark);
  assert.deepEqual(nodes.map(({ nodeId, listeners }) => [nodeId, listeners[0]?.port]), [[1, 9093]]);
  const other = await ask("other");
  assert.equal(other.topics[0]!.partitions[0]!.errorCode, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  await world.controller.shutdown();
});

Deno.test("DescribeCluster on a controller returns only the controllers (KIP-919)", async () => {
  const world = await World.start();
  const answer = await world.ask(describeCluster, {
    includeClusterAuthorizedOperations: false,
    endpointType: 2,
  });
  assert.deepEqual([answer.controllerId, answer.brokers.map(({ port }) => port)], [1, [9093]]);
  const wrong = await world.ask(describeCluster, {
    includeClusterAuthorizedOperations: false,
    endpointType: 1,
  });
  assert.equal(wrong.errorCode, ErrorCode.MISMATCHED_ENDPOINT_TYPE);
  await world.controller.shutdown();
});
