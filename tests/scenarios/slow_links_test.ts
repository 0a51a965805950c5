/** A timeout measures silence, not size: every backlog crosses a slow and distant link at nearly the link's rate. */

import assert from "node:assert/strict";
import { Cluster } from "../../src/client/cluster.ts";
import { Fetcher } from "../../src/client/consumer/fetcher.ts";
import type { DeliveryReport, ProducerOptions } from "../../src/client/producer/options.ts";
import { Producer } from "../../src/client/producer/producer.ts";
import { ConfigResourceType } from "../../src/common/protocol/config_resources.ts";
import { silentLogger } from "../../src/common/core/logger.ts";
import { soundLink } from "../simulator/network/link.ts";
import { BOTH, StagedCluster } from "./staged_cluster.ts";
import { ShareWorker } from "../../src/client/share/worker.ts";
import { alterConfigs } from "../../src/client/admin/configs.ts";

const CLIENT = "10.0.9.1";
const BYTES_PER_US = 0.125;
const RECORD = { key: null, value: new Uint8Array(10_000) };
const DEFAULTS = {
  "log.segment.bytes": 1 << 30,
  "broker.session.timeout.ms": 9000,
  "request.timeout.ms": 30_000,
  "replica.socket.timeout.ms": 30_000,
  "controller.quorum.request.timeout.ms": 2000,
  "controller.quorum.fetch.timeout.ms": 2000,
  "controller.quorum.fetch.max.bytes": 1 << 20,
  "controller.quorum.fetch.snapshot.max.bytes": 1 << 20,
  "group.share.record.lock.duration.ms": 30_000,
  "group.share.session.timeout.ms": 45_000,
  "replica.fetch.max.bytes": 1 << 20,
  "replica.fetch.response.max.bytes": 10 << 20,
};

async function start(topicCount: number, brokers = [1]) {
  const staged = new StagedCluster(brokers.map((id) => id === 1 ? BOTH : ["broker"]), DEFAULTS);
  await staged.start(...brokers);
  const topics = Array.from({ length: topicCount }, (_, index) => `t${index}`);
  for (const topic of topics) await staged.createTopic(topic, brokers);
  const warnings: string[] = [];
  const client = new Cluster({
    ...staged.world.addMachine(CLIENT).boot().platform,
    logger: { ...silentLogger, warn: (message) => void warnings.push(message) },
    bootstrap: staged.cluster.addresses,
    clientId: "distant",
    softwareVersion: "1",
    requestTimeoutMs: 30_000,
    connectTimeoutMs: 3000,
  });
  const reports: DeliveryReport[] = [];
  return {
    staged,
    topics,
    client,
    warnings,
    reports,
    /** Gives the link between a host and broker 1 a round trip of 150 ms. */
    slowDown(host: string, bytesPerUs = BYTES_PER_US) {
      for (
        const link of [staged.world.fabric.link(host, "10.0.0.1"), staged.world.fabric.link("10.0.0.1", host)]
      ) {
        link.conduct = { ...soundLink, latencyUs: [75_000, 75_000], bytesPerUs };
      }
    },
    async produce(bytes: number, options: Partial<ProducerOptions> = {}) {
      const producer = new Producer(client, {
        ...options,
        onDelivery: (report) => void reports.push(report),
      });
      for (let index = 0; index < bytes / RECORD.value.length; index++) {
        await producer.send(topics[index % topicCount]!, RECORD);
      }
      await producer.close();
    },
    /** Checks that `bytes` take at most the time that they need at 80% of the link's rate. */
    async mustCarry(bytes: number, end: Promise<unknown> | (() => boolean)) {
      let isDone = false;
      if (end instanceof Promise) void end.then(() => isDone = true);
      const isInTime = await staged.world.runFor(
        bytes / BYTES_PER_US / 0.8,
        end instanceof Promise ? () => isDone : end,
      );
      assert.equal(staged.world.findings.first, null);
      assert.ok(isInTime, `${bytes} bytes arrive in time`);
    },
  };
}

for (const topicCount of [1, 40]) {
  Deno.test(`slow link: a producer stores 20 MB in ${topicCount} partitions without a failure or a warning`, async () => {
    const { slowDown, produce, mustCarry, reports, warnings } = await start(topicCount);
    slowDown(CLIENT);
    await mustCarry(20e6, produce(20e6, { batchBytes: 524_288, lingerMs: 10_000 }));
    assert.deepEqual([reports.filter(({ error }) => error !== null), warnings], [[], []]);
  });
}

