import assert from "node:assert/strict";
import { findHanging } from "../../../../src/client/admin/transactions.ts";
import type { Cluster } from "../../../../src/client/cluster.ts";
import { describeProducers } from "../../../../src/common/protocol/messages/61_describe_producers.ts";

/** A partition whose open transaction begins at the given offsets, one after the other, and that no coordinator knows. */
function clusterWith(startOffsets: readonly number[]): Cluster {
  const asked = startOffsets.values();
  const producerOf = (currentTxnStartOffset: number) => ({
    producerId: 7,
    producerEpoch: 0,
    lastSequence: 0,
    lastTimestamp: 1,
    coordinatorEpoch: 0,
    currentTxnStartOffset,
  });
  return {
    options: { clock: { monotonicMs: () => 0 }, requestTimeoutMs: 1000 },
    brokers: new Map([[1, {}]]),
    refresh: () => Promise.resolve({ topics: [{ name: "t" }] }),
    known: (name: string) => ({ name, partitions: [{ index: 0, leaderId: 1 }] }),
    send: (_: number, api: unknown) => {
      if (api !== describeProducers) return Promise.resolve({ errorCode: 0, transactionStates: [] });
      const activeProducers = [producerOf(asked.next().value!)];
      return Promise.resolve({
        topics: [{ name: "t", partitions: [{ partitionIndex: 0, activeProducers }] }],
      });
    },
  } as unknown as Cluster;
}

Deno.test("a transaction is reported as hanging if it is open at the same offset before and after its coordinator is queried", async () => {
  const hanging = await findHanging(clusterWith([5, 5]), null, 1000);
  assert.deepEqual(hanging.map(({ topic, partition, startOffset }) => [topic, partition, startOffset]), [[
    "t",
    0,
    5,
  ]]);
});

Deno.test("a producer that ends its transaction or starts a new one during the search is not reported as hanging", async () => {
  assert.deepEqual(await findHanging(clusterWith([5, 9]), null, 1000), []);
  assert.deepEqual(await findHanging(clusterWith([5, -1]), null, 1000), []);
});

Deno.test("the search for hanging transactions reports a leaderless partition as not checked", async () => {
  const cluster = {
    ...clusterWith([]),
    known: (name: string) => ({ name, partitions: [{ index: 0, leaderId: -1 }] }),
  };
  const unread: number[] = [];
  await findHanging(cluster as unknown as Cluster, null, 1000, ({ partition }) => unread.push(partition));
  assert.deepEqual(unread, [0]);
});
