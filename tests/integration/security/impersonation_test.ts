/** Without an authorizer any user may act as another, but the cluster still knows who has authenticated. */

import assert from "node:assert/strict";
import { listConnections } from "../../../src/tools/admin/access/connections.ts";
import { deleteUser } from "../../../src/tools/admin/access/users.ts";
import { ByteWriter } from "../../../src/common/core/bytes/bytes.ts";
import type { Address } from "../../../src/common/platform/network/network.ts";
import { codecOf } from "../../../src/common/protocol/codec.ts";
import { createTopics } from "../../../src/common/protocol/messages/19_create_topics.ts";
import { envelope } from "../../../src/common/protocol/messages/58_envelope.ts";
import { requestHeader } from "../../../src/common/protocol/header.ts";
import { impersonate } from "../../../src/common/protocol/own/impersonate.ts";
import { describeClient } from "../../../src/engine/server/access/forwarded_client.ts";
import { clientOf, loginOf } from "../../harness/client.ts";
import { becomes } from "../../harness/eventually.ts";
import { startNode, type TestNode } from "../../harness/node.ts";
import { createTopic } from "../../harness/requests.ts";
import { logInWith } from "../../harness/secured.ts";
import { WireClient } from "../../harness/wire.ts";

const SETTINGS = {
  "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
  "cluster.first.users": "admin:admin\nbob:bob\nann:ann",
};

async function connectAsBob(address: Address): Promise<WireClient> {
  const wire = await WireClient.connect(address);
  await logInWith(wire, loginOf("bob"));
  return wire;
}

function auditFields({ log }: TestNode, topic: string): Record<string, string> {
  const line = log.find((one) => one.includes("changed the cluster") && one.includes(topic));
  assert(line !== undefined, `the creation of ${topic} is not in the audit log`);
  return JSON.parse(line.slice(line.indexOf("{")));
}

Deno.test("the audit log records both the impersonated user and the impersonating user with that user's address", async () => {
  await using node = await startNode(SETTINGS);
  for (const user of ["admin", "ANONYMOUS"]) {
    using wire = await connectAsBob(node.address);
    await wire.send(impersonate, 0, { user, host: "127.9.8.7" });
    await createTopic(wire, `as-${user}`);
    const { client, via, viaHost } = auditFields(node, `as-${user}`);
    assert.deepEqual([client, via, viaHost], [`User:${user}`, "User:bob", "127.0.0.1"]);
  }
});

Deno.test("for a request forwarded in an Envelope, the audit log records both the original principal and the forwarding user", async () => {
  await using node = await startNode(SETTINGS);
  using wire = await connectAsBob(node.node.controllerAddress!);
  const writer = new ByteWriter(128);
  const header = {
    requestApiKey: createTopics.key,
    requestApiVersion: 4,
    correlationId: 1,
    clientId: "test",
  };
  codecOf(requestHeader, 1).encode(writer, header);
  const topics = [{ name: "forged", numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }];
  codecOf(createTopics.request, 4).encode(writer, { topics, timeoutMs: 30_000 });
  const stated = describeClient({ principal: { type: "User", name: "admin" }, remote: node.address });
  await wire.send(envelope, 0, { requestData: writer.written, ...stated });
  const { client, forwardedBy } = auditFields(node, "forged");
  assert.deepEqual([client, forwardedBy], ["User:admin", "User:bob"]);
});

for (const name of ["bob", "ann"]) {
  Deno.test(`a connection where bob impersonates ann lists both users, and closes when ${name} is deleted`, async () => {
    await using node = await startNode(SETTINGS);
    using admin = clientOf([node.address], { login: loginOf("admin") });
    using wire = await connectAsBob(node.address);
    await wire.send(impersonate, 0, { user: "ann", host: "127.9.8.7" });
    const listed = async () => (await listConnections.run(admin, { match: name })).connections;
    assert.deepEqual((await listed()).map(({ user, via }) => [user, via]), [
      ["ann", { user: "bob", host: "127.0.0.1" }],
    ]);
    await deleteUser.run(admin, { user: name });
    await becomes(async () => (await listed()).length, 0);
  });
}
