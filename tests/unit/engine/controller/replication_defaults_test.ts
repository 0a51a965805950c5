/** The replicas and the minimum ISR of topics for which nobody has named them. */

import assert from "node:assert/strict";
import { topicConfigs } from "../../../../src/common/metadata/image.ts";
import { deleteTopics } from "../../../../src/common/protocol/messages/20_delete_topics.ts";
import { describeConfigs } from "../../../../src/common/protocol/messages/32_describe_configs.ts";
import { incrementalAlterConfigs } from "../../../../src/common/protocol/messages/44_incremental_alter_configs.ts";
import { alterPartitionReassignments } from "../../../../src/common/protocol/messages/45_alter_partition_reassignments.ts";
import { Brokers } from "./brokers.ts";

const MIN_ISR = "min.insync.replicas";
const [TOPIC, BROKER] = [2, 4];
const UNNAMED = { replicationFactor: -1 };
const STILL = { "rebalance.mode": "off" };

/** The replicas of a topic's first partition, and the minimum ISR that is stored on the topic. */
function replicationOf({ world }: Brokers, topic: string): [number, string | undefined] {
  return [world.partition(topic).replicas.length, topicConfigs(world.controller.image, topic).get(MIN_ISR)];
}

async function set({ world }: Brokers, resource: [number, string], [name, value]: [string, string | null]) {
  const configs = [{ name, value, configOperation: value === null ? 1 : 0 }];
  const { responses } = await world.ask(incrementalAlterConfigs, {
    resources: [{ resourceType: resource[0], resourceName: resource[1], configs }],
    validateOnly: false,
  });
  assert.equal(responses[0]!.errorMessage, null);
}

async function reassign({ world }: Brokers, name: string, replicas: readonly number[]): Promise<void> {
  const topics = [{ name, partitions: [{ partitionIndex: 0, replicas }] }];
  const { responses } = await world.ask(alterPartitionReassignments, { topics });
  assert.equal(responses[0]!.partitions[0]!.errorMessage, null);
}

Deno.test("a new topic gets one replica per broker up to three, and with three a minimum ISR of 2", async () => {
  const brokers = await Brokers.start(0, STILL);
  for (
    const [id, expected] of [[1, [1, undefined]], [2, [2, undefined]], [3, [3, "2"]], [4, [3, "2"]]] as const
  ) {
    await brokers.add(id);
    await brokers.world.createTopic(`t${id}`, UNNAMED);
    assert.deepEqual(replicationOf(brokers, `t${id}`), expected);
  }
  await brokers.world.heartbeat(4, brokers.epochs.get(4)!, { wantFence: true });
  await brokers.world.heartbeat(3, brokers.epochs.get(3)!, { wantFence: true });
  await brokers.world.createTopic("while-down", UNNAMED);
  assert.deepEqual(replicationOf(brokers, "while-down"), [3, "2"]);
  await brokers.world.controller.shutdown();
});

Deno.test("topics gain replicas as one node grows into a cluster, unless their replication factor was named", async () => {
  const brokers = await Brokers.start(1, STILL);
  const { world } = brokers;
  for (const name of ["unnamed", "confirmed"]) await world.createTopic(name, UNNAMED);
  await world.createTopic("named", { replicationFactor: 1 });
  await world.createTopic("assigned", { assignments: [[1]] });
  await reassign(brokers, "confirmed", [1]);
  await world.restart();
  await brokers.add(2);
  await brokers.add(3);
  await brokers.pass(5_000, false);
  assert.deepEqual(
    replicationOf(brokers, "unnamed"),
    [3, undefined],
    "writes go on while the replicas catch up",
  );
  await brokers.pass(2_000);
  assert.deepEqual(replicationOf(brokers, "unnamed"), [3, "2"]);
  for (const name of ["named", "assigned", "confirmed"]) {
    assert.deepEqual(replicationOf(brokers, name), [1, undefined]);
  }
  await reassign(brokers, "unnamed", [1, 2]);
  await brokers.add(4);
  await brokers.pass(5_000);
  assert.deepEqual(replicationOf(brokers, "unnamed"), [2, undefined]);
  await world.controller.shutdown();
});

