/** A replica of a compacted log copies it again only as the last resort, and gives up no record before it has the leader's. */

import assert from "node:assert/strict";
import { ConfigResourceType } from "../../src/common/protocol/config_resources.ts";
import { reportedMissing } from "../../src/engine/broker/repair/corrupt_replicas.ts";
import { batchAt } from "../../src/engine/broker/repair/other_replicas.ts";
import { incrementalAlterConfigs } from "../../src/common/protocol/messages/44_incremental_alter_configs.ts";
import { unlikeTables } from "../simulator/checks/table_likeness.ts";
import { segmentFiles } from "../simulator/disk/segment_files.ts";
import { passes } from "./passes.ts";
import { logOf } from "./replicas/steps.ts";
import { StagedCluster, tableOf } from "./staged_cluster.ts";
import {
  compactAll,
  compactAway,
  COMPACTED,
  fill,
  KEYS,
  reassign,
  twoReplicas,
  writeKeys,
} from "./two_replicas.ts";

const UNCLEAN = { ...COMPACTED, "unclean.leader.election.enable": "true" };
const ALL = ["fill=x", ...KEYS.map((key) => `${key}=v`)];
const LINES = { lines: 1e6 };

function assertNothingCopiedAgain({ transcript }: StagedCluster): void {
  assert.doesNotMatch(transcript.lines().join("\n"), /copying a compacted log again/);
}

/** Brokers 1 and 2 have "t", broker 3 may get it, and tombstones wait for replicas for as long as by default. */
async function patientCluster(): Promise<StagedCluster> {
  const staged = new StagedCluster([["broker"], ["broker"], ["broker"], ["controller"]], {
    "log.cleaner.replica.wait.ms": 604_800_000,
    "replica.fetch.max.bytes": 1,
    "rebalance.mode": "off",
    "rebalance.throttle.bytes.per.second": 100,
  }, LINES);
  await staged.start();
  await staged.createTopic("t", [1, 2], COMPACTED);
  await staged.write("t", [{ key: "gone", value: "secret" }]);
  await writeKeys(staged);
  return staged;
}

Deno.test("two unclean elections among identical replicas of a compacted log lose no key and cause no re-replication", async () => {
  const staged = await twoReplicas(UNCLEAN, LINES);
  await writeKeys(staged);
  await compactAll(staged);
  const { logEndOffset } = staged.replica(1, "t")!.log;
  for (const id of [2, 1]) {
    await staged.stop(id, 3 - id);
    await staged.start(id);
    assert.equal((await staged.leaderOf("t")).log.logEndOffset, logEndOffset);
    await staged.start();
    await staged.reach(() => staged.cluster.isWhole);
  }
  assert.deepEqual(tableOf(await staged.read("t")), ALL);
  assertNothingCopiedAgain(staged);
});

Deno.test("a tombstone is kept while a replica is offline, and is compacted away after the replica returns", async () => {
  const staged = await patientCluster();
  await staged.stop(2);
  const offset = await staged.write("t", [{ key: "gone", value: null }]);
  for (const _ of [1, 2, 3]) await compactAll(staged);
  assert.equal((await staged.read("t")).get(offset), "gone=");
  await staged.start();
  await compactAway(staged, offset);
  assert.deepEqual(unlikeTables(staged.cluster), []);
  assertNothingCopiedAgain(staged);
});

Deno.test("a replica back from an outage keeps an expired tombstone during the compaction pass that removes the key's old value", async () => {
  const staged = await patientCluster();
  await staged.stop(2);
  const offset = await staged.write("t", [{ key: "gone", value: null }]);
  for (const _ of [1, 2, 3]) await compactAll(staged);
  staged.node(2).start();
  await staged.reach(() => (staged.replica(2, "t")?.log.firstDirtyOffset ?? 0) > offset);
  // A consumer may have read the value from this replica a moment ago.
  const batch = await batchAt(staged.replica(2, "t")!.log, offset);
  assert.deepEqual([batch?.baseOffset, batch?.recordsCount], [offset, 1]);
  for (const _ of [1, 2]) await compactAll(staged);
  await staged.reach(() => staged.replica(2, "t")!.log.compaction.deletionsEnd > offset);
});

Deno.test("a follower killed right after fetching compacted records does not copy the log again", async () => {
  const staged = await twoReplicas(COMPACTED, LINES);
  await writeKeys(staged);
  await staged.stop(2);
  await fill(staged, 3);
  await compactAll(staged);
  // A roll or a compaction would save the follower's inventory anyway.
  const configs = Object.entries({ "segment.index.bytes": "1048576", "min.compaction.lag.ms": "3600000" })
    .map(([name, value]) => ({ name, value, configOperation: 0 }));
  await staged.send(1, incrementalAlterConfigs, {
    validateOnly: false,
    resources: [{ resourceType: ConfigResourceType.TOPIC, resourceName: "t", configs }],
  });
  staged.node(2).start();
  await staged.reach(() => (staged.replica(2, "t")?.log.logEndOffset ?? 0) > KEYS.length);
  staged.node(2).crash("process");
  await staged.start();
  await staged.reach(() => staged.cluster.isWhole);
  assert.deepEqual(unlikeTables(staged.cluster), []);
  assertNothingCopiedAgain(staged);
});

