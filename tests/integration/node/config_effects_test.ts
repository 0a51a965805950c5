/** Configs of one node that a client can see the effect of: another value is another answer. */

import assert from "node:assert/strict";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { findCoordinator } from "../../../src/common/protocol/messages/10_find_coordinator.ts";
import { metadata } from "../../../src/common/protocol/messages/03_metadata.ts";
import { joinGroup } from "../../../src/common/protocol/messages/11_join_group.ts";
import { createTopics } from "../../../src/common/protocol/messages/19_create_topics.ts";
import { describeConfigs } from "../../../src/common/protocol/messages/32_describe_configs.ts";
import { describeLogDirs } from "../../../src/common/protocol/messages/35_describe_log_dirs.ts";
import { describeTopicPartitions } from "../../../src/common/protocol/messages/75_describe_topic_partitions.ts";
import { batch } from "../../harness/batches.ts";
import { startBroker, temporaryDirectory } from "../../harness/broker.ts";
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
import { WireClient } from "../../harness/wire.ts";
import { Rest } from "../../harness/rest.ts";

/** The error of CreateTopics with the broker's own defaults. */
async function createByDefault(client: WireClient, name: string): Promise<number> {
  const { topics } = await client.send(createTopics, 7, {
    topics: [{ name, numPartitions: -1, replicationFactor: -1, assignments: [], configs: [] }],
    timeoutMs: 10_000,
    validateOnly: false,
  });
  return topics[0]!.errorCode;
}

async function topicConfig(client: WireClient, topic: string, name: string): Promise<string | null> {
  const { results } = await client.send(describeConfigs, 4, {
    resources: [{ resourceType: 2, resourceName: topic, configurationKeys: [name] }],
  });
  return results[0]!.configs[0]?.value ?? null;
}

