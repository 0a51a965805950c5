/** An unclean election loses only what follows the point where the logs diverge, and is named. */

import assert from "node:assert/strict";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { fetch } from "../../../src/common/protocol/messages/01_fetch.ts";
import { initProducerId } from "../../../src/common/protocol/messages/22_init_producer_id.ts";
import { addPartitionsToTxn } from "../../../src/common/protocol/messages/24_add_partitions_to_txn.ts";
import { endTxn } from "../../../src/common/protocol/messages/26_end_txn.ts";
import { incrementalAlterConfigs } from "../../../src/common/protocol/messages/44_incremental_alter_configs.ts";
import { BatchView } from "../../../src/common/records/batch.ts";
import { emptyBatchOf } from "../../../src/common/records/batch_builder.ts";
import { txnMarkerBatch } from "../../../src/common/records/txn_marker.ts";
import { batch } from "../../harness/batches.ts";
import { unlikeTables } from "../../simulator/checks/table_likeness.ts";
import { place } from "../../simulator/disk/copies.ts";
import { FileContent } from "../../simulator/disk/file_content.ts";
import { segmentFiles } from "../../simulator/disk/segment_files.ts";
import { StagedCluster, tableOf } from "../staged_cluster.ts";
import { compactAll, COMPACTED, fill, twoReplicas } from "../two_replicas.ts";
import { assertTable, logOf } from "./steps.ts";

Deno.test("after an unclean election discards a key's newer value, a replica that had compacted the older value away gets it back", async () => {
  const staged = await twoReplicas({ ...COMPACTED, "unclean.leader.election.enable": "true" });
  await staged.write("t", [{ key: "k", value: "v" }]);
  await fill(staged, 1);
  await staged.stop(2);
  await staged.write("t", [{ key: "k", value: "later" }]);
  await compactAll(staged);
  await staged.stop(1);
  await staged.start(2);
  await fill(staged, 1);
  await staged.start();
  await assertTable(staged, ["k"]);
});

for (const isEmptied of [false, true]) {
  Deno.test(`a segment that is ${isEmptied ? "emptied" : "removed"} is repaired although the saved segment list is gone too`, async () => {
    const staged = await twoReplicas();
    await fill(staged, 30);
    await staged.stop(1);
    const log = logOf(staged.node(1).machine.medium.root);
    place(log, segmentFiles(log)[1]!.name, isEmptied ? new FileContent() : null);
    place(log, ".sluice_inventory", null);
    staged.node(1).machine.wasCorrupt = true;
    await staged.start();
    await staged.preferLeaders();
    assert.equal((await staged.read("t")).size, 30);
  });
}

const UNCLEAN_ELECTIONS = {
  "is behind, and has the value": { copying: 2, isCopyAhead: true, isElectedDead: false },
  "is longer, and has the value": { copying: 2, isCopyAhead: false, isElectedDead: false },
  "was being copied, and lacks the value": { copying: 3, isCopyAhead: false, isElectedDead: false },
  "has the value, if the elected one had crashed": { copying: 2, isCopyAhead: true, isElectedDead: true },
};

for (const [how, { copying, isCopyAhead, isElectedDead }] of Object.entries(UNCLEAN_ELECTIONS)) {
  Deno.test(`after an unclean election, all replicas of a compacted log have the same keys and values, including a replica that ${how}`, async () => {
    const staged = new StagedCluster(
      [["broker"], ["broker"], ["broker"], ["controller"]],
      { "replica.fetch.max.bytes": 1 },
      { lines: 100_000 },
    );
    await staged.start();
    await staged.createTopic("t", [1, 2, 3], { ...COMPACTED, "unclean.leader.election.enable": "true" });
    const write = async (prefix: string, count: number) => {
      for (let at = 0; at < count; at++) await staged.write("t", [{ key: `${prefix}${at}`, value: "v" }]);
    };
    await write("first", 1);
    await staged.stop(copying);
    await staged.write("t", [{ key: "k", value: "old" }]);
    await write("early", isCopyAhead ? 3 : 30);
    await staged.stop(5 - copying);
    await write("late", 40);
    await staged.write("t", [{ key: "k", value: "new" }]);
    await compactAll(staged);
    staged.node(copying).start();
    await staged.reach(() => (staged.replica(copying, "t")?.log.logEndOffset ?? 0) > 10);
    staged.node(copying).crash("process");
    if (!isElectedDead) await staged.wait(3000);
    staged.node(1).crash("process");
    await staged.start(2);
    await staged.leaderOf("t");
    if (isElectedDead) await fill(staged, 1);
    await staged.start();
    await staged.reach(() => staged.replica(2, "t")!.state.isr.length === 3);
    assert.deepEqual(unlikeTables(staged.cluster), []);
    assert.equal(tableOf(await staged.read("t")).includes("k=old"), copying === 3);
    assert.match(
      staged.transcript.lines().join("\n"),
      /keeps fewer records.*\s+log=t-0 .*an unclean election/,
    );
  });
}

