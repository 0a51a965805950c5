/** `sluice cluster disks --move` while a broker restarts, gives up a move, or has no room. */

import assert from "node:assert/strict";
import { describeConfigs } from "../../../../src/common/protocol/messages/32_describe_configs.ts";
import { alterReplicaLogDirs } from "../../../../src/common/protocol/messages/34_alter_replica_log_dirs.ts";
import { describeLogDirs } from "../../../../src/common/protocol/messages/35_describe_log_dirs.ts";
import { FakeCluster } from "../../client/fake_cluster.ts";
import { runProgram } from "../fake_process.ts";

Deno.test("cluster disks --wait keeps polling while the broker that is moving the replica does not respond", async () => {
  const fake = new FakeCluster();
  const place = { partitionIndex: 0, errorCode: 0 };
  fake.handle(alterReplicaLogDirs, () => ({ results: [{ topicName: "t", partitions: [place] }] }));
  fake.handle(describeConfigs, () => ({ results: [] }));
  let asked = 0;
  fake.onRequest = (api) => api === describeLogDirs && ++asked === 2 ? "close" : undefined;
  fake.handle(describeLogDirs, () => {
    const partitions = [{ partitionIndex: 0, partitionSize: 1, offsetLag: 9, isFutureKey: true }];
    const topics = asked < 4 ? [{ name: "t", partitions }] : [];
    return { results: [{ errorCode: 0, logDir: "/b", topics }] };
  });
  const [{ host, port }] = fake.addresses as [{ host: string; port: number }];
  const args = ["cluster", "disks", "-m", "t:0=0:/b", "--wait", "-b", `${host}:${port}`];
  const { code, stderr } = await runProgram({ args }, fake.network);
  assert.deepEqual([code, asked], [0, 4], stderr);
  fake.close();
});

/** Moves a replica of 1000 bytes from /a to /b, on a broker that accepts the move and leaves the replica on /a. */
async function move(usableBytes: number, flag: string) {
  const fake = new FakeCluster();
  let moves = 0;
  fake.handle(alterReplicaLogDirs, () => {
    moves++;
    return { results: [{ topicName: "t", partitions: [{ partitionIndex: 0, errorCode: 0 }] }] };
  });
  fake.handle(describeConfigs, () => ({ results: [] }));
  const partitions = [{ partitionIndex: 0, partitionSize: 1000, offsetLag: 0, isFutureKey: false }];
  fake.handle(describeLogDirs, () => ({
    results: [
      { errorCode: 0, logDir: "/a", topics: [{ name: "t", partitions }] },
      { errorCode: 0, logDir: "/b", topics: [], totalBytes: 5000, usableBytes },
    ],
  }));
  const [{ host, port }] = fake.addresses as [{ host: string; port: number }];
  const args = ["cluster", "disks", "-m", "t:0=0:/b", flag, "-b", `${host}:${port}`];
  const { code, stderr } = await runProgram({ args }, fake.network);
  fake.close();
  return { code, stderr, moves };
}

Deno.test("cluster disks --wait fails if the broker has abandoned the move", async () => {
  const { code, stderr, moves } = await move(1000, "--wait");
  assert.deepEqual([code, moves], [1, 1]);
  assert.match(stderr, /the move of t-0 to \/b failed or was replaced: the replica is in \/a/);
});

Deno.test("cluster disks refuses a replica move if the target disk lacks free space, also with --dry-run", async () => {
  for (const flag of ["--wait", "--dry-run"]) {
    const { code, stderr, moves } = await move(999, flag);
    assert.deepEqual([code, moves], [1, 0]);
    assert.match(stderr, /cannot move t-0: it needs .* has free space for 999/);
  }
});
