/** A replica has moved to another disk of its broker, and the broker starts without that disk. */

import assert from "node:assert/strict";
import { reportedMissing } from "../../src/engine/broker/repair/corrupt_replicas.ts";
import { ZERO_UUID } from "../../src/common/core/bytes/uuid.ts";
import { deleteTopics } from "../../src/common/protocol/messages/20_delete_topics.ts";
import { alterReplicaLogDirs } from "../../src/common/protocol/messages/34_alter_replica_log_dirs.ts";
import { place } from "../simulator/disk/copies.ts";
import { Directory } from "../simulator/disk/directory.ts";
import { StagedCluster } from "./staged_cluster.ts";

const CONTROLLER = 3;
const ENDS = ["stop", "process", "power"] as const;

const entryAt = (staged: StagedCluster, path: string) => staged.node(1).machine.medium.entryAt(path);
const write = (staged: StagedCluster) => staged.write("t", [{ key: "k", value: "v" }]);

function diskOf(staged: StagedCluster): string | undefined {
  return staged.replica(1, "t")?.log.directory.slice(0, -"/t-0".length);
}

async function askToMove(staged: StagedCluster, path: string): Promise<void> {
  await staged.send(1, alterReplicaLogDirs, { dirs: [{ path, topics: [{ name: "t", partitions: [0] }] }] });
}

async function move(staged: StagedCluster, path: string): Promise<void> {
  await askToMove(staged, path);
  await staged.reach(() => diskOf(staged) === path);
}

/** Broker 1 has two records of "t" from /b, and `later` more on /c. By default the controller has not heard of /c. */
async function moved(brokers: number[], { isHeard = false, later = 2 } = {}): Promise<StagedCluster> {
  const staged = new StagedCluster([["broker"], ["broker"], ["controller"]], {
    "log.dirs": "/data,/b,/c",
    "broker.session.timeout.ms": 9000,
  });
  await staged.start();
  await staged.createTopic("t", brokers, { "flush.messages": "1" });
  await write(staged);
  await move(staged, "/b");
  await write(staged);
  await staged.wait(3000);
  if (!isHeard) await staged.stop(CONTROLLER);
  await move(staged, "/c");
  for (let count = 0; count < later; count++) await write(staged);
  await staged.wait(isHeard ? 200 : 2000);
  return staged;
}

async function end(staged: StagedCluster, how: typeof ENDS[number]): Promise<void> {
  if (how === "stop") return await staged.stop(1);
  staged.node(1).crash(how);
  await staged.reach(() => staged.node(1).state === "down");
}

/** Puts `disk` at /c, and returns the disk that was there. */
function mount(staged: StagedCluster, disk = new Directory()): Directory {
  const former = entryAt(staged, "/c") as Directory;
  place(staged.node(1).machine.medium.root, "c", disk);
  staged.node(1).machine.wasCorrupt = true;
  return former;
}

/** Replaces the disk at /c with one that has no logs. */
function loseDisk(staged: StagedCluster): void {
  const disk = new Directory();
  place(disk, "meta.properties", mount(staged, disk).get("meta.properties")!);
}

async function assertWaitsForDisk(staged: StagedCluster, brokers: number[]): Promise<void> {
  const disk = mount(staged);
  await staged.start();
  await staged.wait(12_000);
  assert.equal(staged.replica(1, "t"), undefined);
  assert.equal(staged.node(1).image!.topics.byName.get("t")!.partitions[0]!.leader, brokers[1] ?? -1);
  await staged.stop(1);
  mount(staged, disk);
  await staged.start();
  await staged.preferLeaders();
  assert.deepEqual([...(await staged.read("t")).keys()], [0, 1, 2, 3]);
  assert.deepEqual([diskOf(staged), reportedMissing(staged.replica(1, "t")!)], ["/c", []]);
  await staged.reach(() => entryAt(staged, "/b/t-0") === undefined);
}

for (const brokers of [[1], [1, 2]]) {
  for (const how of ENDS) {
    for (const isHeard of [false, true]) {
      const name = `${brokers.length} replicas, end: ${how}, the controller knows: ${isHeard}`;
      Deno.test(`a replica moved to another log directory stays offline while that directory's disk is missing (${name})`, async () => {
        const staged = await moved(brokers, { isHeard });
        await end(staged, how);
        await assertWaitsForDisk(staged, brokers);
      });
    }
  }
}

Deno.test("a moved replica's old log is kept across a restart that happens before the controller learns of the move", async () => {
  const staged = await moved([1]);
  await end(staged, "process");
  staged.node(1).start();
  await staged.wait(4000);
  await end(staged, "process");
  await assertWaitsForDisk(staged, [1]);
});

Deno.test("a replica interrupted in a second log directory move stays offline while the disk with its current log is missing", async () => {
  const staged = await moved([1]);
  await askToMove(staged, "/data");
  await end(staged, "process");
  const disk = mount(staged);
  await staged.start();
  await staged.wait(12_000);
  assert.equal(staged.replica(1, "t"), undefined);
  await staged.stop(1);
  mount(staged, disk);
  await staged.start();
  assert.equal((await staged.read("t")).size, 4);
});

Deno.test("after a crash, a replica's move back to its first log directory completes once the controller learns of the earlier move", async () => {
  const staged = await moved([1]);
  await askToMove(staged, "/b");
  await end(staged, "process");
  await staged.start();
  await staged.reach(() => diskOf(staged) === "/b" && entryAt(staged, "/c/t-0") === undefined);
  assert.equal((await staged.read("t")).size, 4);
});

Deno.test("when the disk that the only replica moved to is lost, the records written since the move are reported as missing", async () => {
  const staged = await moved([1]);
  await end(staged, "process");
  loseDisk(staged);
  for (const next of [3, 4]) {
    await staged.start();
    assert.deepEqual(reportedMissing(await staged.leaderOf("t")).map(({ from }) => from), [2]);
    assert.equal(await write(staged), next);
    await staged.stop(1);
  }
});

Deno.test("a replica whose new log directory is lost after a move does not lead with its old log until a peer supplies newer records", async () => {
  const staged = await moved([1, 2]);
  staged.node(2).crash("process");
  await end(staged, "process");
  loseDisk(staged);
  await staged.start(1, CONTROLLER);
  await staged.wait(30_000);
  assert.notEqual(staged.replica(1, "t")?.isLeader, true);
  await staged.start();
  await staged.preferLeaders();
  assert.deepEqual([(await staged.read("t")).size, reportedMissing(staged.replica(1, "t")!)], [4, []]);
});

Deno.test("a follower whose new log directory is lost after a move rejoins without reported loss if nothing was written since the move", async () => {
  const staged = await moved([2, 1], { later: 0 });
  await end(staged, "process");
  loseDisk(staged);
  await staged.start();
  await staged.wait(12_000);
  await staged.preferLeaders();
  assert.deepEqual([reportedMissing(staged.replica(1, "t")!), await write(staged)], [[], 2]);
});

for (const isRunning of [true, false]) {
  Deno.test(`a deleted topic's log left over from a directory move does not block a new topic of that name (broker runs: ${isRunning})`, async () => {
    const staged = await moved([1]);
    await end(staged, "process");
    mount(staged);
    await staged.start(...isRunning ? [] : [CONTROLLER]);
    await staged.send(2, deleteTopics, {
      topics: [{ name: "t", topicId: ZERO_UUID }],
      topicNames: ["t"],
      timeoutMs: 5000,
    });
    await staged.createTopic("t", [2, 1]);
    await staged.start();
    await write(staged);
    await staged.reach(() => staged.replica(1, "t")?.log.logEndOffset === 1);
  });
}
