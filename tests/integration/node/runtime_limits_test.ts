/** Each limit in the tables of the manual's page "Limits" holds on every runtime, within bounded memory. */

import assert from "node:assert/strict";
import { costlyRecords } from "../../unit/tools/registry/costly_records.ts";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { fetch as fetchApi } from "../../../src/common/protocol/messages/01_fetch.ts";
import { metadata } from "../../../src/common/protocol/messages/03_metadata.ts";
import { findCoordinator } from "../../../src/common/protocol/messages/10_find_coordinator.ts";
import { joinGroup } from "../../../src/common/protocol/messages/11_join_group.ts";
import { apiVersions } from "../../../src/common/protocol/messages/18_api_versions.ts";
import { createTopics } from "../../../src/common/protocol/messages/19_create_topics.ts";
import { withId } from "../../../src/common/schemas/wire_format.ts";
import { batch } from "../../harness/batches.ts";
import {
  bootstrapOf,
  type BrokerOptions,
  type BrokerProcess,
  startBroker,
  startCluster,
  temporaryDirectory,
} from "../../harness/broker.ts";
import { commands } from "../../harness/command.ts";
import { becomes, eventually, until } from "../../harness/eventually.ts";
import { askRaw } from "../../harness/raw_http.ts";
import {
  createTopic,
  produceTo,
  setConfigs,
  topicWith,
  tryFetch,
  tryProduce,
} from "../../harness/requests.ts";
import { programs } from "../../harness/runtimes.ts";
import { IS_LONG } from "../../harness/sample.ts";
import { StreamThread, topologyOf } from "../../harness/streams_groups/thread.ts";
import { framed, WireClient } from "../../harness/wire.ts";

const MIB = 1024 * 1024;
const LOOSE = { sanitizeOps: false, sanitizeResources: false };
const HOST = "host: localhost";
const WAIT_PATH = "/topics/t/partitions/0/consume?offset=latest&timeout=30000";

/** The checks of one broker, by the first cell of their rows in the manual. They run in order. */
type Checks = Readonly<Record<string, (broker: BrokerProcess, client: WireClient) => Promise<void>>>;

async function post({ httpUrl }: BrokerProcess, path: string, body: string | object) {
  const response = await fetch(httpUrl + path, {
    method: "POST",
    body: typeof body === "string" ? body : JSON.stringify(body),
    headers: { "content-type": "application/json" },
  });
  return { status: response.status, text: await response.text() };
}

/** Opens 65 event streams, one after the other, and returns their distinct statuses with the number of each. */
async function statusesOfStreams({ httpUrl }: BrokerProcess, path: string): Promise<[number, number][]> {
  const responses: Response[] = [];
  while (responses.length < 65) responses.push(await fetch(httpUrl + path));
  for (const { body } of responses) await body?.cancel();
  return [...Map.groupBy(responses, ({ status }) => status)].map(([status, same]) => [status, same.length]);
}

/** Sends requests that wait, and returns the first response. The other requests are then cancelled. */
async function firstOf(count: number, url: string, init: RequestInit = {}): Promise<string> {
  const cancel = new AbortController();
  const all = Array.from({ length: count }, () => fetch(url, { ...init, signal: cancel.signal }));
  const first = await Promise.race(all);
  const text = await first.text();
  cancel.abort();
  await Promise.allSettled(all);
  return `${first.status} ${text}`;
}

/** Waits until the broker closes a new connection while it has the config, and then removes the config. */
async function closesConnectionsWith(config: string, { address }: BrokerProcess, client: WireClient) {
  const isClosed = async () => {
    using other = await WireClient.connect(address);
    return await other.send(apiVersions, 0, {}).then(() => false, () => true);
  };
  assert.equal(await setConfigs(client, { broker: "" }, { [config]: 1 }), null);
  await until(isClosed, "a closed connection");
  assert.equal(await setConfigs(client, { broker: "" }, { [config]: null }), null);
  await becomes(isClosed, false);
}

