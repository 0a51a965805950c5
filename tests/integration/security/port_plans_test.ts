/** The plans of a node's ports are what `--check` shows, and they hold through restarts, renewals and changes. */

import assert from "node:assert/strict";
import { exportJWK, generateKeyPair, SignJWT } from "jose";
import { freePort } from "../../../scripts/testing/free_ports.ts";
import { alterConfigs } from "../../../src/client/admin/configs.ts";
import { ConfigResourceType } from "../../../src/common/protocol/config_resources.ts";
import { formatAddress } from "../../../src/common/platform/network/address.ts";
import { apiVersions } from "../../../src/common/protocol/messages/18_api_versions.ts";
import type { Identity } from "../../../src/common/security/certificates/issue.ts";
import { bearerLogin } from "../../../src/common/security/sasl/oauth/oauth_login.ts";
import { temporaryDirectory } from "../../harness/broker.ts";
import { TestAuthority } from "../../harness/certificates.ts";
import { clientOf, loginOf } from "../../harness/client.ts";
import { commands, runCommand } from "../../harness/command.ts";
import { becomes, eventually, until } from "../../harness/eventually.ts";
import { startNode, startNodes, type TestNode } from "../../harness/node.ts";
import { testPlatform } from "../../harness/platform.ts";
import { programs } from "../../harness/runtimes.ts";
import { logInWith } from "../../harness/secured.ts";
import { runSluice } from "../../harness/sluice_command.ts";
import { WireClient } from "../../harness/wire.ts";

const SASL = { "listeners": "SASL_PLAINTEXT://127.0.0.1:0", "cluster.first.users": "node:node\nadmin:admin" };
const AUTHORIZER = { "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer" };
const HTTP = { "http.listen": "127.0.0.1:0" };

const asAdmin = (target: Parameters<typeof commands>[0]) =>
  commands(target, {
    flags: ["--user", "admin"],
    env: { SLUICE_PASSWORD: "admin", SLUICE_NEW_PASSWORD: "new" },
  });

async function request({ node }: TestNode, path: string, init: RequestInit = {}) {
  const response = await fetch(`http://${formatAddress(node.httpAddress!)}${path}`, init);
  return { status: response.status, text: await response.text() };
}

/** Sets a dynamic config of broker 1. Returns the error message, or null. */
async function setConfig({ node }: TestNode, name: string, value: string): Promise<string | null> {
  const cluster = node.openClient("test");
  try {
    await cluster.refresh([]);
    const result = await alterConfigs(cluster, { type: ConfigResourceType.BROKER, name: "1" }, [{
      name,
      value,
    }]);
    return result.errorCode === 0 ? null : result.errorMessage;
  } finally {
    cluster.close();
  }
}

function fileWith(text: string, path = `${temporaryDirectory()}/file`): string {
  Deno.writeTextFileSync(`${path}.new`, text);
  Deno.renameSync(`${path}.new`, path);
  return path;
}

const pemOf = ({ key, certificate }: Identity) => key + certificate;

Deno.test("--check prints the table of the manual and creates nothing, and the log and doctor show the same rows", async () => {
  const directory = temporaryDirectory();
  await runSluice(["certificate", "node-1", "--dir", directory]);
  const flags = [
    "--tls",
    `${directory}/node-1.pem`,
    "--users",
    fileWith("admin:admin"),
    "--data-dir",
    `${directory}/data`,
  ];
  const words = ["broker", ...flags, "--listen", ":9092", "--controller-listen", ":9093", "--check"];
  const page = Deno.readTextFileSync(new URL("../../../src/manual/security.md", import.meta.url));
  assert.equal(
    (await runCommand(words)).stdout,
    /```text\n([^]*?)```/.exec(page)![1]!.replaceAll(/ {2,}/g, "\t"),
  );
  assert.equal(
    JSON.parse((await runCommand([...words, "-o", "json"])).stdout).ports[1].admits,
    "certificate",
  );
  assert.throws(() => Deno.statSync(`${directory}/data`), Deno.errors.NotFound);
  const missing = await runCommand(["broker", "--tls", `${directory}/missing.pem`, "--check"]);
  assert.deepEqual([missing.code, missing.stdout], [2, ""]);

  await using node = await startNode({ ...SASL, ...HTTP });
  const address = formatAddress(node.address);
  assert(node.log.some((line) => line.includes(`"port":"SASL_PLAINTEXT","address":"${address}"`)));
  const { stdout } = await asAdmin(node).run("doctor");
  assert(
    stdout.includes(`port SASL_PLAINTEXT of broker 1: ${address}; encryption: none; admits: SCRAM-SHA-256`),
    stdout,
  );
});

