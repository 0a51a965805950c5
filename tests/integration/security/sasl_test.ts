/** Logins over the wire, right and wrong: Kafka's errors, one line in the log, nobody else disturbed. */

import assert from "node:assert/strict";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { metadata } from "../../../src/common/protocol/messages/03_metadata.ts";
import { saslHandshake } from "../../../src/common/protocol/messages/17_sasl_handshake.ts";
import { apiVersions } from "../../../src/common/protocol/messages/18_api_versions.ts";
import { saslAuthenticate } from "../../../src/common/protocol/messages/36_sasl_authenticate.ts";
import { sharedBroker } from "../../harness/broker.ts";
import { becomes } from "../../harness/eventually.ts";
import { Scrape } from "../../harness/metrics.ts";
import { encodeRequest, framed, WireClient } from "../../harness/wire.ts";

const plainModule = "org.apache.kafka.common.security.plain.PlainLoginModule";

const shared = sharedBroker({
  http: "127.0.0.1:0",
  configs: {
    "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
    "sasl.enabled.mechanisms": "PLAIN",
    "sasl.server.max.receive.size": 4096,
    "connection.failed.authentication.delay.ms": 150,
    "listener.name.plaintext.plain.sasl.jaas.config":
      `${plainModule} required user_alice="alice-secret" user_bob="b";`,
  },
});

const anyTopic = { topics: [], allowAutoTopicCreation: false };

function plainToken(user: string, password: string, actAs = ""): Uint8Array {
  return new TextEncoder().encode(`${actAs}\0${user}\0${password}`);
}

async function logIn(client: WireClient, token: Uint8Array, version = 2) {
  const greeting = await client.send(saslHandshake, 1, { mechanism: "PLAIN" });
  assert.deepEqual(greeting, { errorCode: 0, mechanisms: ["PLAIN"] });
  return await client.send(saslAuthenticate, version, { authBytes: token });
}

for (const version of [0, 1, 2]) {
  Deno.test(`sasl: a client is served after authenticating with SaslAuthenticate v${version}`, async () => {
    using client = await WireClient.connect(shared.address);
    assert.equal((await client.send(apiVersions, 3, software)).errorCode, 0);
    assert.equal((await logIn(client, plainToken("alice", "alice-secret"), version)).errorCode, 0);
    assert.equal((await client.send(metadata, 9, anyTopic)).brokers.length, 1);
  });
}

const software = { clientSoftwareName: "wire-test", clientSoftwareVersion: "1" };

Deno.test("sasl: after SaslHandshake v0, a short raw PLAIN token without a request header authenticates the client", async () => {
  using client = await WireClient.connect(shared.address);
  await client.send(saslHandshake, 0, { mechanism: "PLAIN" });
  await client.write(framed(plainToken("bob", "b")));
  assert.deepEqual(await client.readFrame(), new Uint8Array(0));
  assert.equal((await client.send(metadata, 9, anyTopic)).brokers.length, 1);
});

const refusals: readonly [string, Uint8Array, RegExp][] = [
  ["a wrong password", plainToken("alice", "bob-secret"), /Invalid username or password/],
  ["an unknown user", plainToken("carol", "alice-secret"), /Invalid username or password/],
  ["no password", plainToken("alice", ""), /password not specified/],
  ["somebody else's name", plainToken("alice", "alice-secret", "bob"), /different from username/],
  ["bytes that are no token", new Uint8Array([1, 2, 3]), /expected 3 tokens, got 1/],
];

for (const [what, token, message] of refusals) {
  Deno.test(`sasl: ${what} is refused after a delay, and logged`, async () => {
    using client = await WireClient.connect(shared.address);
    const before = shared.broker.stderr.length;
    const startMs = performance.now();
    const { errorCode, errorMessage } = await logIn(client, token);
    assert.equal(errorCode, ErrorCode.SASL_AUTHENTICATION_FAILED);
    assert.match(errorMessage!, message);
    assert.ok(performance.now() - startMs >= 149);
    assert.ok(await client.isClosedByBroker());
    const said = () =>
      shared.broker.stderr.slice(before).split("\n").filter((line) =>
        line !== "" && !line.includes("pausedMs")
      );
    await becomes(() => said().length, 1);
    assert.match(said()[0]!, /"a login failed"/);
    assert.doesNotMatch(said()[0]!, /secret/);
  });
}

Deno.test("sasl: an unsupported mechanism is refused with the list of enabled mechanisms", async () => {
  using client = await WireClient.connect(shared.address);
  const answer = await client.send(saslHandshake, 1, { mechanism: "GSSAPI" });
  assert.deepEqual(answer, { errorCode: ErrorCode.UNSUPPORTED_SASL_MECHANISM, mechanisms: ["PLAIN"] });
  assert.ok(await client.isClosedByBroker());
});

Deno.test("sasl: a client is disconnected if it sends a non-handshake request or an oversized frame before authenticating", async () => {
  const early: readonly Uint8Array[] = [
    framed(encodeRequest(metadata, 9, anyTopic)),
    framed(encodeRequest(saslAuthenticate, 2, { authBytes: plainToken("alice", "alice-secret") })),
    framed(new Uint8Array(4097)),
    new TextEncoder().encode("GET / HTTP/1.1\r\n\r\n"),
  ];
  for (const bytes of early) {
    using client = await WireClient.connect(shared.address);
    await client.write(bytes);
    assert.ok(await client.isClosedByBroker());
  }
});

Deno.test("sasl: successful and failed authentications increment sluice_logins_total and sluice_failed_logins_total", async () => {
  const counts = async () => {
    const page = await Scrape.of(shared.broker.httpUrl);
    return { good: page.value("sluice_logins_total")!, bad: page.value("sluice_failed_logins_total")! };
  };
  const before = await counts();
  using alice = await WireClient.connect(shared.address);
  await logIn(alice, plainToken("alice", "alice-secret"));
  using mallory = await WireClient.connect(shared.address);
  await logIn(mallory, plainToken("alice", "guessed"));
  const counted = async () => {
    const { good, bad } = await counts();
    return `${good - before.good} good, ${bad - before.bad} bad`;
  };
  await becomes(counted, "1 good, 1 bad");
});
