/** Listeners with TLS as clients meet them: who is let in, who is refused and why, and new certificates. */

import assert from "node:assert/strict";
import * as tls from "node:tls";
import { startBroker, temporaryDirectory } from "../../harness/broker.ts";
import { TestAuthority } from "../../harness/certificates.ts";
import { becomes } from "../../harness/eventually.ts";
import { runSluice } from "../../harness/sluice_command.ts";

const directory = temporaryDirectory();
const authority = await TestAuthority.make();

/** Writes what `sluice certificate` would: the key and the certificate in one file. */
async function write(name: string, from = authority, options: Parameters<TestAuthority["issue"]>[1] = {}) {
  const { key, certificate } = await from.issue(name, options);
  const path = `${directory}/${name}.pem`;
  Deno.writeTextFileSync(path, key + certificate);
  return path;
}

const ca = `${directory}/ca.pem`;
Deno.writeTextFileSync(ca, authority.identity.certificate);
const node = await write("node");
const alice = await write("alice", authority, { hosts: [] });

function secured(more: Record<string, string> = {}) {
  return {
    "listener.security.protocol.map": "PLAINTEXT:SSL,CONTROLLER:PLAINTEXT",
    "ssl.keystore.location": node,
    "ssl.truststore.location": ca,
    "ssl.client.auth": "required",
    ...more,
  };
}

Deno.test("commands reach a broker that requires client certificates, with flags and with Kafka client configs", async () => {
  await using broker = await startBroker({ configs: secured() });
  const env = { SLUICE_BOOTSTRAP: `localhost:${broker.address.port}` };
  const flags = ["--ca", ca, "--cert", alice];
  assert.equal((await runSluice(["produce", "t", ...flags], { env, input: "hello\n" })).code, 0);
  const configs = `${directory}/client.properties`;
  const lines = ["security.protocol=SSL", `ssl.truststore.location=${ca}`, `ssl.keystore.location=${alice}`];
  Deno.writeTextFileSync(configs, lines.join("\n"));
  const read = await runSluice(["consume", "t", "--from", "start", "--exit", "--config", configs], { env });
  assert.equal(read.stdout, "hello\n", read.stderr);

  const refusals: [string[], RegExp, RegExp][] = [
    [["--ca", ca], /requires a client certificate/, /the client sent no certificate, but one is required/],
    [[], /expects TLS/, /received data that is not TLS/],
    [
      ["--ca", await write("other", await TestAuthority.make()), "--cert", alice],
      /not trusted/,
      /does not trust|left/,
    ],
  ];
  for (const [words, toClient, inLog] of refusals) {
    const { code, stderr } = await runSluice(["topic", "list", "--timeout", "5s", ...words], { env });
    assert.equal(code, 3);
    // Deno closes a connection without the alert that says why.
    assert.match(stderr, Deno.env.has("SLUICE_BINARY") ? toClient : /TLS|closed the connection/);
    if (words.length < 4) await becomes(() => inLog.test(broker.stderr), true);
  }
  const foreign = await write("foreign", await TestAuthority.make());
  const expired = await write("expired", authority, { days: -1 });
  for (const certificate of [foreign, expired]) {
    const words = ["topic", "list", "--timeout", "5s", "--ca", ca, "--cert", certificate];
    const { code, stderr } = await runSluice(words, { env });
    assert.equal(code, 3);
    assert.match(stderr, /Do the brokers accept your certificate\?/);
  }
  assert.doesNotMatch(broker.stderr, /PRIVATE KEY/);
});

Deno.test("a command with a valid certificate but no SASL credentials exits with 3 on a SASL_SSL listener, with an authentication hint", async () => {
  const users = { "cluster.first.users": "bob:b0b", "ssl.client.auth": "none" };
  const protocols = { "listener.security.protocol.map": "PLAINTEXT:SASL_SSL,CONTROLLER:PLAINTEXT" };
  await using broker = await startBroker({ configs: secured({ ...users, ...protocols }) });
  const words = ["topic", "list", "-b", `localhost:${broker.address.port}`, "--ca", ca, "--cert", alice];
  const { code, stderr } = await runSluice(words);
  assert.equal(code, 3);
  assert.match(stderr, /Does the cluster require authentication\?/);
});