Deno.test("slow link: a user's delivery timeout covers the whole send, and only records in flight are unconfirmed", async () => {
  const { staged, slowDown, produce, mustCarry, reports } = await start(1);
  slowDown(CLIENT);
  await mustCarry(600_000, produce(5e6, { deliveryTimeoutMs: 5000 }));
  await staged.wait(10_000);
  const outcomes = reports.map(({ error, mayBeStored }) =>
    error === null ? "stored" : mayBeStored ? "unconfirmed" : "refused"
  );
  assert.deepEqual([...new Set(outcomes)], ["stored", "unconfirmed", "refused"]);
  assert.equal(staged.replica(1, "t0")!.log.logEndOffset, outcomes.indexOf("refused"));
});

Deno.test("slow link: a consumer reads a backlog without a warning, and gets its first records early", async () => {
  const { slowDown, produce, mustCarry, client, topics, warnings } = await start(6);
  await mustCarry(12e6, produce(12e6));
  slowDown(CLIENT);
  const fetcher = new Fetcher(client);
  for (const topic of topics) fetcher.add({ topic, partition: 0 }, 0);
  let count = 0;
  const readTo = async (wanted: number) => {
    while (count < wanted) (await fetcher.next())!.forEach(() => ++count > 0);
  };
  await mustCarry(1e6, readTo(1));
  await mustCarry(11e6, readTo(1200));
  assert.deepEqual(warnings, []);
});

Deno.test("slow link: a follower catches up", async () => {
  const { staged, slowDown, produce, mustCarry, topics } = await start(6, [1, 2]);
  await staged.stop(2);
  await mustCarry(12e6, produce(12e6));
  slowDown("10.0.0.2");
  await staged.start(2);
  await mustCarry(12e6, () => topics.every((topic) => staged.replica(2, topic)?.log.logEndOffset === 200));
});

Deno.test("slow link: a broker catches up with the metadata", async () => {
  const { staged, slowDown } = await start(0, [1, 2]);
  await staged.stop(2);
  const longValue = Array.from({ length: 4000 }, (_, partition) => `${partition}:9`).join();
  for (let index = 0; index < 60; index++) {
    await staged.createTopic(`t${index}`, [1], { "leader.replication.throttled.replicas": longValue });
  }
  const { sent } = staged.world.fabric.link("10.0.0.1", "10.0.0.2");
  sent.bytes = 0;
  slowDown("10.0.0.2");
  await staged.start(2);
  assert.ok(sent.bytes < 60 * longValue.length / 0.8, `${sent.bytes} bytes were sent`);
});

Deno.test("batches grow while records wait, and shrink again for a topic that refuses them", async () => {
  const { staged, topics, produce, mustCarry, reports } = await start(1);
  const sizes = { batchBytes: 32_768, maxBatchBytes: 1_000_000 };
  await mustCarry(10e6, produce(10e6, sizes));
  assert.ok(reports.length < 20, `${reports.length} batches`);
  await staged.createTopic(topics[0] = "small", [1], { "max.message.bytes": "50000" });
  await mustCarry(10e6, produce(10e6, { ...sizes, bufferBytes: 1e6 }));
  assert.equal(staged.replica(1, "small")!.log.logEndOffset, 1000);
});

Deno.test("slow link: a producer splits its waiting batches once a topic has refused their size", async () => {
  const { staged, topics, slowDown, produce, mustCarry } = await start(1);
  await staged.createTopic(topics[0] = "small", [1], { "max.message.bytes": "25000" });
  slowDown(CLIENT);
  await mustCarry(4e6, produce(4e6, { batchBytes: 32_768, maxBatchBytes: 1_000_000 }));
  assert.equal(staged.replica(1, "small")!.log.logEndOffset, 400);
});

Deno.test("slow link: a worker fetches no more jobs than arrive before their locks expire", async () => {
  const { slowDown, produce, mustCarry, client, warnings } = await start(1);
  await mustCarry(6e6, produce(6e6));
  const fromStart = [{ name: "share.auto.offset.reset", value: "earliest" }];
  await mustCarry(1e6, alterConfigs(client, { type: ConfigResourceType.GROUP, name: "workers" }, fromStart));
  slowDown(CLIENT);
  const offsets: number[] = [];
  const worker = new ShareWorker(client, {
    topic: "t0",
    groupId: "workers",
    parallel: 600,
    stopsWhenEmpty: false,
    handle({ offset }) {
      offsets.push(offset);
      return Promise.resolve({ type: "accept" });
    },
  });
  void worker.run();
  await mustCarry(1e6, () => offsets.length > 0);
  await mustCarry((600 - offsets.length) * RECORD.value.length, () => offsets.length >= 600);
  assert.deepEqual([new Set(offsets).size, warnings], [600, []]);
});