for (const restarted of [1, 3]) {
  Deno.test(`a reassignment of a log whose tombstones were compacted away completes despite a restart of broker ${restarted}`, async () => {
    const staged = await patientCluster();
    const offset = await staged.write("t", [{ key: "gone", value: null }]);
    await compactAway(staged, offset);
    await reassign(staged, [1, 2, 3]);
    await staged.reach(() => (staged.replica(3, "t")?.log.logEndOffset ?? 0) > 3);
    await staged.stop(restarted);
    await staged.start();
    assert(staged.replica(3, "t")!.log.logEndOffset < offset, "the copy has not passed the tombstone yet");
    await staged.preferLeaders();
    assert.deepEqual(unlikeTables(staged.cluster), []);
    assertNothingCopiedAgain(staged);
  });
}

/** Broker 1 has missed a tombstone, and has replaced the first of its stale segments. */
async function halfRenewed(): Promise<StagedCluster> {
  const staged = await twoReplicas(UNCLEAN, LINES);
  await writeKeys(staged);
  await staged.write("t", [{ key: "gone", value: "secret" }]);
  await staged.stop(1);
  await compactAway(staged, await staged.write("t", [{ key: "gone", value: null }]));
  staged.node(1).start();
  await staged.reach(() => (staged.replica(1, "t")?.log.integrity.stale?.from ?? 0) > 0);
  return staged;
}

for (const end of ["process", "power"] as const) {
  Deno.test(`a replica that suffers a ${end} failure while re-replicating a compacted log ends up with all keys`, async () => {
    const staged = await halfRenewed();
    staged.node(1).crash(end);
    await staged.start();
    await staged.preferLeaders();
    assert.deepEqual(tableOf(await staged.read("t")), ALL);
    assert.deepEqual(unlikeTables(staged.cluster), []);
  });
}

Deno.test("a replica that becomes leader while re-replicating a compacted log serves all keys, and warns that deleted keys may return", async () => {
  const staged = await halfRenewed();
  staged.node(2).crash("process");
  await staged.reach(() => staged.replica(1, "t")!.isLeader);
  await fill(staged, 1);
  assert.deepEqual(tableOf(await staged.read("t")).filter((row) => !row.startsWith("gone")), ALL);
  assert(staged.transcript.lines().some((line) => line.includes("deleted keys may come back")));
  await staged.start();
  await staged.reach(() => staged.cluster.isWhole);
  assert.deepEqual(unlikeTables(staged.cluster), []);
});

/** Both brokers are stopped. Broker 1 led last, and is restored from before a tombstone that broker 2 has removed. */
async function restoredBeforeTombstone(): Promise<StagedCluster> {
  const staged = await twoReplicas(COMPACTED);
  await writeKeys(staged);
  await staged.write("t", [{ key: "gone", value: "secret" }]);
  await staged.stop(1);
  const backup = staged.backUp(1);
  await staged.start();
  await staged.preferLeaders();
  const tombstone = await staged.write("t", [{ key: "gone", value: null }]);
  await compactAway(staged, tombstone);
  await staged.reach(() => staged.replica(2, "t")!.log.compaction.deletionsEnd > tombstone);
  await staged.stop(2, 1);
  staged.restore(1, backup);
  return staged;
}

/** Flips a bit in a batch of a stopped broker's first segment. The broker notices that only when it reads the batch. */
function corruptBatch(staged: StagedCluster, id: number, index: number): void {
  const { machine } = staged.node(id);
  const { content, batches } = segmentFiles(logOf(machine.medium.root))[0]!;
  content.view()[batches[index]!.endPosition - 1]! ^= 1;
  machine.wasCorrupt = true;
}

for (const corrupt of [[], [2], [1, 2]]) {
  Deno.test(`a leader restored from a backup older than a tombstone loses no key (corrupt replicas: [${corrupt}])`, async () => {
    const staged = await restoredBeforeTombstone();
    for (const id of corrupt) corruptBatch(staged, id, 5 - id);
    await staged.start();
    await staged.preferLeaders();
    assert.deepEqual(tableOf(await staged.read("t")), ALL);
    assert.deepEqual(unlikeTables(staged.cluster), []);
  });
}

Deno.test("a leader restored from a backup older than a tombstone reports a batch as lost if it is corrupt on both replicas", async () => {
  const staged = await restoredBeforeTombstone();
  for (const id of [1, 2]) corruptBatch(staged, id, 3);
  await staged.start();
  await staged.preferLeaders();
  assert.deepEqual(tableOf(await staged.read("t")), ALL.filter((row) => row !== "k03=v"));
  assert.deepEqual(reportedMissing(staged.replica(1, "t")!), [{ from: 3, to: 4, isLost: true }]);
});

Deno.test("a new leader keeps its log until the replica that takes over from that leader has been repaired (seed 6245544)", async () => {
  const exactly = ["reset", "cut-link", "kill-all", "election-race", "relapse", "bit-rot"] as const;
  await passes({ seed: 6245544, seconds: 20, nodes: 5, clients: "shares", exactly });
});
