/** Lists of groups and transactions wait for coordinators that are still loading: half a list would pass for a whole. */

import assert from "node:assert/strict";
import { listTransactions as list } from "../../../src/client/admin/transactions.ts";
import { BrokerError } from "../../../src/client/errors.ts";
import { listGroups as groups } from "../../../src/client/group/group_admin.ts";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { listGroups } from "../../../src/common/protocol/messages/16_list_groups.ts";
import { listTransactions } from "../../../src/common/protocol/messages/66_list_transactions.ts";
import { FakeCluster } from "./fake_cluster.ts";

const transactionStates = [{ transactionalId: "app", producerId: 7, transactionState: "Ongoing" }];
const listed = [{ groupId: "app", protocolType: "consumer" }];

Deno.test("ListTransactions and ListGroups are retried after COORDINATOR_LOAD_IN_PROGRESS until they succeed", async () => {
  const fake = new FakeCluster();
  let answers = 0;
  const errorCode = () => answers++ % 3 < 2 ? ErrorCode.COORDINATOR_LOAD_IN_PROGRESS : ErrorCode.NONE;
  fake.handle(listTransactions, () => {
    const code = errorCode();
    return {
      errorCode: code,
      unknownStateFilters: [],
      transactionStates: code === 0 ? transactionStates : [],
    };
  });
  fake.handle(listGroups, () => {
    const code = errorCode();
    return { errorCode: code, groups: code === 0 ? listed : [] };
  });
  const cluster = fake.client();
  assert.deepEqual((await list(cluster)).map(({ transactionalId }) => transactionalId), ["app"]);
  assert.deepEqual((await groups(cluster)).map(({ groupId }) => groupId), ["app"]);
  cluster.close();
  fake.close();
});

Deno.test("a ListTransactions request that gets a non-retriable error fails without a retry", async () => {
  const fake = new FakeCluster();
  const errorCode = ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
  fake.handle(listTransactions, () => ({ errorCode, unknownStateFilters: [], transactionStates: [] }));
  const cluster = fake.client();
  await assert.rejects(list(cluster), (error) => error instanceof BrokerError && error.code === errorCode);
  assert.equal(fake.asked.get("ListTransactions"), 1);
  cluster.close();
  fake.close();
});
