import assert from "node:assert/strict";
import { listTransactions } from "../../../../src/client/admin/transactions.ts";
import { findCoordinator } from "../../../../src/common/protocol/messages/10_find_coordinator.ts";
import { describeTransactions } from "../../../../src/common/protocol/messages/65_describe_transactions.ts";
import { listTransactions as listApi } from "../../../../src/common/protocol/messages/66_list_transactions.ts";
import { FakeCluster } from "../fake_cluster.ts";

Deno.test("transactions are filtered by age even if the broker has only version 0 of ListTransactions", async () => {
  const fake = new FakeCluster();
  const cluster = fake.client();
  const open = { producerId: 1, transactionState: "Ongoing" };
  const firstVersion = {
    ...listApi,
    request: { ...listApi.request, versions: { ...listApi.request.versions, max: 0 } },
  };
  fake.handle(
    firstVersion,
    () => ({
      errorCode: 0,
      unknownStateFilters: [],
      transactionStates: ["new", "old"].map((transactionalId) => ({ ...open, transactionalId })),
    }),
  );
  fake.handle(findCoordinator, ({ coordinatorKeys }) => {
    const [nodeId, address] = [...cluster.brokers][0]!;
    return {
      coordinators: coordinatorKeys.map((key) => ({
        key,
        nodeId,
        ...address,
        errorCode: 0,
        errorMessage: null,
      })),
    };
  });
  fake.handle(describeTransactions, ({ transactionalIds }) => ({
    transactionStates: transactionalIds.map((transactionalId) => ({
      ...open,
      transactionalId,
      errorCode: 0,
      producerEpoch: 0,
      transactionTimeoutMs: 1,
      transactionStartTimeMs: transactionalId === "old" ? 0 : cluster.brokerWallMs(),
      topics: [],
    })),
  }));
  const listed = await listTransactions(cluster, { openForMs: 600_000 });
  assert.deepEqual(listed.map(({ transactionalId }) => transactionalId), ["old"]);
  cluster.close();
  fake.close();
});
