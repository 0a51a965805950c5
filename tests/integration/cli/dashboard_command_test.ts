/** `sluice dashboard`: contexts, --read-only, schemas, and logins that the cluster checks. */

import assert from "node:assert/strict";
import { freePort } from "../../../scripts/testing/free_ports.ts";
import { jaasOfUser } from "../../../src/tools/access/login.ts";
import { bootstrapOf, startBroker, temporaryDirectory } from "../../harness/broker.ts";
import { TestAuthority } from "../../harness/certificates.ts";
import { runCommand } from "../../harness/command.ts";
import { startDashboard } from "../../harness/dashboard_process.ts";
import { eventually } from "../../harness/eventually.ts";
import { eventWhere } from "../../harness/events.ts";
import { Rest } from "../../harness/rest.ts";

const namesOf = async (rest: Rest) =>
  (await rest.done("GET", "/topics")).topics.map(({ name }: { name: string }) => name);

Deno.test("dashboard reports each invalid context that it skips, with a credentials hint only for a missing password", async () => {
  const env = { XDG_CONFIG_HOME: temporaryDirectory(), SLUICE_CONTEXT: "first" };
  const contexts = {
    first: "",
    locked: `security.protocol=SASL_PLAINTEXT\nsasl.jaas.config=${jaasOfUser("ann")}`,
    mistyped: "security.protocol=TSL",
  };
  Deno.mkdirSync(`${env.XDG_CONFIG_HOME}/sluice`);
  for (const [name, configs] of Object.entries(contexts)) {
    const text = `bootstrap.servers=127.0.0.1:${freePort()}\n${configs}\n`;
    Deno.writeTextFileSync(`${env.XDG_CONFIG_HOME}/sluice/${name}.properties`, text);
  }
  await using dashboard = await startDashboard(["--timeout", "1s"], env);
  await eventually(() => assert.match(dashboard.said(), /"mistyped" is left out: .*TSL.*\n/));
  assert.match(dashboard.said(), /"locked" is left out: missing password.*apply only to "first"/);
  assert.doesNotMatch(dashboard.said(), /"mistyped".*apply only/);
});

Deno.test("dashboard serves the reachable contexts when one context's cluster is down, and --read-only refuses changes", async () => {
  await using broker = await startBroker();
  const env = { XDG_CONFIG_HOME: temporaryDirectory(), SLUICE_CONTEXT: "up" };
  for (const [name, port] of [["down", freePort()], ["up", broker.address.port]] as const) {
    Deno.mkdirSync(`${env.XDG_CONFIG_HOME}/sluice`, { recursive: true });
    Deno.writeTextFileSync(
      `${env.XDG_CONFIG_HOME}/sluice/${name}.properties`,
      `bootstrap.servers=127.0.0.1:${port}\n`,
    );
  }
  await runCommand(["produce", "orders", "-b", bootstrapOf(broker.address)], { input: "one\n" });
  await using dashboard = await startDashboard(["--read-only", "--timeout", "1s"], env);
  const [root, up] = [new Rest(dashboard.url), new Rest(`${dashboard.url}/clusters/up`)];
  assert.deepEqual([await namesOf(root), await namesOf(up)], [["orders"], ["orders"]]);
  assert.deepEqual((await up.done("GET", "/dashboard/session")).remote, {
    isReadOnly: true,
    hasRegistry: false,
    cluster: "up",
    clusters: [{ name: "up", href: "../up/" }, { name: "down", href: "../down/" }],
  });
  await new Rest(`${dashboard.url}/clusters/down`).refused(503, "GET", "/topics");
  const { data } = await eventWhere(
    `${dashboard.url}/clusters/down/dashboard/events`,
    ({ name }) => name === "problem",
  );
  assert.match(data.detail, /127\.0\.0\.1/);
  await root.refused(404, "GET", "/clusters/other/topics");
  for (
    const [method, path] of [
      ["DELETE", "/topics/orders"],
      ["POST", "/clusters/up/topics/orders/produce"],
      ["PUT", "/config"],
      ["GET", "/streams/a/stores/b"],
    ] as const
  ) {
    assert.match(
      (await root.refused(403, method, path, method === "GET" ? {} : { body: { value: 1 } })).detail,
      /--read-only/,
    );
  }
  const reset = { to: "earliest", topics: [{ topic: "orders" }] };
  for (
    const [path, body, flag] of [
      ["/topics/new", {}, "validateOnly"],
      ["/admin/rebalance", {}, "dryRun"],
      ["/consumer-groups/readers/reset", reset, "dryRun"],
    ] as const
  ) {
    await root.done("POST", path, { ...body, [flag]: true });
    for (const refused of [body, { ...body, [flag]: false }]) {
      assert.match((await root.refused(403, "POST", path, { body: refused })).detail, /--read-only/);
    }
  }
  assert.deepEqual(
    [await namesOf(root), (await root.done("GET", "/consumer-groups")).groups],
    [["orders"], []],
  );
  await root.refused(403, "GET", "/topics", { headers: { origin: "https://other.example" } });
  assert.equal((await root.done("GET", "/topics/orders/records")).records.length, 1);
});

