/** The configs that people set most, in compose files and with kafka-configs, and what comes of them. */

import assert from "node:assert/strict";
import * as tls from "node:tls";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { apiVersions } from "../../../src/common/protocol/messages/18_api_versions.ts";
import { createAcls } from "../../../src/common/protocol/messages/30_create_acls.ts";
import type { Address } from "../../../src/common/platform/network/network.ts";
import { batch } from "../../harness/batches.ts";
import { programs } from "../../harness/runtimes.ts";
import { startBroker, temporaryDirectory } from "../../harness/broker.ts";
import { TestAuthority } from "../../harness/certificates.ts";
import { becomes } from "../../harness/eventually.ts";
import { startNode } from "../../harness/node.ts";
import {
  createTopic,
  offsetOf,
  produceTo,
  setConfigs,
  tryFetch,
  tryProduce,
} from "../../harness/requests.ts";
import { runSluice } from "../../harness/sluice_command.ts";
import { WireClient } from "../../harness/wire.ts";

const allBrokers = { broker: "" } as const;

async function isServed(address: Address): Promise<boolean> {
  using client = await WireClient.connect(address);
  const asked = client.send(apiVersions, 3, { clientSoftwareName: "test", clientSoftwareVersion: "1" });
  return await asked.then(() => true, () => false);
}

Deno.test("listener.name.<name>.max.connections limits only that listener, and unsupported per-listener configs are refused", async () => {
  await using node = await startNode({
    "listeners": "INTERNAL://127.0.0.1:0,PUBLIC://127.0.0.1:0",
    "listener.security.protocol.map": "INTERNAL:PLAINTEXT,PUBLIC:PLAINTEXT,CONTROLLER:PLAINTEXT",
  });
  const [internal, open] = ["INTERNAL", "PUBLIC"].map((name) => node.node.addresses.get(name)!);
  using admin = await WireClient.connect(internal!);
  const set = (name: string, value: string) =>
    setConfigs(admin, { broker: 1 }, { [`listener.name.public.${name}`]: value });
  using first = await WireClient.connect(open!);
  await first.send(apiVersions, 3, { clientSoftwareName: "test", clientSoftwareVersion: "1" });
  assert.equal(await set("max.connections", "1"), null);
  await becomes(() => isServed(open!), false);
  assert.equal(await isServed(internal!), true);
  assert.match(node.log.join("\n"), /refused a connection .*"listener\.name\.public\.max\.connections"/);
  assert.equal(await set("max.connections", "2"), null);
  await becomes(() => isServed(open!), true);
  const ofAll = (value: string) =>
    setConfigs(admin, allBrokers, { "listener.name.public.max.connections": value });
  assert.equal(await ofAll("1"), null);
  assert.equal(
    await setConfigs(admin, { broker: 1 }, { "listener.name.public.max.connections": null }),
    null,
  );
  await becomes(() => isServed(open!), false);
  assert.equal(await set("message.max.bytes", "2000"), null);
  await becomes(
    () => /have no effect in Sluice .*"listener\.name\.public\.message/.test(node.log.join("\n")),
    true,
  );
});

Deno.test("a changed cluster-wide default config takes effect on existing topics without a restart", async () => {
  await using node = await startNode({
    "log.initial.task.delay.ms": 50,
    "log.retention.check.interval.ms": 50,
  });
  using client = await WireClient.connect(node.address);
  await createTopic(client, "t");
  await createTopic(client, "own", { configs: { "max.message.bytes": "5000", "retention.ms": "-1" } });
  const produce = (topic: string, bytes: number, timestamp = Date.now()) =>
    tryProduce(client, { topic }, batch([{ value: new Uint8Array(bytes), timestamp }]));
  assert.equal((await produce("t", 3000)).errorCode, ErrorCode.NONE);

  const set = (configs: Record<string, string | null>) => setConfigs(client, allBrokers, configs);
  assert.equal(
    await set({ "message.max.bytes": "2000", "log.message.timestamp.type": "LogAppendTime" }),
    null,
  );
  await becomes(async () => (await produce("t", 3000)).errorCode, ErrorCode.MESSAGE_TOO_LARGE);
  assert.equal((await produce("own", 3000)).errorCode, ErrorCode.NONE);
  assert.ok((await produce("t", 10, 1_000_000)).logAppendTimeMs > 1_000_000);

  assert.equal(await set({ "compression.type": "gzip" }), null);
  const end = await offsetOf(client, { topic: "t" }, -1);
  await produce("t", 1500);
  assert.ok((await tryFetch(client, { topic: "t" }, end)).records!.length < 500);

  assert.equal(await set({ "log.retention.ms": "1" }), null);
  await becomes(() => offsetOf(client, { topic: "t" }, -2), end + 1);
  assert.equal(await offsetOf(client, { topic: "own" }, -2), 0);
});

