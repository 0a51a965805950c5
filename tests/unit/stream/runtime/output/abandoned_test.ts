/** Transactions of instances that have died are ended, and no others. */

import assert from "node:assert/strict";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import { listTransactions } from "../../../../../src/common/protocol/messages/66_list_transactions.ts";
import { endAbandoned, newTransactionalId } from "../../../../../src/stream/runtime/output/abandoned.ts";
import { until } from "../../../../harness/eventually.ts";
import { FakeCluster } from "../../../client/fake_cluster.ts";
import { FakeTransactions } from "../../../client/fake_transactions.ts";

/** Makes the brokers have open transactions with these ids. */
function open(fake: FakeCluster, transactionalIds: readonly string[]): void {
  fake.handle(listTransactions, () => ({
    errorCode: ErrorCode.NONE,
    unknownStateFilters: [],
    transactionStates: transactionalIds.map((transactionalId) => ({
      transactionalId,
      producerId: 1,
      transactionState: "Ongoing",
    })),
  }));
}

Deno.test("an abandoned transaction is aborted even if the first ListTransactions connection is closed", async () => {
  const fake = new FakeCluster();
  const transactions = new FakeTransactions(fake);
  const cluster = fake.client();
  open(fake, [newTransactionalId("app", cluster.options.random)]);
  let asked = 0;
  fake.onRequest = (api) => api === listTransactions && asked++ === 0 ? "close" : undefined;
  try {
    endAbandoned(cluster, "app", { living: new Set(), isCurrent: () => true });
    await until(() => transactions.timeoutsMs.length === 1, "the end of the transaction");
  } finally {
    cluster.close();
    fake.close();
  }
});

Deno.test("an instance that joins the group while ListTransactions is in flight does not have its transaction aborted as abandoned", async () => {
  const fake = new FakeCluster();
  const transactions = new FakeTransactions(fake);
  const cluster = fake.client();
  const newId = () => newTransactionalId("app", cluster.options.random);
  const [dead, member] = [newId(), newId()];
  /** How often a generation was asked whether it is the last one. */
  let [former, last] = [0, 0];
  open(fake, [dead, member, "app-other"]);
  try {
    // It knows only the first instance, and the next generation begins before the list is there.
    endAbandoned(cluster, "app", { living: new Set([dead]), isCurrent: () => ++former < 0 });
    await until(() => former > 0, "a list");
    endAbandoned(cluster, "app", { living: new Set([member]), isCurrent: () => ++last > 0 });
    await until(() => last === 3, "another list");
    assert.equal(transactions.timeoutsMs.length, 1);
  } finally {
    cluster.close();
    fake.close();
  }
});
