/** A password goes only to the cluster or registry that it was given for. */

import assert from "node:assert/strict";
import { freePort } from "../../../scripts/testing/free_ports.ts";
import { jaasOfUser } from "../../../src/tools/access/login.ts";
import { contextFile } from "../../../src/tools/access/context_files.ts";
import { clientSettings } from "../../../src/tools/access/settings.ts";
import { testPlatform } from "../../harness/platform.ts";
import { FakeProcess } from "../../unit/cli/fake_process.ts";
import { bootstrapOf, temporaryDirectory } from "../../harness/broker.ts";
import { runCommand } from "../../harness/command.ts";
import { startDashboard } from "../../harness/dashboard_process.ts";
import { eventually } from "../../harness/eventually.ts";
import { startNode } from "../../harness/node.ts";
import { Rest } from "../../harness/rest.ts";

/** Saves contexts whose brokers are down, and returns the environment in which commands find them. */
function saveContexts(contexts: Readonly<Record<string, string>>) {
  const XDG_CONFIG_HOME = temporaryDirectory();
  Deno.mkdirSync(`${XDG_CONFIG_HOME}/sluice`);
  for (const [name, configs] of Object.entries(contexts)) {
    const text = `bootstrap.servers=127.0.0.2:${freePort()}\n${configs}\n`;
    Deno.writeTextFileSync(`${XDG_CONFIG_HOME}/sluice/${name}.properties`, text);
  }
  return { XDG_CONFIG_HOME };
}

/** Starts a registry that requires authentication, and records the credentials that it receives. */
function startRegistry() {
  const received: string[] = [];
  const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, ({ headers }) => {
    const encoded = headers.get("authorization")?.split(" ")[1];
    if (encoded === undefined) {
      return new Response("", { status: 401, headers: { "www-authenticate": 'Basic realm="sluice"' } });
    }
    received.push(atob(encoded));
    return Response.json([]);
  });
  return {
    url: `http://127.0.0.1:${server.addr.port}`,
    received,
    [Symbol.asyncDispose]: () => server.shutdown(),
  };
}

const asUser = (user: string, password?: string) => `sasl.jaas.config=${jaasOfUser(user, password)}`;

Deno.test("the dashboard applies SLUICE_PASSWORD and SLUICE_REGISTRY only to the currently selected context", async () => {
  await using registry = startRegistry();
  await using dashboard = await startDashboard(["--timeout", "1s"], {
    ...saveContexts({ prod: asUser("admin"), other: asUser("bob"), saved: asUser("eve", "of-saved") }),
    SLUICE_CONTEXT: "prod",
    SLUICE_PASSWORD: "of-prod",
    SLUICE_REGISTRY: registry.url,
  });
  await eventually(() => assert.match(dashboard.said(), /"other" is left out: missing password/));
  await new Rest(dashboard.url).refused(404, "GET", "/clusters/other/topics");
  await (await fetch(`${dashboard.url}/clusters/saved/subjects`)).text();
  assert.deepEqual(registry.received.filter((login) => login !== "admin:of-prod"), []);
});

Deno.test("with several contexts and none selected, the dashboard command fails instead of applying a supplied password to one of them", async () => {
  const env = { ...saveContexts({ a: asUser("ann"), b: asUser("bob") }), SLUICE_PASSWORD: "of-b" };
  assert.match((await runCommand(["dashboard"], { env })).stderr, /missing password/);
  const { stderr } = await runCommand(["dashboard", "--password-file", "-"], { env, input: "of-b\n" });
  assert.match(stderr, /no context is in use.*one of a, b/);
});

Deno.test("dashboard --login skips each context whose cluster connection cannot verify passwords, and reports the omission", async () => {
  const env = { ...saveContexts({ prod: "", open: "security.protocol=PLAINTEXT" }), SLUICE_CONTEXT: "prod" };
  await using dashboard = await startDashboard(["--login"], env);
  await eventually(() => assert.match(dashboard.said(), /"open" is left out: .*cannot check the passwords/));
});

Deno.test("a context's saved registry credentials are not sent to a schema registry at a different address", async () => {
  await using registry = startRegistry();
  const saved = saveContexts({
    own: `schema.registry.url=${registry.url}\nbasic.auth.user.info=ann:of-own`,
    external: "schema.registry.url=http://127.0.0.2:8081\nbasic.auth.user.info=ann:of-external",
    builtIn: asUser("ann", "of-built-in"),
  });
  const list = (SLUICE_CONTEXT: string, ...flags: string[]) =>
    runCommand(["schema", "list", "--registry", registry.url, ...flags], {
      env: { ...saved, SLUICE_CONTEXT, SLUICE_PASSWORD: "given" },
    });
  for (const name of ["external", "builtIn"]) {
    assert.match((await list(name)).stderr, /credentials in .* are for another server/);
  }
  assert.deepEqual(registry.received, []);
  await list("own");
  await list("external", "--user", "bob");
  assert.deepEqual(new Set(registry.received), new Set(["ann:of-own", "bob:given"]));
});