/** Produces a record to a topic that validates it, and returns the reason why it was refused. */
async function refusalOf(broker: BrokerProcess, client: WireClient, name: keyof typeof costlyRecords) {
  const { data, ...schema } = costlyRecords[name];
  const checking = { "confluent.value.schema.validation": "true", "schema.data.validation": "true" };
  const topic = await topicWith(client, checking);
  const { id } = JSON.parse((await post(broker, `/subjects/${topic}-value/versions`, schema)).text);
  const records = batch([{ value: withId(id, data()) }], { compression: "gzip" });
  return (await tryProduce(client, { topic }, records)).recordErrors?.[0]?.batchIndexErrorMessage ?? "";
}

/** Deploys an application that runs `body` for a record of "t", and waits until it has ended for the reason. */
async function endsApplication(broker: BrokerProcess, body: string, reason: RegExp): Promise<void> {
  const { run, output, succeed } = commands(broker, { group: "stream", isProcess: true });
  const file = `${temporaryDirectory()}/app.ts`;
  const text = `import { stream } from "sluice/stream"; stream("in").foreach(() => { ${body} });`;
  Deno.writeTextFileSync(file, text);
  // The application may already have ended when the command looks at it.
  await run(["deploy", file, "--name", "app"]);
  await eventually(async () => assert.match(await output("list -o json"), reason), 180_000);
  await succeed("remove app");
}

