/** The controller repairs before it balances, and rebuilds the replicas of a broker that stays down. */

import assert from "node:assert/strict";
import { BOTH, StagedCluster } from "./staged_cluster.ts";

const BROKER = ["broker"] as const;
const TOPICS = ["a", "b", "c", "d"];

/** Nodes 1 to 3 are the controllers. The topics are on the brokers 1, 4 and 5, and broker 6 is not started. */
async function cluster(
  settings: ConstructorParameters<typeof StagedCluster>[1] = {},
): Promise<StagedCluster> {
  const staged = new StagedCluster([BOTH, BOTH, BOTH, BROKER, BROKER, BROKER], {
    "rebalance.delay.ms": 1_000,
    "rebalance.replace.after.ms": 20_000,
    ...settings,
  });
  await staged.start(1, 2, 3, 4, 5);
  for (const topic of TOPICS) await staged.createTopic(topic, [1, 4, 5]);
  return staged;
}

function replicasOf({ cluster }: StagedCluster): (readonly number[])[] {
  return TOPICS.map((topic) => cluster.newestImage!.topics.byName.get(topic)!.partitions[0]!.replicas);
}

const UNMOVED = TOPICS.map(() => [1, 4, 5]);

Deno.test("the replicas of a broker are rebuilt after rebalance.replace.after.ms, and it gets a share when it returns", async () => {
  const staged = await cluster();
  staged.node(5).crash("power");
  await staged.wait(19_000);
  assert.deepEqual(replicasOf(staged), UNMOVED);
  await staged.reach(() => staged.cluster.isWhole);
  assert(replicasOf(staged).every((ids) => ids.length === 3 && ids.includes(1) && ids.includes(4)));
  await staged.start(5);
  await staged.reach(() => replicasOf(staged).some((ids) => ids.includes(5)));
});

Deno.test("no replica is rebuilt while two brokers are down, or with rebalance.mode=off", async () => {
  for (const [down, settings] of [[[4, 5], {}], [[5], { "rebalance.mode": "off" }]] as const) {
    const staged = await cluster(settings);
    for (const id of down) staged.node(id).crash("power");
    await staged.wait(50_000);
    assert.deepEqual(replicasOf(staged), UNMOVED);
  }
});

Deno.test("replicas are rebuilt only on a broker that has room for them", async () => {
  const staged = await cluster({ "log.reserved.disk.bytes": 1_000 });
  const { medium } = staged.node(2).machine;
  for (const topic of TOPICS) await staged.write(topic, [{ key: "k", value: "v".repeat(900_000) }]);
  medium.capacityBytes = medium.usedBytes + 800_000;
  staged.node(5).crash("power");
  await staged.wait(10_000);
  await staged.reach(() => staged.cluster.isWhole);
  assert.deepEqual(replicasOf(staged), TOPICS.map(() => [1, 4, 3]));
});

Deno.test("a new broker takes no replica of a partition with a replica out of sync, until that replica is back", async () => {
  const staged = await cluster({ "rebalance.replace.after.ms": 3_600_000 });
  await staged.stop(4, 5);
  await staged.start(6);
  await staged.wait(15_000);
  assert.deepEqual(replicasOf(staged), UNMOVED);
  await staged.start(4, 5);
  await staged.reach(() => replicasOf(staged).some((ids) => ids.includes(6)));
});
