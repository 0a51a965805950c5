/** HTTP with `http.login`: the cluster's users come in by page, Basic and cookie, and nobody else does. */

import assert from "node:assert/strict";
import { bootstrapOf, sharedBroker } from "../../harness/broker.ts";
import { runCommand } from "../../harness/command.ts";
import { becomes } from "../../harness/eventually.ts";

const shared = sharedBroker({
  http: "127.0.0.1:0",
  configs: {
    "http.login": true,
    "http.open": "health",
    "http.allowed.origins": "https://console.example",
    "cluster.first.users": "alice:pass:wörd\nbob:b\ndave:d\nerin:e",
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:alice;User:ANONYMOUS",
    "connection.failed.authentication.delay.ms": 50,
  },
});

function ask(path: string, headers: Record<string, string> = {}, init: RequestInit = {}): Promise<Response> {
  return fetch(`${shared.broker.httpUrl}${path}`, { redirect: "manual", headers, ...init });
}

const basic = (text: string) => ({
  authorization: `Basic ${btoa(String.fromCharCode(...new TextEncoder().encode(text)))}`,
});

async function statusOf(response: Promise<Response>): Promise<number> {
  const { status, body } = await response;
  await body?.cancel();
  return status;
}

Deno.test("http login: valid Basic credentials get 200, and missing, wrong or malformed credentials get 401", async () => {
  assert.equal(await statusOf(ask("/topics", basic("alice:pass:wörd"))), 200);
  const refused = await ask("/topics");
  assert.deepEqual(
    [refused.status, refused.headers.get("www-authenticate")],
    [401, 'Basic realm="sluice", charset="UTF-8"'],
  );
  await refused.body?.cancel();
  for (const wrong of ["alice:b", "carol:b", "alice", ":", "alice:"]) {
    assert.equal(await statusOf(ask("/topics", basic(wrong))), 401, wrong);
  }
  assert.equal(await statusOf(ask("/topics", { authorization: "Bearer a.b.c" })), 401);
  assert.equal(await statusOf(ask("/topics", { authorization: "Basic %%%" })), 401);
});

Deno.test("http login: an authenticated user gets 403 for a request until an ACL allows the operation", async () => {
  const statusFor = (method: string, path: string, value?: unknown) => {
    const body = value === undefined ? null : JSON.stringify(value);
    return statusOf(ask(path, { ...basic("bob:b"), "content-type": "application/json" }, { method, body }));
  };
  const alice = { ...basic("alice:pass:wörd"), "content-type": "application/json" };
  assert.equal(await statusOf(ask("/topics/orders", alice, { method: "POST", body: "{}" })), 201);
  for (const path of ["/", "/cluster/status", "/metrics", "/topics/orders/records"]) {
    assert.equal(await statusFor("GET", path), 403, path);
  }
  const page = await ask("/", { ...basic("bob:b"), accept: "text/html" });
  assert.equal(page.status, 403);
  assert.match(
    await page.text(),
    /action="\.\/logout".*User:bob may not DESCRIBE the cluster/s,
  );
  const bootstrap = bootstrapOf(shared.address);
  const added = await runCommand(["acl", "add", "bob", "read,write", "topic:ord*", "--bootstrap", bootstrap]);
  assert.equal(added.code, 0, added.stderr);
  const record = { value: "x" };
  // Who may write to a topic may not make it.
  assert.equal(await statusFor("POST", "/topics/ordinary/produce", record), 403);
  assert.equal(await statusFor("POST", "/topics/orders/produce", record), 200);
  assert.equal(await statusFor("GET", "/topics/orders/records"), 200);
  assert.equal(await statusFor("DELETE", "/topics/orders"), 403);
  assert.equal(await statusFor("POST", "/topics/other/produce", record), 403);
});

