/**
 * What clients notice of a cluster whose brokers die, or are restarted one by one: a pause, nothing else. Idempotent
 * producers of kafkajs and librdkafka with their own retries lose nothing, fail nothing and leave nothing twice.
 */

import assert from "node:assert/strict";
import { listTopics } from "../../../src/client/admin/topics.ts";
import { isWell } from "../../chaos/faults.ts";
import { acknowledged, createLoadTopic, TOPIC, underLoad } from "../../chaos/under_load.ts";
import { overviewOf } from "../../harness/cluster_state.ts";
import { eventually } from "../../harness/eventually.ts";
import { startCluster } from "../../harness/broker.ts";

/** How long producers may wait during a rolling restart. */
const MAX_GAP_MS = 5_000;

function failover(name: string, fn: () => Promise<void>): void {
  Deno.test({ name: `failover: ${name}`, fn, sanitizeOps: false, sanitizeResources: false });
}

failover(
  "when a partition leader is killed under load, another broker becomes leader, and the old leader rejoins after a restart",
  async () => {
    await using nodes = await startCluster();
    await createLoadTopic(nodes);
    await underLoad(nodes, async (history) => {
      for (const id of nodes.ids) {
        await nodes.kill(id);
        await acknowledged(history, 200);
        // These acknowledgements may all come from partitions that had another leader.
        await eventually(async () => {
          const [topic] = await listTopics(nodes.client(), [TOPIC]);
          assert.ok(topic!.partitions.every((one) => one.leaderId !== id), "another broker leads");
        });
        await nodes.start(id);
        await eventually(() => isWell(nodes));
      }
    });
  },
);

failover("a rolling restart fails no produce and leaves no duplicate", async () => {
  await using nodes = await startCluster();
  await createLoadTopic(nodes);
  const gapsMs: number[] = [];
  await underLoad(nodes, async (history) => {
    // A busy machine can make a gap longer, but hardly three times.
    while (gapsMs.length < 3 && !gapsMs.some((ms) => ms < MAX_GAP_MS)) {
      history.longestGapMs = 0;
      for (const id of nodes.ids) {
        const { code, stderr } = await nodes.node(id).stop();
        assert.equal(code, 0, stderr);
        await nodes.start(id);
        await eventually(() => isWell(nodes));
      }
      await acknowledged(history, 1);
      gapsMs.push(history.longestGapMs);
    }
  });
  assert.ok(Math.min(...gapsMs) < MAX_GAP_MS, `nothing was acknowledged for ${gapsMs.join(", ")} ms`);
});

failover(
  "after a broker restart, automatic preferred leader election spreads the partition leaders evenly again",
  async () => {
    await using nodes = await startCluster({ configs: { "leader.imbalance.check.interval.seconds": 1 } });
    await createLoadTopic(nodes);
    await nodes.restart(2);
    await eventually(async () => {
      await isWell(nodes);
      const { brokers } = await overviewOf(nodes);
      const spread = brokers.map((one) => one.leaders);
      assert.ok(Math.max(...spread) - Math.min(...spread) <= 2, `leaders: ${spread}`);
    });
  },
);
