/** Each limit in bytes per second makes its work take about as long as the rate implies. */

import assert from "node:assert/strict";
import { alterConfigs } from "../../src/client/admin/configs.ts";
import { ConfigResourceType } from "../../src/common/protocol/config_resources.ts";
import { produce } from "../../src/common/protocol/messages/00_produce.ts";
import { alterReplicaLogDirs } from "../../src/common/protocol/messages/34_alter_replica_log_dirs.ts";
import { alterPartitionReassignments } from "../../src/common/protocol/messages/45_alter_partition_reassignments.ts";
import { alterClientQuotas } from "../../src/common/protocol/messages/49_alter_client_quotas.ts";
import { fetch } from "../../src/common/protocol/messages/01_fetch.ts";
import { batch } from "../harness/batches.ts";
import { BOTH, SMALL_SEGMENTS, StagedCluster } from "./staged_cluster.ts";

const RATE = 100_000;
const BATCHES = 200;
const VALUE = "v".repeat(10_000);
const EXPECTED_S = BATCHES * VALUE.length / RATE;

/** Kafka's quotas allow a burst of all their windows, so the tests use few. */
const SETTINGS = {
  "quota.window.num": 2,
  "remote.log.manager.copy.quota.window.num": 2,
  "remote.log.manager.fetch.quota.window.num": 2,
  "replica.fetch.max.bytes": 3 * RATE,
  "replica.fetch.response.max.bytes": 3 * RATE,
  "log.retention.check.interval.ms": 500,
  "rebalance.mode": "off",
};
const STORE = { "remote.storage.url": "file:///store", "remote.log.manager.task.interval.ms": 500 };

/** Two brokers. The first has all batches, spread over `topics`. */
async function filled(
  settings: Record<string, string | number>,
  { topics = ["t"], configs = {} } = {},
): Promise<StagedCluster> {
  const staged = new StagedCluster([BOTH, ["broker"]], { ...SETTINGS, ...settings });
  await staged.start();
  for (const topic of topics) await staged.createTopic(topic, [1], configs);
  for (let at = 0; at < BATCHES; at++) {
    await staged.write(topics[at % topics.length]!, [{ key: "k", value: VALUE }]);
  }
  return staged;
}

/** The work may save its first burst and its last transfer. `passes` is how often it handles each byte. */
async function assertThrottled(
  { world: { scheduler } }: StagedCluster,
  work: () => Promise<unknown>,
  { passes = 1 } = {},
): Promise<void> {
  const startUs = scheduler.nowUs;
  await work();
  const share = (scheduler.nowUs - startUs) / 1e6 / (passes * EXPECTED_S);
  assert(share > 0.7 && share < 1.3, `the work took ${share} times the expected time`);
}

function setTopicConfig(staged: StagedCluster, name: string, value: string) {
  return staged.withClient((cluster) =>
    alterConfigs(cluster, { type: ConfigResourceType.TOPIC, name: "t" }, [{ name, value }])
  );
}

for (
  const [name, configs] of Object.entries({
    "rebalance.throttle.bytes.per.second": {},
    "follower.replication.throttled.rate": { "follower.replication.throttled.replicas": "*" },
    "leader.replication.throttled.rate": { "leader.replication.throttled.replicas": "*" },
  })
) {
  Deno.test(`the replication throttle ${name} is enforced both for large partitions and for partitions that fit into one fetch`, async () => {
    for (const length of [2, 20]) {
      const names = Array.from({ length }, (_, at) => `t${at}`);
      const staged = await filled({ [name]: RATE }, { topics: names, configs });
      const topics = names.map((name) => ({ name, partitions: [{ partitionIndex: 0, replicas: [1, 2] }] }));
      await assertThrottled(staged, async () => {
        await staged.send(1, alterPartitionReassignments, { timeoutMs: 5000, topics });
        await staged.reach(() => staged.cluster.isWhole);
      });
    }
  });
}

Deno.test("replica.alter.log.dirs.io.max.bytes.per.second limits the rate of a disk move", async () => {
  const staged = await filled({
    "log.dirs": "/data,/more",
    "replica.alter.log.dirs.io.max.bytes.per.second": RATE,
  });
  await assertThrottled(staged, async () => {
    await staged.send(1, alterReplicaLogDirs, {
      dirs: [{ path: "/more", topics: [{ name: "t", partitions: [0] }] }],
    });
    await staged.reach(() => staged.replica(1, "t")!.log.directory.startsWith("/more"));
  });
});

Deno.test("log.cleaner.io.max.bytes.per.second limits the rate of compaction", async () => {
  const staged = await filled({ "log.cleaner.io.max.bytes.per.second": RATE }, { configs: SMALL_SEGMENTS });
  await setTopicConfig(staged, "cleanup.policy", "compact");
  const { log } = staged.replica(1, "t")!;
  await assertThrottled(staged, () => staged.reach(() => log.firstDirtyOffset >= log.active.baseOffset), {
    passes: 2,
  });
});

Deno.test("the upload and download rate limits of tiered storage are enforced", async () => {
  const staged = await filled(
    {
      ...STORE,
      "remote.log.manager.copy.max.bytes.per.second": RATE,
      "remote.log.manager.fetch.max.bytes.per.second": RATE,
    },
    { configs: SMALL_SEGMENTS },
  );
  const { log } = staged.replica(1, "t")!;
  await setTopicConfig(staged, "remote.storage.enable", "true");
  await assertThrottled(staged, () => staged.reach(() => log.copiedTo >= log.active.baseOffset));
  await setTopicConfig(staged, "local.retention.bytes", "1");
  await staged.reach(() => log.logStartOffset >= log.active.baseOffset);
  await assertThrottled(staged, () => consumeAll(staged));
});

Deno.test("producer_byte_rate and consumer_byte_rate are enforced for a client that ignores its throttle time", async () => {
  const staged = await filled({});
  const ops = ["producer_byte_rate", "consumer_byte_rate"].map((key) => ({
    key,
    value: RATE,
    remove: false,
  }));
  const entity = [{ entityType: "client-id", entityName: "test" }];
  await staged.send(1, alterClientQuotas, { entries: [{ entity, ops }], validateOnly: false });
  await assertThrottled(staged, () => consumeAll(staged));
  const { topicId } = staged.replica(1, "t")!;
  const topicData = [{
    name: "t",
    topicId,
    partitionData: [{ index: 0, records: batch([{ value: VALUE }]) }],
  }];
  await assertThrottled(staged, async () => {
    for (let at = 0; at < BATCHES; at++) {
      await staged.send(1, produce, { acks: 1, timeoutMs: 5000, topicData });
    }
  });
});

async function consumeAll(staged: StagedCluster): Promise<void> {
  const { topicId } = staged.replica(1, "t")!;
  for (let fetchOffset = 0, requests = 0; fetchOffset < BATCHES; requests++) {
    assert(requests < 5 * BATCHES, `the consumer is stuck at offset ${fetchOffset}`);
    const topics = [{
      topic: "t",
      topicId,
      partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1 }],
    }];
    const { responses } = await staged.send(1, fetch, { maxWaitMs: 200, minBytes: 1, topics });
    if (responses[0]?.partitions[0]?.records?.length) fetchOffset++;
  }
}
