/** The metrics that clients report about themselves (KIP-714), on the wire. Real clients are in tests/interop. */

import assert from "node:assert/strict";
import { ZERO_UUID } from "../../../src/common/core/bytes/uuid.ts";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { apiVersions } from "../../../src/common/protocol/messages/18_api_versions.ts";
import { compress, compressionId } from "../../../src/common/records/compression/codec.ts";
import { bootstrapOf, sharedBroker } from "../../harness/broker.ts";
import { commands, runCommand } from "../../harness/command.ts";
import { becomes } from "../../harness/eventually.ts";
import { Scrape } from "../../harness/metrics.ts";
import { otlp, subscribed } from "../../harness/telemetry.ts";
import type { WireClient } from "../../harness/wire.ts";
import { wireTests } from "../../harness/wire_test_case.ts";

const shared = sharedBroker({
  http: "127.0.0.1:0",
  configs: { "telemetry.max.bytes": 50_000, "metrics.max.client.series": 1_200 },
});
const test = wireTests(shared);
const GAUGE = "sluice_client_reported";
const COUNTER = "sluice_client_reported_events_total";
const scrape = () => Scrape.of(shared.broker.httpUrl);
const sluice = commands(shared, { group: "telemetry" }).run;

async function done(line: string): Promise<string> {
  const { code, stdout, stderr } = await sluice(line);
  assert.equal(code, 0, stderr);
  return stdout;
}

async function offered(client: WireClient, clientSoftwareName = "tested"): Promise<number[]> {
  const { apiKeys } = await client.send(apiVersions, 3, { clientSoftwareName, clientSoftwareVersion: "1" });
  return apiKeys.map(({ apiKey }) => apiKey).filter((key) => key === 71 || key === 72);
}

test("telemetry: ApiVersions lists GetTelemetrySubscriptions and PushTelemetry only while a subscription exists", async (client) => {
  assert.deepEqual(await offered(client), []);
  await done("subscribe s");
  assert.deepEqual(await offered(client), [71, 72]);
  assert.match(await done("list"), /^s\s+30000\s.*producer\.record\.queue\.time/m);
  await done("unsubscribe s --dry-run");
  assert.deepEqual(await offered(client), [71, 72]);
  await done("unsubscribe s");
  assert.deepEqual(await offered(client), []);
  assert.deepEqual(
    (await subscribed(client)).requestedMetrics,
    [],
    "a client that still asks is told to stop",
  );
  assert.match((await sluice("unsubscribe s")).stderr, /no such subscription/);
});

test("telemetry: a subscription with an invalid metric prefix or match pattern is refused", async (client) => {
  const cases = [
    ["--metrics org.apache.kafka.*", /invalid metrics "org.apache.kafka.\*": expected a prefix/],
    ["--match client_id=(?!internal).*", /invalid match "client_id=\(\?!internal\).\*": .*RE2/],
    ["--match client_id=a{1,3}", /invalid match .* no comma/],
    ["--match billing", /invalid match "billing": expected KEY=PATTERN.* client_software_name/],
    ["--match client.id=billing", /expected KEY=PATTERN/],
  ] as const;
  for (const [flags, message] of cases) {
    const { code, stderr } = await sluice(`subscribe s ${flags}`);
    assert.notEqual(code, 0);
    assert.match(stderr, message);
  }
  assert.deepEqual(await offered(client), []);
});

test("telemetry: a client gets the union of the subscriptions that match it", async (client, connect) => {
  await done("subscribe s --metrics a. --interval-ms 9000");
  await done(
    "subscribe some --metrics b. --interval-ms 8000 --match client_software_name=spec.* --match client_id=wire-test",
  );
  const special = await connect();
  await offered(special, "special");
  await offered(client, "unspecial");
  const [one, other] = [await subscribed(special), await subscribed(client)];
  assert.deepEqual([one.requestedMetrics, one.pushIntervalMs], [["a.", "b."], 8_000]);
  assert.deepEqual([other.requestedMetrics, other.pushIntervalMs], [["a."], 9_000]);
  assert.deepEqual(
    [one.acceptedCompressionTypes, one.telemetryMaxBytes, one.deltaTemporality],
    [[4, 3, 1, 2], 50_000, true],
  );
  await done("unsubscribe some");
  assert.equal(await one.push(otlp([])), ErrorCode.UNKNOWN_SUBSCRIPTION_ID);
  assert.deepEqual((await subscribed(special, one.clientInstanceId)).requestedMetrics, ["a."]);
  assert.equal(await other.push(otlp([])), ErrorCode.NONE);
});

test(
  "telemetry: for a client other than the Java client, the requested metric prefixes end with org.apache.kafka.",
  async (_, connect) => {
    await done("subscribe s --metrics producer.record,org.apache.kafka.consumer.x --metrics z.");
    const expected = {
      "apache-kafka-java": ["org.apache.kafka.consumer.x", "org.apache.kafka.producer.record", "z."],
      "confluent-kafka-python": ["org.apache.kafka."],
      "some-wrapper": ["z.", "org.apache.kafka."],
    };
    for (const [software, prefixes] of Object.entries(expected)) {
      const client = await connect();
      await offered(client, software);
      const { requestedMetrics, push } = await subscribed(client);
      assert.deepEqual(requestedMetrics, prefixes);
      assert.equal(await push(otlp([]), { metrics: null, compressionType: 4 }), ErrorCode.NONE);
    }
  },
);