Deno.test("beside listeners that all authenticate, HTTP serves only monitoring without a login", async () => {
  await using node = await startNode({
    ...SASL,
    ...HTTP,
    ...AUTHORIZER,
    "allow.everyone.if.no.acl.found": true,
  });
  const statusOf = async (path: string, init?: RequestInit) => (await request(node, path, init)).status;
  const change = {
    method: "PATCH",
    body: '{"password":"mine"}',
    headers: { "content-type": "application/json" },
  };
  assert.deepEqual(
    [await statusOf("/topics"), await statusOf("/subjects"), await statusOf("/users/admin", change)],
    [401, 401, 401],
  );
  assert.deepEqual([await statusOf("/health"), await statusOf("/metrics")], [200, 200]);
  assert.equal(
    await statusOf("/topics", { headers: { authorization: `Basic ${btoa("admin:admin")}` } }),
    200,
  );
});

Deno.test("HTTP begins to require a login when a dynamic config secures the last open listener, and says how to add a user", async () => {
  const key = fileWith(pemOf(await (await TestAuthority.make()).issue("node")));
  await using node = await startNode({
    ...HTTP,
    "listeners": "SSL://127.0.0.1:0",
    "ssl.keystore.location": key,
  });
  assert.equal((await request(node, "/topics")).status, 200);
  assert.equal(await setConfig(node, "listener.name.ssl.ssl.client.auth", "required"), null);
  await becomes(async () => (await request(node, "/topics")).status, 401);
  assert.match((await request(node, "/topics")).text, /sluice user create NAME/);
});

for (const [runtime, [command, ...words]] of Object.entries(programs)) {
  Deno.test(`on ${runtime}, a command without a trust store trusts the CAs of NODE_EXTRA_CA_CERTS`, async () => {
    const authority = await TestAuthority.make();
    await using node = await startNode({
      "listeners": "SSL://127.0.0.1:0",
      "ssl.keystore.location": fileWith(pemOf(await authority.issue("node"))),
    });
    const { code, stderr } = await new Deno.Command(command!, {
      args: [
        ...words,
        "topic",
        "list",
        "-b",
        formatAddress(node.address),
        "--set",
        "security.protocol=SSL",
        "--timeout",
        "30s",
      ],
      env: { NODE_EXTRA_CA_CERTS: fileWith(authority.identity.certificate) },
    }).output();
    assert.equal(code, 0, new TextDecoder().decode(stderr));
  });
}

Deno.test("config set refuses a misspelled security config, which a broker would store without effect", async () => {
  await using node = await startNode(SASL);
  const line = "config set listener.name.sasl_plaintext.ssl.client.aut=required --broker 1";
  await assert.rejects(asAdmin(node).succeed(line), /unknown config/);
  await asAdmin(node).succeed(`${line} --force`);
});

