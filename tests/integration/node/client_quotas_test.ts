/** Quotas over the wire: the answer comes at once and says how long to wait, and the connection is silent (KIP-219). */

import assert from "node:assert/strict";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { produce } from "../../../src/common/protocol/messages/00_produce.ts";
import { metadata } from "../../../src/common/protocol/messages/03_metadata.ts";
import { createTopics } from "../../../src/common/protocol/messages/19_create_topics.ts";
import { describeClientQuotas } from "../../../src/common/protocol/messages/48_describe_client_quotas.ts";
import { alterClientQuotas } from "../../../src/common/protocol/messages/49_alter_client_quotas.ts";
import { batch } from "../../harness/batches.ts";
import { sharedBroker } from "../../harness/broker.ts";
import { becomes, eventually } from "../../harness/eventually.ts";
import { createTopic, freshTopic } from "../../harness/requests.ts";
import { startNode } from "../../harness/node.ts";
import { newQueue, send, SHARE_CONFIGS, ShareMember } from "../../harness/share_member.ts";
import { WireClient } from "../../harness/wire.ts";
import { wireTests } from "../../harness/wire_test_case.ts";

const shared = sharedBroker({
  configs: { ...SHARE_CONFIGS, "quota.window.num": 2, "controller.quota.window.num": 1 },
});
const test = wireTests(shared);
// The name that the wire tests' client has.
const entity = [{ entityType: "client-id", entityName: "wire-test" }];

/**
 * Does something while the client has a quota, and once more when a check fails: a client or broker that was stopped
 * for a moment measures other times.
 */
async function underQuota(
  client: WireClient,
  [key, value]: readonly [string, number],
  check: () => Promise<void>,
): Promise<void> {
  await eventually(async () => {
    await setQuota(client, key, value);
    try {
      await check();
    } finally {
      await setQuota(client, key, null);
    }
  });
}

async function setQuota(client: WireClient, key: string, value: number | null): Promise<void> {
  const ops = [{ key, value: value ?? 0, remove: value === null }];
  const { entries } = await client.send(alterClientQuotas, 1, {
    entries: [{ entity, ops }],
    validateOnly: false,
  });
  assert.deepEqual(entries, [{ errorCode: 0, errorMessage: null, entity }]);
}

test("quotas: a producer over its quota gets an immediate response, and its connection is then muted for throttleTimeMs", async (client) => {
  const topic = freshTopic();
  await createTopic(client, topic);
  await underQuota(client, ["producer_byte_rate", 1000], async () => {
    const records = batch(["x".repeat(1400)]);
    const startMs = performance.now();
    const answer = await client.send(produce, 9, {
      transactionalId: null,
      acks: 1,
      timeoutMs: 5000,
      topicData: [{ name: topic, partitionData: [{ index: 0, records }] }],
    });
    const answeredMs = performance.now();
    assert.equal(answer.responses[0]!.partitionResponses[0]!.errorCode, 0);
    assert.ok(answer.throttleTimeMs > 300 && answer.throttleTimeMs < 1000, `${answer.throttleTimeMs}`);
    assert.ok(answeredMs - startMs < answer.throttleTimeMs);
    await client.send(metadata, 9, { topics: [], allowAutoTopicCreation: false });
    assert.ok(performance.now() - answeredMs >= answer.throttleTimeMs - 20);
  });
});

test("quotas: records returned by ShareFetch count against consumer_byte_rate and cause throttling", async (client) => {
  const queue = await newQueue(client);
  const member = new ShareMember(client, queue);
  await underQuota(client, ["consumer_byte_rate", 1000], async () => {
    await send(client, queue, ["x".repeat(1400)]);
    const { throttleTimeMs, responses } = await member.fetchOnce({ maxWaitMs: 1000 });
    assert.ok(responses[0]?.partitions[0]?.acquiredRecords.length);
    assert.ok(throttleTimeMs > 0);
  });
});

