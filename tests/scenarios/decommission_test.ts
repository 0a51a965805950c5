/** The removal of lost nodes and the cancellation of a drain end in a cluster that serves. */

import assert from "node:assert/strict";
import { cancelDrain, drainBroker } from "../../src/tools/admin/cluster/drain.ts";
import { removeNode } from "../../src/tools/admin/cluster/remove.ts";
import { checkCluster } from "../../src/tools/admin/health/operations.ts";
import { simulateCommand } from "./simulated_command.ts";
import { BOTH, StagedCluster } from "./staged_cluster.ts";

const STILL = { "rebalance.mode": "off", "auto.leader.rebalance.enable": false };

/** Node 1 is the only controller. */
async function started(nodes: number, settings: Record<string, string | number> = {}) {
  const roles = [BOTH, ...Array.from({ length: nodes - 1 }, () => ["broker"] as const)];
  const staged = new StagedCluster(roles, { ...STILL, ...settings });
  await staged.start();
  const { platform } = staged.world.addMachine("10.0.1.2").boot();
  const run = async (line: string, expectedCode = 0) => {
    const { code, output } = await simulateCommand(staged, line.split(" "), { platform, timeoutUs: 60e6 });
    assert.equal(code, expectedCode, `${line}: ${output}`);
    return output;
  };
  const stateOf = (topic: string) => staged.cluster.newestImage!.topics.byName.get(topic)!.partitions[0]!;
  const write = (topic: string, key: string) => staged.write(topic, [{ key, value: "1" }]);
  const keysOf = async (topic: string) =>
    [...(await staged.read(topic)).values()].map(([key]) => key).join("");
  const create = async (topic: string, replicas: number[], configs: Record<string, string> = {}) => {
    await staged.createTopic(topic, replicas, configs);
    await write(topic, "a");
  };
  return { staged, run, stateOf, write, keysOf, create };
}

Deno.test("remove --yes recreates the partitions whose only replica is lost, and a readmitted node does not bring old records back", async () => {
  const { staged, run, stateOf, write, keysOf, create } = await started(3);
  for (const topic of ["one", "two"]) await create(topic, [3]);
  await create("safe", [3, 2]);
  await staged.createTopic("__consumer_offsets", [3], { "cleanup.policy": "compact" });
  await staged.stop(3);
  assert.match(await run("cluster remove 3", 1), /has the only replica of \S+ and 2 other partitions/);
  const preview = await run("cluster remove 3 --yes --dry-run -o json");
  assert.equal(preview.match(/partitions-emptied/g)?.length, 3);
  assert.match(preview, /the cluster loses its own state in __consumer_offsets/);
  assert.equal(stateOf("one").leader, -1);

  await run("cluster remove 3 --yes");
  assert.notEqual(stateOf("__consumer_offsets").leader, -1);
  for (const topic of ["one", "two", "safe"]) await write(topic, "b");
  assert.deepEqual([await keysOf("one"), await keysOf("two"), await keysOf("safe")], ["b", "b", "ab"]);
  assert.deepEqual(["one", "safe"].map((topic) => stateOf(topic).replicas.length), [1, 2]);

  await run("cluster remove 3 --cancel");
  await staged.start(3);
  await run("cluster reassign -p one:0=3 --execute --wait");
  assert.equal(await keysOf("one"), "b");
});

Deno.test("remove --yes prefers a replica that is out of sync to an empty one", async () => {
  const { staged, run, stateOf, write, keysOf, create } = await started(3);
  await create("t", [3, 2]);
  await staged.stop(2);
  await write("t", "b");
  await staged.stop(3);
  await staged.start(2);
  assert.match(await run("cluster remove 3 --yes --dry-run -o json"), /partitions-truncated/);
  await run("cluster remove 3 --yes");
  assert.deepEqual([await keysOf("t"), stateOf("t").replicas.toSorted()], ["a", [1, 2]]);
});

for (const isSecondLost of [false, true]) {
  Deno.test(`remove --yes waits for another replica that is down, which ${isSecondLost ? "is removed too" : "returns"}`, async () => {
    const { staged, run, stateOf, write, keysOf, create } = await started(4);
    // Both replicas stay eligible leaders.
    await create("t", [3, 2], { "min.insync.replicas": "2" });
    await staged.stop(2, 3);
    assert.match(
      await run("cluster remove 3 --yes", 1),
      /node 3 is removed, but t-0 has no leader: start broker 2/,
    );
    assert.equal(stateOf("t").leader, -1);
    if (!isSecondLost) {
      await staged.start(2);
      await run("cluster balance --wait");
      return assert.equal(await keysOf("t"), "a");
    }
    await run("cluster remove 2 --yes");
    await write("t", "b");
    assert.deepEqual([await keysOf("t"), stateOf("t").replicas.toSorted()], ["b", [1, 4]]);
  });
}

Deno.test("remove --yes finishes a removal that was interrupted before its election", async () => {
  const { staged, run, write, keysOf, create } = await started(3);
  await create("t", [3]);
  await staged.stop(3);
  await run("cluster reassign -p t:0=2 --execute");
  await run("cluster remove 3 --yes");
  await write("t", "b");
  assert.equal(await keysOf("t"), "b");
});

