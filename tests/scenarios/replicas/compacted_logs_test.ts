/** A key that was deleted stays deleted on replicas that were away, restored or corrupt. */

import assert from "node:assert/strict";
import { fetch } from "../../../src/common/protocol/messages/01_fetch.ts";
import { incrementalAlterConfigs } from "../../../src/common/protocol/messages/44_incremental_alter_configs.ts";
import { BatchView, setBaseOffset } from "../../../src/common/records/batch.ts";
import { unlikeTables } from "../../simulator/checks/table_likeness.ts";
import { place } from "../../simulator/disk/copies.ts";
import type { Directory } from "../../simulator/disk/directory.ts";
import { FileContent } from "../../simulator/disk/file_content.ts";
import { segmentFiles } from "../../simulator/disk/segment_files.ts";
import { StagedCluster, tableOf } from "../staged_cluster.ts";
import { compactAll, compactAway, COMPACTED, fill, KEYS, twoReplicas, writeKeys } from "../two_replicas.ts";
import { assertTable, harmRunning, logOf, removeSegment } from "./steps.ts";

/** Compaction merges all closed segments into the first. */
const MERGED = { ...COMPACTED, "segment.index.bytes": "10000", "segment.ms": "500" };

/** Changes the cleanup policy of "t", which broker 2 leads. */
async function stopCompacting(staged: StagedCluster): Promise<void> {
  const configs = [{ name: "cleanup.policy", configOperation: 0, value: "delete" }];
  await staged.send(2, incrementalAlterConfigs, {
    resources: [{ resourceType: 2, resourceName: "t", configs }],
    validateOnly: false,
  });
  await staged.reach(() => !staged.replica(2, "t")!.log.config.cleanupCompact);
}

Deno.test("a deleted key stays deleted and an aborted transaction stays aborted on a long-offline replica", async () => {
  const staged = await twoReplicas(COMPACTED);
  await staged.write("t", [{ key: "gone", value: "secret" }, { key: "kept", value: "v" }]);
  const open = await staged.begin("t", [{ key: "aborted", value: "v" }]);
  await staged.stop(1);
  await staged.write("t", [{ key: "gone", value: null }]);
  await compactAway(staged, await open.transaction("abort"));
  await staged.start();
  await staged.preferLeaders();
  assert.deepEqual(tableOf(await staged.read("t")), ["fill=x", "kept=v"]);
  assert.deepEqual(unlikeTables(staged.cluster), []);
});

Deno.test("a deleted key stays deleted on a replica that returns after the topic has stopped compacting", async () => {
  const staged = await twoReplicas(COMPACTED);
  await staged.write("t", [{ key: "gone", value: "secret" }]);
  await staged.stop(1);
  await compactAway(staged, await staged.write("t", [{ key: "gone", value: null }]));
  await fill(staged, 9);
  await staged.wait(2000);
  await stopCompacting(staged);
  await staged.stop(2);
  await staged.start();
  await staged.preferLeaders();
  assert.deepEqual(tableOf(await staged.read("t")), ["fill=x"]);
});

Deno.test("a deleted key stays deleted when a stale replica catches up from a replica that copied the formerly compacted log", async () => {
  const staged = new StagedCluster([["broker"], ["broker"], ["broker"], ["controller"]]);
  await staged.start();
  await staged.createTopic("t", [1, 2, 3], COMPACTED);
  await staged.stop(3);
  await staged.write("t", [{ key: "gone", value: "secret" }]);
  await staged.stop(1);
  await compactAway(staged, await staged.write("t", [{ key: "gone", value: null }]));
  await fill(staged, 9);
  await staged.wait(2000);
  await stopCompacting(staged);
  await staged.start(3);
  await staged.reach(() => staged.replica(3, "t")?.state.isr.length === 2);
  await staged.stop(2);
  await staged.start();
  await staged.preferLeaders();
  assert.deepEqual(tableOf(await staged.read("t")), ["fill=x"]);
});

