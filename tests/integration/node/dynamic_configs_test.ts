/** Configs that are changed while a broker runs take effect, or are refused (KIP-226). */

import assert from "node:assert/strict";
import { apiVersions } from "../../../src/common/protocol/messages/18_api_versions.ts";
import { createTopics } from "../../../src/common/protocol/messages/19_create_topics.ts";
import { describeProducers } from "../../../src/common/protocol/messages/61_describe_producers.ts";
import { batch } from "../../harness/batches.ts";
import { becomes } from "../../harness/eventually.ts";
import { startNode, startNodes, type TestNode } from "../../harness/node.ts";
import { createTopic, produceTo, setConfigs } from "../../harness/requests.ts";
import { encodeRequest, WireClient } from "../../harness/wire.ts";

const allBrokers = { broker: "" } as const;

/** Whether a client with this id gets an answer on a new connection. */
async function isServed({ address }: TestNode, clientId: string): Promise<boolean> {
  using connection = await Deno.connect({ hostname: address.host, port: address.port });
  const body = { clientSoftwareName: "test", clientSoftwareVersion: "1" };
  const request = encodeRequest(apiVersions, 3, body, { correlationId: 1, clientId });
  try {
    await connection.write(new Uint8Array([0, 0, 0, request.length, ...request]));
    return await connection.read(new Uint8Array(4)) !== null;
  } catch {
    return false;
  }
}

Deno.test("a dynamic change of max.connections applies immediately to clients, whatever their client id", async () => {
  await using node = await startNode();
  using client = await WireClient.connect(node.address);
  assert.equal(await setConfigs(client, allBrokers, { "max.connections": "1" }), null);
  await becomes(() => isServed(node, "app"), false);
  assert.equal(await isServed(node, "broker-1-fetcher-2"), false);
  assert.match(node.log.join("\n"), /refused a connection .*"max\.connections"/);
  assert.equal(await setConfigs(client, allBrokers, { "max.connections": "100" }), null);
  await becomes(() => isServed(node, "app"), true);
  assert.equal(
    await setConfigs(client, allBrokers, { "max.connections.per.ip.overrides": "127.0.0.1:1" }),
    null,
  );
  await becomes(() => isServed(node, "app"), false);
});

Deno.test("lowering producer.id.expiration.ms at runtime expires the state of existing producers", async () => {
  await using node = await startNode({ "producer.id.expiration.check.interval.ms": 20 });
  using client = await WireClient.connect(node.address);
  await createTopic(client, "orders");
  await produceTo(
    client,
    { topic: "orders" },
    batch(["x"], { producerId: 7, producerEpoch: 0, baseSequence: 0 }),
  );
  const producers = async () => {
    const { topics } = await client.send(describeProducers, 0, {
      topics: [{ name: "orders", partitionIndexes: [0] }],
    });
    return topics[0]!.partitions[0]!.activeProducers.length;
  };
  assert.equal(await producers(), 1);
  assert.equal(await setConfigs(client, allBrokers, { "producer.id.expiration.ms": "1" }), null);
  await becomes(() => producers(), 0);
});

Deno.test("a broker config that Sluice cannot apply is refused with the reason, or is logged as having no effect", async () => {
  await using node = await startNode({
    "num.io.threads": 3,
    "num.network.threads": 3,
    "inter.broker.listener.name": "INSIDE",
    "cordoned.log.dirs": "/nowhere",
  });
  using client = await WireClient.connect(node.address);
  await createTopic(client, "orders");
  const remote = await setConfigs(client, { topic: "orders" }, { "remote.storage.enable": "true" });
  assert.match(remote ?? "", /Set remote\.storage\.url on all nodes first/);
  const told = node.log.filter((line) => line.includes("have no effect in Sluice"));
  assert.deepEqual(told.length, 1);
  assert.match(told[0]!, /"num\.io\.threads"/);
  const lost = node.log.filter((line) => line.includes("refers to an unknown listener"));
  assert.equal(lost.length, 2, lost.join("\n"));
  assert.match(lost[0]!, /"inter\.broker\.listener\.name","value":"INSIDE","wanted":"PLAINTEXT"/);
});

Deno.test("followers as well as the leader answer DescribeProducers (KIP-664)", async () => {
  await using cluster = await startNodes(2, { "num.partitions": 1 });
  const clients = await Promise.all(cluster.nodes.map(({ address }) => WireClient.connect(address)));
  const [first] = clients;
  const { topics } = await first!.send(createTopics, 7, {
    topics: [{ name: "t", numPartitions: 1, replicationFactor: 2, assignments: [], configs: [] }],
    timeoutMs: 10_000,
    validateOnly: false,
  });
  assert.equal(topics[0]!.errorCode, 0);
  const errors = async (name: string) => {
    const ask = (client: WireClient) =>
      client.send(describeProducers, 0, { topics: [{ name, partitionIndexes: [0] }] });
    return (await Promise.all(clients.map(ask))).map((one) => one.topics[0]!.partitions[0]!.errorCode).join();
  };
  await becomes(() => errors("t"), "0,0");
  assert.equal(await errors("no topic!"), "17,17");
  for (const client of clients) client.close();
});
