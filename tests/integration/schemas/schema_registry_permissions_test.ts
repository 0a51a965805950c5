/** The schema registry on listeners of its own, and who may do what there: subjects go with their topics. */

import assert from "node:assert/strict";
import { bootstrapOf } from "../../harness/broker.ts";
import { runCommand } from "../../harness/command.ts";
import { becomes } from "../../harness/eventually.ts";
import { startNode } from "../../harness/node.ts";
import { Rest, REST_CONFIGS } from "../../harness/rest.ts";
import { startBroker } from "../../../src/package/start_broker.ts";

const schema = { schema: '"string"' };
const basic = (user: string) => ({ authorization: `Basic ${btoa(user)}` });

Deno.test("schema registry: a schema.registry.listeners port serves the registry API, and returns 404 for other routes", async () => {
  await using node = await startNode({ ...REST_CONFIGS, "schema.registry.listeners": "http://127.0.0.1:0" });
  const [address] = node.node.registryAddresses;
  const registry = new Rest(address!);
  assert.deepEqual(await registry.done("GET", "/"), {});
  assert.deepEqual(await registry.done("POST", "/subjects/a/versions", schema), { id: 1 });
  assert.deepEqual(await node.rest.done("GET", "/subjects"), ["a"], "it is the one of the HTTP port");
  for (
    const path of ["/metrics", "/topics", "/health/live", "/cluster/status"]
  ) {
    assert.equal((await registry.ask("GET", path)).status, 404, path);
  }
});

Deno.test("schema registry: startBroker() returns a schemaRegistry URL at which a schema can be registered", async () => {
  await using broker = await startBroker();
  assert.match(broker.schemaRegistry, /^http:\/\/127\.0\.0\.1:\d+$/);
  assert.deepEqual(await new Rest(broker.schemaRegistry).done("POST", "/subjects/a/versions", schema), {
    id: 1,
  });
});

Deno.test("schema registry: access to a subject is allowed or refused with 40301 according to the ACLs of its topic", async () => {
  await using node = await startNode({
    ...REST_CONFIGS,
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:admin;User:ANONYMOUS",
    "cluster.first.users": "admin:a\nwriter:w\nreader:r\nnobody:n",
    "http.login": true,
    "connection.failed.authentication.delay.ms": 1,
  });
  const as = (user: string) => (method: string, path: string, body?: unknown) =>
    node.rest.ask(method, path, { headers: basic(user), ...(body === undefined ? {} : { body }) });
  const [admin, writer, reader, nobody] = ["admin:a", "writer:w", "reader:r", "nobody:n"].map(as);
  const allow = async (user: string, operation: string) => {
    const words = ["acl", "add", user, operation, "topic:orders", "--bootstrap", bootstrapOf(node.address)];
    const { code, stderr } = await runCommand(words);
    assert.equal(code, 0, stderr);
  };
  await allow("writer", "write");
  await allow("reader", "read");

  const path = "/subjects/orders-value/versions";
  // The topic is not there yet, and is not made.
  await becomes(async () => (await writer!("POST", path, schema)).status, 200);
  assert.equal((await admin!("POST", "/subjects/secret-value/versions", { schema: '"int"' })).status, 200);
  assert.equal((await admin!("GET", "/topics/orders")).status, 404);
  for (const ask of [reader!, nobody!]) {
    const refused = await ask("POST", path, schema);
    assert.deepEqual([refused.status, refused.body.error_code], [403, 40301]);
    assert.match(refused.body.message, /may not WRITE topic orders/);
    assert.equal((await ask("DELETE", "/subjects/orders-value")).status, 403);
  }
  assert.equal((await reader!("GET", `${path}/latest`)).status, 200);
  assert.equal((await nobody!("GET", `${path}/latest`)).status, 403);
  assert.equal((await reader!("GET", "/schemas/ids/1")).status, 200);
  assert.equal((await reader!("GET", "/schemas/ids/2")).status, 404);
  // With any other answer, serialisers of confluent-kafka fail before their first record.
  const associations = await nobody!("GET", "/associations/resources/-/orders?resourceType=topic");
  assert.deepEqual([associations.status, associations.body.error_code], [404, 404]);
  assert.deepEqual((await reader!("GET", "/subjects")).body, ["orders-value"]);
  assert.deepEqual((await nobody!("GET", "/schemas")).body, []);
  assert.deepEqual((await admin!("GET", "/subjects")).body, ["orders-value", "secret-value"]);

  const level = { compatibility: "NONE" };
  assert.equal((await writer!("PUT", "/config", level)).status, 403);
  assert.equal((await writer!("PUT", "/mode", { mode: "READONLY" })).status, 403);
  assert.equal((await writer!("PUT", "/config/orders-value", level)).status, 200);
  assert.equal((await writer!("PUT", "/config/secret-value", level)).status, 403);
  assert.equal((await admin!("PUT", "/config", level)).status, 200);
  assert.equal((await node.rest.ask("GET", "/subjects")).status, 401);
});

Deno.test("schema registry: referencing a subject needs read permission, and listings omit subjects that the user may not see", async () => {
  await using node = await startNode({
    ...REST_CONFIGS,
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:admin;User:ANONYMOUS",
    "cluster.first.users": "admin:a\napp:p",
    "http.login": true,
  });
  const as = (user: string) => (method: string, path: string, body?: unknown) =>
    node.rest.ask(method, path, { headers: basic(user), ...(body === undefined ? {} : { body }) });
  const [admin, app] = [as("admin:a"), as("app:p")];
  const bootstrap = ["--bootstrap", bootstrapOf(node.address)];
  assert.equal((await runCommand(["acl", "add", "app", "write", "topic:mine", ...bootstrap])).code, 0);
  const pay = { schema: '{"type":"record","name":"Pay","fields":[]}' };
  const listOf = (subject: string) => ({
    schema: '{"type":"array","items":"Pay"}',
    references: [{ name: "Pay", subject, version: 1 }],
  });
  await becomes(async () => (await app("POST", "/subjects/mine-key/versions", pay)).status, 200);
  for (const subject of ["salaries-value", ":.hr:salaries-value"]) {
    await admin("POST", `/subjects/${subject}/versions`, pay);
  }
  for (
    const path of [
      "/subjects/mine-value/versions",
      "/subjects/mine-key",
      "/compatibility/subjects/mine-key/versions?verbose=true",
    ]
  ) {
    for (const subject of ["salaries-value", "missing-value"]) {
      assert.equal(
        (await app("POST", path, listOf(subject))).body.error_code,
        40301,
        `${path} with ${subject}`,
      );
    }
  }
  assert.equal((await admin("POST", "/subjects/secret-value/versions", listOf("mine-key"))).status, 200);
  const referrers = "/subjects/mine-key/versions/1/referencedby";
  assert.deepEqual([(await admin("GET", referrers)).body, (await app("GET", referrers)).body], [[2], []]);
  assert.deepEqual(
    [(await admin("GET", "/contexts")).body, (await app("GET", "/contexts")).body],
    [[".", ".hr"], ["."]],
  );
  assert.equal((await app("POST", "/subjects/mine-value/versions", listOf("mine-key"))).status, 200);
});