test("telemetry: cluster connections --metrics lists pushed values without the org.apache.kafka prefix", async (client) => {
  await done("subscribe s --metrics producer.record.error.total");
  await (await subscribed(client)).push(
    otlp([{ name: "org.apache.kafka.producer.record.error.total", delta: 3 }]),
  );
  const { stdout } = await runCommand([
    "cluster",
    "connections",
    "--metrics",
    "-b",
    bootstrapOf(shared.address),
  ]);
  assert.match(stdout, /wire-test\s+producer\.record\.error\.total\s+-\s+3$/m);
});

test("telemetry: PushTelemetry with a zero instance id, an unknown codec or an oversized payload gets Kafka's error code", async (client) => {
  await done("subscribe s --metrics * --interval-ms 3600000");
  const first = async (metrics: Uint8Array, fields = {}) =>
    await (await subscribed(client)).push(metrics, fields);
  assert.equal(await first(otlp([]), { clientInstanceId: ZERO_UUID }), ErrorCode.INVALID_REQUEST);
  assert.equal(await first(otlp([]), { compressionType: 9 }), ErrorCode.UNSUPPORTED_COMPRESSION_TYPE);
  assert.equal(await first(new Uint8Array(50_001)), ErrorCode.TELEMETRY_TOO_LARGE);
  const bomb = compress("gzip", new Uint8Array(10_000_000));
  assert.equal(await first(bomb, { compressionType: compressionId("gzip") }), ErrorCode.TELEMETRY_TOO_LARGE);
  assert.equal(await first(new Uint8Array([1, 2, 3]), { compressionType: 4 }), ErrorCode.INVALID_RECORD);
  assert.equal(await first(otlp([{ name: "cut", value: 1 }]).slice(0, -3)), ErrorCode.INVALID_RECORD);
  const { push, clientInstanceId } = await subscribed(client);
  assert.equal((await subscribed(client, clientInstanceId)).errorCode, ErrorCode.THROTTLING_QUOTA_EXCEEDED);
  assert.equal(await push(otlp([])), ErrorCode.NONE);
  assert.equal(await push(otlp([])), ErrorCode.THROTTLING_QUOTA_EXCEEDED);
  assert.equal(await push(otlp([]), { terminating: true }), ErrorCode.NONE);
  assert.equal(await push(otlp([]), { terminating: true }), ErrorCode.INVALID_REQUEST);
});

test(
  "telemetry: pushed metrics appear on /metrics with deltas summed, and are removed after the client leaves",
  async (_, connect) => {
    await done("subscribe s --metrics a. --interval-ms 100");
    const client = await connect();
    const { push, clientInstanceId } = await subscribed(client);
    const name = 'a."} 1\n# HELP \\';
    for (const codec of ["gzip", "snappy", "lz4", "zstd"] as const) {
      const bytes = otlp([
        { name, value: 1.5, attributes: { topic: "t", node: 1 } },
        { name: "a.errors", delta: 2 },
        { name: "a.no.samples", value: NaN },
        { name: "b.not.wanted", value: 1 },
      ], { group_id: "g" });
      await becomes(
        () => push(compress(codec, bytes), { compressionType: compressionId(codec) }),
        ErrorCode.NONE,
      );
    }
    const labels = { client_id: "wire-test", client_instance_id: clientInstanceId, group: "g" };
    await becomes(async () => (await scrape()).value(COUNTER, { ...labels, name: "a.errors" }), 8);
    assert.deepEqual(
      (await scrape()).find(GAUGE, labels).map((
        { labels, value },
      ) => [labels["name"], labels["attributes"], value]),
      [[name, "node=1,topic=t", 1.5]],
    );
    client.close();
    await becomes(async () => (await scrape()).find(GAUGE).length, 0);
  },
);

test(
  "telemetry: pushed metric series beyond the per-client or broker-wide limit are left out of /metrics",
  async (client, connect) => {
    await done("subscribe s --metrics *");
    const many = otlp(Array.from({ length: 1_100 }, (_, index) => ({ name: `m${index}`, value: 1 })));
    const counts = async () => {
      const page = await scrape();
      return `${page.find(GAUGE).length} kept, ${
        page.value("sluice_metrics_left_out", { kind: "client_series" })
      } left out`;
    };
    assert.equal(await (await subscribed(await connect())).push(many), ErrorCode.NONE);
    await becomes(counts, "1000 kept, 100 left out");
    assert.equal(await (await subscribed(client)).push(many), ErrorCode.NONE);
    await becomes(counts, "1200 kept, 1000 left out");
    for (let invented = 0; invented < 16; invented++) await subscribed(client);
    await becomes(counts, "1000 kept, 100 left out");
  },
);