Deno.test("http login: topic and group listings contain only the resources that the user may describe, as in Kafka", async () => {
  const json = { "content-type": "application/json" };
  const alice = { ...basic("alice:pass:wörd"), ...json };
  const dave = { ...basic("dave:d"), ...json };
  const post = (headers: Record<string, string>, path: string, body: unknown = {}) =>
    ask(path, headers, { method: "POST", body: JSON.stringify(body) });
  const read = async (path: string) => await (await ask(path, dave)).json();
  for (const topic of ["seen", "hidden"]) assert.equal(await statusOf(post(alice, `/topics/${topic}`)), 201);
  for (const group of ["seen-by-dave", "hidden-from-dave"]) {
    for (const topic of ["seen", "hidden"]) {
      const path = `/consumer-groups/${group}/topics/${topic}/partitions/0/commit`;
      assert.equal(await statusOf(post(alice, path, { offset: 0 })), 204);
    }
  }
  const rules = ["acl", "add", "dave", "read", "topic:seen", "group:seen-by-dave"];
  assert.equal((await runCommand([...rules, "--bootstrap", bootstrapOf(shared.address)])).code, 0);

  const namesOf = (list: readonly Record<string, unknown>[], name: string) => list.map((one) => one[name]);
  assert.deepEqual(namesOf((await read("/topics")).topics, "name"), ["seen"]);
  assert.deepEqual(namesOf((await read("/consumer-groups")).groups, "groupId"), ["seen-by-dave"]);
  const group = "/consumer-groups/seen-by-dave";
  assert.deepEqual(namesOf((await read(group)).partitions, "topic"), ["seen"]);

  const refused = await post(dave, `${group}/register`, { topics: ["seen", "hidden"] });
  assert.equal(refused.status, 403);
  assert.match(await refused.text(), /hidden.*TOPIC_AUTHORIZATION_FAILED/);
  const wish = { to: "latest", dryRun: true };
  assert.equal(await statusOf(post(dave, `${group}/reset`, { ...wish, topics: [{ topic: "hidden" }] })), 403);
  const reset = await (await post(dave, `${group}/reset`, wish)).json();
  assert.deepEqual(namesOf(reset.moves, "topic"), ["seen"]);
  assert.equal(await statusOf(post(dave, `${group}/register`, { topics: ["seen"] })), 200);
});

Deno.test("http login: /health/live needs no authentication, while /metrics returns 401 without credentials by default", async () => {
  assert.equal(await statusOf(ask("/health/live")), 200);
  assert.equal(await statusOf(ask("/metrics")), 401);
  assert.equal(await statusOf(ask("/metrics", basic("alice:pass:wörd"))), 200);
  assert.equal(await statusOf(ask("/healthy")), 401);
});

Deno.test("http login: metrics, dashboard events and dashboard history omit groups that the user may not describe", async () => {
  const alice = { ...basic("alice:pass:wörd"), "content-type": "application/json" };
  const post = (path: string, body: unknown) =>
    statusOf(ask(path, alice, { method: "POST", body: JSON.stringify(body) }));
  assert.equal(await post("/topics/watched", {}), 201);
  for (const group of ["of-erin", "of-others"]) {
    const path = `/consumer-groups/${group}/topics/watched/partitions/0/commit`;
    assert.equal(await post(path, { offset: 0 }), 204);
  }
  const bootstrap = ["--bootstrap", bootstrapOf(shared.address)];
  for (const rule of [["describe", "cluster"], ["describe", "topic:*"], ["describe", "group:of-erin"]]) {
    const { code, stderr } = await runCommand(["acl", "add", "erin", ...rule, ...bootstrap]);
    assert.equal(code, 0, stderr);
  }
  for (const path of ["/metrics", "/dashboard/history"]) {
    await becomes(async () => (await (await ask(path, alice)).text()).includes("of-others"), true);
    const seen = await (await ask(path, basic("erin:e"))).text();
    assert.deepEqual([seen.includes("of-erin"), seen.includes("of-others")], [true, false], path);
  }
});

const logIn = (fields: Record<string, string>, headers: Record<string, string> = {}) =>
  ask("/login", headers, { method: "POST", body: new URLSearchParams(fields) });

Deno.test("http login: a session from the login page lasts until logout", async () => {
  const page = await ask("/topics?x=1", { accept: "text/html" });
  assert.deepEqual([page.status, page.headers.get("location")], [303, "./login?next=%2Ftopics%3Fx%3D1"]);
  assert.match(await (await ask("/login?next=/%22%3E%3Cb%3E")).text(), /value="\/&#34;&#62;&#60;b&#62;"/);

  const wrong = await logIn({ name: "alice", password: "x" });
  assert.deepEqual([wrong.status, wrong.headers.get("set-cookie")], [401, null]);
  assert.match(await wrong.text(), /Wrong name or password/);

  const right = await logIn({ name: "alice", password: "pass:wörd", next: "//evil.example" });
  assert.deepEqual([right.status, right.headers.get("location")], [303, "./"]);
  const header = right.headers.get("set-cookie")!;
  assert.match(header, /^sluice_session_1_\d+=[-\w]{44}; Path=\/; Max-Age=43200; HttpOnly; SameSite=Strict$/);
  const cookie = header.split(";")[0]!;
  assert.equal(await statusOf(ask("/topics", { cookie: `other=1; ${cookie}` })), 200);
  assert.equal(await statusOf(ask("/topics", { cookie: `${cookie}x` })), 401);
  assert.equal((await (await ask("/dashboard/session", { cookie })).json()).user, "alice");
  const events = await ask("/dashboard/events", { cookie });
  assert.equal(events.status, 200);
  assert.equal(await statusOf(ask("/logout", { cookie }, { method: "POST" })), 303);
  await events.text();
  assert.equal(await statusOf(ask("/topics", { cookie })), 401);
});

