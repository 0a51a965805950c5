/** The test controls in a cluster of three brokers. */

import assert from "node:assert/strict";
import { cleanTopic } from "../../../src/tools/admin/test_controls/clean_topic.ts";
import { addFault, listFaults } from "../../../src/tools/admin/test_controls/faults.ts";
import { resetCluster } from "../../../src/tools/admin/test_controls/reset_cluster.ts";
import { createTopic } from "../../../src/tools/admin/topics/change.ts";
import { metadata } from "../../../src/common/protocol/messages/03_metadata.ts";
import { findCoordinator } from "../../../src/common/protocol/messages/10_find_coordinator.ts";
import { batch } from "../../harness/batches.ts";
import { eventually, until } from "../../harness/eventually.ts";
import { GroupMember } from "../../harness/group_member.ts";
import { tryProduce } from "../../harness/requests.ts";
import { bootstrapOf } from "../../harness/broker.ts";
import { clientOf } from "../../harness/client.ts";
import { commands, runCommand } from "../../harness/command.ts";
import { startNode, startNodes, type TestNode } from "../../harness/node.ts";
import { WireClient } from "../../harness/wire.ts";
import { errorName } from "./test_broker.ts";

const TEST_BROKER = { "test.controls.enable": true, "offsets.topic.num.partitions": 3 };

async function metadataErrorOn({ address }: TestNode): Promise<string> {
  using wire = await WireClient.connect(address);
  const { topics } = await wire.send(metadata, 12, {
    topics: [{ name: "t" }],
    allowAutoTopicCreation: false,
  });
  return errorName(topics[0]!);
}

Deno.test("a fault rule with count 7 fails seven requests in total across three brokers, even if one broker stops in between", async () => {
  await using cluster = await startNodes(3, TEST_BROKER);
  const { nodes } = cluster;
  using client = clientOf(nodes.map(({ address }) => address));
  const injectedOn = async (some: readonly TestNode[]) =>
    (await Promise.all(some.map(metadataErrorOn))).filter((name) => name === "LEADER_NOT_AVAILABLE").length;
  await addFault.run(client, { api: "metadata", error: "LEADER_NOT_AVAILABLE", count: 7 });
  assert.equal(await injectedOn([...nodes, ...nodes]), 6);
  await nodes[0]!.node.stop();
  assert.equal(await injectedOn([...nodes.slice(1), ...nodes.slice(1)]), 1);
  assert.deepEqual((await listFaults.run(client, {})).map(({ hits }) => hits), [7]);
});

Deno.test("on three brokers, fault rules do not affect replication, topic clean compacts all replicas, and cluster reset deletes topics", async () => {
  await using cluster = await startNodes(3, TEST_BROKER);
  const { nodes, bootstrap } = cluster;
  using client = clientOf(nodes.map(({ address }) => address));
  const sluice = commands(bootstrap).output;
  const configs = { "cleanup.policy": "compact", "min.insync.replicas": 3 };
  await createTopic.run(client, { topic: "prices", replicationFactor: 3, configs });
  await addFault.run(client, { api: "fetch", loseResponse: true });
  await sluice("produce prices --key tea", "1\n2\n");
  assert.equal((await listFaults.run(client, {}))[0]!.hits, 0);

  await cleanTopic.run(client, { topic: "prices" });
  const replicas = nodes.flatMap((node) => node.replicas()).filter(({ topic }) => topic === "prices");
  assert.deepEqual(replicas.map(({ log }) => log.firstDirtyOffset), [2, 2, 2]);

  for (const group of ["a", "b", "c"]) await sluice(`group reset ${group} --topic prices --to end`);
  await resetCluster.run(client, {});
  assert.deepEqual(nodes.map((node) => node.image().topics.byName.has("prices")), [false, false, false]);
  assert.equal(await sluice("group list") + await sluice("fault list"), "");
});

Deno.test("a broker that is not the leader or coordinator returns its real error, and the fault rule's hit count is unchanged", async () => {
  await using cluster = await startNodes(3, TEST_BROKER);
  const { nodes } = cluster;
  using client = clientOf(nodes.map(({ address }) => address));
  await createTopic.run(client, { topic: "t", partitions: 1, replicationFactor: 3 });
  await addFault.run(client, { api: "produce", error: "MESSAGE_TOO_LARGE" });
  await addFault.run(client, { api: "join-group", error: "REBALANCE_IN_PROGRESS" });
  const [produced, beats]: [string[], string[]] = [[], []];
  for (const node of nodes) {
    await until(() => node.image().topics.byName.has("t"), "the topic");
    using wire = await WireClient.connect(node.address);
    await eventually(async () => {
      const { coordinators } = await wire.send(findCoordinator, 4, { coordinatorKeys: ["g"] });
      assert.equal(errorName(coordinators[0]!), "NONE");
    });
    produced.push(errorName(await tryProduce(wire, { topic: "t" }, batch([{ value: "tea" }]))));
    beats.push(errorName(await new GroupMember(wire, "g").tryJoin()));
  }
  assert.deepEqual(produced.sort(), [
    "MESSAGE_TOO_LARGE",
    "NOT_LEADER_OR_FOLLOWER",
    "NOT_LEADER_OR_FOLLOWER",
  ]);
  assert.deepEqual(beats.sort(), ["NOT_COORDINATOR", "NOT_COORDINATOR", "REBALANCE_IN_PROGRESS"]);
  assert.deepEqual((await listFaults.run(client, {})).map(({ hits }) => hits), [1, 1]);
});

Deno.test("cluster reset and fault add are refused on all brokers if any broker is not a test broker", async () => {
  await using first = await startNode(TEST_BROKER);
  await using _other = await startNode({ "node.id": "2", "cluster.join": bootstrapOf(first.address) });
  using client = clientOf([first.address]);
  await createTopic.run(client, { topic: "t" });
  const refusal = /broker 2 is not a test broker/;
  await assert.rejects(resetCluster.run(client, {}), refusal);
  await assert.rejects(addFault.run(client, { api: "metadata", error: "LEADER_NOT_AVAILABLE" }), refusal);
  assert.equal(await metadataErrorOn(first), "NONE");
});

Deno.test("a broker that starts later applies the rules of the running brokers", async () => {
  const settings = { "test.controls.enable": true };
  await using first = await startNode(settings);
  const bootstrap = bootstrapOf(first.address);
  await runCommand([
    "fault",
    "add",
    "metadata",
    "--error",
    "UNKNOWN_SERVER_ERROR",
    "--count",
    "1",
    "-b",
    bootstrap,
  ]);
  await using second = await startNode({ ...settings, "node.id": 2, "cluster.join": bootstrap });
  const errors = [];
  for (const { address } of [second, first]) {
    using wire = await WireClient.connect(address);
    const { topics } = await wire.send(metadata, 12, {
      topics: [{ name: "t" }],
      allowAutoTopicCreation: false,
    });
    errors.push(errorName(topics[0]!));
  }
  assert.deepEqual(errors, ["UNKNOWN_SERVER_ERROR", "UNKNOWN_TOPIC_OR_PARTITION"]);
});
