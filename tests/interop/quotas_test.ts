/** Each kind of quota gives the same responses and throttle times as on Apache Kafka (KIP-13, 124, 599 and 612). */

import assert from "node:assert/strict";
import { smallBroker, startRealKafka } from "../../scripts/golden/real_kafka.ts";
import type { Address } from "../../src/common/platform/network/network.ts";
import { produce } from "../../src/common/protocol/messages/00_produce.ts";
import { fetch } from "../../src/common/protocol/messages/01_fetch.ts";
import { metadata } from "../../src/common/protocol/messages/03_metadata.ts";
import { apiVersions } from "../../src/common/protocol/messages/18_api_versions.ts";
import { createTopics } from "../../src/common/protocol/messages/19_create_topics.ts";
import { describeClientQuotas } from "../../src/common/protocol/messages/48_describe_client_quotas.ts";
import { alterClientQuotas } from "../../src/common/protocol/messages/49_alter_client_quotas.ts";
import type { Api, Encodable } from "../../src/common/protocol/schema.ts";
import { batch } from "../harness/batches.ts";
import { startBroker } from "../harness/broker.ts";
import { until } from "../harness/eventually.ts";
import { kafkaTools } from "../harness/kafka_tools.ts";
import { check, createTopic, produceTo } from "../harness/requests.ts";
import { requires } from "../harness/requires.ts";
import { WireClient } from "../harness/wire.ts";
import { KAFKA_TOOLS } from "./tools/requirement.ts";

/** With windows of ten minutes, the time that the test takes hardly changes a throttle time. */
const CONFIGS = {
  ...smallBroker,
  "quota.window.size.seconds": "600",
  "controller.quota.window.size.seconds": "600",
};
const TOLERANCE = 0.05;

/** The numbers of each response, by quota. */
type Observed = Record<string, number[][]>;

/** Sends each request on a new connection, because a throttled connection is muted. */
async function observe(address: Address): Promise<Observed> {
  using admin = await WireClient.connect(address);
  const send = async <A extends Api>(api: A, version: number, request: Encodable<A["request"]>) => {
    using client = await WireClient.connect(address);
    return await client.send(api, version, request);
  };
  const observed: Observed = {};
  /** Repeats `step` while all users have the quota. */
  const under = async (
    key: string,
    value: number,
    times: number,
    step: (index: number) => Promise<number[]>,
  ) => {
    const entity = [{ entityType: "user", entityName: null }];
    const set = async (remove: boolean) => {
      const entries = [{ entity, ops: [{ key, value, remove }] }];
      check(key, (await send(alterClientQuotas, 1, { entries, validateOnly: false })).entries[0]!.errorCode);
      const listed = () => send(describeClientQuotas, 1, { components: [], strict: false });
      await until(async () => (await listed()).entries!.length === (remove ? 0 : 1), `the change of ${key}`);
    };
    await set(false);
    const results = observed[key] = [] as number[][];
    for (let index = 0; index < times; index++) results.push(await step(index));
    await set(true);
  };
  await createTopic(admin, "t");
  for (let count = 0; count < 4; count++) await produceTo(admin, { topic: "t" }, batch(["x".repeat(45_000)]));
  const fetched = async (partitionMaxBytes: number) => {
    const topics = [{ topic: "t", partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes }] }];
    const response = await send(fetch, 12, { maxWaitMs: 0, minBytes: 1, maxBytes: 1_000_000, topics });
    return [response.errorCode, response.responses.length, response.throttleTimeMs];
  };

  await under("producer_byte_rate", 1, 6, async () => {
    const topicData = [{ name: "t", partitionData: [{ index: 0, records: batch(["x".repeat(1_500)]) }] }];
    const response = await send(produce, 12, {
      transactionalId: null,
      acks: -1,
      timeoutMs: 30_000,
      topicData,
    });
    const { errorCode, baseOffset } = response.responses[0]!.partitionResponses[0]!;
    return [errorCode, baseOffset, response.throttleTimeMs];
  });
  await under("consumer_byte_rate", 25, 5, () => fetched(1));
  await under("controller_mutation_rate", 0.001, 4, async (index) => {
    const topics = [{
      name: `m${index}`,
      numPartitions: 4,
      replicationFactor: 1,
      assignments: [],
      configs: [],
    }];
    const response = await send(createTopics, 7, { topics });
    return [response.topics[0]!.errorCode, response.throttleTimeMs];
  });
  await under("request_percentage", 1e-12, 2, async (index) => {
    return index === 0 ? [(await send(metadata, 12, { topics: [] })).throttleTimeMs] : await fetched(1);
  });
  return observed;
}

/** Returns how many connections the broker serves before it closes one. The windows have their default length. */
async function connectionsServed(address: Address): Promise<number> {
  using admin = await WireClient.connect(address);
  const ops = [{ key: "connection_creation_rate", value: 2, remove: false }];
  const entries = [{ entity: [{ entityType: "ip", entityName: null }], ops }];
  await admin.send(alterClientQuotas, 1, { entries, validateOnly: false });
  const listed = () => admin.send(describeClientQuotas, 1, { components: [], strict: false });
  await until(async () => (await listed()).entries!.length === 1, "the connection quota");
  for (let count = 0; count < 100; count++) {
    using client = await WireClient.connect(address);
    if (!await client.send(apiVersions, 0, {}).then(() => true, () => false)) return count;
  }
  return Infinity;
}

const tools = await kafkaTools();

requires(KAFKA_TOOLS).test(
  "the responses and throttle times of each quota agree with Apache Kafka",
  async () => {
    const run = async (
      properties: Record<string, string>,
      name: string,
      measure: (at: Address) => Promise<unknown>,
    ) => {
      await using sluice = await startBroker({ configs: properties });
      const kafka = await startRealKafka(tools!, { name, properties });
      try {
        return [await measure(sluice.address), await measure({ host: "127.0.0.1", port: kafka.port })];
      } finally {
        await kafka.kill();
      }
    };
    const [ours, kafkas] = await run(CONFIGS, "quotas", observe) as [Observed, Observed];
    for (const [quota, responses] of Object.entries(kafkas)) {
      assert.ok(responses.at(-1)!.at(-1)! > 0, `${quota} throttles`);
      // Only the throttle time, which comes last, may differ a little.
      const aligned = ours[quota]!.map((own, index) => {
        const expectedMs = responses[index]!.at(-1)!;
        return Math.abs(own.at(-1)! - expectedMs) <= TOLERANCE * expectedMs ? own.with(-1, expectedMs) : own;
      });
      assert.deepEqual(aligned, responses, quota);
    }
    const [own, kafkaCount] = await run(smallBroker, "connections", connectionsServed) as [number, number];
    assert.ok(Math.abs(own - kafkaCount) <= 2, `${own} connections, and ${kafkaCount} on Kafka`);
  },
);
