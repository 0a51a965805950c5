/** The commands and the dashboard's sample of transactions, while a transaction coordinator is offline. */

import assert from "node:assert/strict";
import { openTransactions } from "../../../src/tools/admin/open_transactions.ts";
import { TRANSACTIONS_TOPIC } from "../../../src/common/core/topic_names.ts";
import { listOffsets } from "../../../src/common/protocol/messages/02_list_offsets.ts";
import { describeProducers } from "../../../src/common/protocol/messages/61_describe_producers.ts";
import { listTransactions } from "../../../src/common/protocol/messages/66_list_transactions.ts";
import { FakeCluster } from "../client/fake_cluster.ts";
import { runAgainst } from "./fake_process.ts";

/** A cluster in which t-0 has an old open transaction that no running coordinator knows. */
function clusterWith({ isOffline }: { readonly isOffline: boolean }): FakeCluster {
  const fake = new FakeCluster();
  fake.createTopic("t");
  fake.createTopic(TRANSACTIONS_TOPIC, [0, isOffline ? -1 : 0]);
  const producer = {
    producerId: 7,
    producerEpoch: 0,
    lastSequence: 0,
    lastTimestamp: 1,
    coordinatorEpoch: 0,
  };
  fake.handle(describeProducers, ({ topics }) => ({
    topics: topics.map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map((partitionIndex) => ({
        partitionIndex,
        errorCode: 0,
        activeProducers: name === "t" ? [{ ...producer, currentTxnStartOffset: 5 }] : [],
      })),
    })),
  }));
  fake.handle(listOffsets, ({ isolationLevel }) => ({
    topics: [{
      name: "t",
      partitions: [{ partitionIndex: 0, errorCode: 0, offset: isolationLevel === 1 ? 5 : 9 }],
    }],
  }));
  fake.handle(listTransactions, () => ({
    errorCode: 0,
    unknownStateFilters: [],
    transactionStates: [],
  }));
  return fake;
}

Deno.test("transaction abort --hanging aborts nothing while a coordinator is offline", async () => {
  const fake = clusterWith({ isOffline: true });
  const { code, stderr } = await runAgainst(fake, "transaction abort --hanging");
  assert.equal(code, 1);
  assert.match(
    stderr,
    /cannot tell whether 1 open transaction can still end: __transaction_state has no leader/,
  );
  fake.close();
});

for (const isOffline of [true, false]) {
  const state = isOffline ? "offline" : "online";

  Deno.test(`transaction list prints a warning about an incomplete list only if a coordinator is offline: ${state}`, async () => {
    const fake = clusterWith({ isOffline });
    const { code, stderr } = await runAgainst(fake, "transaction list");
    assert.equal(code, 0, stderr);
    assert.match(stderr, isOffline ? /^warning: transactions may be missing from the list: / : /^$/);
    fake.close();
  });

  Deno.test(`the dashboard reports a transaction as hanging only if all coordinators respond: ${state}`, async () => {
    const fake = clusterWith({ isOffline });
    const cluster = fake.client();
    await cluster.refresh(["t"]);
    const found = await openTransactions(cluster, [{ topic: "t", partition: 0 }]);
    assert.deepEqual(found.map((one) => [one.transactionalId, one.isUnknown ?? false]), [[null, isOffline]]);
    cluster.close();
    fake.close();
  });
}