test("quotas: CreateTopics over controller_mutation_rate gets THROTTLING_QUOTA_EXCEEDED, while older versions are only delayed", async (client) => {
  await underQuota(client, ["controller_mutation_rate", 4], async () => {
    const create = async (version: number, numPartitions: number) => {
      const topic = { name: freshTopic(), numPartitions, replicationFactor: 1, assignments: [], configs: [] };
      const { topics, throttleTimeMs } = await client.send(createTopics, version, {
        topics: [topic],
        timeoutMs: 5000,
        validateOnly: false,
      });
      return { errorCode: topics[0]!.errorCode, throttleTimeMs };
    };
    assert.deepEqual(await create(7, 6), { errorCode: 0, throttleTimeMs: 0 });
    const refused = await create(7, 1);
    assert.equal(refused.errorCode, ErrorCode.THROTTLING_QUOTA_EXCEEDED);
    assert.ok(refused.throttleTimeMs > 0 && refused.throttleTimeMs <= 500);
    const older = await create(5, 5);
    assert.equal(older.errorCode, 0);
    assert.ok(older.throttleTimeMs > 0);
  });
});

test("quotas: topics auto-created by a Metadata request count against controller_mutation_rate", async (client) => {
  await underQuota(client, ["controller_mutation_rate", 4], async () => {
    const ask = async () => {
      const { topics } = await client.send(metadata, 9, { topics: names, allowAutoTopicCreation: true });
      return topics.filter(({ errorCode }) => errorCode === ErrorCode.NONE).length;
    };
    const names = Array.from({ length: 40 }, () => ({ name: freshTopic() }));
    const created = await ask();
    assert.ok(created >= 4 && created < 20, `${created} topics are there at once`);
    await setQuota(client, "controller_mutation_rate", null);
    await becomes(ask, names.length);
  });
});

test("quotas: DescribeClientQuotas returns the quotas that match its filter, and a negative quota gets INVALID_REQUEST", async (client) => {
  const other = [{ entityType: "user", entityName: null }];
  const alter = (value: number) =>
    client.send(alterClientQuotas, 1, {
      entries: [{ entity: other, ops: [{ key: "consumer_byte_rate", value, remove: false }] }],
      validateOnly: false,
    });
  assert.equal((await alter(-1)).entries[0]!.errorCode, ErrorCode.INVALID_REQUEST);
  assert.equal((await alter(1e9)).entries[0]!.errorCode, 0);
  const found = async (matchType: number, entityType = "user") => {
    const components = [{ entityType, matchType, match: null }];
    return (await client.send(describeClientQuotas, 1, { components, strict: true })).entries;
  };
  const expected = [{ entity: other, values: [{ key: "consumer_byte_rate", value: 1e9 }] }];
  assert.deepEqual(await found(1), expected);
  assert.deepEqual(await found(2), expected);
  assert.deepEqual(await found(2, "ip"), []);
});

// What org.apache.kafka.image.ClientQuotasImage of Kafka 4.4.0 answers.
const kafkaOrder = [
  ...["client-id=c1", "user=alice", "ip=null", "client-id=null user=alice"],
  ...["user=bob", "user=null", "client-id=null", "client-id=null user=null"],
];

Deno.test("quotas: DescribeClientQuotas and AlterClientQuotas return entities and quota keys in the same order as Kafka", async () => {
  await using node = await startNode();
  using client = await WireClient.connect(node.address);
  const clientKeys = [
    "producer_byte_rate",
    "consumer_byte_rate",
    "controller_mutation_rate",
    "request_percentage",
  ];
  const entries = kafkaOrder.toSorted().map((text) => {
    const entity = text.split(" ").toReversed().map((part) => {
      const [entityType, entityName] = part.split("=") as [string, string];
      return { entityType, entityName: entityName === "null" ? null : entityName };
    });
    const keys = text.startsWith("ip") ? ["connection_creation_rate"] : clientKeys.toSorted();
    return { entity, ops: keys.map((key) => ({ key, value: 5, remove: false })) };
  });
  const altered = await client.send(alterClientQuotas, 1, { entries, validateOnly: false });
  const described = await client.send(describeClientQuotas, 1, { components: [], strict: false });
  assert.equal(described.errorMessage, "");
  const textOf = ({ entity }: { entity: readonly { entityType: string; entityName: string | null }[] }) =>
    entity.map(({ entityType, entityName }) => `${entityType}=${entityName}`).join(" ");
  assert.deepEqual(altered.entries.map(textOf), kafkaOrder.toSorted());
  assert.deepEqual(described.entries?.map(textOf), kafkaOrder);
  assert.deepEqual(described.entries?.[0]?.values.map(({ key }) => key), clientKeys);
});
