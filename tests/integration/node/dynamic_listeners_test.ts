/** Listeners are opened, moved and closed while a broker runs (KIP-226), and nobody else notices. */

import assert from "node:assert/strict";
import { freePort } from "../../../scripts/testing/free_ports.ts";
import { metadata } from "../../../src/common/protocol/messages/03_metadata.ts";
import { incrementalAlterConfigs } from "../../../src/common/protocol/messages/44_incremental_alter_configs.ts";
import type { Address } from "../../../src/common/platform/network/network.ts";
import { temporaryDirectory } from "../../harness/broker.ts";
import { TestAuthority } from "../../harness/certificates.ts";
import { becomes } from "../../harness/eventually.ts";
import { startNode, type TestNode } from "../../harness/node.ts";
import { setConfigs } from "../../harness/requests.ts";
import { WireClient } from "../../harness/wire.ts";

const FIXED = "INSIDE://127.0.0.1:0,CONTROLLER://127.0.0.1:0";
const MAP = "INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT,NEW:PLAINTEXT,CONTROLLER:PLAINTEXT";
const everything = { topics: [], allowAutoTopicCreation: false };

/** A node with a listener between the brokers, one of the controller, and one for others. */
function startWithThree(settings = {}): Promise<TestNode> {
  return startNode({
    "node.id": 1,
    "listeners": `${FIXED},OUTSIDE://127.0.0.1:0`,
    "listener.security.protocol.map": MAP,
    "inter.broker.listener.name": "INSIDE",
    "controller.listener.names": "CONTROLLER",
    ...settings,
  });
}

/** The broker as a client that comes to `port` is told it; null when nobody answers there. */
async function toldAt(port: number): Promise<string | null> {
  try {
    using client = await WireClient.connect({ host: "127.0.0.1", port });
    const { brokers: [broker] } = await client.send(metadata, 12, everything);
    return `${broker!.host}:${broker!.port}`;
  } catch {
    return null;
  }
}

const insideOf = ({ node }: TestNode): Address => node.addresses.get("INSIDE")!;
const registered = ({ image }: TestNode) =>
  [...image().brokers.values()][0]!.endpoints.map(({ name }) => name).join();

Deno.test("a listener can be added, moved and removed without closing connections on other listeners", async () => {
  await using node = await startWithThree();
  using client = await WireClient.connect(insideOf(node));
  using outside = await WireClient.connect(node.node.addresses.get("OUTSIDE")!);
  const listen = (others: string) => setConfigs(client, { broker: 1 }, { "listeners": `${FIXED},${others}` });

  const [first, second] = [freePort(), freePort()];
  assert.equal(await listen(`OUTSIDE://127.0.0.1:0,NEW://127.0.0.1:${first}`), null);
  await becomes(() => toldAt(first), `127.0.0.1:${first}`);
  await becomes(() => registered(node), "INSIDE,OUTSIDE,NEW");

  using early = await WireClient.connect({ host: "127.0.0.1", port: first });
  assert.equal(await listen(`OUTSIDE://127.0.0.1:0,NEW://127.0.0.1:${second}`), null);
  await becomes(() => toldAt(second), `127.0.0.1:${second}`);
  await becomes(() => toldAt(first), null);
  assert.equal((await early.send(metadata, 12, everything)).brokers.length, 1);

  assert.equal(await listen("OUTSIDE://127.0.0.1:0"), null);
  await becomes(() => toldAt(second), null);
  await becomes(() => registered(node), "INSIDE,OUTSIDE");
  assert.ok(await early.isClosedByBroker());
  assert.equal((await outside.send(metadata, 12, everything)).brokers.length, 1);
  assert.deepEqual(node.log.filter((line) => line.startsWith("error")), []);
});