Deno.test("TLS files from sluice certificate let three nodes form a cluster that serves a client, also after the first node stops", async () => {
  const certificates = `${directory}/made`;
  const words = ["certificate", "localhost,127.0.0.1", "--client", "alice", "--dir", certificates];
  const made = await runSluice(words);
  assert.equal(made.code, 0, made.stderr);
  for (const name of ["ca.key", "localhost.pem", "alice.pem"]) {
    assert.equal(Deno.statSync(`${certificates}/${name}`).mode! & 0o777, 0o600, name);
  }
  const args = ["--tls", `${certificates}/localhost.pem`];
  await using first = await startBroker({ args });
  const join = ["--join", `localhost:${first.address.port}`];
  await using second = await startBroker({ args: [...args, ...join] });
  await using third = await startBroker({ args: [...args, ...join] });

  const env = { SLUICE_BOOTSTRAP: `localhost:${second.address.port}` };
  const access = ["--cert", `${certificates}/alice.pem`];
  const create = ["topic", "create", "orders", "-r", "3", "--config", "min.insync.replicas=2", ...access];
  assert.equal((await runSluice(create, { env })).code, 0);
  assert.equal((await runSluice(["produce", "orders", ...access], { env, input: "one\n" })).code, 0);
  await first.stop();
  const read = await runSluice(["consume", "orders", "--from", "start", "--exit", ...access], { env });
  assert.equal(read.stdout, "one\n", read.stderr);
  assert.equal(third.stderr.includes('"level":"error"'), false, third.stderr);
});

Deno.test("after the broker's certificate is replaced, new connections get the new certificate and existing connections stay open", async () => {
  const path = await write("renewed");
  const configs = secured({ "ssl.keystore.location": path, "ssl.allow.dn.changes": "true" });
  await using broker = await startBroker({ configs });
  const options = {
    host: "127.0.0.1",
    port: broker.address.port,
    ca: authority.identity.certificate,
    cert: Deno.readTextFileSync(alice),
    key: Deno.readTextFileSync(alice),
  };
  const open = () =>
    new Promise<tls.TLSSocket>((resolve, reject) => {
      const socket = tls.connect(options, () => resolve(socket));
      socket.once("error", reject);
    });
  const held = await open();
  let isCut = false;
  held.on("close", () => isCut = true);
  const before = held.getPeerCertificate().serialNumber;
  Deno.renameSync(await write("next"), path);
  const shown = async () => {
    const socket = await open();
    const { subject } = socket.getPeerCertificate();
    socket.destroy();
    return subject.CN;
  };
  await becomes(shown, "next");
  assert.equal(held.getPeerCertificate().serialNumber, before);
  assert.equal(isCut, false);
  held.destroy();

  const env = { SLUICE_BOOTSTRAP: `localhost:${broker.address.port}` };
  const set = (file: string) => {
    const change = `listener.name.plaintext.ssl.keystore.location=${file}`;
    return runSluice(["config", "set", change, "--broker", "1", "--ca", ca, "--cert", alice], { env });
  };
  assert.match((await set("/no/such/file")).stderr, /ssl\.keystore\.location: "\/no\/such\/file"/);
  assert.equal((await set(node)).code, 0);
  await becomes(shown, "node");
  assert.equal((await set(path)).code, 0);
  await becomes(shown, "next");

  // What cannot be used is said, and the last one stays.
  Deno.writeTextFileSync(path, "not a certificate");
  await becomes(() => /cannot use the new certificates; keeping/.test(broker.stderr), true);
  assert.equal(await shown(), "next");
});

Deno.test("with http.tls, HTTPS uses the broker's certificate and refuses a client without a certificate", async () => {
  const configs = secured({ "http.tls": "true" });
  await using broker = await startBroker({ configs, http: "127.0.0.1:0" });
  const url = `${broker.httpUrl.replace("http:", "https:")}/health/live`;
  const pem = Deno.readTextFileSync(alice);
  const caCerts = [authority.identity.certificate];
  using known = Deno.createHttpClient({ caCerts, cert: pem, key: pem });
  const ask = (client: Deno.HttpClient) => fetch(url, { client } as RequestInit);
  assert.equal((await ask(known)).status, 200);
  using unknown = Deno.createHttpClient({ caCerts });
  await assert.rejects(ask(unknown));
});
