/** Work that a node does for a user has the permissions and quotas of that user. */

import assert from "node:assert/strict";
import { impersonate } from "../../../src/common/protocol/own/impersonate.ts";
import { AclOperation, ResourceType } from "../../../src/common/security/acl/names.ts";
import {
  ClusterPermission,
  GroupPermission,
  rightTo,
  TopicPermission,
} from "../../../src/common/security/acl/permissions.ts";
import { asUser, clientOf, loginOf } from "../../harness/client.ts";
import { type Grant, SECRET, startSecuredNodes, USER } from "../../harness/permissions/secured_nodes.ts";
import { errorInfo } from "../../../src/common/protocol/error_codes.ts";
import { listConnections } from "../../../src/common/protocol/own/list_connections.ts";
import { startNode } from "../../harness/node.ts";
import { logInWith } from "../../harness/secured.ts";
import { WireClient } from "../../harness/wire.ts";
import { bootstrapOf } from "../../harness/broker.ts";
import { runCommand } from "../../harness/command.ts";
import { Rest } from "../../harness/rest.ts";

Deno.test("a REST produce that exceeds the user's producer_byte_rate quota gets that user's connection throttled", async () => {
  await using nodes = await startSecuredNodes();
  await nodes.admin.done("PATCH", "/quotas", { user: USER, limits: { producer_byte_rate: 1_000 } });
  await nodes.setAcls([[TopicPermission.WRITE]]);
  await nodes.user.done("POST", `/topics/${SECRET}/produce`, { valueBase64: btoa("x".repeat(500_000)) });
  const { connections } = await nodes.cluster.send(1, listConnections, { onlyThrottled: true });
  assert.deepEqual(connections.map(({ user }) => user), [USER]);
});

Deno.test("Impersonate needs ALTER and CLUSTER_ACTION, and gets INVALID_REQUEST on a connection that already impersonates a user", async () => {
  await using nodes = await startSecuredNodes();
  const { ALTER, CLUSTER_ACTION } = ClusterPermission;
  using cluster = clientOf([nodes.address], { impersonation: asUser(USER) });
  const errors = [];
  for (const permissions of [[ALTER], [CLUSTER_ACTION], [ALTER, CLUSTER_ACTION]]) {
    await nodes.setAcls(permissions.map((permission) => [permission]));
    const { errorCode } = await cluster.sendToAny(impersonate, { user: "admin", host: "127.0.0.1" });
    errors.push(errorInfo(errorCode).name);
  }
  assert.deepEqual(errors, [
    "CLUSTER_AUTHORIZATION_FAILED",
    "CLUSTER_AUTHORIZATION_FAILED",
    "INVALID_REQUEST",
  ]);
});