Deno.test("the password for the brokers goes to a named registry only if a broker confirms its address, or with SASL_INHERIT", async () => {
  await using other = startRegistry();
  const port = freePort();
  await using node = await startNode({
    "listeners": "SASL_PLAINTEXT://127.0.0.1:0",
    "http.listen": `127.0.0.1:${port}`,
    "http.login": "true",
    "cluster.first.users": "admin:of-admin\nann:secret",
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:admin",
  });
  const list = (url: string, ...flags: string[]) =>
    runCommand([
      "schema",
      "list",
      "-b",
      bootstrapOf(node.address),
      "--user",
      "ann",
      "--registry",
      url,
      ...flags,
    ], {
      env: { SLUICE_PASSWORD: "secret" },
    });
  const own = await list(`http://localhost:${port}`);
  assert.equal(own.code, 0, own.stderr);
  assert.match((await list(other.url)).stderr, /no broker confirms/);
  assert.deepEqual(other.received, []);
  await list(other.url, "--set", "basic.auth.credentials.source=SASL_INHERIT");
  assert.deepEqual(new Set(other.received), new Set(["ann:secret"]));
});

Deno.test("the dashboard refuses to take passwords without TLS on a non-loopback address", async () => {
  const { code, stderr } = await runCommand([
    "dashboard",
    "-b",
    `127.0.0.1:${freePort()}`,
    "--http",
    "0.0.0.0:0",
  ]);
  assert.deepEqual([code, /would send passwords unencrypted/.test(stderr)], [2, true], stderr);
});

Deno.test("a context that was saved with sasl.mechanism=PLAIN keeps its choice of clear text", () => {
  const environment = saveContexts({ old: `${asUser("ann", "secret")}\nsasl.mechanism=PLAIN` });
  const context = { process: new FakeProcess({ args: [], environment }), platform: testPlatform() };
  const settings = clientSettings({ clientConfig: contextFile("old", context), set: [] }, context);
  assert.equal(settings.get("security.protocol"), "SASL_PLAINTEXT");
});

Deno.test("the CLI falls back to a context's cached broker address with SCRAM, but not with an unencrypted PLAIN password", async () => {
  await using node = await startNode({
    "listeners": "SASL_PLAINTEXT://127.0.0.1:0",
    "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256",
    "cluster.first.users": "ann:secret",
  });
  const codes = [];
  for (const mechanism of ["SCRAM-SHA-256", "PLAIN"]) {
    const env = saveContexts({ moved: `${asUser("ann", "secret")}\nsasl.mechanism=${mechanism}` });
    const cached = `${node.node.clusterId} ${bootstrapOf(node.address)}\n`;
    Deno.writeTextFileSync(`${env.XDG_CONFIG_HOME}/sluice/moved.brokers`, cached);
    codes.push((await runCommand(["topic", "list", "--context", "moved", "--timeout", "5s"], { env })).code);
  }
  assert.deepEqual(codes, [0, 3]);
});

Deno.test("a context without sasl.mechanism does not switch to PLAIN at a cached broker address", async () => {
  await using node = await startNode({
    "listeners": "SASL_PLAINTEXT://127.0.0.1:0",
    "sasl.enabled.mechanisms": "PLAIN",
    "cluster.first.users": "ann:secret",
  });
  const env = saveContexts({ moved: asUser("ann", "secret") });
  const address = bootstrapOf(node.address);
  Deno.writeTextFileSync(
    `${env.XDG_CONFIG_HOME}/sluice/moved.brokers`,
    `${node.node.clusterId} ${address}\n`,
  );
  const list = ["topic", "list", "--context", "moved"];
  assert.equal((await runCommand([...list, "--timeout", "2s"], { env })).code, 3);
  assert.equal((await runCommand([...list, "--bootstrap", address], { env })).code, 0);
});

Deno.test("with --set bootstrap.servers, a context's credentials are used only if --context is given explicitly", async () => {
  await using node = await startNode({
    "listeners": "SASL_PLAINTEXT://127.0.0.1:0",
    "cluster.first.users": "ann:secret",
  });
  const env = { ...saveContexts({ prod: asUser("ann", "secret") }), SLUICE_CONTEXT: "prod" };
  const words = [
    "topic",
    "list",
    "--timeout",
    "5s",
    "--set",
    `bootstrap.servers=${bootstrapOf(node.address)}`,
  ];
  assert.match((await runCommand(words, { env })).stderr, /authentication/);
  assert.equal((await runCommand([...words, "--context", "prod"], { env })).code, 0);
});