Deno.test("http login: a user with permissions on a prefix that has no topic yet gets the dashboard", async () => {
  const bootstrap = ["--bootstrap", bootstrapOf(shared.address)];
  const env = { SLUICE_NEW_PASSWORD: "d" };
  assert.equal((await runCommand(["user", "create", "dora", ...bootstrap], { env })).code, 0);
  await becomes(() => statusOf(ask("/", basic("dora:d"))), 403);
  assert.equal((await runCommand(["acl", "add", "dora", "read", "topic:unused.*", ...bootstrap])).code, 0);
  await becomes(() => statusOf(ask("/", basic("dora:d"))), 200);
});

Deno.test("http login: a session ends when its user is deleted or the password changes", async () => {
  const bootstrap = ["--bootstrap", bootstrapOf(shared.address)];
  const run = async (command: string, password = "") => {
    const env = { SLUICE_NEW_PASSWORD: password };
    const { code, stderr } = await runCommand(["user", command, "carol", ...bootstrap], { env });
    assert.equal(code, 0, stderr);
  };
  const session = async (password: string) => {
    const response = await logIn({ name: "carol", password });
    await response.body?.cancel();
    return { cookie: response.headers.get("set-cookie")!.split(";")[0]! };
  };
  await run("create", "one");
  const first = await session("one");
  assert.equal(await statusOf(ask("/openapi.json", first)), 200);
  await run("password", "other");
  await becomes(() => statusOf(ask("/openapi.json", first)), 401);
  const second = await session("other");
  assert.equal(await statusOf(ask("/openapi.json", second)), 200);
  const rules = ["acl", "add", "carol", "read", "topic:streamed", ...bootstrap];
  assert.equal((await runCommand(rules)).code, 0);
  const alice = { ...basic("alice:pass:wörd"), "content-type": "application/json" };
  const write = () =>
    statusOf(
      ask("/topics/streamed/produce", alice, { method: "POST", body: JSON.stringify({ value: "x" }) }),
    );
  assert.equal(await write(), 200);
  const stream = await ask("/topics/streamed/stream?from=earliest", second);
  const reader = stream.body!.pipeThrough(new TextDecoderStream()).getReader();
  let text = "";
  while (!text.includes('"x"')) text += (await reader.read()).value;
  await run("delete");
  await becomes(() => statusOf(ask("/openapi.json", second)), 401);
  // What streams ends with the next record.
  assert.equal(await write(), 200);
  assert.deepEqual(await reader.read(), { done: true, value: undefined });
});

Deno.test("http login: requests in progress neither read nor write after their user is deleted", async () => {
  const json = { "content-type": "application/json" };
  const alice = { ...basic("alice:pass:wörd"), ...json };
  const frank = { ...basic("frank:f"), ...json };
  const post = (path: string, value: unknown) =>
    statusOf(ask(path, alice, { method: "POST", body: JSON.stringify(value) }));
  await post("/topics/late", {});
  await post("/users/frank", { password: "f" });
  await post("/acls", { user: "frank", operations: ["all"], resources: ["topic:late", "cluster"] });
  await becomes(() => statusOf(ask("/topics/late", frank)), 200);

  const deletion = Promise.withResolvers<void>();
  const postSlowly = (path: string, value: unknown) => {
    const body = new ReadableStream<string>({
      async start(controller) {
        controller.enqueue(" ");
        await deletion.promise;
        controller.enqueue(JSON.stringify(value));
        controller.close();
      },
    }).pipeThrough(new TextEncoderStream());
    return statusOf(ask(path, frank, { method: "POST", body }));
  };
  const statuses = Promise.all([
    statusOf(ask("/topics/late/partitions/0/consume?offset=0&timeout=10000", frank)),
    postSlowly("/topics/late/produce", { value: "x" }),
    postSlowly("/transactions", { topics: { late: [{ value: "x" }] } }),
    postSlowly("/users/successor", { password: "s" }),
    postSlowly("/subjects/late-value/versions", { schema: '"string"' }),
  ]);
  // This round trip lets the requests above authenticate first.
  assert.equal(await statusOf(ask("/topics/late", frank)), 200);
  assert.equal(await statusOf(ask("/users/frank", alice, { method: "DELETE" })), 204);
  await becomes(() => statusOf(ask("/topics/late", frank)), 401);
  deletion.resolve();
  assert.equal(await post("/topics/late/produce", { value: "secret" }), 200);
  assert.deepEqual(await statuses, [401, 401, 401, 401, 401]);
  assert.equal((await (await ask("/topics/late/partitions/0", alice)).json()).endOffset, 1);
});

