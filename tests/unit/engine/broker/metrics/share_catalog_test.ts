import assert from "node:assert/strict";
import { BrokerMetrics } from "../../../../../src/engine/broker/metrics/broker_metrics.ts";
import { lagsByGroup } from "../../../../../src/engine/broker/metrics/share_catalog.ts";

Deno.test("share lag uses the leader's end offset while the local replica is out of sync, and is absent while unknown", () => {
  const states = [{ key: { groupId: "g", partition: 0 }, startOffset: 10, deliveryCompleteCount: 0 }];
  const replica = { highWatermark: 20, reportedStartOffset: 0, state: { leader: 2, isr: [2] } };
  const broker = {
    nodeId: 1,
    platform: { clock: { wallMs: () => 0 } },
    shares: { coordinator: { shards: [{ isLoaded: true, shard: { states } }] } },
    metadata: { topicById: () => ({ name: "t" }) },
    replicas: { find: () => replica },
  };
  const metrics = new BrokerMetrics(broker as never);
  metrics.remoteEnd = () => ({ highWatermark: 100 }) as never;
  assert.equal(lagsByGroup({ broker, metrics } as never).get("g"), 90);
  replica.state.isr.push(1);
  assert.equal(lagsByGroup({ broker, metrics } as never).get("g"), 10);
  for (const unknown of [{ deliveryCompleteCount: -1 }, { startOffset: -1 }]) {
    states[1] = { ...states[0]!, ...unknown };
    assert.equal(lagsByGroup({ broker, metrics } as never).has("g"), false);
  }
});
