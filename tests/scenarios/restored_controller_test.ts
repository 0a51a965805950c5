/** A single controller that is restored from a backup, and makes changes before its broker returns. */

import assert from "node:assert/strict";
import type { Partition } from "../../src/engine/broker/replica/partition.ts";
import { alterPartitionReassignments } from "../../src/common/protocol/messages/45_alter_partition_reassignments.ts";
import { batch } from "../harness/batches.ts";
import { place } from "../simulator/disk/copies.ts";
import type { Directory } from "../simulator/disk/directory.ts";
import { BOTH, StagedCluster } from "./staged_cluster.ts";

const METADATA = ["__cluster_metadata-0", ".sluice_committed"];
const REFUSAL =
  /the active controller is missing metadata records.*delete .data.__cluster_metadata-0 and the file .sluice_committed/;

function remove(staged: StagedCluster, id: number, names: readonly string[]): void {
  const { machine } = staged.node(id);
  for (const name of names) place(machine.medium.entryAt("/data") as Directory, name, null);
  machine.wasCorrupt = true;
}

async function withRestoredController(lostEpochs: number, newTopics: number): Promise<StagedCluster> {
  const staged = new StagedCluster([BOTH, ["broker"]]);
  await staged.start();
  await staged.createTopic("old", [2]);
  await staged.write("old", [{ key: "a", value: "1" }]);
  await staged.stop(2, 1);
  const backup = staged.backUp(1);
  for (let count = 0; count < lostEpochs; count++) {
    await staged.start();
    await staged.createTopic(`lost${count}`, [2]);
    await staged.wait(2000);
    await staged.stop(2, 1);
  }
  staged.restore(1, backup);
  await staged.start(1);
  for (let count = 0; count < newTopics; count++) await staged.createTopic(`other${count}`, [1]);
  return staged;
}

for (const lostEpochs of [1, 3]) {
  for (const newTopics of [0, 3, 25]) {
    Deno.test(`a broker stops if its controller was restored from an old backup (${lostEpochs} epochs, ${newTopics} new topics)`, async () => {
      const { world, cluster } = await withRestoredController(lostEpochs, newTopics);
      cluster.node(2)!.start();
      await world.runFor(10e6);
      assert.match(JSON.stringify(world.findings.first), REFUSAL);
    });
  }

  Deno.test(`a broker whose metadata log was deleted starts and serves its records under a restored controller (${lostEpochs} epochs)`, async () => {
    const staged = await withRestoredController(lostEpochs, 25);
    remove(staged, 2, METADATA);
    await staged.start(2);
    assert.deepEqual([...(await staged.read("old")).values()], ["a=1"]);
  });
}

/** Appends a batch for each key, as with acks=1. */
function append(leader: Partition, keys: readonly string[]): void {
  const timestamp = leader.log.context.clock.wallMs();
  for (const key of keys) assert.equal(leader.append(batch([{ key, value: "1", timestamp }])).error, null);
}

/** What broker 3 has seen of the epochs that the controller forgets. */
type History = "records" | "no records" | "nothing";

/** Restarts broker 2, which is the preferred leader. Each time raises the leader epoch. */
async function raiseEpoch(staged: StagedCluster, times: number): Promise<void> {
  for (let count = 0; count < times; count++) {
    await staged.stop(2);
    await staged.start(2);
    if (staged.node(3).state === "up") await staged.preferLeaders();
  }
}

/** Brokers 2 and 3 have a topic whose leader epoch goes back. Broker 2 alone has the last records before that. */
async function withUncommittedTail(history: History): Promise<StagedCluster> {
  const staged = new StagedCluster(
    [BOTH, ["broker"], ["broker"]],
    { "replica.fetch.max.bytes": 1 },
    { lines: 1e6 },
  );
  await staged.start();
  await staged.createTopic("t", [2, 3], { "min.insync.replicas": "2" });
  await staged.write("t", [{ key: "a", value: "1" }]);
  await staged.stop(1);
  const backup = staged.backUp(1);
  await staged.start();
  if (history === "nothing") await staged.stop(3);
  await raiseEpoch(staged, 6);
  if (history === "records") await staged.write("t", [{ key: "b", value: "1" }]);
  if (history !== "nothing") await staged.stop(3);
  const leader = await staged.leaderOf("t");
  append(leader, ["old1", "old2"]);
  await staged.stop(2, 1);
  staged.restore(1, backup);
  for (const id of [2, 3]) remove(staged, id, METADATA);
  return staged;
}

for (const history of ["records", "no records", "nothing"] as const) {
  for (const newRecords of [1, 2, 3]) {
    const name = `${newRecords} new records, the leader saw ${history} of it`;
    Deno.test(`a replica truncates uncommitted records from a leader epoch that the restored controller does not know (${name})`, async () => {
      const staged = await withUncommittedTail(history);
      await staged.start(1, 3);
      const leader = await staged.leaderOf("t");
      const keys = Array.from({ length: newRecords }, (_, at) => `new${at}`);
      append(leader, keys);
      await staged.start(2);
      await staged.preferLeaders();
      assert.equal((await staged.leaderOf("t")).localId, 2);
      const expected = ["a", ...history === "records" ? ["b"] : [], ...keys].map((key) => `${key}=1`);
      assert.deepEqual([...(await staged.read("t")).values()], expected);
      const said = staged.transcript.lines().join("\n");
      const cuts = [...said.matchAll(/lacks (\w+) records.*\s+.*offsets (\d+) to (\d+)/g)];
      const from = history === "records" ? 2 : 1;
      assert.deepEqual(cuts.map((cut) => cut.slice(1).join()), [`uncommitted,${from},${from + 1}`]);
    });
  }
}