const byDefault: Checks = {
  async "one batch of records"(_, client) {
    const { errorCode } = await tryProduce(client, { topic: "t" }, batch(["x".repeat(2 * MIB)]));
    assert.equal(errorCode, ErrorCode.MESSAGE_TOO_LARGE);
  },
  async "one batch after decompression"(_, client) {
    const records = batch([{ value: new Uint8Array(65 * MIB) }], { compression: "gzip" });
    assert.equal((await tryProduce(client, { topic: "t" }, records)).errorCode, ErrorCode.MESSAGE_TOO_LARGE);
  },
  async "one record of a compressed batch"(_, client) {
    const topic = await topicWith(client, { "max.decompressed.message.bytes": "1000" });
    const records = batch([{ value: new Uint8Array(2_000) }], { compression: "gzip" });
    assert.equal((await tryProduce(client, { topic }, records)).errorCode, ErrorCode.INVALID_RECORD);
  },
  async "one request"({ address }) {
    using client = await WireClient.connect(address);
    await client.write(Uint8Array.of(0x06, 0x40, 0, 1, 0, 0, 0, 0));
    assert.ok(await client.isClosedByBroker());
  },
  async "one string of a request, such as a name"({ address }) {
    using client = await WireClient.connect(address);
    // Metadata v9, with one topic whose name has 40,000 bytes.
    const head = [0, 3, 0, 9, 0, 0, 0, 1, 0xff, 0xff, 0, 2, 0xc1, 0xb8, 0x02];
    await client.write(framed(Uint8Array.of(...head, ...new Array(40_000).fill(0x61), 0, 0, 0, 0, 0)));
    assert.ok(await client.isClosedByBroker());
  },
  async "one value of a config"(broker) {
    const value = Array.from({ length: 6_000 }, (_, index) => `${index}:1`).join();
    const { stderr } = await commands(broker).run(
      `config set --topic t leader.replication.throttled.replicas=${value}`,
    );
    assert.match(stderr, /32,?76\d|32 KiB/);
  },
  async "records that one fetch copies in memory"(_, client) {
    const topic = await topicWith(client);
    const records = batch(["x".repeat(1_000_000)]);
    for (let count = 0; count < 6; count++) await produceTo(client, { topic }, records);
    const fetched = await tryFetch(client, { topic }, 0, { minBytes: 5 * MIB, maxWaitMs: 600_000 });
    // Records that are sent from their file are not copied.
    assert.ok([3, 6].includes(fetched.records!.length / records.length), `${fetched.records!.length} bytes`);
  },
  async "members and assignments of a classic group"(_, client) {
    await client.send(findCoordinator, 4, { keyType: 0, coordinatorKeys: ["large"] });
    const protocols = [{ name: "range", metadata: new Uint8Array(2 * MIB) }];
    const request = {
      groupId: "large",
      memberId: "",
      sessionTimeoutMs: 30_000,
      protocolType: "consumer",
      protocols,
    };
    await becomes(
      async () => (await client.send(joinGroup, 3, request)).errorCode,
      ErrorCode.GROUP_MAX_SIZE_REACHED,
    );
  },
  async "subtopologies, and tasks, of a streams group"(_, client) {
    await createTopic(client, "wide", { partitions: 101 });
    for (const count of [1_001, 1_000]) {
      const topology = topologyOf(...new Array(count).fill({ sourceTopics: ["wide"] }));
      const thread = new StreamThread({ topology, groupId: "streams", memberId: "a" });
      await becomes(async () => (await thread.beat(client)).errorCode, ErrorCode.STREAMS_INVALID_TOPOLOGY);
    }
  },
  async "partitions that one request creates"(_, client) {
    const topic = {
      name: "wider",
      numPartitions: 10_001,
      replicationFactor: 1,
      assignments: [],
      configs: [],
    };
    const { topics } = await client.send(createTopics, 7, { topics: [topic], timeoutMs: 30_000 });
    assert.equal(topics[0]!.errorCode, ErrorCode.POLICY_VIOLATION);
  },
  async "request body"(broker) {
    const head = ["POST /topics/t/produce HTTP/1.1", HOST, `content-length: ${16 * MIB + 1}`];
    assert.equal((await askRaw(broker.httpUrl, head)).status, 413);
  },
  async "request body that does not contain records"(broker) {
    assert.equal((await post(broker, "/topics/other", " ".repeat(MIB + 1))).status, 413);
  },
  async "records per request"(broker) {
    const records = Array.from({ length: 10_001 }, () => ({ value: 1 }));
    assert.ok([413, 422].includes((await post(broker, "/topics/t/produce", { records })).status));
  },
  async "headers of one HTTP request"({ httpUrl }) {
    const head = ["GET /topics HTTP/1.1", HOST, `x-long: ${"x".repeat(17 * 1024)}`];
    assert.equal((await askRaw(httpUrl, head)).status, 431);
  },
  async "JSON nesting depth"(broker) {
    const body = `{"value":${"[".repeat(100_000)}${"]".repeat(100_000)}}`;
    assert.equal((await post(broker, "/topics/t/produce", body)).status, 400);
  },
  async "streams of records over HTTP"(broker) {
    assert.deepEqual(await statusesOfStreams(broker, "/topics/t/stream"), [[200, 64], [429, 1]]);
  },
  async "HTTP requests that wait for records or a group"({ httpUrl }) {
    assert.match(await firstOf(65, httpUrl + WAIT_PATH), /^429 .*waiting requests/);
  },
  async "open dashboards"(broker) {
    assert.deepEqual(await statusesOfStreams(broker, "/dashboard/events"), [[200, 64], [503, 1]]);
  },
  async "JSON of one decoded key or value"(broker, client) {
    const topic = await topicWith(client);
    const field = { name: "n".repeat(10_000), type: "boolean" };
    const schema = JSON.stringify({
      type: "array",
      items: { type: "record", name: "Item", fields: [field] },
    });
    const { id } = JSON.parse((await post(broker, `/subjects/${topic}-value/versions`, { schema })).text);
    // The array has 8,192 items of one byte.
    const data = Uint8Array.of(0x80, 0x80, 0x01, ...new Array(8_193).fill(0));
    await produceTo(client, { topic }, batch([{ value: withId(id, data) }]));
    const page = await (await fetch(`${broker.httpUrl}/topics/${topic}/partitions/0/consume`)).json();
    assert.match(page.records[0].valueProblem, /is larger than/);
  },
  "connections per address": (broker, client) =>
    closesConnectionsWith("max.connections.per.ip", broker, client),
  "connections": (broker, client) => closesConnectionsWith("max.connections", broker, client),
  "connections per listener": (broker, client) =>
    closesConnectionsWith("listener.name.plaintext.max.connections", broker, client),
  async "new connections per second"({ address }, client) {
    const config = "max.connection.creation.rate";
    assert.equal(await setConfigs(client, { broker: "" }, { [config]: 1 }), null);
    await until(async () => {
      const start = performance.now();
      using other = await WireClient.connect(address);
      await other.send(apiVersions, 0, {});
      return performance.now() - start > 500;
    }, "a delayed connection");
    assert.equal(await setConfigs(client, { broker: "" }, { [config]: null }), null);
  },
  async "HTTP requests to the controller"({ program }) {
    const node = (id: number): BrokerOptions => ({
      program,
      readyTimeoutMs: 180_000,
      ...id === 1 ? { command: "controller" } : { http: "127.0.0.1:0" },
    });
    await using cluster = await startCluster({ form: "controllers", nodes: 2, voters: 1, node });
    const url = `${cluster.node(2).httpUrl}/topics/slow`;
    const init = { method: "POST", body: "{}", headers: { "content-type": "application/json" } };
    cluster.node(1).signal("SIGSTOP");
    const first = await firstOf(129, url, init).finally(() => cluster.node(1).signal("SIGCONT"));
    assert.match(first, /^429 .*requests to the controller/);
  },
  async "topics that one Metadata request creates"(_, client) {
    const topics = Array.from({ length: 1_001 }, (_, index) => ({ name: `new${index}` }));
    await client.send(metadata, 12, { topics, allowAutoTopicCreation: true });
    await becomes(async () => {
      const response = await client.send(metadata, 12, { topics, allowAutoTopicCreation: false });
      return response.topics.filter(({ errorCode }) => errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
        .length;
    }, 1);
  },
};

const LOWERED = {
  "queued.max.request.bytes": MIB,
  "queued.max.response.bytes": MIB,
  "max.incremental.fetch.session.cache.slots": 1,
  "http.max.requests": 8,
  "http.max.queued.bytes": MIB,
  "schema.registry.max.bytes": 500_000,
  "schema.job.max.ms": 2_000,
  "schema.job.max.memory.bytes": 100_000_000,
  "stream.deploy.enable": true,
  "stream.deploy.max.busy.ms": 3_000,
  "stream.deploy.max.memory.bytes": 400_000_000,
};

const lowered: Checks = {
  async "incoming requests over 64 KiB, in total"({ address }) {
    using stalled = await WireClient.connect(address);
    using next = await WireClient.connect(address);
    await stalled.write(framed(new Uint8Array(MIB)).subarray(0, 100_000));
    // The next large request waits until the broker has given up the stalled one.
    const isClosed = stalled.isClosedByBroker();
    let hasEnded = false;
    void isClosed.then(() => hasEnded = true);
    while (!hasEnded) await produceTo(next, { topic: "t" }, batch(["x".repeat(900_000)]));
    assert.ok(await isClosed);
  },
  async "unread responses, in total"(broker, client) {
    const topic = await topicWith(client);
    for (let count = 0; count < 30; count++) await produceTo(client, { topic }, batch(["x".repeat(100_000)]));
    const before = Deno.build.os === "linux" ? broker.peakResidentBytes() : null;
    using stalled = await WireClient.connect(broker.address);
    const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 3 * MIB }];
    const request = { maxWaitMs: 0, minBytes: 1, maxBytes: 3 * MIB, topics: [{ topic, partitions }] };
    for (let count = 0; count < 100; count++) await stalled.sendOnly(fetchApi, 12, request);
    // These round trips give the broker time to read the 300 MB that were requested.
    for (let trip = 0; trip < 500; trip++) await client.send(apiVersions, 0, {});
    assert.ok((await tryFetch(client, { topic }, 0)).records!.length > 0);
    if (before !== null) assert.ok(broker.peakResidentBytes() - before < 100 * MIB);
  },
  async "incremental fetch sessions"(_, client) {
    const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1 }];
    const request = { maxWaitMs: 0, minBytes: 0, sessionEpoch: 0, topics: [{ topic: "t", partitions }] };
    assert.notEqual((await client.send(fetchApi, 12, request)).sessionId, 0);
    assert.equal((await client.send(fetchApi, 12, request)).sessionId, 0);
  },
  async "incoming bodies and unread responses"(broker) {
    using stalled = await Deno.connect({ hostname: "127.0.0.1", port: Number(new URL(broker.httpUrl).port) });
    const head = ["POST /topics/t/produce HTTP/1.1", HOST, "content-type: application/json"];
    const start = [...head, `content-length: ${2 * MIB}`, "", " ".repeat(MIB)].join("\r\n");
    await stalled.writable.getWriter().write(new TextEncoder().encode(start));
    const body = { value: "x".repeat(200_000) };
    await becomes(async () => (await post(broker, "/topics/t/produce", body)).status, 503);
  },
  async "CPU time to process one schema or record"(broker, client) {
    const reason = await refusalOf(broker, client, "a JSON Schema that doubles allOf 60 times");
    assert.match(reason, /schema\.job\.max\./);
  },
  async "memory to process one schema or record"(broker, client) {
    // A slow machine reaches the limit of CPU time first.
    assert.match(await refusalOf(broker, client, "60 MB of compressed JSON"), /schema\.job\.max\./);
  },
  async "all versions of all schemas"(broker) {
    const schema = JSON.stringify({ type: "fixed", name: "Large", size: 1, doc: "x".repeat(600_000) });
    const { status, text } = await post(broker, "/subjects/large/versions", { schema });
    assert.match(`${status} ${text}`, /^422 .*schema\.registry\.max\.bytes/);
  },
  async "bundle size"(broker) {
    const file = `${temporaryDirectory()}/large.ts`;
    const text = `import { stream } from "sluice/stream"; stream("t").mapValues(() => "${
      "x".repeat(MIB)
    }").to("u");`;
    Deno.writeTextFileSync(file, text);
    const [program, ...before] = broker.program;
    const args = [...before, "stream", "deploy", file, "-b", bootstrapOf(broker.address)];
    const { stderr } = await new Deno.Command(program!, { args }).output();
    assert.match(new TextDecoder().decode(stderr), /1000000/);
  },
  async "memory of its process"(broker, client) {
    await createTopic(client, "in");
    await produceTo(client, { topic: "in" }, batch(["1"]));
    const body = "const all = []; setInterval(() => all.push(new Uint8Array(10_000_000).fill(1)), 1);";
    await endsApplication(broker, body, /bytes of memory; allowed are 400000000/);
  },
  async "CPU time without yielding"(broker, client) {
    await produceTo(client, { topic: "in" }, batch(["2"]));
    await endsApplication(broker, "for (;;);", /3000 ms without yielding/);
  },
  async "concurrent HTTP requests"({ httpUrl }) {
    assert.match(await firstOf(9, httpUrl + WAIT_PATH), /^503 .*http\.max\.requests/);
  },
};

