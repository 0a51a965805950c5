/** The broker logs refusals, new topics, deletions and transaction aborts with their causes, and requests at `trace`. */

import assert from "node:assert/strict";
import { freePort } from "../../../scripts/testing/free_ports.ts";
import { silentLogger } from "../../../src/common/core/logger.ts";
import { logKafkaClients } from "../../../src/tools/http/listen.ts";
import { http1 } from "../../../src/common/platform/adapters/http/http1.ts";
import { produce } from "../../../src/common/protocol/messages/00_produce.ts";
import { metadata } from "../../../src/common/protocol/messages/03_metadata.ts";
import { findCoordinator } from "../../../src/common/protocol/messages/10_find_coordinator.ts";
import { saslHandshake } from "../../../src/common/protocol/messages/17_sasl_handshake.ts";
import { initProducerId } from "../../../src/common/protocol/messages/22_init_producer_id.ts";
import { addOffsetsToTxn } from "../../../src/common/protocol/messages/25_add_offsets_to_txn.ts";
import { endTxn } from "../../../src/common/protocol/messages/26_end_txn.ts";
import { offsetCommit } from "../../../src/common/protocol/messages/08_offset_commit.ts";
import { batch } from "../../harness/batches.ts";
import { becomes, eventually } from "../../harness/eventually.ts";
import { GroupMember, subscriptionTo } from "../../harness/group_member.ts";
import { startNode } from "../../harness/node.ts";
import { testPlatform } from "../../harness/platform.ts";
import { openTransaction } from "../../harness/open_transaction.ts";
import { createTopic, produceTo, setConfigs, tryFetch, tryProduce } from "../../harness/requests.ts";
import { encodeRequest, framed, WireClient } from "../../harness/wire.ts";
import { loggedBroker, LONG_SESSION } from "./logged_broker.ts";

const { shared, test, lines, logged, run, sluice } = loggedBroker({
  "log.initial.task.delay.ms": 0,
  "log.retention.check.interval.ms": 200,
  "log.retention.ms": -1,
  "offsets.retention.check.interval.ms": 200,
  "transaction.abort.timed.out.transaction.cleanup.interval.ms": 100,
});

let markers = 0;

/** Waits until all earlier lines have arrived, by causing one more line. */
async function flushLog(client: WireClient): Promise<void> {
  const topic = `marker-${markers++}`;
  await client.send(metadata, 12, { topics: [{ name: topic }], allowAutoTopicCreation: false });
  await logged({ topic, error: "UNKNOWN_TOPIC_OR_PARTITION" });
}

test("steady producing and consuming, doctor, group describe and export add no lines to the broker log", async (client) => {
  await createTopic(client, "t");
  using member = await GroupMember.connect(shared.address, "steady");
  await member.enter(LONG_SESSION);
  await flushLog(client);
  const before = lines().length;
  for (let offset = 0; offset < 20; offset++) {
    await produceTo(client, { topic: "t" }, batch(["v"]));
    await tryFetch(client, { topic: "t" }, offset);
    assert.deepEqual([await member.beat(), await member.commit("t", { 0: offset + 1 })], ["NONE", ["NONE"]]);
  }
  assert.doesNotMatch((await run("doctor")).stdout, /^\w+ +group/m);
  assert.equal((await sluice("group describe steady")).stderr, "");
  await sluice("export");
  await sluice("topic create t --if-not-exists");
  await flushLog(client);
  // A busy machine may pause the broker.
  const added = lines().slice(before).filter((line) => !("pausedMs" in line));
  assert.deepEqual(added.slice(0, -1), []);
});

test("an auto-created topic is logged with its client", async (client) => {
  await client.send(metadata, 12, { topics: [{ name: "invoces" }], allowAutoTopicCreation: true });
  await logged({
    level: "info",
    topic: "invoces",
    clientId: "wire-test",
    reason: /auto\.create/,
  });
});

