/** Uploads, removals and searches take turns in a slow bucket, and none of them stops the others. */

import assert from "node:assert/strict";
import { alterConfigs } from "../../src/client/admin/configs.ts";
import { ConfigResourceType } from "../../src/common/protocol/config_resources.ts";
import { ErrorCode } from "../../src/common/protocol/error_codes.ts";
import { listOffsets } from "../../src/common/protocol/messages/02_list_offsets.ts";
import { deleteRecords } from "../../src/common/protocol/messages/21_delete_records.ts";
import { soundStore } from "../simulator/store/store_conduct.ts";
import { BOTH, SMALL_SEGMENTS, StagedCluster } from "./staged_cluster.ts";

const STORE = {
  "remote.storage.url": "file:///store",
  "remote.log.manager.task.interval.ms": 1000,
  "log.retention.check.interval.ms": 500,
};
const KEPT = { ...SMALL_SEGMENTS, "retention.ms": "-1" };
const TIERED = { ...KEPT, "remote.storage.enable": "true" };
const OFFLOADED = { ...TIERED, "local.retention.bytes": "1" };

/** Makes each request to the bucket take this long. */
function delayBucket({ cluster }: StagedCluster, ms: number): void {
  cluster.bucket!.conduct = { ...soundStore, latencyUs: [ms * 500, ms * 500] };
}

async function write(staged: StagedCluster, topic: string, timestamps: readonly number[]): Promise<void> {
  for (const timestamp of timestamps) await staged.write(topic, [{ key: "k", value: "v", timestamp }]);
}

const ascending = (length: number) => Array.from({ length }, (_, at) => 1_000 + at);

function setConfigs(staged: StagedCluster, name: string, configs: Record<string, string>) {
  const changes = Object.entries(configs).map(([name, value]) => ({ name, value }));
  return staged.withClient((cluster) =>
    alterConfigs(cluster, { type: ConfigResourceType.TOPIC, name }, changes)
  );
}

function untilOffloaded(staged: StagedCluster, topic: string): Promise<void> {
  const { log } = staged.replica(1, topic)!;
  return staged.reach(() => log.logStartOffset === log.active.baseOffset);
}

async function offsetsAt(staged: StagedCluster, names: readonly string[], timestamp: number) {
  const partitions = [{ partitionIndex: 0, currentLeaderEpoch: -1, timestamp }];
  const request = { replicaId: -1, isolationLevel: 0, topics: names.map((name) => ({ name, partitions })) };
  return (await staged.send(1, listOffsets, request)).topics.map((topic) => topic.partitions[0]!);
}

const elapsedMs = async ({ world: { scheduler } }: StagedCluster, work: () => Promise<unknown>) => {
  const startUs = scheduler.nowUs;
  await work();
  return (scheduler.nowUs - startUs) / 1000;
};

Deno.test("a leader that loses contact with the quorum again and again completes its uploads, and throws none away", async () => {
  const staged = new StagedCluster([["broker"], ["controller"]], {
    ...STORE,
    "broker.session.timeout.ms": 9000,
    "gossip.enable": false,
  });
  await staged.start();
  await staged.createTopic("t", [1], KEPT);
  await write(staged, "t", ascending(200));
  delayBucket(staged, 100);
  await setConfigs(staged, "t", TIERED);
  const { log, leaderEpoch } = staged.replica(1, "t")!;
  for (let pauses = 0; pauses < 40; pauses++) {
    staged.pause(2, 700);
    await staged.wait(900 + 7 * pauses);
  }
  await staged.reach(() => log.copiedTo === log.active.baseOffset);
  assert.equal(staged.replica(1, "t")!.leaderEpoch, leaderEpoch);
  assert.equal(staged.cluster.bucket!.removals, 0);
});

Deno.test("a partition's new segment is uploaded while another partition has a backlog for the only slot", async () => {
  const staged = new StagedCluster([BOTH], { ...STORE, "remote.log.manager.copier.thread.pool.size": 1 });
  await staged.start();
  await staged.createTopic("backlog", [1], KEPT);
  await staged.createTopic("live", [1], TIERED);
  await write(staged, "backlog", ascending(400));
  delayBucket(staged, 250);
  await setConfigs(staged, "backlog", TIERED);
  await staged.reach(() => staged.replica(1, "backlog")!.log.copiedTo > 0);
  await write(staged, "live", ascending(10));
  await staged.reach(() => staged.replica(1, "live")!.log.copiedTo > 0);
  const { copies, copyLagSegments } = staged.replica(1, "backlog")!.tier!.sample;
  assert.ok(
    copies < 10 && copyLagSegments > 30,
    `${copies} segments are uploaded, and ${copyLagSegments} are not`,
  );
});

