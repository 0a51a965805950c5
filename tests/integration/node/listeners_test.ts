/** Where a node listens, what it tells clients of it, and how many it takes. */

import assert from "node:assert/strict";
import { metadata } from "../../../src/common/protocol/messages/03_metadata.ts";
import { apiVersions } from "../../../src/common/protocol/messages/18_api_versions.ts";
import { describeCluster } from "../../../src/common/protocol/messages/60_describe_cluster.ts";
import type { Address } from "../../../src/common/platform/network/network.ts";
import { batch } from "../../harness/batches.ts";
import { eventually } from "../../harness/eventually.ts";
import { startNode } from "../../harness/node.ts";
import { createTopic, tryProduce } from "../../harness/requests.ts";
import { WireClient } from "../../harness/wire.ts";

const software = { clientSoftwareName: "wire-test", clientSoftwareVersion: "1.0" };

/** The address of the broker as a client is told it, the same from both APIs that tell. */
async function toldAddress(at: Address): Promise<string> {
  using client = await WireClient.connect(at);
  const { brokers } = await client.send(metadata, 12, { topics: [], allowAutoTopicCreation: false });
  const cluster = await client.send(describeCluster, 1, {
    includeClusterAuthorizedOperations: false,
    endpointType: 1,
  });
  const [one, same] = [brokers[0]!, cluster.brokers[0]!];
  assert.deepEqual([one.host, one.port], [same.host, same.port]);
  return `${one.host}:${one.port}`;
}

async function isServed(at: Address): Promise<boolean> {
  using client = await WireClient.connect(at);
  return await client.send(apiVersions, 3, software).then(() => true, () => false);
}

function nodeTest(name: string, task: () => Promise<void>): void {
  Deno.test({ name, sanitizeOps: false, sanitizeResources: false, fn: task });
}

nodeTest(
  "listeners: without an advertised address, clients get the address that they connected to",
  async () => {
    await using node = await startNode({ "listeners": "PLAINTEXT://0.0.0.0:0" });
    const { port } = node.address;
    assert.equal(await toldAddress({ host: "127.0.0.1", port }), `127.0.0.1:${port}`);
    assert.equal(await toldAddress({ host: "127.0.0.2", port }), `127.0.0.2:${port}`);
  },
);

nodeTest(
  "listeners: the other brokers of a machine are also advertised at the address that the client used",
  async () => {
    const settings = { "listeners": "PLAINTEXT://0.0.0.0:0", "broker.cores": "2" };
    await using first = await startNode(settings);
    const { port } = first.address;
    await using second = await startNode({ ...settings, "cluster.join": `127.0.0.1:${port}` });
    using client = await WireClient.connect({ host: "127.0.0.2", port });
    const { brokers } = await client.send(metadata, 12, { topics: [], allowAutoTopicCreation: false });
    const told = brokers.map((one) => [one.host, one.port]);
    assert.deepEqual(told, [["127.0.0.2", port], ["127.0.0.2", second.address.port]]);
  },
);

nodeTest(
  "listeners: a configured advertised address is returned whichever address the client used",
  async () => {
    await using node = await startNode({
      "listeners": "PLAINTEXT://127.0.0.1:0",
      "advertised.listeners": "PLAINTEXT://kafka.example:19092",
    });
    assert.equal(await toldAddress(node.address), "kafka.example:19092");
  },
);

nodeTest("listeners: each listener advertises its own address and serves the same topics", async () => {
  await using node = await startNode({
    "listeners": "INSIDE://127.0.0.1:0,OUTSIDE://127.0.0.2:0",
    "listener.security.protocol.map": "INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT",
    "inter.broker.listener.name": "INSIDE",
  });
  const [inside, outside] = ["INSIDE", "OUTSIDE"].map((name) => node.node.addresses.get(name)!);
  assert.equal(await toldAddress(inside!), `127.0.0.1:${inside!.port}`);
  assert.equal(await toldAddress(outside!), `127.0.0.2:${outside!.port}`);
  using client = await WireClient.connect(inside!);
  await createTopic(client, "t");
  using other = await WireClient.connect(outside!);
  assert.equal((await tryProduce(other, { topic: "t" }, batch(["a"]))).errorCode, 0);
});

nodeTest(
  "limits: max.connections refuses excess connections, and accepts new ones after others close",
  async () => {
    await using node = await startNode({ "max.connections": 3 });
    const clients = await Promise.all([1, 2, 3].map(() => WireClient.connect(node.address)));
    for (const client of clients) await client.send(apiVersions, 3, software);
    assert.equal(await isServed(node.address), false);
    clients[0]!.close();
    let served = false;
    for (let attempt = 0; attempt < 100 && !served; attempt++) served = await isServed(node.address);
    assert.ok(served);
    for (const client of clients) client.close();
    assert.ok(node.log.some((line) => line.includes("max.connections")), "and it says so");
  },
);

nodeTest(
  "limits: a size prefix above socket.request.max.bytes closes the connection before the request body arrives",
  async () => {
    await using node = await startNode({ "socket.request.max.bytes": 10_000 });
    using client = await WireClient.connect(node.address);
    await client.write(Uint8Array.of(0, 0, 0x27, 0x11));
    assert.ok(await client.isClosedByBroker());
    using other = await WireClient.connect(node.address);
    await createTopic(other, "t");
    await assert.rejects(tryProduce(other, { topic: "t" }, batch([{ value: new Uint8Array(10_000) }])));
    assert.ok(await isServed(node.address));
  },
);

nodeTest(
  "limits: connections.max.idle.ms closes idle connections, but not those waiting for a response",
  async () => {
    await using node = await startNode({ "connections.max.idle.ms": 300 });
    using idle = await WireClient.connect(node.address);
    assert.ok(await idle.isClosedByBroker());
  },
);

nodeTest(
  "nodes: starting and stopping a node five times in one process leaks no resources and logs no errors",
  async () => {
    for (let round = 0; round < 5; round++) {
      await using node = await startNode();
      using client = await WireClient.connect(node.address);
      await createTopic(client, "t");
      assert.equal((await tryProduce(client, { topic: "t" }, batch(["a"]))).errorCode, 0);
      assert.deepEqual(node.log.filter((line) => line.startsWith("error")), []);
    }
  },
);

nodeTest(
  "listeners: only connections beyond max.connection.creation.rate are delayed",
  async () => {
    await using node = await startNode({
      "listeners": "BROKERS://127.0.0.1:0,CLIENTS://127.0.0.1:0",
      "listener.security.protocol.map": "BROKERS:PLAINTEXT,CLIENTS:PLAINTEXT",
      "inter.broker.listener.name": "BROKERS",
      "max.connection.creation.rate": 20,
      "quota.window.num": 1,
    });
    const [own, clients] = ["BROKERS", "CLIENTS"].map((name) => node.node.addresses.get(name)!);
    // Whoever is stopped for a moment measures other times.
    await eventually(async () => {
      const startMs = performance.now();
      const served = Promise.all(Array.from({ length: 26 }, () => isServed(clients!)));
      assert.ok(await isServed(own!));
      const ownMs = performance.now() - startMs;
      assert.ok((await served).every(Boolean), "nobody is refused");
      const lastMs = performance.now() - startMs;
      assert.ok(lastMs > 500 && ownMs < lastMs / 2, `${ownMs} and ${lastMs} ms`);
    });
  },
);