test("a deletion by retention is logged with the config that caused it (retention.ms or retention.bytes)", async (client) => {
  for (const [name, value] of [["retention.ms", "86400000"], ["retention.bytes", "0"]] as const) {
    await createTopic(client, name, { configs: { [name]: value } });
    await produceTo(client, { topic: name }, batch([{ value: "v", timestamp: Date.UTC(2020, 0) }]));
    await logged({
      message: "retention deleted records",
      topic: name,
      partition: 0,
      reason: new RegExp(`${name}=${value}`),
    });
  }
});

test("20 produce requests refused for exceeding max.message.bytes are logged once, with the cause", async (client) => {
  await createTopic(client, "small", { configs: { "max.message.bytes": "100" } });
  for (let count = 0; count < 20; count++) {
    await tryProduce(client, { topic: "small" }, batch(["v".repeat(200)]));
  }
  await tryFetch(client, { topic: "small" }, 99);
  await client.send(saslHandshake, 1, { mechanism: "PLAIN" });
  await logged({
    error: "OFFSET_OUT_OF_RANGE",
    topic: "small",
    partition: 0,
    offset: 99,
    startOffset: 0,
    endOffset: 0,
  });
  await logged({ mechanism: "PLAIN", listener: "PLAINTEXT", reason: /does not use SASL/ });
  assert.equal(lines({ level: "info", topic: "small", reason: /max\.message\.bytes/ }).length, 1);
});

test("a produce refused for its timestamp is logged with the message.timestamp.before.max.ms or after.max.ms limit it violates", async (client) => {
  for (const [side, timestamp] of [["before", 1_000], ["after", Date.now() * 1_000]] as const) {
    const topic = `message.timestamp.${side}.max.ms`;
    await createTopic(client, topic, { configs: { [topic]: "60000" } });
    await tryProduce(client, { topic }, batch([{ value: "v", timestamp }]));
    await logged({ topic, reason: new RegExp(`milliseconds, at most ${topic}=60000 ${side}`) });
  }
});

test("each client that is too old is logged with its client id", async (_, connect) => {
  for (const clientId of ["billing-export", "audit"]) {
    const request = encodeRequest(
      produce,
      3,
      { acks: 1, timeoutMs: 1_000, topicData: [] },
      { correlationId: 1, clientId },
    );
    // The codec cannot encode version 1, so overwrite the version, which follows the API key.
    request.set([0, 1], 2);
    await (await connect()).write(framed(request));
    await logged({ reason: new RegExp(`Produce v1; .*the client is too old.*"${clientId}"`) });
  }
});

test("a refused acks=0 produce that uses a topic id is logged with the topic's name", async (client) => {
  const topicId = await createTopic(client, "keyed", { configs: { "cleanup.policy": "compact" } });
  const topicData = [{ topicId, partitionData: [{ index: 0, records: batch(["v"]) }] }];
  await client.sendOnly(produce, 13, { acks: 0, timeoutMs: 1_000, topicData });
  await logged({ error: "INVALID_RECORD", topic: "keyed", acks: 0, reason: /requires a key/ });
});

test("a topic name with quotes and newlines is escaped in the broker log, and a refused broker config's value is not logged", async (client) => {
  const name = 'x"}\n{"message":"forged';
  await client.send(metadata, 12, { topics: [{ name }], allowAutoTopicCreation: false });
  await logged({ topic: name });
  assert.match(await setConfigs(client, { broker: "" }, { "max.connections": "hunter2" }) ?? "", /hunter2/);
  await logged({ api: "IncrementalAlterConfigs", message: "refused a request" });
  assert.doesNotMatch(shared.broker.stderr, /hunter2/);
});

test("the name of a refused topic config is logged, and its value is not", async (client) => {
  await createTopic(client, "configured");
  assert.match(
    await setConfigs(client, { topic: "configured" }, { "retention.ms": "hunter3" }) ?? "",
    /hunter3/,
  );
  await logged({ topic: "configured", error: "INVALID_CONFIG", reason: /^retention\.ms / });
  assert.doesNotMatch(shared.broker.stderr, /hunter3/);
});