Deno.test("with one broker per core, a new topic has one replica per machine", async () => {
  const brokers = await Brokers.start(3, { ...STILL, "broker.cores": "3" });
  await brokers.world.createTopic("t", UNNAMED);
  await brokers.pass(5_000);
  assert.deepEqual(replicationOf(brokers, "t"), [1, undefined]);
  for (const id of [4, 5]) brokers.epochs.set(id, await brokers.world.addBroker(id, { host: "10.0.0.4" }));
  await brokers.pass(5_000);
  assert.deepEqual(brokers.world.partition("t").replicas.map((id) => id > 3), [false, true]);
  await brokers.world.controller.shutdown();
});

Deno.test("configured defaults are kept, and a cluster without automatic replication can opt in", async () => {
  const configured = await Brokers.start(3, { "default.replication.factor": 1, [MIN_ISR]: 1 });
  await configured.world.createTopic("t", UNNAMED);
  await configured.world.createTopic("three", { replicationFactor: 3 });
  await configured.pass(5_000);
  assert.deepEqual(["t", "three"].map((name) => replicationOf(configured, name)), [
    [1, undefined],
    [3, undefined],
  ]);
  await configured.world.controller.shutdown();

  const brokers = await Brokers.start(3, { "default.replication.automatic": false });
  await brokers.world.createTopic("before", UNNAMED);
  await set(brokers, [BROKER, ""], ["default.replication.automatic", "true"]);
  await brokers.world.createTopic("after", UNNAMED);
  await brokers.pass(5_000);
  assert.deepEqual(["before", "after"].map((name) => replicationOf(brokers, name)), [
    [1, undefined],
    [3, "2"],
  ]);
  await brokers.world.controller.shutdown();
});

Deno.test("the automatic minimum ISR is described as a default, and yields to a value that a user sets", async () => {
  const brokers = await Brokers.start(3);
  const { world } = brokers;
  const described = async (resourceName: string) => {
    const resources = [{ resourceType: TOPIC, resourceName, configurationKeys: [MIN_ISR] }];
    const { value, configSource } = (await world.ask(describeConfigs, { resources })).results[0]!.configs[0]!;
    return [value, configSource];
  };
  for (const name of ["t", "own"]) await world.createTopic(name, UNNAMED);
  await set(brokers, [TOPIC, "t"], ["retention.ms", "1000"]);
  assert.deepEqual(await described("t"), ["2", 5]);
  await set(brokers, [TOPIC, "t"], [MIN_ISR, "3"]);
  assert.deepEqual(await described("t"), ["3", 1]);
  await set(brokers, [TOPIC, "t"], [MIN_ISR, null]);
  assert.deepEqual(await described("t"), ["2", 5]);
  await set(brokers, [TOPIC, "own"], [MIN_ISR, "2"]);
  await set(brokers, [BROKER, ""], [MIN_ISR, "1"]);
  await brokers.pass(5_000);
  assert.deepEqual([await described("t"), await described("own")], [["1", 3], ["2", 1]]);
  await world.controller.shutdown();
});

Deno.test("a deleted topic leaves no marks in the metadata", async () => {
  const { world } = await Brokers.start(1);
  const topicId = await world.createTopic("t", UNNAMED);
  const marks = () =>
    [...world.controller.image.configs.values()].flatMap((one) => [...one.keys()]).filter((name) =>
      name.endsWith(topicId)
    ).length;
  assert.equal(marks(), 1);
  await world.ask(deleteTopics, { topics: [{ name: null, topicId }], topicNames: [], timeoutMs: 10_000 });
  assert.equal(marks(), 0);
  await world.controller.shutdown();
});
