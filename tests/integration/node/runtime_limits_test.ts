/** The limits of the manual's page "Limits" hold on every runtime, within bounded memory. */

import assert from "node:assert/strict";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { apiVersions } from "../../../src/common/protocol/messages/18_api_versions.ts";
import { createTopics } from "../../../src/common/protocol/messages/19_create_topics.ts";
import { batch } from "../../harness/batches.ts";
import { type BrokerProcess, startBroker } from "../../harness/broker.ts";
import { until } from "../../harness/eventually.ts";
import { askRaw } from "../../harness/raw_http.ts";
import { createTopic, setConfigs, tryProduce } from "../../harness/requests.ts";
import { allPrograms } from "../../harness/runtimes.ts";
import { WireClient } from "../../harness/wire.ts";

const MIB = 1024 * 1024;
const LOOSE = { sanitizeOps: false, sanitizeResources: false };
const HOST = "host: localhost";

async function statusOf({ httpUrl }: BrokerProcess, path: string, body: string): Promise<number> {
  const response = await fetch(httpUrl + path, {
    method: "POST",
    body,
    headers: { "content-type": "application/json" },
  });
  await response.body?.cancel();
  return response.status;
}

/** Opens 65 event streams, one after the other, and returns their distinct statuses with the number of each. */
async function statusesOfStreams({ httpUrl }: BrokerProcess, path: string): Promise<[number, number][]> {
  const responses: Response[] = [];
  while (responses.length < 65) responses.push(await fetch(httpUrl + path));
  for (const { body } of responses) await body?.cancel();
  return [...Map.groupBy(responses, ({ status }) => status)].map(([status, same]) => [status, same.length]);
}

const limits: Readonly<Record<string, (broker: BrokerProcess, client: WireClient) => Promise<void>>> = {
  async "one batch"(_, client) {
    const { errorCode } = await tryProduce(client, { topic: "t" }, batch(["x".repeat(2 * MIB)]));
    assert.equal(errorCode, ErrorCode.MESSAGE_TOO_LARGE);
  },
  async "one batch after decompression"(_, client) {
    const records = batch([{ value: new Uint8Array(65 * MIB) }], { compression: "gzip" });
    assert.equal((await tryProduce(client, { topic: "t" }, records)).errorCode, ErrorCode.MESSAGE_TOO_LARGE);
  },
  async "one request"({ address }) {
    using client = await WireClient.connect(address);
    await client.write(Uint8Array.of(0x06, 0x40, 0, 1, 0, 0, 0, 0));
    assert.ok(await client.isClosedByBroker());
  },
  async "partitions that one request creates"(_, client) {
    const topic = { name: "wide", numPartitions: 10_001, replicationFactor: 1, assignments: [], configs: [] };
    const { topics } = await client.send(createTopics, 7, { topics: [topic], timeoutMs: 30_000 });
    assert.equal(topics[0]!.errorCode, ErrorCode.POLICY_VIOLATION);
  },
  async "an HTTP body"(broker) {
    const head = ["POST /topics/t/produce HTTP/1.1", HOST, `content-length: ${16 * MIB + 1}`];
    assert.equal((await askRaw(broker.httpUrl, head)).status, 413);
    assert.equal(await statusOf(broker, "/topics/other", " ".repeat(MIB + 1)), 413);
  },
  async "records per HTTP request"(broker) {
    const records = Array.from({ length: 10_001 }, () => ({ value: 1 }));
    assert.ok([413, 422].includes(await statusOf(broker, "/topics/t/produce", JSON.stringify({ records }))));
  },
  async "HTTP headers"({ httpUrl }) {
    const head = ["GET /topics HTTP/1.1", HOST, `x-long: ${"x".repeat(17 * 1024)}`];
    assert.equal((await askRaw(httpUrl, head)).status, 431);
  },
  async "JSON nesting depth"(broker) {
    const body = `{"value":${"[".repeat(100_000)}${"]".repeat(100_000)}}`;
    assert.equal(await statusOf(broker, "/topics/t/produce", body), 400);
  },
  async "streams of records"(broker) {
    assert.deepEqual(await statusesOfStreams(broker, "/topics/t/stream"), [[200, 64], [429, 1]]);
  },
  async "open dashboards"(broker) {
    assert.deepEqual(await statusesOfStreams(broker, "/dashboard/events"), [[200, 64], [503, 1]]);
  },
  async "connections per address"({ address }, client) {
    assert.equal(await setConfigs(client, { broker: "" }, { "max.connections.per.ip": 1 }), null);
    await until(async () => {
      using other = await WireClient.connect(address);
      return await other.send(apiVersions, 0, {}).then(() => false, () => true);
    }, "a closed connection");
  },
};

for (const [runtime, program] of Object.entries(await allPrograms())) {
  Deno.test(`limits hold on ${runtime}`, LOOSE, async (test) => {
    await using broker = await startBroker({ program, http: "127.0.0.1:0", readyTimeoutMs: 180_000 });
    using client = await WireClient.connect(broker.address);
    await createTopic(client, "t");
    for (const [name, check] of Object.entries(limits)) {
      await test.step({ name, ...LOOSE, fn: () => check(broker, client) });
    }
    if (Deno.build.os === "linux") assert.ok(broker.peakResidentBytes() < 1024 * MIB);
  });
}