Deno.test("the removal of one of two lost replicas names the other, whose removal lets both finish", async () => {
  const { staged, run, stateOf, keysOf, create } = await started(3);
  await create("t", [1, 2, 3]);
  await staged.stop(2, 3);
  const { warnings } = await staged.withClient((cluster) =>
    removeNode.run(cluster, { node: 3, fewerReplicas: true })
  );
  assert.match(warnings!.join(), /waits for broker 2, which is down/);
  for (const id of [2, 3]) await run(`cluster remove ${id} --fewer-replicas`);
  assert.deepEqual([await keysOf("t"), stateOf("t").replicas], ["a", [1]]);
});

Deno.test("can-stop says yes for a node that is down, although its partitions take no writes", async () => {
  const { staged, run, create } = await started(3);
  await create("single", [3]);
  await create("pair", [2, 3], { "min.insync.replicas": "2" });
  await run("cluster can-stop 3", 1);
  await staged.stop(3);
  await run("cluster can-stop 3");
  assert.doesNotMatch(await run("cluster can-stop 2 3", 1), /single-0/);
});

Deno.test("drain --cancel ends the drain's reassignments, keeps the preferred leader, and leaves other reassignments alone", async () => {
  const { staged, run, stateOf, keysOf, create } = await started(4, { "replica.fetch.max.bytes": 1000 });
  await create("led", [3, 1]);
  await create("other", [1]);
  for (let count = 0; count < 100; count++) {
    for (const topic of ["led", "other"]) await staged.write(topic, [{ key: "", value: "v".repeat(10_000) }]);
  }
  await staged.stop(4);
  await run("cluster reassign -p other:0=4 --execute");
  await staged.withClient((cluster) => drainBroker.run(cluster, { broker: 3, throttle: 1024 }));

  const preview = await run("cluster drain 3 --cancel --dry-run -o json");
  assert.deepEqual(preview.match(/broker-\w+|reassignments-\w+/g), [
    "broker-uncordoned",
    "reassignments-cancelled",
  ]);
  await run("cluster drain 3 --cancel");
  assert.deepEqual([stateOf("led").replicas, stateOf("led").removingReplicas], [[3, 1], []]);
  assert.deepEqual(stateOf("other").addingReplicas, [4]);
  assert.match(await keysOf("led"), /^a/);
});

Deno.test("a drain is undone in one operation, and neither shows a problem while replicas move", async () => {
  const { staged, run } = await started(3);
  await run("topic create t -p 30 -r 2");
  const partitions = () => staged.cluster.newestImage!.topics.byName.get("t")!.partitions;
  const shareOf3 = () => [
    partitions().filter(({ replicas }) => replicas.includes(3 as never)).length,
    partitions().filter(({ replicas }) => replicas[0] === 3).length,
  ];
  const isMoving = () => partitions().some(({ removingReplicas }) => removingReplicas.length > 0);
  for (let delayMs = 0; delayMs < 24; delayMs += 2) {
    for (const isUndo of [false, true]) {
      const problems = await staged.withClient(async (cluster) => {
        const change = isUndo
          ? cancelDrain.run(cluster, { broker: 3, moveBack: true })
          : drainBroker.run(cluster, { broker: 3 });
        await change;
        await cluster.options.timers.sleep(delayMs);
        const found = [];
        do found.push(...(await checkCluster.run(cluster, {})).findings); while (isMoving());
        // The clocks of simulated machines differ.
        return found.filter(({ status, check }) => status === "wrong" && check !== "clock");
      });
      assert.deepEqual([problems, shareOf3()], [[], isUndo ? [20, 10] : [0, 0]]);
    }
  }
});

Deno.test("the plan that cancels a drain names the partitions whose automatic replication factor rises again", async () => {
  const { staged, run } = await started(3);
  await run("topic create automatic -p 6");
  await run("topic create named -p 3 -r 3");
  await run("cluster drain 3 --fewer-replicas");
  const { warnings, moves } = await staged.withClient((cluster) =>
    cancelDrain.run(cluster, { broker: 3, moveBack: true })
  );
  assert.match(warnings!.join(), /will copy 6 partitions with an automatic replication factor/);
  assert.deepEqual(moves.filter(({ topic }) => topic === "automatic"), []);
});

Deno.test("undoing a drain gives nothing to a broker that has its share, however large the partitions are", async () => {
  const { staged, create } = await started(3);
  for (const [at, replicas] of [[1, 2], [2, 1], [3, 1], [1, 3], [2, 3], [3, 2]].entries()) {
    await create(`t${at}`, replicas);
    if (at < 2) await staged.write(`t${at}`, [{ key: "k", value: "x".repeat(500_000) }]);
  }
  const { moves } = await staged.withClient((cluster) =>
    cancelDrain.run(cluster, { broker: 3, moveBack: true })
  );
  assert.deepEqual(moves, []);
});

Deno.test("doctor notes that three nodes have one voter", async () => {
  const { run } = await started(3);
  assert.match(await run("doctor"), /^note\s+controllers\W+3 nodes have only 1 voter/m);
});