const idle: Checks = {
  async "idle time of a connection"(_, client) {
    assert.ok(await client.isClosedByBroker());
  },
  async "idle time of an HTTP connection"({ httpUrl }) {
    using socket = await Deno.connect({ hostname: "127.0.0.1", port: Number(new URL(httpUrl).port) });
    await socket.write(new TextEncoder().encode(`GET /health/live HTTP/1.1\r\n${HOST}\r\n\r\n`));
    assert.match(await new Response(socket.readable).text(), /^HTTP\/1.1 200/);
  },
};

/** The limit is fixed at two minutes. */
const isSkipped = (name: string) => name === "idle time of an HTTP connection" && !IS_LONG;

const BROKERS: Readonly<Record<string, readonly [Checks, NonNullable<BrokerOptions["configs"]>]>> = {
  "the default limits": [byDefault, {}],
  "lowered limits": [lowered, LOWERED],
  "the limits of idle time": [idle, { "connections.max.idle.ms": 3_000 }],
};

Deno.test("each limit in the manual's tables has a check", () => {
  const page = Deno.readTextFileSync(new URL("../../../src/manual/limits.md", import.meta.url));
  const tables = page.split("\n\n").filter((block) => block.startsWith("| limit "));
  const names = tables.flatMap((table) => table.split("\n").slice(2).map((row) => row.split("|")[1]!.trim()));
  assert.deepEqual(Object.values(BROKERS).flatMap(([checks]) => Object.keys(checks)).sort(), names.sort());
});

for (const [runtime, program] of Object.entries(programs)) {
  for (const [kind, [checks, configs]] of Object.entries(BROKERS)) {
    Deno.test(`${kind} hold on ${runtime}`, LOOSE, async (test) => {
      await using broker = await startBroker({
        program,
        configs,
        http: "127.0.0.1:0",
        readyTimeoutMs: 180_000,
      });
      using client = await WireClient.connect(broker.address);
      if (checks !== idle) await createTopic(client, "t");
      for (const [name, check] of Object.entries(checks)) {
        if (!isSkipped(name)) await test.step({ name, ...LOOSE, fn: () => check(broker, client) });
      }
      if (Deno.build.os === "linux") assert.ok(broker.peakResidentBytes() < 1024 * MIB);
    });
  }
}
