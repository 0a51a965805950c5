/** HTTP with an authorizer and without a login: everybody is `User:ANONYMOUS`, as at a plaintext listener of Kafka. */

import assert from "node:assert/strict";
import { bootstrapOf, startBroker } from "../../harness/broker.ts";
import { runCommand } from "../../harness/command.ts";

const AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

function asker(httpUrl: string) {
  return async (method: string, path: string, headers: Record<string, string> = {}) => {
    const body = method === "GET" || method === "OPTIONS" ? null : "{}";
    const response = await fetch(`${httpUrl}${path}`, {
      method,
      body,
      headers: { "content-type": "application/json", ...headers },
    });
    return { status: response.status, text: await response.text() };
  };
}

Deno.test("http permissions: without authentication, the ACLs of User:ANONYMOUS apply", async () => {
  await using broker = await startBroker({
    http: "127.0.0.1:0",
    configs: {
      "authorizer.class.name": AUTHORIZER,
      "super.users": "User:admin",
      "listeners": "PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0",
      "inter.broker.listener.name": "SASL_PLAINTEXT",
      "cluster.first.users": "admin:a",
    },
  });
  const ask = asker(broker.httpUrl);
  const refused = await ask("POST", "/topics/orders");
  assert.equal(refused.status, 403);
  assert.match(refused.text, /User:ANONYMOUS may not CREATE topic orders\..*http\.login=true/);
  for (const path of ["/metrics", "/cluster/status"]) {
    assert.equal((await ask("GET", path)).status, 403, path);
  }
  for (const path of ["/health/live", "/openapi.json"]) {
    assert.equal((await ask("GET", path)).status, 200, path);
  }
  const page = await ask("GET", "/", { accept: "text/html" });
  assert.equal(page.status, 403);
  assert.match(page.text, /<p role="alert">User:ANONYMOUS may not DESCRIBE the cluster or any topic\.<\/p>/);
});

Deno.test("http permissions: a super user needs no ACL, and http.open=metrics makes /metrics readable without an ACL", async () => {
  const configs = { "authorizer.class.name": AUTHORIZER, "http.open": "health,metrics" };
  await using broker = await startBroker({
    http: "127.0.0.1:0",
    configs: { ...configs, "super.users": "User:ANONYMOUS" },
  });
  const ask = asker(broker.httpUrl);
  assert.equal((await ask("POST", "/topics/orders")).status, 201);
  assert.equal((await ask("GET", "/")).status, 200);
  const denied = ["acl", "add", "ANONYMOUS", "all", "topic:orders", "--deny"];
  assert.equal((await runCommand([...denied, "--bootstrap", bootstrapOf(broker.address)])).code, 0);
  assert.equal((await ask("DELETE", "/topics/orders")).status, 204);

  await using other = await startBroker({ http: "127.0.0.1:0", configs });
  assert.equal((await asker(other.httpUrl)("GET", "/metrics")).status, 200);
});

Deno.test("http permissions: with http.login=false, an anonymous user gets 403 for changing credentials if all Kafka listeners require authentication", async () => {
  await using broker = await startBroker({
    http: "127.0.0.1:0",
    listensAsConfigured: true,
    configs: {
      "listeners": "SASL_PLAINTEXT://127.0.0.1:0",
      "inter.broker.listener.name": "SASL_PLAINTEXT",
      "cluster.first.users": "admin:a",
      "http.login": false,
    },
  });
  const ask = asker(broker.httpUrl);
  const changes = [
    ["POST", "/users/eve"],
    ["PATCH", "/users/admin"],
    ["DELETE", "/users/admin"],
    ["PATCH", "/quotas"],
    ["PATCH", "/cluster/configs"],
    ["PATCH", "/brokers/1/configs"],
  ] as const;
  for (const [method, path] of changes) {
    const { status, text } = await ask(method, path);
    assert.deepEqual([status, text.includes("http.login=true")], [403, true], `${method} ${path}`);
  }
  assert.equal((await ask("GET", "/cluster/configs")).status, 200);
  assert.equal((await ask("POST", "/topics/orders")).status, 201);
});