Deno.test("a deleted key stays deleted although the replica that copied the log has lost its saved segment list", async () => {
  const staged = new StagedCluster([["broker"], ["broker"], ["broker"], ["controller"]]);
  await staged.start();
  await staged.createTopic("t", [1, 2, 3], COMPACTED);
  await staged.stop(3);
  await staged.write("t", [{ key: "gone", value: "secret" }]);
  await staged.stop(1);
  await compactAway(staged, await staged.write("t", [{ key: "gone", value: null }]));
  const configs = [["segment.index.bytes", "100000"], ["min.compaction.lag.ms", "1000000"]]
    .map(([name, value]) => ({ name: name!, configOperation: 0, value: value! }));
  await staged.send(2, incrementalAlterConfigs, {
    resources: [{ resourceType: 2, resourceName: "t", configs }],
    validateOnly: false,
  });
  await staged.start(3);
  await staged.reach(() => staged.replica(2, "t")!.state.isr.length === 2);
  await staged.stop(2, 3);
  place(logOf(staged.node(3).machine.medium.root), ".sluice_inventory", null);
  await staged.start(3);
  await staged.start(1);
  await staged.reach(() => staged.replica(3, "t")!.state.isr.length === 2);
  await staged.start();
  await assertTable(staged, []);
});

Deno.test("a deleted key stays deleted although the leader has lost its cleaner-offset-checkpoint file", async () => {
  const staged = await twoReplicas(COMPACTED);
  await staged.write("t", [{ key: "gone", value: "secret" }]);
  await staged.stop(1);
  await compactAway(staged, await staged.write("t", [{ key: "gone", value: null }]));
  await fill(staged, 9);
  await staged.wait(2000);
  await staged.stop(2);
  place(staged.node(2).machine.medium.entryAt("/data") as Directory, "cleaner-offset-checkpoint", null);
  await staged.start();
  await staged.preferLeaders();
  assert.deepEqual(tableOf(await staged.read("t")), ["fill=x"]);
});

Deno.test("a key stays deleted when one replica has lost its tombstone and the other has compacted the tombstone away", async () => {
  const staged = await twoReplicas(COMPACTED);
  await staged.write("t", [{ key: "gone", value: "secret" }]);
  staged.replica(1, "t")!.log.config = { ...staged.replica(1, "t")!.log.config, minCompactionLagMs: 1e9 };
  await fill(staged, 9);
  const offset = await staged.write("t", [{ key: "gone", value: null }]);
  await fill(staged, 18);
  await staged.stop(1);
  await compactAway(staged, offset);
  const log = logOf(staged.node(1).machine.medium.root);
  place(log, segmentFiles(log).find(({ batches }) => batches.at(-1)!.nextOffset > offset)!.name, null);
  staged.node(1).machine.wasCorrupt = true;
  await staged.start();
  await staged.preferLeaders();
  assert.deepEqual(tableOf(await staged.read("t")), ["fill=x"]);
});

/** Broker 1 is stopped and lacks its first segment. Broker 2 still has a record there whose key is deleted. */
async function lessCompacted(options?: Parameters<typeof twoReplicas>[1]): Promise<StagedCluster> {
  const staged = await twoReplicas(COMPACTED, options);
  await fill(staged, 1);
  staged.replica(2, "t")!.log.config = { ...staged.replica(2, "t")!.log.config, minCompactionLagMs: 1e9 };
  await staged.write("t", [{ key: "gone", value: "secret" }, { key: "kept", value: "v" }]);
  await fill(staged, 9);
  await compactAway(staged, await staged.write("t", [{ key: "gone", value: null }]));
  await staged.stop(1);
  removeSegment(staged, 1, 0);
  return staged;
}