Deno.test("the dashboard command decodes records with the cluster's schema registry, and serves the registry API over HTTPS", async () => {
  await using broker = await startBroker({ http: "127.0.0.1:0" });
  await using dashboard = await startDashboard(["-b", bootstrapOf(broker.address)]);
  const rest = new Rest(dashboard.url);
  const schema = JSON.stringify({ type: "record", name: "Order", fields: [{ name: "total", type: "int" }] });
  const { id } = await rest.done("POST", "/subjects/orders-value/versions", { schema });
  await rest.done("POST", "/topics/orders/produce", {
    value: { total: 7 },
    valueSchema: { subject: "orders-value" },
  });
  const { records: [found] } = await rest.done("GET", "/topics/orders/records?filter=value.total==7");
  assert.deepEqual(
    [found.decodedValue, found.valueSchema],
    [{ total: 7 }, { type: "AVRO", id, subject: "orders-value" }],
  );
  const missing = await rest.ask("GET", "/subjects/none/versions");
  assert.deepEqual([missing.status, missing.body.error_code], [404, 40401]);
  const malformed = await rest.ask("POST", "/subjects/none/versions", {
    text: "{",
    headers: { "content-type": "application/json" },
  });
  assert.deepEqual([malformed.status, malformed.body.error_code], [400, 400]);
  await rest.refused(422, "POST", "/topics/orders/produce", {
    body: { value: 1, valueSchema: { subject: "none" } },
  });

  const authority = await TestAuthority.make();
  const { key, certificate } = await authority.issue("web", { hosts: ["127.0.0.1"] });
  const file = `${temporaryDirectory()}/web.pem`;
  Deno.writeTextFileSync(file, key + certificate);
  await using secure = await startDashboard(["-b", bootstrapOf(broker.address), "--http-tls", file]);
  using client = Deno.createHttpClient({ caCerts: [authority.identity.certificate] });
  assert.deepEqual(await (await fetch(`${secure.url}/subjects`, { client })).json(), ["orders-value"]);
});

