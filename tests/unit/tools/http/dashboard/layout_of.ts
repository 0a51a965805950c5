/** What the dashboard knows of a small cluster. */

import type { Layout } from "../../../../../src/tools/http/dashboard/snapshot.ts";

/** A cluster with the topic "a", whose partitions have these leaders; -1 for none. */
export function layoutOf(leaders: readonly number[]): Layout {
  return {
    version: 1,
    clusterId: "c",
    nodeId: 1,
    software: "test",
    brokers: [],
    topics: [{
      name: "a",
      topicId: "id",
      isInternal: false,
      minInsyncReplicas: 1,
      partitions: leaders.map((leader) => ({ leader, leaderEpoch: 0, replicas: [1], isr: [1] })),
    }],
  };
}