Deno.test("expired segments are removed in batches, and without the only upload slot", async () => {
  const staged = new StagedCluster([BOTH], { ...STORE, "remote.log.manager.copier.thread.pool.size": 1 });
  await staged.start();
  await staged.createTopic("aged", [1], OFFLOADED);
  await staged.createTopic("live", [1], TIERED);
  await write(staged, "aged", ascending(400));
  await untilOffloaded(staged, "aged");
  delayBucket(staged, 250);
  const bucket = staged.cluster.bucket!;
  await setConfigs(staged, "aged", { "retention.ms": "1000" });
  await staged.reach(() => bucket.removals > 0);
  await write(staged, "live", ascending(10));
  const isRemoved = () => ![...bucket.objects.keys()].some((key) => /^aged-.*\.log$/.test(key));
  const tookMs = await elapsedMs(
    staged,
    () => staged.reach(() => isRemoved() && staged.replica(1, "live")!.log.copiedTo > 0),
  );
  assert.ok(bucket.removals > 100 && tookMs < 6_000, `${bucket.removals} objects in ${tookMs} ms`);
});

Deno.test("searches by time use all readers, with three requests in a row", async () => {
  const staged = new StagedCluster([BOTH], { ...STORE, "remote.log.reader.threads": 20 });
  await staged.start();
  const names = Array.from({ length: 40 }, (_, at) => `t${at}`);
  for (const name of names) {
    await staged.createTopic(name, [1], OFFLOADED);
    await write(staged, name, ascending(10));
  }
  for (const name of names) await untilOffloaded(staged, name);
  delayBucket(staged, 1000);
  const tookMs = await elapsedMs(staged, async () => {
    assert.deepEqual((await offsetsAt(staged, names, 1_004)).map(({ offset }) => offset), names.map(() => 4));
  });
  assert.ok(tookMs >= 6_000 && tookMs < 7_000, `${tookMs} ms for two rounds of searches`);
});

Deno.test("every ListOffsets query has the same result before and after the segments leave the disk", async () => {
  const histories = [
    { timestamps: ascending(30), startOffset: 0 },
    { timestamps: ascending(30).with(12, 9_000), startOffset: 0 },
    { timestamps: ascending(30).with(3, 9_000).with(12, 9_000).with(29, 9_000), startOffset: 0 },
    { timestamps: ascending(30).with(1, 9_000).with(4, 8_000).with(12, 7_000), startOffset: 2 },
    { timestamps: ascending(30).with(1, 9_000).with(12, 7_000), startOffset: 2 },
  ];
  const staged = new StagedCluster([BOTH], STORE);
  await staged.start();
  const names = histories.map((_, at) => `t${at}`);
  const results = async () => {
    const found = [];
    for (const timestamp of [-1, -2, -3, 0, 1_010, 1_029, 7_500, 9_001]) {
      found.push(await offsetsAt(staged, names, timestamp));
    }
    assert.ok(found.flat().every(({ errorCode }) => errorCode === ErrorCode.NONE));
    return found;
  };
  for (const [at, { timestamps, startOffset }] of histories.entries()) {
    const name = names[at]!;
    await staged.createTopic(name, [1], TIERED);
    await write(staged, name, timestamps);
    const { log } = staged.replica(1, name)!;
    await staged.reach(() => log.copiedTo === log.active.baseOffset);
    const partitions = [{ partitionIndex: 0, offset: startOffset }];
    await staged.send(1, deleteRecords, { topics: [{ name, partitions }], timeoutMs: 5000 });
  }
  const before = await results();
  assert.deepEqual(before[2]!.map(({ offset }) => offset), [29, 12, 3, 4, 12]);
  for (const name of names) {
    await setConfigs(staged, name, OFFLOADED);
    await untilOffloaded(staged, name);
  }
  assert.deepEqual(await results(), before);
});