Deno.test("truncating a compacted log lowers its entry in cleaner-offset-checkpoint", async () => {
  const staged = await twoReplicas(COMPACTED);
  await compactAll(staged);
  const checkpoint = () =>
    new TextDecoder().decode(
      (staged.node(1).machine.medium.entryAt("/data/cleaner-offset-checkpoint") as FileContent).view(),
    );
  await staged.stop(1);
  assert.match(checkpoint(), /^t 0 /m);
  await staged.start();
  const follower = staged.replica(1, "t")!;
  void follower.role.pause(() => follower.log.truncateTo(0));
  await staged.reach(() => follower.log.logEndOffset === 0);
  await staged.reach(() => !follower.log.isBusy);
  assert.doesNotMatch(checkpoint(), /^t 0 /m);
});

Deno.test("a missing segment is repaired even if the saved segment list predates the last compaction", async () => {
  const staged = await twoReplicas({ ...COMPACTED, "min.compaction.lag.ms": "3000" });
  await writeKeys(staged);
  await fill(staged, 9);
  await staged.wait(1000);
  const inventory = logOf(staged.backUp(1)).get(".sluice_inventory")!;
  await staged.reach(() => staged.replica(1, "t")!.log.firstDirtyOffset >= KEYS.length);
  await staged.wait(1000);
  await staged.stop(1);
  place(logOf(staged.node(1).machine.medium.root), ".sluice_inventory", inventory);
  removeSegment(staged, 1, 1);
  await staged.start();
  await assertTable(staged, KEYS);
});

Deno.test("a compacted segment lost after a clean stop is repaired, although its .deleted predecessor file still exists", async () => {
  const staged = await twoReplicas(COMPACTED);
  await writeKeys(staged);
  await compactAll(staged);
  await staged.stop(1);
  const log = logOf(staged.node(1).machine.medium.root);
  const { name, content } = segmentFiles(logOf(staged.backUp(1)))[1]!;
  place(log, `${name}.deleted`, content);
  removeSegment(staged, 1, 1);
  await staged.start();
  await assertTable(staged, KEYS);
});

for (const [harm, isCut] of [["loss", false], ["cut", true]] as const) {
  for (const crashes of [true, false]) {
    const when = crashes ? "after a crash" : "while its broker runs";
    Deno.test(`a segment's ${harm} ${when} is repaired, although compaction had replaced a version of the same size`, async () => {
      const staged = await twoReplicas(MERGED);
      await writeKeys(staged);
      for (let round = 0; round < 4; round++) {
        await fill(staged, 1);
        await staged.wait(2000);
      }
      const log = logOf(staged.node(1).machine.medium.root);
      // A version of another size would stay for `file.delete.delay.ms`.
      assert(staged.replica(1, "t")!.log.firstDirtyOffset > 0);
      assert.equal(log.get(`${segmentFiles(log)[0]!.name}.deleted`), undefined);
      if (crashes) staged.node(1).crash("process");
      harmRunning(staged, 1, 0, isCut);
      await staged.start();
      await staged.wait(8000);
      await assertTable(staged, KEYS);
    });
  }
}

Deno.test("a segment lost from a re-replicated log is repaired, although a deleted segment file of the earlier log still exists", async () => {
  const staged = await twoReplicas();
  await writeKeys(staged);
  await staged.stop(1);
  await staged.start();
  await staged.reach(() => staged.replica(1, "t")!.state.isr.length === 2);
  const follower = staged.replica(1, "t")!;
  void follower.role.pause(() => follower.log.truncateTo(0));
  await staged.wait(8000);
  assert.equal(follower.log.logEndOffset, KEYS.length);
  staged.node(1).crash("process");
  removeSegment(staged, 1, 0);
  await staged.start();
  await staged.preferLeaders();
  assert.equal((await staged.read("t")).size, KEYS.length);
});

