/** Only the connections of nodes are internal. Nothing that an application can choose makes it one. */

import assert from "node:assert/strict";
import { addFault } from "../../../src/tools/admin/test_controls/faults.ts";
import type { Cluster } from "../../../src/client/cluster.ts";
import type { NodeId } from "../../../src/common/core/ids.ts";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { metadata } from "../../../src/common/protocol/messages/03_metadata.ts";
import { deleteRecords } from "../../../src/common/protocol/messages/21_delete_records.ts";
import { clientOf, loginOf } from "../../harness/client.ts";
import { becomes } from "../../harness/eventually.ts";
import { startNode, startNodes } from "../../harness/node.ts";
import { createTopic, setConfigs } from "../../harness/requests.ts";
import { logInWith } from "../../harness/secured.ts";
import { WireClient } from "../../harness/wire.ts";

const CLIENT_IDS = [
  "broker-1-orders",
  "broker-1-markers",
  "broker-1-txn-marker-sender",
  "node-1",
  "sluice-rest",
  "sluice-control",
];
const FAULT = {
  api: "metadata",
  error: "UNKNOWN_SERVER_ERROR",
  afterAppend: false,
  loseResponse: false,
} as const;

async function lookUp(cluster: Cluster, broker: number): Promise<number> {
  const request = { topics: [{ name: "missing" }], allowAutoTopicCreation: false };
  await cluster.refresh([]);
  return (await cluster.send(broker, metadata, request)).topics[0]!.errorCode;
}

Deno.test("neither a client id nor a node's incarnation id keeps a change out of the audit log", async () => {
  await using node = await startNode({
    "listeners": "SASL_PLAINTEXT://127.0.0.1:0",
    "cluster.first.users": "admin:admin\nalice:alice",
  });
  using admin = await WireClient.connect(node.address);
  await logInWith(admin, loginOf("admin"));
  const nodeSecret = node.image().brokers.get(1 as NodeId)!.incarnationId;
  for (
    const identity of [...CLIENT_IDS.map((clientId) => ({ clientId })), { clientId: "guess", nodeSecret }]
  ) {
    const name = `of-${identity.clientId}`;
    await createTopic(admin, name);
    using alice = clientOf([node.address], { ...identity, login: loginOf("alice") });
    const topics = [{ name, partitions: [{ partitionIndex: 0, offset: 0 }] }];
    await alice.refresh([]);
    await alice.send(1, deleteRecords, { topics, timeoutMs: 30_000 });
    assert.match(node.log.join("\n"), new RegExp(`User:alice.*DeleteRecords.*${name}`));
  }
});

Deno.test("fault rules and connection limits spare other nodes, but no client with the client id of a node", async () => {
  await using cluster = await startNodes(2, { "test.controls.enable": true });
  const [first, second] = [cluster.nodes[0]!, cluster.nodes[1]!];
  using admin = clientOf([first.address]);
  await addFault.run(admin, FAULT);
  for (const clientId of CLIENT_IDS) {
    using client = clientOf([first.address], { clientId });
    assert.equal(await lookUp(client, 1), ErrorCode.UNKNOWN_SERVER_ERROR, clientId);
  }
  assert.equal(await lookUp(admin.forTestControls, 1), ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);

  using wire = await WireClient.connect(first.address);
  assert.equal(await setConfigs(wire, { broker: "" }, { "max.connections": "1" }), null);
  await becomes(async () => {
    using client = await WireClient.connect(first.address);
    return await client.send(metadata, 12, { topics: [] }).then(() => "served", () => "refused");
  }, "refused");
  const own = second.node.openClient("any");
  assert.equal(await lookUp(own, 1).finally(() => own.close()), ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
});