Deno.test("an unsupported dynamic listener change is refused with the reason, and the listeners stay unchanged", async () => {
  await using node = await startWithThree();
  using client = await WireClient.connect(insideOf(node));
  const taken = insideOf(node).port;
  const cases: [Record<string, string>, RegExp][] = [
    [
      { "listeners": "OUTSIDE://:0,CONTROLLER://127.0.0.1:0" },
      /remove the listener INSIDE .* it is the inter-broker listener/,
    ],
    [
      { "listeners": FIXED.replace(":0,", ":1,") },
      /remove the listener INSIDE .* it is the inter-broker listener/,
    ],
    [
      { "listeners": "INSIDE://127.0.0.1:0" },
      /remove the listener CONTROLLER .* it is a controller listener/,
    ],
    [{ "listeners": `${FIXED},NEW://127.0.0.1:${taken}` }, new RegExp(`127.0.0.1:${taken}`)],
    [{ "listeners": `${FIXED},OTHER://127.0.0.1:0` }, /"OTHER" has no security protocol/],
    [{ "listeners": `${FIXED},NEW` }, /"NEW"; expected NAME:\/\/HOST:PORT/],
    [{ "listeners": `${FIXED},SSL://127.0.0.1:0` }, /listener SSL: TLS needs a key/],
    [{ "advertised.listeners": "ELSE://example:1" }, /"ELSE" is not one of the listeners/],
    [
      { "listener.security.protocol.map": MAP.replace("OUTSIDE:PLAIN", "OUTSIDE:SASL_PLAIN") },
      /open listener OUTSIDE from PLAINTEXT/,
    ],
  ];
  for (const [settings, reason] of cases) {
    assert.match(await setConfigs(client, { broker: 1 }, settings) ?? "", reason);
  }
  assert.equal(registered(node), "INSIDE,OUTSIDE");
});

Deno.test("IncrementalAlterConfigs refuses an invalid listeners change, and still applies the request's other resource", async () => {
  await using node = await startWithThree();
  using client = await WireClient.connect(insideOf(node));
  const { responses } = await client.send(incrementalAlterConfigs, 1, {
    resources: [
      { resourceName: "1", configs: [{ name: "listeners", configOperation: 0, value: "INSIDE://:1" }] },
      { resourceName: "", configs: [{ name: "max.connections", configOperation: 0, value: "99" }] },
    ].map((one) => ({ resourceType: 4, ...one })),
    validateOnly: false,
  });
  assert.deepEqual(responses.map(({ resourceName, errorCode }) => [resourceName, errorCode]), [
    ["1", 42],
    ["", 0],
  ]);
});

Deno.test("a dynamic change of advertised.listeners is returned in Metadata, and dynamically added listeners survive a restart", async () => {
  const directory = temporaryDirectory();
  const port = freePort();
  {
    await using node = await startWithThree({ "log.dirs": directory });
    using client = await WireClient.connect(insideOf(node));
    const refused = await setConfigs(
      client,
      { broker: 1 },
      {
        "listeners": `${FIXED},NEW://127.0.0.1:${port}`,
        "advertised.listeners": "NEW://kafka.example:19092",
      },
    );
    assert.equal(refused, null);
    await becomes(() => toldAt(port), "kafka.example:19092");
  }
  await using node = await startWithThree({ "log.dirs": directory });
  assert.equal(await toldAt(port), "kafka.example:19092");
  await becomes(() => registered(node), "INSIDE,NEW");
  using client = await WireClient.connect(insideOf(node));
  assert.equal(await setConfigs(client, { broker: 1 }, { "advertised.listeners": null }), null);
  await becomes(() => toldAt(port), `127.0.0.1:${port}`);
});

Deno.test("a TLS listener can be added at runtime in the same config change as its key and certificate", async () => {
  const authority = await TestAuthority.make();
  const { key, certificate } = await authority.issue("node");
  await using node = await startWithThree();
  using client = await WireClient.connect(insideOf(node));
  const port = freePort();
  const refused = await setConfigs(
    client,
    { broker: 1 },
    {
      "listeners": `${FIXED},SSL://127.0.0.1:${port}`,
      "listener.name.ssl.ssl.keystore.type": "PEM",
      "listener.name.ssl.ssl.keystore.key": key,
      "listener.name.ssl.ssl.keystore.certificate.chain": certificate,
    },
  );
  assert.equal(refused, null);
  const isTrusted = async () => {
    try {
      const caCerts = [authority.identity.certificate];
      (await Deno.connectTls({ hostname: "localhost", port, caCerts })).close();
      return true;
    } catch {
      return false;
    }
  };
  await becomes(isTrusted, true);
});
