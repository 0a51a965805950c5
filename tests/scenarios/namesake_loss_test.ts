/** The folder of another topic with the same name neither hides the loss of a log nor makes one up. */

import assert from "node:assert/strict";
import { reportedMissing } from "../../src/engine/broker/repair/corrupt_replicas.ts";
import { ZERO_UUID } from "../../src/common/core/bytes/uuid.ts";
import { deleteTopics } from "../../src/common/protocol/messages/20_delete_topics.ts";
import { copyOf, place } from "../simulator/disk/copies.ts";
import type { Directory } from "../simulator/disk/directory.ts";
import { BOTH, StagedCluster } from "./staged_cluster.ts";

const RECORDS = 10;
const ENDS = ["stop", "kill"] as const;

async function fill(staged: StagedCluster, brokers: number[], records: number): Promise<void> {
  await staged.createTopic("t", brokers);
  for (let count = 0; count < records; count++) await staged.write("t", [{ key: "k", value: "v" }]);
  await staged.wait(6000);
}

async function remove(staged: StagedCluster, id: number): Promise<void> {
  await staged.send(id, deleteTopics, {
    topics: [{ name: "t", topicId: ZERO_UUID }],
    topicNames: ["t"],
    timeoutMs: 5000,
  });
}

async function end(staged: StagedCluster, how: "stop" | "kill" | "power cut"): Promise<void> {
  if (how === "stop") return await staged.stop(1);
  staged.node(1).crash(how === "kill" ? "process" : "power");
  await staged.reach(() => staged.node(1).state === "down");
}

const dataOf = (staged: StagedCluster) => staged.node(1).machine.medium.entryAt("/data") as Directory;

/** A single node whose topic "t" is the second of that name, and a copy of the first one's log. */
async function recreated(earlierRecords: number) {
  const staged = new StagedCluster([BOTH]);
  await staged.start();
  await fill(staged, [1], earlierRecords);
  const earlier = copyOf(dataOf(staged).get("t-0") as Directory);
  await remove(staged, 1);
  await fill(staged, [1], RECORDS);
  return { staged, earlier };
}

function replaceLog(staged: StagedCluster, log: Directory | null): void {
  place(dataOf(staged), "t-0", log);
  staged.node(1).machine.wasCorrupt = true;
}

async function assertLossWith(staged: StagedCluster, log: Directory | null): Promise<void> {
  replaceLog(staged, log);
  await assertLoss(staged);
}

async function assertLoss(staged: StagedCluster): Promise<void> {
  await staged.start();
  const leader = await staged.leaderOf("t");
  assert.deepEqual(reportedMissing(leader).map(({ from, to }) => [from, to]), [[0, RECORDS]]);
  assert.equal(await staged.write("t", [{ key: "k", value: "v" }]), RECORDS);
}

for (const how of ENDS) {
  Deno.test(`a missing log is reported as lost after a ${how}, although a deleted topic of the same name has left a directory`, async () => {
    const { staged } = await recreated(RECORDS);
    await end(staged, how);
    await assertLossWith(staged, null);
  });

  Deno.test(`a missing log is reported as lost after a ${how}, although an old -stray directory of the same name exists`, async () => {
    const { staged, earlier } = await recreated(5);
    await staged.stop(1);
    place(dataOf(staged), `t-0.${"a".repeat(32)}-stray`, earlier);
    await staged.start();
    await end(staged, how);
    await assertLossWith(staged, null);
  });

  Deno.test(`a topic that is recreated after a broker's ${how} reports no loss`, async () => {
    for (const variant of ["deleted before", "deleted after", "directory removed"]) {
      const isDeletedBefore = variant === "deleted before";
      const staged = new StagedCluster([["broker"], ["broker"], ["controller"]]);
      await staged.start();
      await fill(staged, [1, 2], RECORDS);
      if (isDeletedBefore) await remove(staged, 2);
      await end(staged, how);
      if (!isDeletedBefore) await remove(staged, 2);
      if (variant === "directory removed") replaceLog(staged, null);
      await staged.createTopic("t", [2, 1]);
      await staged.stop(2);
      await staged.start(1);
      const { log } = staged.replica(1, "t")!;
      assert.deepEqual([log.isShort, log.logEndOffset], [false, 0], variant);
    }
  });
}

for (const how of [...ENDS, "power cut"] as const) {
  for (const records of [5, RECORDS, 15]) {
    Deno.test(`a log replaced by ${records} records of a deleted topic of the same name is reported as lost after a ${how}`, async () => {
      const { staged, earlier } = await recreated(records);
      await end(staged, how);
      await assertLossWith(staged, earlier);
    });
  }
}

Deno.test("a log replaced by a shorter log of a deleted topic of the same name is reported as lost, even without saved topic ids", async () => {
  const { staged, earlier } = await recreated(5);
  await staged.stop(1);
  place(dataOf(staged), ".sluice_epochs", null);
  await assertLossWith(staged, earlier);
});

Deno.test("a log replaced by a deleted topic's log is reported as lost, even if the broker is killed at any point of its next start", async () => {
  const { staged, earlier } = await recreated(15);
  await staged.stop(1);
  replaceLog(staged, earlier);
  const backup = staged.backUp(1);
  const hasStray = () => [...dataOf(staged).entries()].some(([name]) => name.endsWith("-stray"));
  for (const ms of [0, 0.1, 0.3, 1, 2, 4, 8, 16, 32, 64]) {
    staged.restore(1, backup);
    staged.node(1).start();
    await staged.reach(hasStray);
    await staged.wait(ms);
    await end(staged, "kill");
    await assertLoss(staged);
    await staged.stop(1);
  }
});

Deno.test("a topic that is recreated just before a crash reports no loss", async () => {
  for (const death of ["process", "power"] as const) {
    for (const ms of [0, 1, 2, 4, 8, 16, 32, 64, 500]) {
      const { staged } = await recreated(5);
      await staged.stop(1);
      await staged.start();
      await remove(staged, 1);
      await staged.createTopic("t", [1]);
      await staged.wait(ms);
      staged.node(1).crash(death);
      await staged.reach(() => staged.node(1).state === "down");
      await staged.start();
      assert.deepEqual(reportedMissing(await staged.leaderOf("t")), [], `${death} after ${ms} ms`);
      assert.equal(await staged.write("t", [{ key: "k", value: "v" }]), 0);
    }
  }
});

Deno.test("a -stray partition directory that is renamed back to its original name is served with all its records", async () => {
  const staged = new StagedCluster([BOTH]);
  await staged.start();
  await fill(staged, [1], RECORDS);
  await staged.stop(1);
  const stray = `t-0.${"a".repeat(32)}-stray`;
  place(dataOf(staged), stray, copyOf(dataOf(staged).get("t-0") as Directory));
  await staged.start();
  await staged.stop(1);
  place(dataOf(staged), "t-0", dataOf(staged).get(stray)!);
  place(dataOf(staged), stray, null);
  staged.node(1).machine.wasCorrupt = true;
  await staged.start();
  assert.equal((await staged.read("t")).size, RECORDS);
  assert.deepEqual([...dataOf(staged).entries()].filter(([name]) => name.endsWith("-stray")), []);
});
