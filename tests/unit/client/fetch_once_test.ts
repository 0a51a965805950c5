/** What a single read says to the broker that it believes to lead. */

import assert from "node:assert/strict";
import { fetchOnce } from "../../../src/client/consumer/fetch_once.ts";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { fetch } from "../../../src/common/protocol/messages/01_fetch.ts";
import { FakeCluster } from "./fake_cluster.ts";

Deno.test("a fetch includes the known leader epoch, so that a former leader refuses it (KIP-320)", async () => {
  const fake = new FakeCluster();
  const partition = fake.createTopic("t").partitions[0]!;
  partition.leaderEpoch = 3;
  const epochs: number[] = [];
  fake.handle(fetch, ({ topics: [topic] }) => {
    const { partition: partitionIndex, currentLeaderEpoch } = topic!.partitions[0]!;
    epochs.push(currentLeaderEpoch);
    const errorCode = currentLeaderEpoch === 3 ? ErrorCode.FENCED_LEADER_EPOCH : ErrorCode.NONE;
    partition.leaderEpoch = 4;
    const nothing = { highWatermark: 0, abortedTransactions: null, records: new Uint8Array(0) };
    return { responses: [{ ...topic!, partitions: [{ partitionIndex, errorCode, ...nothing }] }] };
  });
  const cluster = fake.client();
  const options = { offset: 0, maxBytes: 1000, maxWaitMs: 0, isolation: "read_committed" } as const;
  await fetchOnce(cluster, { topic: "t", partition: 0 }, options);
  assert.deepEqual(epochs, [3, 4]);
  cluster.close();
  fake.close();
});