/** Makes a broker the leader once it is in sync, and returns the keys that it serves. */
async function keysOf(staged: StagedCluster, id: number): Promise<string[]> {
  await staged.preferLeaders();
  if (id === 3) await staged.stop(2);
  assert.equal((await staged.leaderOf("t")).localId, id);
  return [...(await staged.read("t")).values()].map((record) => record.split("=")[0]!);
}

/**
 * Broker 2 has the records `old` of a leader epoch that the controller forgets. Broker 3 then leads in that same epoch,
 * and writes `fresh`.
 */
async function withReusedEpoch(
  { old, fresh, configs = {} }: { old: string[]; fresh: string[]; configs?: Record<string, string> },
): Promise<StagedCluster> {
  const staged = new StagedCluster([BOTH, ["broker"], ["broker"]]);
  await staged.start();
  await staged.createTopic("t", [2, 3], configs);
  for (const key of ["a", "b", "c"]) await staged.write("t", [{ key, value: "1" }]);
  await staged.stop(1);
  const backup = staged.backUp(1);
  await staged.start();
  await staged.stop(3);
  // A restart raises the epoch by two. This move raises it by one, so that both brokers can lead the same epoch.
  const partitions = [{ partitionIndex: 0, replicas: [2] }];
  await staged.send(2, alterPartitionReassignments, { topics: [{ name: "t", partitions }] });
  await raiseEpoch(staged, 3);
  for (const key of old) await staged.write("t", [{ key, value: "1" }]);
  const { leaderEpoch } = await staged.leaderOf("t");
  await staged.stop(2, 1);
  staged.restore(1, backup);
  for (const id of [2, 3]) remove(staged, id, METADATA);
  await staged.start(1, 3);
  while ((await staged.leaderOf("t")).leaderEpoch < leaderEpoch) {
    await staged.stop(3);
    await staged.start(3);
  }
  assert.equal((await staged.leaderOf("t")).leaderEpoch, leaderEpoch);
  for (const key of fresh) await staged.write("t", [{ key, value: "1" }]);
  return staged;
}

const keysNamed = (prefix: string, length: number) => Array.from({ length }, (_, at) => `${prefix}${at}`);

for (const policy of ["delete", "compact"]) {
  for (const [oldCount, freshCount] of [[1, 1], [2, 9], [9, 9], [9, 2]] as const) {
    const name = `${oldCount} old and ${freshCount} new records, ${policy}`;
    Deno.test(`a replica truncates its old records of a leader epoch that a restored controller has issued again (${name})`, async () => {
      const [old, fresh] = [keysNamed("old", oldCount), keysNamed("new", freshCount)];
      const staged = await withReusedEpoch({ old, fresh, configs: { "cleanup.policy": policy } });
      await staged.start(2);
      assert.deepEqual(await keysOf(staged, 2), ["a", "b", "c", ...fresh]);
      const kept = [...staged.backUp(2).files("")].filter(([path]) => path.endsWith(".cut"));
      assert(kept.length > 0, "the committed records of the lost history are kept");
    });
  }
}

Deno.test("a leader verifying its log after an unclean shutdown copies no records from a diverged replica with the same leader epoch", async () => {
  const staged = await withReusedEpoch({ old: keysNamed("old", 9), fresh: ["new"] });
  await staged.wait(2000);
  await staged.stop(3);
  remove(staged, 3, [".kafka_cleanshutdown"]);
  await staged.start(2, 3);
  assert.deepEqual(await keysOf(staged, 2), ["a", "b", "c", "new"]);
  await staged.start();
  assert.deepEqual(await keysOf(staged, 3), ["a", "b", "c", "new"]);
});

for (const restarts of [0, 8]) {
  Deno.test(`an empty replica copies all records of a log whose leader epochs decrease after a controller restore (${restarts} restarts later)`, async () => {
    const staged = await withUncommittedTail("records");
    await staged.start(1, 3);
    append(await staged.leaderOf("t"), ["new"]);
    await staged.start(2);
    await staged.preferLeaders();
    await raiseEpoch(staged, restarts);
    await staged.stop(2);
    remove(staged, 2, ["t-0"]);
    await staged.start(2);
    await staged.preferLeaders();
    assert.deepEqual([...(await staged.read("t")).values()], ["a=1", "b=1", "new=1"]);
  });
}

for (const newTopics of [0, 3, 25]) {
  Deno.test(`a broker that lost its saved metadata commit offset still stops if its controller was restored (${newTopics} new topics)`, async () => {
    const staged = new StagedCluster([BOTH, ["broker"]]);
    await staged.start();
    await staged.stop(2, 1);
    const backup = staged.backUp(1);
    await staged.start();
    for (let count = 0; count < 12; count++) await staged.createTopic(`lost${count}`, [2]);
    await staged.stop(2, 1);
    staged.restore(1, backup);
    await staged.start(1);
    for (let count = 0; count < newTopics; count++) await staged.createTopic(`other${count}`, [1]);
    remove(staged, 2, [".sluice_committed"]);
    staged.node(2).start();
    await staged.world.runFor(10e6);
    assert.match(JSON.stringify(staged.world.findings.first), REFUSAL);
  });
}
