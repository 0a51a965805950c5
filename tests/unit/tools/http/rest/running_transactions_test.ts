import assert from "node:assert/strict";
import { problemBody, problemOf } from "../../../../../src/tools/admin/problem.ts";
import { silentLogger } from "../../../../../src/common/core/logger.ts";
import { RunningTransactions } from "../../../../../src/tools/http/rest/records/write/running_transactions.ts";
import { TransactionalIds } from "../../../../../src/tools/http/rest/records/write/transactional_ids.ts";
import type { Timers } from "../../../../../src/common/platform/platform.ts";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import { initProducerId } from "../../../../../src/common/protocol/messages/22_init_producer_id.ts";
import { FakeCluster } from "../../../client/fake_cluster.ts";
import { FakeTransactions } from "../../../client/fake_transactions.ts";

Deno.test("a stop lets a quick transaction finish, aborts a slow one, and refuses a new one", async () => {
  const fake = new FakeCluster();
  new FakeTransactions(fake);
  const fenced: unknown[] = [];
  fake.handle(initProducerId, ({ transactionalId }) => {
    fenced.push(transactionalId);
    return { errorCode: ErrorCode.NONE, producerId: 1, producerEpoch: 1 };
  });
  const [client, blocked] = [fake.client(), fake.client()];
  const due: (() => void)[] = [];
  const transactions = new RunningTransactions({
    ids: new TransactionalIds("id"),
    timers: { after: (_: number, task: () => void) => (due.push(task), { cancel() {} }) } as Timers,
    logger: silentLogger,
    open: () => client,
  });
  const commit = Promise.withResolvers<string>();
  const quick = transactions.run(client, () => commit.promise);
  const slow = transactions.run(blocked, () => new Promise<never>(() => {})).catch(problemOf);

  const closing = transactions.close();
  await assert.rejects(transactions.run(client, () => assert.fail("nothing begins")), { status: 503 });
  commit.resolve("committed");
  assert.equal(await quick, "committed");
  due.shift()!();
  await closing;

  assert.deepEqual(fenced, ["id-2"]);
  assert.ok(blocked.isClosed);
  const { status, error, retriable } = problemBody(await slow);
  assert.deepEqual([status, error, retriable], [503, "BROKER_NOT_AVAILABLE", true]);
  client.close();
  fake.close();
});