Deno.test("http login: a cross-site request can neither log in nor log out", async () => {
  const fields = { name: "alice", password: "pass:wörd" };
  const evil = { origin: "https://evil.example" };
  assert.equal(await statusOf(logIn(fields, evil)), 403);
  const out = await ask("/logout", evil, { method: "POST" });
  assert.deepEqual([out.status, out.headers.get("set-cookie")], [403, null]);
  await out.body?.cancel();
  // A proxy with TLS asks with a Host of its own.
  const proxied = await logIn(fields, {
    origin: "https://sluice.company.example",
    "x-forwarded-host": "sluice.company.example",
  });
  assert.equal(proxied.status, 303);
  assert.match(proxied.headers.get("set-cookie")!, /; Secure$/);
  assert.doesNotMatch(shared.broker.stderr, /wörd/);
});

Deno.test("http login: allowed origins can send preflight requests without credentials, and log in (CORS)", async () => {
  const page = { origin: "https://console.example" };
  const may = await ask(
    "/topics/orders",
    { ...page, "access-control-request-method": "DELETE", "access-control-request-headers": "authorization" },
    { method: "OPTIONS" },
  );
  assert.equal(may.status, 204);
  assert.match(may.headers.get("access-control-allow-methods")!, /DELETE/);
  assert.match(may.headers.get("access-control-allow-headers")!, /authorization/);
  for (const [headers, status] of [[page, 401], [{ ...page, ...basic("alice:pass:wörd") }, 200]] as const) {
    const answer = await ask("/topics", headers);
    await answer.body?.cancel();
    assert.deepEqual(
      [answer.status, answer.headers.get("access-control-allow-origin")],
      [status, page.origin],
    );
  }
});

Deno.test("http login: the broker log records the user and details of each cluster change, but no record contents or secrets", async () => {
  const headers = { ...basic("alice:pass:wörd"), "content-type": "application/json" };
  const change = (method: string, path: string, body: unknown) =>
    statusOf(ask(path, headers, { method, body: JSON.stringify(body) }));
  const day = { configs: { "retention.ms": 86_400_000 } };
  assert.equal(await change("POST", "/topics/audited", { ...day, validateOnly: true }), 200);
  assert.equal(await change("PATCH", "/topics/audited", day), 404);
  assert.equal(await change("POST", "/topics/audited", day), 201);
  // The partitions are checked first, so this refusal changes nothing.
  assert.equal(
    await change("PATCH", "/topics/audited", { configs: { "retention.ms": 5 }, partitions: 1 }),
    422,
  );
  assert.equal(await change("PATCH", "/topics/audited/configs", { configs: { "retention.ms": -1 } }), 204);
  assert.equal(await change("POST", "/topics/audited/produce?acks=1", { value: "86412345" }), 200);
  assert.equal(await change("POST", "/topics/audited-too/produce?acks=1", { value: "86412345" }), 200);
  const secret = { configs: { "listener.name.plaintext.ssl.key.password": "86412345" } };
  assert.equal(await change("PATCH", "/brokers/1/configs", secret), 204);
  assert.equal(await change("DELETE", "/topics/audited", {}), 204);
  const changes = () =>
    shared.broker.stderr.split("\n").filter((line) => /a client changed.*audited/.test(line))
      .map((line) => JSON.parse(line));
  await becomes(() => changes().length, 4);
  for (const { message, client, host } of changes()) {
    assert.deepEqual([message, client, host], ["a client changed the cluster", "User:alice", "127.0.0.1"]);
  }
  assert.deepEqual(changes().map(({ request, what }) => `${request} ${what}`), [
    "CreateTopics audited",
    "IncrementalAlterConfigs topic:audited:retention.ms",
    "CreateTopics audited-too",
    "DeleteTopics audited",
  ]);
  assert.equal(changes()[1].changes, "retention.ms: 86400000 -> -1");
  assert.doesNotMatch(shared.broker.stderr, /86412345/);
});