Deno.test("static configs such as cluster.id, auto.create.topics.enable and default.replication.factor take effect in responses", async () => {
  await using node = await startNode({
    "cluster.id": "ConfigsHaveEffects-0000",
    "auto.create.topics.enable": false,
    "default.replication.factor": 2,
    "fetch.max.bytes": 1_024,
    "max.request.partition.size.limit": 2,
    "group.max.session.timeout.ms": 10_000,
    "offsets.topic.segment.bytes": 2_000_000,
    "transaction.state.log.segment.bytes": 3_000_000,
  });
  using client = await WireClient.connect(node.address);
  const answer = await client.send(metadata, 12, {
    topics: [{ name: "missing" }],
    allowAutoTopicCreation: true,
  });
  assert.equal(answer.clusterId, "ConfigsHaveEffects-0000");
  assert.equal(answer.topics[0]!.errorCode, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  assert.equal(await createByDefault(client, "t"), ErrorCode.INVALID_REPLICATION_FACTOR);

  await createTopic(client, "t");
  for (let count = 0; count < 3; count++) {
    await produceTo(client, { topic: "t" }, batch([{ value: new Uint8Array(700) }]));
  }
  const { records } = await tryFetch(client, { topic: "t" }, 0);
  assert.ok(records!.length <= 1_024, `${records!.length} bytes`);

  await createTopic(client, "three", { partitions: 3 });
  const page = await client.send(describeTopicPartitions, 0, {
    topics: [{ name: "three" }],
    responsePartitionLimit: 100,
  });
  assert.deepEqual(page.nextCursor, { topicName: "three", partitionIndex: 2 });

  for (const [keyType, topic, bytes] of [[0, "__consumer_offsets", 2e6], [1, "__transaction_state", 3e6]]) {
    const ask = () => client.send(findCoordinator, 4, { keyType: Number(keyType), coordinatorKeys: ["x"] });
    await becomes(async () => (await ask()).coordinators[0]!.errorCode, ErrorCode.NONE);
    assert.equal(await topicConfig(client, String(topic), "segment.bytes"), String(bytes));
  }
  const joined = await client.send(joinGroup, 5, {
    groupId: "x",
    sessionTimeoutMs: 10_001,
    rebalanceTimeoutMs: 10_000,
    memberId: "",
    groupInstanceId: null,
    protocolType: "consumer",
    protocols: [{ name: "range", metadata: new Uint8Array(0) }],
  });
  assert.equal(joined.errorCode, ErrorCode.INVALID_SESSION_TIMEOUT);
});

Deno.test("retention first runs after log.initial.task.delay.ms, and then at each check interval", async () => {
  for (const settings of [{ "log.initial.task.delay.ms": 300 }, { "log.retention.check.interval.ms": 300 }]) {
    await using node = await startNode(settings);
    using client = await WireClient.connect(node.address);
    await createTopic(client, "t", { configs: { "retention.ms": "1" } });
    await produceTo(client, { topic: "t" }, batch([{ value: "old", timestamp: 1_000 }]));
    await becomes(() => offsetOf(client, { topic: "t" }, -2), 1);
  }
});

Deno.test("a higher configured compression level gives smaller batches, and a batch that decompresses beyond the limit is refused", async () => {
  await using node = await startNode();
  using client = await WireClient.connect(node.address);
  const words = Array.from(
    { length: 20_000 },
    (_, index) => (index * 7919 % 1013 * (index % 17)).toString(36),
  ).join(" ");
  const storedBytes = async (name: string, level: number) => {
    const topic = `${name}-${level}`;
    const configs = { "compression.type": name.split(".")[1]!, [name]: String(level) };
    await createTopic(client, topic, { configs });
    await produceTo(client, { topic }, batch([{ value: words }]));
    return (await tryFetch(client, { topic }, 0)).records!.length;
  };
  for (const [name, highest] of [["compression.gzip.level", 9], ["compression.zstd.level", 19]] as const) {
    const [least, most] = [await storedBytes(name, 1), await storedBytes(name, highest)];
    assert.ok(most < least, `${name}: ${most} < ${least} bytes`);
  }
  const packed = batch([{ value: new Uint8Array(50_000) }], { compression: "gzip" });
  const refusals = {
    "max.decompressed.message.bytes": ErrorCode.INVALID_RECORD,
    "max.decompressed.batch.bytes": ErrorCode.MESSAGE_TOO_LARGE,
  };
  for (const [name, expected] of Object.entries(refusals)) {
    await createTopic(client, name, { configs: { [name]: "40000" } });
    assert.equal((await tryProduce(client, { topic: name }, packed.slice())).errorCode, expected, name);
  }
});

Deno.test("a directory listed in cordoned.log.dirs gets no new partitions", async () => {
  const [first, second] = [temporaryDirectory(), temporaryDirectory()];
  await using node = await startNode({ "log.dirs": `${first},${second}` });
  using client = await WireClient.connect(node.address);
  assert.equal(await setConfigs(client, { broker: 1 }, { "cordoned.log.dirs": first }), null);
  const partitionsIn = async (path: string) => {
    const { results } = await client.send(describeLogDirs, 4, { topics: null });
    return results.find(({ logDir }) => logDir === path)!.topics.flatMap(({ partitions }) => partitions)
      .length;
  };
  await becomes(async () => {
    await createTopic(client, `t-${crypto.randomUUID()}`, { partitions: 4 });
    const before = await partitionsIn(first);
    await createTopic(client, `t-${crypto.randomUUID()}`, { partitions: 4 });
    return await partitionsIn(first) === before;
  }, true);
});

Deno.test("HTTP refuses headers over http.max.header.bytes with 431, and refuses requests beyond http.max.requests", async () => {
  await using node = await startNode({
    "http.listen": "127.0.0.1:0",
    "http.max.header.bytes": 2_048,
    "http.max.requests": 1,
  });
  const { host, port } = node.node.httpAddress!;
  const status = async (headers = {}, path = "/topics") => {
    const response = await fetch(`http://${host}:${port}${path}`, { headers });
    await response.body?.cancel();
    return response.status;
  };
  assert.equal(await status(), 200);
  assert.equal(await status({ "x-long": "x".repeat(3_000) }), 431);
  const send = async (text: string) => {
    const connection = await Deno.connect({ hostname: host, port });
    await connection.write(new TextEncoder().encode(text));
    return connection;
  };
  const head = "host: localhost\r\ncontent-type: application/json\r\n";
  using _sender = await send(`POST /topics/t/produce HTTP/1.1\r\n${head}content-length: 100\r\n\r\n{`);
  {
    using client = await WireClient.connect(node.address);
    await createTopic(client, "t");
  }
  assert.equal(await status(), 200, "who waits for a body takes no place");
  using _reader = await send(`GET /topics/t/partitions/0/consume?timeout=30000 HTTP/1.1\r\n${head}\r\n`);
  await becomes(() => status(), 503);
  assert.equal(await status({}, "/health/live"), 200);
});

Deno.test("when http.max.queued.bytes is exhausted, HTTP refuses large request bodies but still accepts small bodies", async () => {
  await using node = await startNode({ "http.listen": "127.0.0.1:0", "http.max.queued.bytes": 65_536 });
  const { host, port } = node.node.httpAddress!;
  const produce = async (bytes: number) => {
    const body = JSON.stringify({ value: "x".repeat(bytes) });
    const headers = { "content-type": "application/json" };
    const response = await fetch(`http://${host}:${port}/topics/t/produce`, {
      method: "POST",
      headers,
      body,
    });
    return `${response.status} ${await response.text()}`;
  };
  assert.match(await produce(100_000), /^200 /);
  const head = "host: localhost\r\ncontent-type: application/json\r\ncontent-length: 100000";
  using senders = new DisposableStack();
  await becomes(async () => {
    const sender = senders.use(await Deno.connect({ hostname: host, port }));
    await sender.write(new TextEncoder().encode(`POST /topics/t/produce HTTP/1.1\r\n${head}\r\n\r\n{`));
    // When a later request is answered, the sender's has usually begun; otherwise the next round has another one.
    assert.match(await produce(1_000), /^200 /);
    return /^503 .*http\.max\.queued\.bytes/.test(await produce(100_000));
  }, true);
  assert.match(await produce(1_000), /^200 /);
  // A small body can have a large response. Its records are stored, so a refusal would cause duplicates.
  const records = Array(3_000).fill({ value: 1 });
  const stored = await new Rest({ host, port }).done("POST", "/topics/t/produce", { records });
  assert.ok(JSON.stringify(stored).length > 65_536);
});

Deno.test("with log.close.timeout.ms=0, a shutdown logs that it stopped before all logs were flushed", async () => {
  const node = await startNode({ "log.close.timeout.ms": 0 });
  {
    using client = await WireClient.connect(node.address);
    await createTopic(client, "t");
    await produceTo(client, { topic: "t" }, batch(["a"]));
  }
  await node.node.stop();
  assert.match(node.log.join("\n"), /stopped before all logs were flushed/);
});

Deno.test("/metrics contains sluice_gossip_* metrics only if gossip.enable is true", async () => {
  for (const isOn of [true, false]) {
    await using node = await startNode({ "http.listen": "127.0.0.1:0", "gossip.enable": isOn });
    const { host, port } = node.node.httpAddress!;
    const response = await fetch(`http://${host}:${port}/metrics`);
    assert.equal(/^sluice_gossip_/m.test(await response.text()), isOn);
  }
});

Deno.test("a config file reads values from other files through Kafka's FileConfigProvider", async () => {
  const directory = temporaryDirectory();
  Deno.writeTextFileSync(`${directory}/values`, "partitions=7\n");
  const lines = [
    "config.providers=file",
    "config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider",
    `num.partitions=\${file:${directory}/values:partitions}`,
  ];
  Deno.writeTextFileSync(`${directory}/server.properties`, lines.join("\n"));
  await using broker = await startBroker({ args: ["--config", `${directory}/server.properties`] });
  using client = await WireClient.connect(broker.address);
  const topics = [{ name: "new" }];
  await becomes(async () => {
    const answer = await client.send(metadata, 12, { topics, allowAutoTopicCreation: true });
    return answer.topics[0]!.partitions.length;
  }, 7);
});