Deno.test("group redrive refuses a forged dead-letter record that targets an internal topic, so no application is deployed", async () => {
  await using nodes = await startSecuredNodes();
  const { admin } = nodes;
  await admin.done("POST", "/topics/dlq.forged", {
    configs: { "errors.deadletterqueue.group.enable": true },
  });
  await admin.done("PATCH", "/consumer-groups/g/configs", {
    configs: { "errors.deadletterqueue.topic.name": "dlq.forged" },
  });
  const headers = Object.entries({
    topic: "__sluice_streams",
    partition: "0",
    offset: "0",
    group: "g",
    origin: "x",
  })
    .map(([key, value]) => ({ key: `__dlq.errors.${key}`, value }));
  await admin.done("POST", "/topics/dlq.forged/produce", { key: "program/mine", value: "1", headers });
  await nodes.setAcls([
    [TopicPermission.READ],
    [TopicPermission.WRITE],
    [rightTo(AclOperation.ALL, ResourceType.GROUP)],
  ]);
  for (const rest of [nodes.user, admin]) {
    const { detail } = await rest.refused(409, "POST", "/consumer-groups/g/redrive", { body: {} });
    assert.match(detail, /holds the cluster's own state/);
  }
  assert.deepEqual((await admin.done("GET", "/programs")).programs, []);
});

Deno.test("with dead-letter topic auto-creation, configuring a nonexistent dead-letter topic needs CREATE on that topic", async () => {
  await using nodes = await startSecuredNodes();
  await nodes.admin.done("PATCH", "/cluster/configs", {
    configs: { "errors.deadletterqueue.auto.create.topics.enable": true },
  });
  const body = { configs: { "errors.deadletterqueue.topic.name": "dlq.new" } };
  const grants: Grant[] = [[GroupPermission.ALTER_CONFIGS], [TopicPermission.WRITE]];
  await nodes.setAcls(grants);
  const { detail } = await nodes.user.refused(403, "PATCH", "/consumer-groups/g/configs", { body });
  assert.match(detail, /CREATE on topic "dlq.new"/);
  await nodes.setAcls([...grants, [TopicPermission.CREATE, "dlq.new"]]);
  await nodes.user.done("PATCH", "/consumer-groups/g/configs", body);
});

Deno.test("a connection keeps its impersonated user and host after SASL re-authentication", async () => {
  await using node = await startNode({
    "listeners": "SASL_PLAINTEXT://127.0.0.1:0",
    "cluster.first.users": "node:node",
    "connections.max.reauth.ms": 600_000,
  });
  const login = loginOf("node");
  using wire = await WireClient.connect(node.address);
  await logInWith(wire, login);
  await wire.send(impersonate, 0, { user: "alice", host: "192.0.2.1" });
  await logInWith(wire, login);
  const { connections } = await wire.send(listConnections, 0, {});
  assert.deepEqual(connections.map(({ user, host }) => [user, host]), [["alice", "192.0.2.1"]]);
});

Deno.test("REST produce by a user with only WRITE uses the topic's key.partitioner, and gives no warning based on stored keys", async () => {
  await using nodes = await startSecuredNodes();
  const { admin, user } = nodes;
  await nodes.setAcls(["stated", "sampled", "stray"].map((topic) => [TopicPermission.WRITE, topic] as const));
  await admin.done("POST", "/topics/stated", { partitions: 3, configs: { "key.partitioner": "librdkafka" } });
  await admin.done("POST", "/topics/sampled", { partitions: 3 });
  await admin.done("POST", "/topics/stray", {
    partitions: 3,
    configs: { "cleanup.policy": "compact", "key.partitioner": "librdkafka" },
  });
  const records = Array.from({ length: 30 }, (_, n) => ({ key: `k${n}`, value: "v" }));
  const send = async (rest: typeof user, path: string): Promise<{ partition: number; warning?: string }[]> =>
    (await rest.done("POST", `/topics/${path}`, { records })).records;
  const expected = (await send(admin, "stated/produce")).map(({ partition }) => partition);
  await send(admin, "sampled/produce?partitioner=librdkafka");
  // The first key is in the wrong partition. A user who may read would get a warning.
  await admin.done("POST", "/topics/stray/produce", {
    records: records.map((one, n) => ({ ...one, partition: (expected[n]! + (n === 0 ? 1 : 0)) % 3 })),
  });
  for (const topic of ["stated", "sampled", "stray"]) {
    const stored = await send(user, `${topic}/produce`);
    assert.deepEqual(stored.map(({ partition }) => partition), expected);
    assert.deepEqual(stored.filter(({ warning }) => warning), []);
  }
  await user.refused(403, "POST", `/topics/${SECRET}/produce`, { body: records[0] });
});

Deno.test("sluice produce warns that it cannot detect the topic's partitioner without READ permission, unless --partitioner is given", async () => {
  await using node = await startNode({
    "listeners": "SASL_PLAINTEXT://127.0.0.1:0",
    "cluster.first.users": "admin:admin\nwriter:writer",
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:admin",
    "http.listen": "127.0.0.1:0",
    "http.login": true,
  });
  const admin = new Rest(node.node.httpAddress!, "admin:admin");
  const allow = (operation: string) =>
    admin.done("POST", "/acls", { user: "writer", operations: [operation], resources: ["topic:t"] });
  const produce = async (...flags: string[]) => {
    const words = ["produce", "t", "-k", ":", "--user", "writer", "-b", bootstrapOf(node.address), ...flags];
    return (await runCommand(words, { input: "k:v", env: { SLUICE_PASSWORD: "writer" } })).stderr;
  };
  await admin.done("POST", "/topics/t", { partitions: 3, configs: { "key.partitioner": "librdkafka" } });
  await allow("write");
  assert.match(await produce(), /partitioned by java, because you may not read/);
  assert.equal(await produce("--partitioner", "librdkafka"), "");
  await allow("describe-configs");
  assert.match(await produce(), /partitioned by librdkafka's hash/);
});

Deno.test("the owner of a subject can import a schema id, but cannot use up the ids of the cluster", async () => {
  await using nodes = await startSecuredNodes();
  await nodes.setAcls([[TopicPermission.WRITE]]);
  const { user, admin } = nodes;
  const versions = `/subjects/${SECRET}-key/versions`;
  const highest = { schema: '"long"', id: 2 ** 31 - 1, version: 2 };
  await user.done("PUT", `/mode/${SECRET}-key`, { mode: "IMPORT" });
  await user.done("POST", versions, { schema: '"int"', id: 100_000, version: 1 });
  assert.equal((await user.ask("POST", versions, { body: highest })).status, 403);
  assert.equal((await admin.done("POST", "/subjects/a-value/versions", { schema: '"double"' })).id, 100_001);
  await admin.done("POST", versions, highest);
  const exhausted = await admin.ask("POST", "/subjects/b-value/versions", { body: { schema: '"float"' } });
  assert.equal(exhausted.status, 422, "no id beyond 32 bits is given out");
});