test("a transaction that is aborted after its timeout is logged", async (client) => {
  const transactionalId = "slow";
  await client.send(findCoordinator, 4, { keyType: 1, coordinatorKeys: [transactionalId] });
  await eventually(async () => {
    const producer = await client.send(initProducerId, 4, { transactionalId, transactionTimeoutMs: 1 });
    assert.equal(
      (await client.send(addOffsetsToTxn, 3, { ...producer, transactionalId, groupId: "g" })).errorCode,
      0,
    );
  });
  await logged({
    message: "aborted a transaction",
    transactionalId,
    client: /^wire-test/,
    reason: /transaction\.timeout\.ms=1$/,
  });
});

test("when a client fences another client's transactional id, the broker log names both clients", async (client) => {
  await createTopic(client, "fenced");
  await openTransaction(client, "fenced", { transactionalId: "shared" });
  await sluice("transaction abort shared");
  for (const message of [/^aborted/, /^started a new epoch/]) {
    await logged({ message, transactionalId: "shared", client: /^wire-test/, reason: /^sluice-cli/ });
  }
});

test("at log level trace, the broker logs the requests that match the topic, group or client id filter, without record contents", async (client) => {
  await createTopic(client, "traced");
  using member = await GroupMember.connect(shared.address, "tracers");
  const tracedWith = async (level: string) => {
    await sluice(`cluster log-level ${level}`);
    await flushLog(client);
    const wanted = { level: "trace", clientId: "wire-test", api: /Produce|Heartbeat/ };
    const before = lines(wanted).length;
    await produceTo(client, { topic: "traced" }, batch(["confidential"]), { acks: 1 });
    await member.beat();
    await flushLog(client);
    return lines(wanted).slice(before).map((line) => line["api"]);
  };
  assert.deepEqual(await tracedWith("trace --topic traced"), ["Produce"]);
  assert.equal(JSON.parse((await sluice("cluster log-level -o json")).stdout)[0].topic, "traced");
  assert.deepEqual(await tracedWith("trace --group tracers --client-id wire-test"), ["Heartbeat"]);
  assert.deepEqual(await tracedWith("trace --client-id other"), []);
  assert.deepEqual(await tracedWith("trace"), ["Produce", "Heartbeat"]);
  assert.deepEqual(await tracedWith("info"), []);
  await logged({
    api: "Produce",
    version: 12,
    acks: 1,
    topics: "traced",
    offsets: "traced-0@0",
    durationMs: /^\d/,
  });
  await logged({ api: "Heartbeat", group: "tracers", errors: "UNKNOWN_MEMBER_ID" });
  assert.doesNotMatch(shared.broker.stderr, /confidential/);
  assert.equal((await run("cluster log-level debug --topic traced")).code, 2);
});

test("throttling a client is logged with the quota name and the client id", async (client) => {
  await createTopic(client, "throttled");
  await sluice("quota add --client-id wire-test producer_byte_rate=10000");
  await becomes(async () => {
    await produceTo(client, { topic: "throttled" }, batch(["v".repeat(5_000)]));
    return lines({ quota: "producer_byte_rate", clientId: "wire-test" }).length > 0;
  }, true);
});

test("an abort that the producer requests is logged", async (client) => {
  const transactionalId = "regrets";
  await createTopic(client, "aborted");
  const { producerId, producerEpoch } = await openTransaction(client, "aborted", { transactionalId });
  await client.send(endTxn, 4, { transactionalId, producerId, producerEpoch, committed: false });
  await logged({ message: "aborted a transaction", transactionalId, reason: /read_committed/ });
});