Deno.test("a restarted node never admits the CA that a dynamic config removed, on a broker or controller listener", async () => {
  const [old, current] = [await TestAuthority.make("old"), await TestAuthority.make("current")];
  const ports = { SSL: freePort(), CONTROLLER: freePort() };
  const settings = {
    "log.dirs": temporaryDirectory(),
    "listeners": `SSL://127.0.0.1:${ports.SSL},CONTROLLER://127.0.0.1:${ports.CONTROLLER}`,
    "listener.security.protocol.map": "SSL:SSL,CONTROLLER:SSL",
    "ssl.client.auth": "required",
    "ssl.keystore.location": fileWith(pemOf(await current.issue("node"))),
    "ssl.truststore.location": fileWith(old.identity.certificate + current.identity.certificate),
  };
  const { key, certificate: cert } = await old.issue("former");
  const getsIn = async (port: number) => {
    try {
      using client = await WireClient.connect(
        { host: "127.0.0.1", port },
        { caCerts: [current.identity.certificate], identity: { key, cert } },
      );
      await client.send(apiVersions, 3, { clientSoftwareName: "former", clientSoftwareVersion: "1" });
      return true;
    } catch {
      return false;
    }
  };
  const store = fileWith(current.identity.certificate);
  const names = Object.keys(ports).map((name) =>
    `listener.name.${name.toLowerCase()}.ssl.truststore.location`
  );
  {
    await using first = await startNode(settings);
    assert.deepEqual(await Promise.all(Object.values(ports).map(getsIn)), [true, true]);
    for (const name of names) assert.equal(await setConfig(first, name, store), null);
    for (const port of Object.values(ports)) await becomes(() => getsIn(port), false);
  }
  const restart = async (more = {}) => {
    // Deno releases the port of a closed listener a moment later.
    for (const port of Object.values(ports)) {
      await eventually(() => Deno.listen({ hostname: "127.0.0.1", port }).close());
    }
    return await startNode({ ...settings, ...more });
  };
  let isStarting = true;
  const attempts = Object.values(ports).map(async (port) => {
    while (isStarting) if (await getsIn(port)) return true;
    return await getsIn(port);
  });
  const restarted = await restart().finally(() => isStarting = false);
  const admitted = await Promise.all(attempts);
  await restarted.node.stop();
  assert.deepEqual(admitted, [false, false]);

  Deno.removeSync(store);
  await assert.rejects(restart(), /cannot use its dynamic TLS configs/);
  await using _ = await restart({ "security.ignored.inputs": names.join() });
  assert(await getsIn(ports.SSL));
});

Deno.test("a node keeps its certificate if the renewed one is unfit for a use of the working one", async () => {
  const [authority, other] = [await TestAuthority.make(), await TestAuthority.make("other")];
  const file = fileWith(pemOf(await authority.issue("node")));
  await using cluster = await startNodes(2, {
    "listener.security.protocol.map": "PLAINTEXT:SSL,CONTROLLER:SSL",
    "ssl.client.auth": "required",
    "ssl.keystore.location": file,
    "ssl.truststore.location": fileWith(authority.identity.certificate),
    ...AUTHORIZER,
    "super.users": "User:CN=node",
  });
  const [first] = cluster.nodes as [TestNode];
  for (
    const [identity, reason] of [
      [await authority.issueForServers("node"), "lacks the key usage clientAuth"],
      [await other.issue("node"), "lacks the CA of the node's own certificate"],
      [await authority.issue("node", { hosts: ["elsewhere"] }), "not for the advertised host"],
      [await authority.issue("renamed"), "ssl.allow.dn.changes=true"],
    ] as const
  ) {
    fileWith(pemOf(identity), file);
    await until(() => first.log.some((line) => line.includes(reason)), reason);
  }
  assert.deepEqual(first.log.filter((line) => line.includes("loaded new certificates")), []);
  fileWith(pemOf(await authority.issue("node")), file);
  await until(() => first.log.some((line) => line.includes("loaded new certificates")), "the renewal");
});

Deno.test("a dynamic config may change the names of a certificate only if ssl.allow.*.changes say so", async () => {
  const authority = await TestAuthority.make();
  const renamed = fileWith(pemOf(await authority.issue("renamed", { hosts: ["127.0.0.1"] })));
  const settings = {
    "listeners": "SSL://127.0.0.1:0",
    "ssl.keystore.location": fileWith(pemOf(await authority.issue("node"))),
  };
  const refusalWith = async (more: Parameters<typeof startNode>[0]) => {
    await using node = await startNode({ ...settings, ...more });
    return await setConfig(node, "listener.name.ssl.ssl.keystore.location", renamed) ?? "accepted";
  };
  assert.match(await refusalWith({}), /from "CN=node" to "CN=renamed"/);
  assert.match(await refusalWith({ "ssl.allow.dn.changes": true }), /lacks DNS:localhost/);
  assert.equal(
    await refusalWith({ "ssl.allow.dn.changes": true, "ssl.allow.san.changes": true }),
    "accepted",
  );
});