Deno.test("dashboard requests are authorized as the logged-in user, not as the user who started the dashboard command", async () => {
  await using broker = await startBroker({
    configs: {
      "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
      "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "super.users": "User:admin",
      "cluster.first.users": "admin:a",
    },
  });
  const jaas =
    'sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="admin" password="a";';
  await using dashboard = await startDashboard(["-b", bootstrapOf(broker.address), "--set", jaas, "--login"]);
  const as = (login?: string) => new Rest(dashboard.url, login);
  for (const login of [undefined, "admin:wrong", "admin:", 'x" password="a" username="admin:b']) {
    await as(login).refused(401, "GET", "/topics");
  }
  const password = 'q"\\ ;x';
  await as("admin:a").done("POST", "/users/alice", { password });
  for (const topic of ["mine", "secret"]) await as("admin:a").done("POST", `/topics/${topic}`, {});
  await as("admin:a").done("POST", "/acls", {
    user: "alice",
    operations: ["read"],
    resources: ["topic:mine"],
  });
  const alice = as(`alice:${password}`);
  assert.deepEqual(await namesOf(alice), ["mine"]);
  for (
    const path of [
      "/topics/secret/records",
      "/acls",
      "/users",
      "/programs",
      "/cluster/connections",
      "/cluster/hanging-transactions",
    ]
  ) await alice.refused(403, "GET", path);
  await as("admin:a").done("GET", "/cluster/hanging-transactions");
  assert.match((await alice.refused(403, "GET", "/cluster/configs")).detail, /configs of all brokers/);
  await alice.refused(403, "DELETE", "/topics/mine");
  await as("alice:wrong").refused(401, "GET", "/topics");

  // The session of an old password must not gain the connections of the new one.
  const body = new URLSearchParams({ name: "alice", password });
  const loggedIn = await fetch(`${dashboard.url}/login`, { method: "POST", body, redirect: "manual" });
  await loggedIn.body?.cancel();
  const headers = { cookie: loggedIn.headers.get("set-cookie")!.split(";")[0]! };
  assert.equal((await as().ask("GET", "/dashboard/session", { headers })).body.user, "alice");
  await as("admin:a").done("PATCH", "/users/alice", { password: "new" });
  assert.deepEqual(await namesOf(as("alice:new")), ["mine"]);
  await as().refused(401, "GET", "/topics", { headers });
  const changes = () =>
    [...dashboard.said().matchAll(/ change cluster=\S+ user="(.*)" request="(.*)"/g)].map((one) =>
      one.slice(1).join(" ")
    );
  await eventually(() =>
    assert.deepEqual(changes().slice(3), ["admin POST /acls", "admin PATCH /users/alice"])
  );
  await as("admin:a").done("PATCH", "/topics/mine", { configs: { "retention.ms": "30d" } });
  await eventually(() =>
    assert.match(dashboard.said(), /mine": change topic mine retention.ms: 7d -> 30d$/m)
  );

  // Brokers leave the offsets of hidden topics out without an error.
  const topics = [{ topic: "mine" }, { topic: "secret" }];
  await as("admin:a").done("POST", "/consumer-groups/both/reset", { to: "earliest", topics });
  await as("admin:a").done("POST", "/acls", {
    user: "alice",
    operations: ["read"],
    resources: ["group:both"],
  });
  for (
    const [login, mayHideTopics] of [
      ['"admin" password="a"', false],
      ['"alice" password="new"', true],
    ] as const
  ) {
    const own = jaas.replace('"admin" password="a"', login);
    await using one = await startDashboard(["-b", bootstrapOf(broker.address), "--set", own]);
    const { data } = await eventWhere(`${one.url}/dashboard/events`, ({ data }) => data.groups?.length > 0);
    assert.equal(data.groups[0].mayHideTopics ?? false, mayHideTopics);
    assert.equal(data.mayHideGroups ?? false, mayHideTopics);
  }
});

Deno.test("dashboard refuses all logins if the cluster does not check passwords", async () => {
  await using broker = await startBroker();
  const words = ["-b", bootstrapOf(broker.address), "--login"];
  await using dashboard = await startDashboard(words);
  await new Rest(dashboard.url, "anybody:anything").refused(401, "GET", "/topics");
  for (const setting of ["security.protocol=SSL", "sasl.mechanism=OAUTHBEARER"]) {
    const { code, stderr } = await runCommand([
      "dashboard",
      "--http",
      "127.0.0.1:0",
      ...words,
      "--set",
      setting,
    ]);
    assert.deepEqual([code, stderr.includes(`because the cluster uses ${setting}`)], [2, true], stderr);
  }
});

Deno.test("a login to the dashboard command over HTTPS sets a secure cookie, whose session ends at logout", async () => {
  await using broker = await startBroker({
    configs: {
      "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
      "cluster.first.users": "admin:a",
    },
  });
  const authority = await TestAuthority.make();
  const { key, certificate } = await authority.issue("web", { hosts: ["127.0.0.1"] });
  const file = `${temporaryDirectory()}/web.pem`;
  Deno.writeTextFileSync(file, key + certificate);
  await using dashboard = await startDashboard([
    "-b",
    bootstrapOf(broker.address),
    "--login",
    "--http-tls",
    file,
  ]);
  assert.match(dashboard.url, /^https:/);
  using client = Deno.createHttpClient({ caCerts: [authority.identity.certificate] });
  const request = (path: string, init: RequestInit) =>
    fetch(dashboard.url + path, { client, redirect: "manual", ...init });
  const logIn = async (password: string) => {
    const body = new URLSearchParams({ name: "admin", password });
    const response = await request("/login", { method: "POST", headers: { origin: dashboard.url }, body });
    await response.body?.cancel();
    return response.headers.get("set-cookie");
  };
  assert.equal(await logIn("wrong"), null);
  const cookie = (await logIn("a"))!;
  assert.match(cookie, /; HttpOnly; SameSite=Strict; Secure$/);
  const headers = { cookie: cookie.split(";")[0]!, origin: dashboard.url };
  assert.equal((await (await request("/dashboard/session", { headers })).json()).user, "admin");
  const events = (await request("/dashboard/events", { headers })).body!.getReader();
  assert.match(new TextDecoder().decode((await events.read()).value), /^event: layout/);
  await (await request("/logout", { method: "POST", headers })).body?.cancel();
  while (!(await events.read()).done);
  const refused = await request("/dashboard/session", { headers });
  await refused.body?.cancel();
  assert.equal(refused.status, 401);
});