Deno.test("a partition directory restored from an older copy is compacted from its start, so a deleted key stays deleted", async () => {
  const staged = await twoReplicas({
    ...COMPACTED,
    "min.compaction.lag.ms": "3000",
    "delete.retention.ms": "3000",
  });
  for (const value of ["secret", null]) await staged.write("t", [{ key: "gone", value }]);
  await fill(staged, 18);
  await staged.stop(1);
  const older = logOf(staged.backUp(1));
  await staged.start();
  await staged.reach(() => staged.replica(1, "t")!.log.firstDirtyOffset > 2);
  await staged.wait(100);
  await staged.stop(1);
  place(staged.node(1).machine.medium.entryAt("/data") as Directory, "t-0", older);
  staged.node(1).machine.wasCorrupt = true;
  await staged.start();
  for (let rounds = 0; rounds < 4; rounds++) {
    await fill(staged, 9);
    await staged.wait(4000);
  }
  await assertTable(staged, []);
});

Deno.test("a missing segment after a compacted one is repaired after a power failure, even without a saved segment list", async () => {
  const staged = await twoReplicas(COMPACTED);
  await fill(staged, 18);
  await writeKeys(staged);
  await staged.wait(2000);
  staged.node(1).crash("process");
  const data = staged.node(1).machine.medium.root.get("data") as Directory;
  const log = data.get("t-0") as Directory;
  for (const name of [".sluice_running", "recovery-point-offset-checkpoint"]) place(data, name, null);
  for (const [name] of log.entries()) if (/inventory|\.index$/.test(name)) place(log, name, null);
  removeSegment(staged, 1, 2);
  await staged.start();
  await assertTable(staged, KEYS);
});

Deno.test("a deleted key stays deleted after the repair of two corrupt replicas that are compacted up to different offsets", async () => {
  const staged = await lessCompacted();
  await staged.stop(2);
  const { content, batches } = segmentFiles(logOf(staged.node(2).machine.medium.root)).at(-2)!;
  content.view()[batches.at(-1)!.position + 62]! ^= 1;
  staged.node(2).machine.wasCorrupt = true;
  await staged.start();
  await staged.preferLeaders();
  assert.deepEqual(tableOf(await staged.read("t")), ["fill=x", "kept=v"]);
});

Deno.test("a deleted key stays deleted after a log is repaired from a replica that is less compacted", async () => {
  const staged = await lessCompacted();
  await staged.start();
  await staged.preferLeaders();
  assert.deepEqual(tableOf(await staged.read("t")), ["fill=x", "kept=v"]);
  assert.deepEqual(unlikeTables(staged.cluster), []);
});

Deno.test("an abort marker whose corrupted offset falls into a compaction gap does not mark later transactions as aborted", async () => {
  const staged = await twoReplicas({
    ...MERGED,
    "index.interval.bytes": "4096",
    "delete.retention.ms": "600000",
  });
  await writeKeys(staged);
  const aborted = await staged.begin("t", [{ key: "aborted", value: "v" }]);
  await fill(staged, 2);
  // Compaction leaves a gap in place of these batches once their producers have expired.
  await staged.wait(2000);
  const markerOffset = await aborted.transaction("abort");
  await compactAll(staged);
  await staged.stop(2, 1);
  const { machine } = staged.node(1);
  const [marker] = segmentFiles(logOf(machine.medium.root)).flatMap(({ content, batches }) =>
    batches.filter(({ nextOffset }) => nextOffset === markerOffset + 1).map(({ position }) => ({
      content,
      position,
    }))
  );
  setBaseOffset(marker!.content.view(), marker!.position, markerOffset - 1);
  machine.wasCorrupt = true;
  await staged.start();
  await staged.preferLeaders();
  // A consumer that has received the marker continues at this offset. The second fetch is served from the page cache.
  const partitions = [{ partition: 0, fetchOffset: markerOffset, partitionMaxBytes: 1 }];
  const topics = [{ topic: "t", topicId: staged.replica(1, "t")!.topicId, partitions }];
  for (const _ of [1, 2]) {
    const { responses } = await staged.send(1, fetch, {
      maxWaitMs: 0,
      minBytes: 0,
      isolationLevel: 1,
      topics,
    });
    const { records, abortedTransactions } = responses[0]!.partitions[0]!;
    assert(new BatchView(records!).baseOffset > markerOffset);
    assert.deepEqual(abortedTransactions, []);
  }
});
