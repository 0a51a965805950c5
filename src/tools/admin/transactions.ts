/**
 * The admin operations on transactions. They also cover hanging transactions: these are open in a partition but unknown
 * to their coordinator (KIP-664).
 */

import * as client from "../../client/admin/transactions.ts";
import type { Cluster } from "../../client/cluster.ts";
import { storedTransactionStates } from "../../common/protocol/records/transaction_states.ts";
import {
  ClusterPermission,
  TopicPermission,
  TransactionPermission,
} from "../../common/security/acl/permissions.ts";
import { partitionIndex, warnings, warningsOf } from "./fields.ts";
import { changeOperation, operation } from "./operation.ts";
import { OperationError } from "./errors.ts";
import { integer, list, long, nullable, oneOf, optional, string, struct } from "./schema.ts";
import { type Change } from "./change.ts";
import { needing, planOf, step } from "./plan.ts";
import { keyOf } from "../../client/group/topic_partitions.ts";
import { offlineCoordinators } from "./cluster/brokers.ts";
import { TRANSACTIONS_TOPIC } from "../../common/core/topic_names.ts";
import { addTo } from "../../common/core/collections/lists.ts";
import { counted } from "../../common/core/text/amounts.ts";
import { errorInfo } from "../../common/protocol/error_codes.ts";
import { mayMissTopics } from "./access/hidden.ts";

/**
 * The idle time after which a transaction counts as hanging. It equals the default of `transaction.max.timeout.ms`. A
 * coordinator would have ended a normal transaction within that time.
 */
const HANGING_AFTER_MS = 900_000;

/** Whether a transaction in this state is open. */
export const isOpen = client.isOpen;

const transactionalId = string({
  description: "A transactional id.",
  minLength: 1,
  maxLength: 1_000,
  examples: ["payments-1"],
});

const listing = {
  transactionalId: string(),
  state: string(),
  producerId: long(),
  coordinator: integer({ description: "The broker that coordinates it." }),
};

const hanging = {
  topic: string(),
  partition: partitionIndex,
  producerId: long(),
  producerEpoch: integer(),
  coordinatorEpoch: integer(),
  startOffset: integer(),
  lastWriteMs: integer({ description: "The last write of its producer, in Unix milliseconds." }),
};

async function existingTransaction(cluster: Cluster, id: string, action: string) {
  const found = await client.describeTransaction(cluster, id);
  if (found === null) {
    throw new OperationError("missing", `${action} transaction "${id}": there is no such id`);
  }
  return found;
}

async function offlineReasons(cluster: Cluster): Promise<string[]> {
  return (await offlineCoordinators(cluster, TRANSACTIONS_TOPIC)).map(({ reason }) => reason);
}

/**
 * Finds the hanging transactions, and names the partitions that could not be searched. Throws if it finds some while a
 * transaction coordinator is offline.
 */
async function hangingNow(cluster: Cluster) {
  const unread = new Map<number, string[]>();
  const beforeMs = cluster.options.clock.wallMs() - HANGING_AFTER_MS;
  const found = await client.findHanging(
    cluster,
    null,
    beforeMs,
    (place, code) => addTo(unread, code, keyOf(place)),
  );
  // A transaction whose coordinator is down looks like a hanging one, although it may have been committed.
  const [offline] = found.length === 0 ? [] : await offlineReasons(cluster);
  if (offline !== undefined) {
    throw new OperationError(
      "conflict",
      `cannot tell whether ${counted(found.length, "open transaction")} can still end: ${offline}`,
    );
  }
  const texts = [...unread].map(([code, names]) =>
    `${counted(names.length, "partition")} could not be searched, such as ${names[0]}: ${
      errorInfo(code).name
    }`
  );
  if (await mayMissTopics(cluster)) {
    texts.push("the search may be incomplete: it covers only the topics that this user is authorized to see");
  }
  return { transactions: found, ...warningsOf(texts) };
}

