/** Transactions of a producer against a coordinator that refuses (KIP-98). */

import assert from "node:assert/strict";
import { BrokerError } from "../../../src/client/errors.ts";
import { Transaction } from "../../../src/client/transactions/transaction.ts";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { describeConfigs } from "../../../src/common/protocol/messages/32_describe_configs.ts";
import { FakeCluster } from "./fake_cluster.ts";
import { FakeTransactions } from "./fake_transactions.ts";

async function withTransaction(
  run: (transaction: Transaction, coordinator: FakeTransactions) => Promise<void>,
): Promise<void> {
  const fake = new FakeCluster();
  const coordinator = new FakeTransactions(fake);
  const cluster = fake.client({ requestTimeoutMs: 300 });
  try {
    await run(await Transaction.begin(cluster, { transactionalId: "id", timeoutMs: 60_000 }), coordinator);
  } finally {
    cluster.close();
    fake.close();
  }
}

const places = ["a", "b", "c"].map((topic) => ({ topic, partition: 0 }));

function failureCode({ failure }: Transaction): number | null {
  return failure instanceof BrokerError ? failure.code : null;
}

Deno.test("a failed AddPartitionsToTxn reports the failing partition's error, not OPERATION_NOT_ATTEMPTED, in any response order", async () => {
  for (const forbidden of ["a", "b", "c"]) {
    await withTransaction(async (transaction, coordinator) => {
      coordinator.onAdd = (topic) =>
        topic === forbidden ? ErrorCode.TOPIC_AUTHORIZATION_FAILED : ErrorCode.OPERATION_NOT_ATTEMPTED;
      await transaction.enter(places);
      assert.equal(failureCode(transaction), ErrorCode.TOPIC_AUTHORIZATION_FAILED, forbidden);
    });
  }
});

Deno.test("AddPartitionsToTxn is retried a limited number of times after UNKNOWN_TOPIC_OR_PARTITION, then fails the transaction", async () => {
  await withTransaction(async (transaction, coordinator) => {
    let asked = 0;
    coordinator.onAdd = () => ++asked < 3 ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : ErrorCode.NONE;
    await transaction.enter([places[1]!]);
    assert.equal(transaction.failure, null);
    assert.ok(transaction.has(places[1]!));
    coordinator.onAdd = () => ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    await transaction.enter(places);
    assert.equal(failureCode(transaction), ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  });
});

Deno.test("a transactional offset commit is retried while the group coordinator does not know a topic", async () => {
  await withTransaction(async (transaction, coordinator) => {
    const committer = { groupId: "g", memberId: "", generationId: -1, groupInstanceId: null };
    let asked = 0;
    coordinator.onCommit = (topic) =>
      topic === "b" && ++asked < 3 ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : ErrorCode.NONE;
    await transaction.commitOffsets(committer, places.map((place) => ({ ...place, offset: 1 })));
    assert.equal(asked, 3);
    coordinator.onCommit = (topic) =>
      topic === "a" ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : ErrorCode.ILLEGAL_GENERATION;
    await assert.rejects(
      transaction.commitOffsets(committer, places.map((place) => ({ ...place, offset: 1 }))),
      /ILLEGAL_GENERATION/,
    );
  });
});

/** The timeouts that a transaction asks for when it wants 900 s and brokers allow 20 s. */
async function timeoutsAskedFor(prepare: (fake: FakeCluster) => void): Promise<readonly number[]> {
  const fake = new FakeCluster();
  const coordinator = new FakeTransactions(fake);
  coordinator.maxTimeoutMs = 20_000;
  prepare(fake);
  const cluster = fake.client();
  try {
    const { timeoutMs } = await Transaction.begin(cluster, { transactionalId: "id", timeoutMs: 900_000 });
    assert.equal(timeoutMs, coordinator.timeoutsMs.at(-1));
    return coordinator.timeoutsMs;
  } finally {
    cluster.close();
    fake.close();
  }
}

Deno.test("a refused transaction timeout is replaced by the maximum that DescribeConfigs reports for the coordinator", async () => {
  const asked = await timeoutsAskedFor((fake) =>
    fake.handle(describeConfigs, ({ resources }) => ({
      results: resources.map(({ resourceType, resourceName, configurationKeys }) => ({
        errorCode: ErrorCode.NONE,
        errorMessage: null,
        resourceType,
        resourceName,
        configs: (configurationKeys ?? []).map((name) => ({
          name,
          value: "20000",
          readOnly: false,
          isSensitive: false,
          synonyms: [],
        })),
      })),
    }))
  );
  assert.deepEqual(asked, [900_000, 20_000]);
});

Deno.test("a refused transaction timeout is halved until it is accepted if the broker's configs cannot be described", async () => {
  const asked = await timeoutsAskedFor(() => {});
  assert.deepEqual(asked, [900_000, 450_000, 225_000, 112_500, 56_250, 28_125, 14_062]);
});
