/** Ordinary events cause no warning, and a message names the real cause. */

import assert from "node:assert/strict";
import { alterConfigs } from "../../src/client/admin/configs.ts";
import { readmitNode, removeNode } from "../../src/client/admin/brokers.ts";
import { ConfigResourceType } from "../../src/common/protocol/config_resources.ts";
import { ZERO_UUID } from "../../src/common/core/bytes/uuid.ts";
import { metadata } from "../../src/common/protocol/messages/03_metadata.ts";
import { createTopics } from "../../src/common/protocol/messages/19_create_topics.ts";
import { deleteTopics } from "../../src/common/protocol/messages/20_delete_topics.ts";
import { soundStore } from "../simulator/store/store_conduct.ts";
import { BOTH, SMALL_SEGMENTS, StagedCluster } from "./staged_cluster.ts";
import { fill, twoReplicas } from "./two_replicas.ts";

const STORE = { "remote.storage.url": "file:///store", "remote.log.manager.task.interval.ms": 1000 };
const TIERED = { ...SMALL_SEGMENTS, "remote.storage.enable": "true" };

Deno.test("a controller that was paused for 5 s logs no warning about another cluster or failing remote storage", async () => {
  const staged = new StagedCluster([BOTH, BOTH, BOTH], STORE);
  const warnings = staged.collectWarnings();
  await staged.start();
  await staged.createTopic("t", [1, 2, 3], TIERED);
  for (let round = 0; round < 3; round++) {
    await fill(staged, 10);
    staged.pause(staged.cluster.activeController!.plan.id, 5000);
    await staged.wait(10_000);
  }
  assert.deepEqual(warnings, []);
});

Deno.test("stopping a broker during an upload logs no remote storage failure, but an upload that the bucket refuses does", async () => {
  const staged = new StagedCluster([BOTH], STORE);
  const bucket = staged.cluster.bucket!;
  const warnings = staged.collectWarnings();
  await staged.start();
  await staged.createTopic("t", [1], TIERED);
  await fill(staged, 200);
  await staged.reach(() => staged.replica(1, "t")!.log.copiedTo > 0);
  await staged.stop(1);
  assert.equal(warnings.join(), "");
  await staged.start();
  bucket.conduct = { ...soundStore, writeRefusal: "403 AccessDenied" };
  await staged.reach(() => warnings.some((text) => /remote storage is failing.*403/.test(text)));
});

Deno.test("a replica that has missed a retention deletion does not report a repair", async () => {
  const staged = new StagedCluster([["broker"], ["broker"], ["controller"]], {
    "log.retention.check.interval.ms": 500,
  });
  const setRetention = (value: string | null) =>
    staged.withClient((cluster) =>
      alterConfigs(cluster, { type: ConfigResourceType.TOPIC, name: "t" }, [{ name: "retention.ms", value }])
    );
  await staged.start();
  await staged.createTopic("t", [1, 2], { "min.insync.replicas": "2" });
  await fill(staged, 3);
  await staged.stop(2);
  await setRetention("1");
  await staged.wait(4000);
  await setRetention(null);
  await staged.stop(1);
  const warnings = staged.collectWarnings();
  await staged.start(2);
  assert.equal((await staged.leaderOf("t")).startOffset, 3);
  assert.doesNotMatch(warnings.join(), /repaired/);
});

Deno.test("a topic deleted while a broker was down is removed from that broker without a warning, even if its name is reused", async () => {
  for (const isCreatedAgain of [false, true]) {
    const staged = await twoReplicas();
    const warnings = staged.collectWarnings();
    await fill(staged, 3);
    await staged.stop(2);
    await staged.send(1, deleteTopics, { topics: [{ name: "t", topicId: ZERO_UUID }], timeoutMs: 5000 });
    if (isCreatedAgain) await staged.createTopic("t", [1, 2]);
    await staged.start();
    await staged.wait(2000);
    const kept = [...staged.node(2).machine.medium.root.files("")]
      .filter(([path, { size }]) => /\/t-0.*\.log$/.test(path) && !path.includes("-delete/") && size > 0);
    assert.deepEqual([kept.length, warnings, staged.cluster.isWhole], [0, [], true]);
  }
});

Deno.test("a removed node that keeps running logs a warning, but a readmitted node that replays its removal record does not", async () => {
  const staged = new StagedCluster([BOTH, ["broker"]]);
  const warnings = staged.collectWarnings();
  await staged.start();
  await staged.withClient((cluster) => removeNode(cluster, 2));
  await staged.wait(50_000);
  assert.equal(warnings.join(), "");
  await staged.reach(() => warnings.length > 0);
  await staged.withClient((cluster) => readmitNode(cluster, 2));
  await staged.stop(2);
  await staged.start();
  assert.match(warnings.join("\n"), /^.*this node was removed.*$/);
});

Deno.test("the timeout error of a validateOnly request does not claim that the change may have been committed", async () => {
  const staged = new StagedCluster([BOTH, BOTH, BOTH]);
  await staged.start();
  const { id } = staged.cluster.activeController!.plan;
  for (const other of [1, 2, 3]) if (other !== id) staged.pause(other, 1000);
  for (
    const [validateOnly, expected] of [
      [false, /may still be committed/],
      [true, /nothing was changed/],
    ] as const
  ) {
    const topic = {
      name: `t-${validateOnly}`,
      numPartitions: 1,
      replicationFactor: 1,
      assignments: [],
      configs: [],
    };
    const { topics } = await staged.send(id, createTopics, { topics: [topic], timeoutMs: 50, validateOnly });
    assert.match(topics[0]!.errorMessage!, expected);
  }
});

Deno.test("a node without a quorum tells clients which nodes are unreachable, and serves requests once those nodes return", async () => {
  const staged = new StagedCluster([BOTH, BOTH, BOTH]);
  await staged.start();
  await staged.stop(1, 2, 3);
  staged.node(1).start();
  await staged.wait(6000);
  await assert.rejects(staged.createTopic("t", [1]), /waiting for its quorum: it cannot reach nodes 2, 3/);
  await staged.start();
  await staged.createTopic("t", [1]);
});

Deno.test("a former leader does not report the uploads of its successor as missing", async () => {
  const staged = new StagedCluster([BOTH, BOTH, BOTH], { ...STORE, "log.retention.check.interval.ms": 500 });
  await staged.start();
  await staged.createTopic("t", [1, 2], { ...TIERED, "local.retention.ms": "1000" });
  const former = await staged.leaderOf("t");
  await staged.reach(() => former.tier?.isLoaded === true);
  const tier = former.tier!;
  staged.pause(1, 4000);
  await staged.wait(6000);
  await fill(staged, 30);
  await staged.reach(() => former.log.logStartOffset > 0);
  const warnings = staged.collectWarnings();
  // A task that was waiting for the store ends only now.
  tier.onWorked(null);
  assert.deepEqual(warnings, []);
});

Deno.test("a topic auto-creation that waits for a paused controller logs no creation failure", async () => {
  const staged = new StagedCluster([["broker"], ["controller"]]);
  await staged.start();
  const warnings = staged.collectWarnings();
  staged.pause(2, 12_000);
  await staged.send(1, metadata, { topics: [{ name: "t" }], allowAutoTopicCreation: true });
  await staged.wait(12_000);
  assert.doesNotMatch(warnings.join(), /could not create/);
});