test("the expiry of committed offsets is logged", async (client) => {
  await createTopic(client, "expiring");
  const topics = [{
    name: "expiring",
    partitions: [{ partitionIndex: 0, committedOffset: 0, committedMetadata: null }],
  }];
  await client.send(findCoordinator, 4, { keyType: 0, coordinatorKeys: ["forgotten"] });
  // Only old versions have a retention time, and offsets.retention.minutes is at least a minute.
  await becomes(async () => {
    const response = await client.send(offsetCommit, 4, {
      groupId: "forgotten",
      memberId: "",
      retentionTimeMs: 1,
      topics,
    });
    return response.topics[0]!.partitions[0]!.errorCode;
  }, 0);
  await logged({
    message: "committed offsets expired",
    group: "forgotten",
    partitions: 1,
    reason: /offsets\.retention/,
  });
});

test("repeated TLS handshakes on a plaintext port are logged with a rate limit, not once per attempt", async (client) => {
  for (let attempt = 0; attempt < 5; attempt++) {
    using tls = await WireClient.connect(shared.address);
    await tls.write(new Uint8Array([0x16, 0x03, 0x01, 0x02, attempt, 0, 0, 0]));
  }
  await logged({ reason: /the client uses TLS/ });
  await flushLog(client);
  // A busy machine may pause the broker for longer than the limiter's period.
  assert(lines({ reason: /the client uses TLS/ }).length <= 2);
});

Deno.test("the expiry of a transactional id is logged", async () => {
  await using node = await startNode({
    "transaction.state.log.num.partitions": 1,
    "transactional.id.expiration.ms": 100,
    "transaction.remove.expired.transaction.cleanup.interval.ms": 100,
  });
  using client = await WireClient.connect(node.address);
  await client.send(findCoordinator, 4, { keyType: 1, coordinatorKeys: ["idle"] });
  const request = { transactionalId: "idle", transactionTimeoutMs: 1_000 };
  await becomes(async () => (await client.send(initProducerId, 4, request)).errorCode, 0);
  await eventually(() =>
    assert.match(
      node.log.join("\n"),
      /a transactional id expired .*"idle".*transactional\.id\.expiration\.ms=100/,
    )
  );
});

Deno.test("a Kafka client that connects to the HTTP port is disconnected, and the connection attempt is logged", async () => {
  const logged: unknown[] = [];
  const server = await http1(testPlatform().network).serve(
    { host: "127.0.0.1", port: 0 },
    () => new Response(),
  );
  try {
    const logger = { ...silentLogger, info: (message: string) => void logged.push(message) };
    logKafkaClients(server, { clock: testPlatform().clock, logger });
    for (let attempt = 0; attempt < 2; attempt++) {
      using client = await WireClient.connect(server.address);
      await assert.rejects(client.send(metadata, 12, { topics: [] }));
    }
    assert.deepEqual(logged, ["a Kafka client connected to the HTTP port"]);
  } finally {
    await server.stop(0);
  }
});

test("a replaced subscription is logged with the added and the removed topics", async () => {
  using member = await GroupMember.connect(shared.address, "resubscribers");
  for (const topic of ["orders", "refunds"]) {
    await member.enter({ protocols: [{ name: "range", metadata: subscriptionTo(topic) }] });
  }
  await logged({ group: "resubscribers", added: "refunds", removed: "orders" });
  await logged({ group: "resubscribers", reason: /subscription changed/ });
});

Deno.test("the schema registry logs a missing subject and an incompatible schema, but no lookup of settings", async () => {
  const address = `127.0.0.1:${freePort()}`;
  await using node = await startNode({ "http.listen": address });
  const post = async (path: string, type: string) => {
    const body = JSON.stringify({ schema: `"${type}"` });
    await (await fetch(`http://${address}${path}`, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body,
    })).text();
  };
  await post("/subjects/orders/versions", "int");
  await (await fetch(`http://${address}/config/orders`)).text();
  await post("/subjects/orders-value", "int");
  await post("/subjects/orders/versions", "string");
  const refusals = node.log.filter((line) => line.includes("registry refused"));
  assert.match(refusals.join("\n"), /^.*orders-value.*40401.*\n.*409.*incompatible.*$/);
});
