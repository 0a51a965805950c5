/** A machine that comes back from a power cut raises no false alarm, and changes nothing that it was not asked to. */

import assert from "node:assert/strict";
import { GroupAdmin } from "../../src/client/group/group_admin.ts";
import { ErrorCode } from "../../src/common/protocol/error_codes.ts";
import { deleteTopics } from "../../src/common/protocol/messages/20_delete_topics.ts";
import { BOTH, StagedCluster } from "./staged_cluster.ts";

/** Starts three brokers with a replicated topic, and cuts the power of all. Returns the next election of that topic. */
async function electedAfterCut(machines: readonly string[], configs: Record<string, string> = {}) {
  const staged = new StagedCluster([BOTH, ["broker"], ["broker"]]);
  const { nodes } = staged.cluster;
  for (const [index, { machine }] of nodes.entries()) machine.medium.machine = machines[index]!;
  await staged.start();
  await staged.createTopic("t", [2, 3, 1], configs);
  await staged.write("t", [{ key: "k", value: "v" }]);
  const { topicId } = await staged.leaderOf("t");
  const state = () => staged.cluster.partition(topicId, 0)!;
  const cutAndElect = async () => {
    for (const node of nodes) node.crash("power");
    for (const node of nodes) node.start();
    await staged.reach(() => state().leader < 0);
    await staged.reach(() => state().leader >= 0);
  };
  await cutAndElect();
  return { staged, cutAndElect, isUnclean: state().leaderRecoveryState !== 0 };
}

Deno.test("brokers on one machine need no unclean election after a power cut, or after a second one during the restart", async () => {
  const { staged, cutAndElect, isUnclean } = await electedAfterCut(["a", "a", "a"]);
  assert.equal(isUnclean, false);
  const warnings = staged.collectWarnings();
  await cutAndElect();
  assert.deepEqual([...(await staged.read("t")).values()], ["k=v"]);
  assert.deepEqual(warnings.filter((text) => text.includes("unclean")), []);
});

Deno.test("the election after a power cut of all replicas is unclean if they did not flush", async () => {
  assert.equal((await electedAfterCut(["a", "b", "c"])).isUnclean, true);
  assert.equal((await electedAfterCut(["a", "a", "a"], { "flush.before.ack": "false" })).isUnclean, true);
});

Deno.test("an interrupted write at the end of the metadata log is no cause for a warning", async () => {
  const staged = new StagedCluster([BOTH]);
  await staged.start();
  await staged.wait(2000);
  const { machine } = staged.node(1);
  staged.node(1).crash("power");
  const { disk } = machine.boot().platform;
  const segment = disk.open("/data/__cluster_metadata-0/00000000000000000000.log");
  segment.write(new Uint8Array(99), segment.size);
  segment.close();
  machine.crash("process");
  const warnings = staged.collectWarnings();
  await staged.start();
  assert.deepEqual(warnings, []);
});

Deno.test("the committed offsets of a topic do not outlive it if their coordinator misses the deletion", async () => {
  const staged = new StagedCluster([["controller"], ["broker"], ["broker"]], {
    "offsets.topic.num.partitions": 1,
    "offsets.topic.replication.factor": 1,
  });
  await staged.start();
  await staged.createTopic("t", [2, 3]);
  const { topicId } = await staged.leaderOf("t");
  const committed = () => staged.withClient((cluster) => new GroupAdmin(cluster, "billing").committed());
  await staged.withClient((cluster) =>
    new GroupAdmin(cluster, "billing").commit([{ topic: "t", partition: 0, offset: 7 }])
  );
  assert.equal((await committed()).length, 1);
  const coordinatorId = (await staged.leaderOf("__consumer_offsets")).localId;
  staged.node(coordinatorId).crash("power");
  const request = { topics: [{ name: null, topicId }], timeoutMs: 5000 };
  const { responses } = await staged.send(coordinatorId === 2 ? 3 : 2, deleteTopics, request);
  assert.equal(responses[0]!.errorCode, ErrorCode.NONE);
  await staged.start();
  assert.deepEqual(await committed(), []);
});
