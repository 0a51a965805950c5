/** Nodes and clients are silent about trouble that ends by itself, and warn once of trouble that lasts. */

import assert from "node:assert/strict";
import { Cluster } from "../../src/client/cluster.ts";
import { GroupConsumer } from "../../src/client/group/member/group_consumer.ts";
import { Producer } from "../../src/client/producer/producer.ts";
import { silentLogger } from "../../src/common/core/logger.ts";
import { every } from "../../src/common/platform/time/repeater.ts";
import { BOTH, StagedCluster } from "./staged_cluster.ts";

/** Starts three nodes, some seconds apart, with a producer and a group's consumer. */
async function busyCluster() {
  const staged = new StagedCluster([BOTH, BOTH, BOTH], {
    "broker.session.timeout.ms": 9000,
    "broker.heartbeat.interval.ms": 2000,
    "replica.lag.time.max.ms": 30_000,
    "offsets.topic.num.partitions": 1,
  });
  const ofNodes = staged.collectWarnings();
  const ofClients: string[] = [];
  staged.node(1).start();
  await staged.wait(8000);
  await staged.start();
  await staged.createTopic("t", [1, 2, 3]);

  const { platform } = staged.world.addMachine("10.0.1.2").boot();
  const connect = () =>
    new Cluster({
      ...platform,
      logger: { ...silentLogger, warn: (message) => void ofClients.push(message) },
      bootstrap: staged.cluster.nodes.map(({ address }) => address),
      clientId: "test",
      softwareVersion: "1",
      requestTimeoutMs: 30_000,
      connectTimeoutMs: 3000,
    });
  const producer = new Producer(connect());
  every(platform, 200, () => void producer.send("t", { key: null, value: new Uint8Array(1) }));
  const consumer = new GroupConsumer(connect(), { groupId: "g", topics: ["t"] });
  let fetches = 0;
  void (async () => {
    while (await consumer.next() !== null) fetches++;
  })();
  const flows = () => {
    const before = fetches;
    return staged.reach(() => fetches > before + 5 && staged.cluster.isWhole);
  };
  await flows();
  return { staged, ofNodes, ofClients, flows };
}

Deno.test("broker restarts, a kill and a short pause in a busy cluster cause no warning in the broker logs", async () => {
  const { staged, ofNodes, ofClients, flows } = await busyCluster();
  for (const id of [1, 2, 3]) {
    await staged.stop(id);
    await staged.wait(2000);
    await staged.start();
    await flows();
  }
  staged.node((await staged.leaderOf("t")).localId).crash("process");
  await staged.wait(2000);
  await staged.start();
  await flows();
  const active = staged.cluster.nodes.find(({ parts }) => parts!.quorum.leadership.isActive)!;
  active.machine.life!.pauseUntil(staged.world.scheduler.nowUs + 2e6);
  await staged.wait(13_000);
  await flows();
  assert.deepEqual([ofNodes, ofClients], [[], []]);

  await staged.stop(1, 2, 3);
  await staged.start();
  await flows();
  assert.deepEqual(ofNodes, []);
});

Deno.test("a broker outage and the loss of the active controller are each logged only once by the remaining nodes", async () => {
  const { staged, ofNodes, ofClients } = await busyCluster();
  const count = (pattern: RegExp) => ofNodes.filter((text) => pattern.test(text)).length;
  const follower = staged.cluster.nodes.find(({ parts }) => !parts!.quorum.leadership.isActive)!;
  follower.crash("process");
  await staged.wait(15_000);
  assert.deepEqual([count(/a broker is gone/), ofNodes.length, ofClients], [1, 1, []]);

  // The last node still knows the id of the dead leader.
  staged.cluster.nodes.find(({ parts }) => parts?.quorum.leadership.isActive)!.crash("process");
  await staged.wait(22_000);
  assert.equal(count(/cannot find an active controller/), 1);

  staged.cluster.nodes.find(({ state }) => state === "up")!.crash("process");
  await staged.wait(7000);
  const told = ofClients.filter((text) => /produce|read/.test(text)).sort();
  assert.deepEqual(told, ["failed to produce records; retrying", "failed to read a partition; retrying"]);
});