Deno.test("an empty batch at the end of a log does not complete a waiting fetch", async () => {
  const staged = await twoReplicas(COMPACTED);
  await fill(staged, 2);
  const { log, leaderEpoch: partitionLeaderEpoch } = await staged.leaderOf("t");
  const header = { baseOffset: 2, partitionLeaderEpoch };
  log.appendAsFollower(emptyBatchOf(new BatchView(batch([{ key: "k", timestamp: 1 }], header)), header));
  await staged.reach(() => log.highWatermark === 3);
  const { topicId } = await staged.leaderOf("t");
  const partitions = [{ partition: 0, fetchOffset: 2, partitionMaxBytes: 1000 }];
  const { clock } = staged.node(1).machine;
  const startMs = clock.monotonicMs();
  const { responses } = await staged.send(1, fetch, {
    maxWaitMs: 500,
    minBytes: 1,
    topics: [{ topic: "t", topicId, partitions }],
  });
  assert(clock.monotonicMs() - startMs >= 500);
  const { baseOffset, recordsCount } = new BatchView(responses[0]!.partitions[0]!.records!);
  assert.deepEqual([baseOffset, recordsCount], [2, 0]);
});

Deno.test("an unclean election logs a message about possibly discarded records, even if the new leader's log is empty", async () => {
  const staged = await twoReplicas({ "unclean.leader.election.enable": "true" }, { lines: 100_000 });
  await staged.stop(2);
  await fill(staged, 2);
  await staged.stop(1);
  await staged.start(2);
  await staged.leaderOf("t");
  assert.match(staged.transcript.lines().join("\n"), /log=t-0 .*discarded any records from offset 0 on/);
});

for (const [isUnclean, laterEpochs] of [[false, 0], [true, 0], [true, 2]] as const) {
  const outcome = isUnclean
    ? `an unclean election that missed ${laterEpochs} epochs ends`
    : "a clean election goes on";
  Deno.test(`an open transaction that began before ${outcome}, and its producer id is kept only if the election was clean`, async () => {
    const staged = await twoReplicas();
    const log = "__transaction_state";
    await staged.createTopic(log, [1, 2], {
      "cleanup.policy": "compact",
      "unclean.leader.election.enable": "true",
    });
    const transactionalId = "job";
    const init = async (id: number) => {
      for (let tries = 0;; tries++) {
        const answer = await staged.send(id, initProducerId, {
          transactionalId,
          transactionTimeoutMs: 60_000,
        });
        if (answer.errorCode === ErrorCode.NONE) return answer;
        assert(tries < 20, `error ${answer.errorCode}`);
        await staged.wait(200);
      }
    };
    const { producerId, producerEpoch } = await init(1);
    const producer = { transactionalId, producerId, producerEpoch };
    const topics = [{ name: "t", partitions: [0] }];
    await staged.send(1, addPartitionsToTxn, { transactions: [{ ...producer, verifyOnly: false, topics }] });
    if (isUnclean) await staged.stop(2);
    if (laterEpochs > 0) {
      const marker = txnMarkerBatch({
        producerId,
        producerEpoch: producerEpoch + laterEpochs,
        coordinatorEpoch: 0,
        committed: false,
        timestamp: 1,
      });
      (await staged.leaderOf("t")).appendMarker(marker, { transactionVersion: 1 });
    }
    const configs = [{ name: "min.insync.replicas", configOperation: 0, value: "2" }];
    await staged.send(1, incrementalAlterConfigs, {
      resources: [{ resourceType: 2, resourceName: log, configs }],
      validateOnly: false,
    });
    await staged.stop(1);
    await staged.start(2);
    await staged.leaderOf(log);
    // The coordinator cannot write while it is alone, so the next one must learn of the election from the log.
    await staged.stop(2);
    await staged.start(2);
    await staged.leaderOf(log);
    await staged.start();
    await staged.wait(2000);
    const { errorCode } = await staged.send(2, endTxn, { ...producer, committed: true });
    assert.equal(errorCode, isUnclean ? ErrorCode.INVALID_PRODUCER_ID_MAPPING : ErrorCode.NONE);
    assert.equal((await staged.leaderOf("t")).log.logEndOffset, 1, "the partition has the marker");
    assert.equal((await init(2)).producerId === producerId, !isUnclean);
  });
}