export const listTransactions = operation({
  name: "listTransactions",
  route: "GET /transactions",
  tag: "Transactions",
  summary: "Lists the transactional ids that the user may describe",
  needs: [],
  input: {
    states: optional(list(oneOf(storedTransactionStates), { description: "Only ids in these states." })),
    openForMs: optional(integer({
      description: "Only transactions that began longer ago; without `states`, only open ones.",
      minimum: 0,
    })),
  },
  output: struct({ transactions: list(struct(listing)), warnings }),
  async run(cluster, { states = [], openForMs }) {
    return {
      transactions: await client.listTransactions(cluster, { states, openForMs }),
      ...warningsOf(
        (await offlineReasons(cluster)).map((reason) =>
          `transactions may be missing from the list: ${reason}`
        ),
      ),
    };
  },
});

export const describeTransaction = operation({
  name: "describeTransaction",
  route: "GET /transactions/{transactionalId}",
  tag: "Transactions",
  summary: "Describes the last transaction of a transactional id",
  needs: [TransactionPermission.DESCRIBE],
  input: { transactionalId },
  output: struct({
    ...listing,
    producerEpoch: integer(),
    timeoutMs: integer(),
    startMs: nullable(integer({ description: "In Unix milliseconds; null when there was no transaction." })),
    partitions: list(struct({ topic: string(), partition: partitionIndex })),
  }),
  waitsFor: "coordinator",
  run: (cluster, { transactionalId }) => existingTransaction(cluster, transactionalId, "describe"),
});

export const abortTransaction = changeOperation({
  name: "abortTransaction",
  route: "POST /transactions/{transactionalId}/abort",
  tag: "Transactions",
  summary: "Aborts the open transaction of a transactional id, and fences its producer",
  needs: [TransactionPermission.WRITE],
  input: { transactionalId },
  async plan(cluster, { transactionalId }) {
    // Checks first that the transactional id exists. The abort works by starting a new producer with this id, which
    // would create the id if it did not exist.
    const found = await existingTransaction(cluster, transactionalId, "abort");
    const change: Change = {
      action: "change",
      kind: "transaction",
      name: transactionalId,
      ...isOpen(found)
        ? { details: ["abort it", "fence its producer"], risk: "data" }
        : { details: ["fence its producer"] },
    };
    return planOf({
      ...needing(
        [TransactionPermission.WRITE, transactionalId],
        step(change, () => client.abortTransaction(cluster, found)),
      ),
      // The plan is about this transaction, not about the next one of the same producer.
      idInput: [found.producerId, found.producerEpoch, found.startMs],
      isIndependent: true,
    });
  },
});

export const listHangingTransactions = operation({
  name: "listHangingTransactions",
  route: "GET /cluster/hanging-transactions",
  tag: "Transactions",
  summary: "Lists transactions that are open in a partition but unknown to their coordinator",
  needs: [TopicPermission.READ],
  input: {},
  output: struct({ transactions: list(struct(hanging)), warnings }),
  waitsFor: "coordinator",
  run: (cluster) => hangingNow(cluster),
});

export const abortHangingTransactions = changeOperation({
  name: "abortHangingTransactions",
  route: "POST /cluster/hanging-transactions/abort",
  tag: "Transactions",
  summary: "Aborts all hanging transactions",
  needs: [ClusterPermission.ALTER, TopicPermission.READ],
  input: {},
  output: struct({
    transactions: list(
      struct({ ...hanging, error: nullable(string({ description: "Null when it was aborted." })) }),
    ),
    warnings,
  }),
  reportsRefusals: true,
  async plan(cluster) {
    const { transactions: found, ...unread } = await hangingNow(cluster);
    const steps = found.map((one) => {
      const details = [`abort the transaction of producer ${one.producerId} at offset ${one.startOffset}`];
      const change: Change = { action: "change", kind: "partition", name: keyOf(one), details, risk: "data" };
      return {
        ...needing([ClusterPermission.ALTER], step(change, () => client.abortHanging(cluster, one))),
        isIndependent: true,
      };
    });
    return {
      steps,
      facts: unread.warnings ?? [],
      output: (results) => ({
        transactions: found.map((one, index) => ({ ...one, error: results[index]!.error?.message ?? null })),
        ...unread,
      }),
    };
  },
});