Deno.test("a topic without ACLs is accessible to an ordinary user only if allow.everyone.if.no.acl.found is true", async () => {
  for (const isOpen of [true, false]) {
    await using node = await startNode({
      "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "allow.everyone.if.no.acl.found": isOpen,
      ...(isOpen ? {} : { "super.users": "User:admin" }),
    });
    using client = await WireClient.connect(node.address);
    const { errorCode } = await tryProduce(client, { topic: "t" }, batch(["a"]));
    assert.equal(
      errorCode,
      isOpen ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : ErrorCode.TOPIC_AUTHORIZATION_FAILED,
    );
    if (!isOpen) continue;
    // A rule for somebody else closes the topic for the rest.
    const rule = { resourceType: 2, resourceName: "t", operation: 4, permissionType: 3 };
    await client.send(createAcls, 3, { creations: [{ ...rule, principal: "User:alice", host: "*" }] });
    const produce = async () => (await tryProduce(client, { topic: "t" }, batch(["a"]))).errorCode;
    await becomes(produce, ErrorCode.TOPIC_AUTHORIZATION_FAILED);
  }
});

Deno.test("with log.cleaner.enable=false, a compacted topic keeps superseded records", async () => {
  await using node = await startNode({
    "log.cleaner.enable": false,
    "log.cleaner.backoff.ms": 10,
    "log.cleaner.min.cleanable.ratio": 0,
    "log.roll.ms": 10,
  });
  using client = await WireClient.connect(node.address);
  await createTopic(client, "t", { configs: { "cleanup.policy": "compact" } });
  for (let count = 0; count < 5; count++) {
    await produceTo(client, { topic: "t" }, batch([{ key: "k", value: `${count}` }]));
    await new Promise((resolve) => setTimeout(resolve, 60));
  }
  const { records } = await tryFetch(client, { topic: "t" }, 0);
  assert.equal(records![7], 0);
  assert.equal(new DataView(records!.buffer, records!.byteOffset).getBigInt64(0), 0n);
});

Deno.test("ssl.principal.mapping.rules maps a client certificate's name to its principal", async () => {
  const authority = await TestAuthority.make();
  const directory = temporaryDirectory();
  const write = async (name: string) => {
    const { key, certificate } = await authority.issue(name);
    Deno.writeTextFileSync(`${directory}/${name}.pem`, key + certificate);
    return `${directory}/${name}.pem`;
  };
  const ca = `${directory}/ca.pem`;
  Deno.writeTextFileSync(ca, authority.identity.certificate);
  await using node = await startNode({
    "listeners": "SSL://127.0.0.1:0",
    "ssl.keystore.location": await write("node"),
    "ssl.truststore.location": ca,
    "ssl.client.auth": "required",
    "ssl.principal.mapping.rules": "RULE:^CN=(.*)$/svc-$1/L,DEFAULT",
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:svc-node;User:svc-alice",
  });
  const env = { SLUICE_BOOTSTRAP: `localhost:${node.address.port}` };
  const create = async (name: string) => {
    const certificate = await write(name);
    return await runSluice(["topic", "create", name, "--ca", ca, "--cert", certificate], { env });
  };
  const [alice, bob] = await Promise.all([create("Alice"), create("Bob")]);
  assert.equal(alice!.code, 0, alice!.stderr);
  assert.match(bob!.stderr, /TOPIC_AUTHORIZATION_FAILED|may not/);
});

Deno.test("TLS uses the versions and ciphers of ssl.enabled.protocols and ssl.cipher.suites", async () => {
  const authority = await TestAuthority.make();
  const { key, certificate } = await authority.issue("node");
  const file = `${temporaryDirectory()}/node.pem`;
  Deno.writeTextFileSync(file, key + certificate);
  const listen = {
    "listeners": "SSL://127.0.0.1:0",
    "ssl.keystore.type": "PEM",
    "ssl.keystore.location": file,
  };
  const agreed = ({ port }: Address, options: tls.ConnectionOptions) =>
    new Promise<string | null>((resolve) => {
      const ca = authority.identity.certificate;
      const socket = tls.connect({ host: "127.0.0.1", port, ca, servername: "localhost", ...options }, () => {
        resolve(`${socket.getProtocol()} ${socket.getCipher().name}`);
        socket.destroy();
      });
      socket.on("error", () => resolve(null));
    });
  {
    await using node = await startNode({ ...listen, "ssl.enabled.protocols": "TLSv1.3" });
    assert.equal(await agreed(node.address, { maxVersion: "TLSv1.2" }), null);
    assert.match(await agreed(node.address, {}) ?? "", /^TLSv1\.3 /);
  }
  const cipher = "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384";
  const configs = {
    ...listen,
    "ssl.enabled.protocols": "TLSv1.2",
    "ssl.cipher.suites": `${cipher},TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384`,
  };
  await assert.rejects(startNode(configs), /ssl\.cipher\.suites: this runtime cannot turn off/);
  await using broker = await startBroker({ configs, listensAsConfigured: true, program: programs["bun"]! });
  assert.match(await agreed(broker.address, {}) ?? "", /^TLSv1\.2 .*AES.*256.*GCM.*384/);
});