Deno.test("a node without the provider's keys is not ready and refuses no token, and it fetches them by itself", async () => {
  const { publicKey, privateKey } = await generateKeyPair("ES256");
  const keys = { keys: [await exportJWK(publicKey)] };
  let isUp = false;
  await using provider = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    () => Response.json(keys, { status: isUp ? 200 : 503 }),
  );
  await using node = await startNode({
    ...SASL,
    ...HTTP,
    "sasl.enabled.mechanisms": "OAUTHBEARER",
    "sasl.oauthbearer.jwks.endpoint.url": `http://127.0.0.1:${provider.addr.port}/keys`,
    "sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms": 200,
    "sasl.oauthbearer.allow.unverified.audience": true,
    "sasl.oauthbearer.allow.unverified.issuer": true,
  });
  const token = await new SignJWT({ sub: "app" }).setIssuedAt().setExpirationTime("1h").setProtectedHeader({
    alg: "ES256",
  }).sign(privateKey);
  const logIn = async () => {
    using client = await WireClient.connect(node.address);
    await logInWith(client, bearerLogin(() => token, testPlatform()));
  };
  const statusOf = async (path: string) =>
    (await request(node, path, { headers: { authorization: `Bearer ${token}` } })).status;
  const readiness = async () => (await request(node, "/health/ready")).status;
  await assert.rejects(logIn(), /closed the connection/);
  assert.deepEqual([await statusOf("/topics"), await readiness()], [503, 503]);
  isUp = true;
  await becomes(readiness, 200);
  isUp = false;
  await logIn();
  assert.equal(await statusOf("/topics"), 200);
});

Deno.test("changes of users, ACLs and configs that would lock the nodes out are refused", async () => {
  await using cluster = await startNodes(2, {
    ...SASL,
    ...AUTHORIZER,
    "allow.everyone.if.no.acl.found": true,
    "super.users": "User:admin",
  });
  const sluice = asAdmin(cluster);
  const refusalOf = async (command: string) => {
    const { code, stderr } = await sluice.run(command);
    assert.notEqual(code, 0, command);
    return stderr;
  };
  const file = fileWith("users: { node: { password: other } }");
  for (const command of ["user delete node", "user password node", `apply ${file}`]) {
    assert.match(await refusalOf(command), /the nodes authenticate to each other as this user/);
  }
  assert.match(
    await refusalOf("acl add alice describe cluster"),
    /"(node|ANONYMOUS)", who would lose CLUSTER_ACTION/,
  );
  const mechanisms = "listener.name.sasl_plaintext.sasl.enabled.mechanisms";
  assert.match(
    await setConfig(cluster.nodes[0]!, mechanisms, "PLAIN") ?? "accepted",
    /would not offer SCRAM-SHA-256/,
  );
  assert.equal((await sluice.run("acl add * cluster-action cluster")).code, 0);
  await until(() => cluster.nodes.every(({ image }) => image().acls.size === 1), "the ACL");
  assert.equal((await sluice.run("acl add alice describe cluster")).code, 0);
  await until(() => cluster.nodes.every(({ image }) => image().acls.size === 2), "both ACLs");
  assert.match(await refusalOf("acl remove * cluster-action cluster"), /would lose CLUSTER_ACTION/);
  assert.equal((await sluice.run("user password node --force")).code, 0);
});

Deno.test("apply changes a password over a listener without SCRAM, and only if it differs", async () => {
  await using node = await startNode({ "listeners": "PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0" });
  const file = fileWith("users: { app: { password: { env: PASSWORD } } }");
  const changes = async (PASSWORD: string) => {
    const { code, stdout } = await commands(node).run(["apply", file], { env: { PASSWORD } });
    assert.equal(code, 0);
    return stdout.includes("app");
  };
  assert.deepEqual([await changes("old"), await changes("old"), await changes("new")], [true, false, true]);
  using client = clientOf([node.node.addresses.get("SASL_PLAINTEXT")!], { login: loginOf("app", "new") });
  await client.refresh([]);
});
