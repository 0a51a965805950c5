/** Readers do not take empty responses before the end of a log for its end. */

import assert from "node:assert/strict";
import type { Cluster } from "../../../src/client/cluster.ts";
import { withTails } from "../../../src/client/consumer/tail.ts";
import { TopicFollower } from "../../../src/client/consumer/topic_follower.ts";
import { fetch } from "../../../src/common/protocol/messages/01_fetch.ts";
import { committedRecords } from "../../../src/stream/runtime/state/state_checks.ts";
import { FakeCluster } from "./fake_cluster.ts";

const RANGE = { topic: "t", partition: 0, startOffset: 0, offset: 8, endOffset: 10, highWatermark: 10 };

const READERS: Record<string, (cluster: Cluster) => Promise<unknown>> = {
  "the search for the last records": (cluster) =>
    withTails(cluster, [RANGE], { count: 2, isolation: "read_committed" }),
  "a topic follower": (cluster) => new TopicFollower("t", { clear() {}, apply() {} }).read(cluster),
  "the check of a changelog": (cluster) => committedRecords(cluster, RANGE).next(),
};

for (const [name, read] of Object.entries(READERS)) {
  Deno.test(`${name} fails with an error if the broker keeps returning no records below the partition's end offset`, async () => {
    const fake = new FakeCluster();
    fake.createTopic("t");
    const empty = {
      partitionIndex: 0,
      errorCode: 0,
      highWatermark: 10,
      lastStableOffset: 10,
      abortedTransactions: null,
      records: new Uint8Array(0),
    };
    fake.handle(fetch, ({ topics: [topic] }) => ({ responses: [{ ...topic!, partitions: [empty] }] }));
    const cluster = fake.client();
    try {
      await assert.rejects(read(cluster), /returns no records, although the partition ends at offset 10/);
    } finally {
      cluster.close();
      fake.close();
    }
  });
}
