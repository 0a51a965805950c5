/** A cluster in which nothing fails is left in peace. `deno task long` runs more seeds. */

import assert from "node:assert/strict";
import { ErrorCode } from "../../src/common/protocol/error_codes.ts";
import { createTopics } from "../../src/common/protocol/messages/19_create_topics.ts";
import { SteadyWriter } from "../simulator/calm/steady_writer.ts";
import { seeds } from "../harness/sample.ts";
import { passes } from "./passes.ts";
import { StagedCluster } from "./staged_cluster.ts";
import { fill, hasLog, reassign, twoReplicas } from "./two_replicas.ts";

Deno.test("a simulated three-node cluster without injected faults violates no invariant", async () => {
  for (const seed of seeds({ gate: 1, long: 3 })) await passes({ seed, seconds: 7, nodes: 3, calm: true });
});

Deno.test("an attempt to connect that a planned restart interrupts is not reported as a broken link", async () => {
  await passes({ seed: 8, seconds: 10, nodes: 4, calm: true });
});

function delay({ world }: StagedCluster, [one, other]: readonly [number, number], roundTripMs: number): void {
  for (const [from, to] of [[one, other], [other, one]]) {
    const link = world.fabric.link(`10.0.0.${from}`, `10.0.0.${to}`);
    link.conduct = { ...link.conduct, latencyUs: [roundTripMs * 500, roundTripMs * 500] };
  }
}

function newTopic(name: string, partitions: number, brokerIds: number[]) {
  const assignments = Array.from(
    { length: partitions },
    (_, partitionIndex) => ({ partitionIndex, brokerIds }),
  );
  return {
    timeoutMs: 60_000,
    topics: [{ name, numPartitions: -1, replicationFactor: -1, assignments, configs: [] }],
  };
}

Deno.test("a follower on a link with 30 ms round-trip time stays in the ISR under a steady write load", async () => {
  const staged = await twoReplicas({});
  delay(staged, [1, 2], 30);
  const leader = await staged.leaderOf("t");
  const writer = new SteadyWriter(staged.world, staged.cluster, { topic: "t", intervalUs: 10_000 });
  await staged.wait(8000);
  writer.stop();
  assert(leader.log.logEndOffset > 700);
  assert.equal(leader.state.partitionEpoch, 0);
});

Deno.test("moving the leadership of 200 partitions pauses writes for under 400 ms, despite a slow third replica", async () => {
  const staged = new StagedCluster([["broker"], ["broker"], ["broker"], ["controller"]], {
    "gossip.enable": false,
  });
  await staged.start();
  await staged.send(2, createTopics, newTopic("t", 200, [1, 2, 3]));
  await staged.wait(1000);
  delay(staged, [1, 2], 100);
  delay(staged, [2, 3], 1500);
  const { scheduler } = staged.world;
  staged.node(1).stop();
  await staged.reach(() => staged.replica(1, "t")?.isLeader !== true);
  const sinceUs = scheduler.nowUs;
  await staged.reach(() => staged.node(2).partitions.every(({ isLeader }) => isLeader));
  // The first request opens the connection.
  assert(scheduler.nowUs - sinceUs < 400_000, `writes paused for ${scheduler.nowUs - sinceUs} us`);
});

Deno.test("a forwarded CreateTopics request succeeds if the crashed controller returns within the request's timeout", async () => {
  const staged = new StagedCluster([["broker"], ["controller"]]);
  await staged.start();
  staged.node(2).crash("process");
  staged.world.scheduler.after(12e6, "start", null, () => staged.node(2).start());
  const { topics } = await staged.send(1, createTopics, newTopic("t", 1, [1]));
  assert.equal(topics[0]!.errorCode, ErrorCode.NONE);
});

Deno.test("a CreateTopics request forwarded to the controller gets its response even if the forwarding broker is stopping", async () => {
  const staged = new StagedCluster([["broker"], ["broker"], ["controller"]]);
  await staged.start();
  await staged.createTopic("first", [1]);
  delay(staged, [1, 3], 100);
  const controller = staged.node(3).parts!.quorum;
  const { broker } = staged.node(1).parts!;
  const { promise: drained, resolve } = Promise.withResolvers<void>();
  controller.onImage(({ topics }) => void (topics.byName.has("t") && broker!.stop(drained)));
  const { topics } = await staged.send(1, createTopics, newTopic("t", 1, [1, 2]));
  resolve();
  assert.equal(topics[0]!.errorCode, ErrorCode.NONE);
});

Deno.test("a replica that was reassigned away while its broker was down is deleted, not kept as a -stray directory", async () => {
  const staged = await twoReplicas({}, { lines: 1e6 });
  await fill(staged, 3);
  await staged.stop(2);
  await reassign(staged, [1]);
  await staged.start();
  await staged.reach(() => !hasLog(staged, 2));
  assert.doesNotMatch(staged.transcript.lines().join("\n"), /stray/);
});
