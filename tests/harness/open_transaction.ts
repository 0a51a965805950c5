/** Begins transactions on the wire, as a producer of the first protocol does, leaves them open, and ends them. */

import { produce } from "../../src/common/protocol/messages/00_produce.ts";
import { findCoordinator } from "../../src/common/protocol/messages/10_find_coordinator.ts";
import { initProducerId } from "../../src/common/protocol/messages/22_init_producer_id.ts";
import { endTxn } from "../../src/common/protocol/messages/26_end_txn.ts";
import { addPartitionsToTxn } from "../../src/common/protocol/messages/24_add_partitions_to_txn.ts";
import { batch } from "./batches.ts";
import { eventually } from "./eventually.ts";
import { check } from "./requests.ts";
import type { WireClient } from "./wire.ts";

/** Nothing is aborted while a test runs. */
const TIMEOUT_MS = 600_000;

/** Who has a transaction open. */
export interface OpenTransaction {
  readonly producerId: number;
  readonly producerEpoch: number;
}

/**
 * Writes a record to partition 0 of a topic in a transaction. Without a transactional id no coordinator knows of it,
 * and it hangs; only a broker that asks none (`transaction.partition.verification.enable`) lets it in.
 */
export async function openTransaction(
  wire: WireClient,
  topic: string,
  { transactionalId, timestamp = Date.now() }: {
    readonly transactionalId: string | null;
    readonly timestamp?: number;
  },
): Promise<OpenTransaction> {
  const identity = await takeId(wire, transactionalId);
  const { producerId, producerEpoch } = identity;
  if (transactionalId !== null) {
    const { resultsByTopicV3AndBelow: added } = await wire.send(addPartitionsToTxn, 3, {
      v3AndBelowTransactionalId: transactionalId,
      v3AndBelowProducerId: producerId,
      v3AndBelowProducerEpoch: producerEpoch,
      v3AndBelowTopics: [{ name: topic, partitions: [0] }],
    });
    check(`add ${topic} to a transaction`, added[0]!.resultsByPartition[0]!.partitionErrorCode);
  }
  const options = { producerId, producerEpoch, baseSequence: 0, isTransactional: true };
  const records = batch([{ value: "open", timestamp }], options);
  const { responses } = await wire.send(produce, 11, {
    transactionalId: transactionalId ?? "unknown",
    acks: -1,
    timeoutMs: 10_000,
    topicData: [{ name: topic, partitionData: [{ index: 0, records }] }],
  });
  const { errorCode, errorMessage } = responses[0]!.partitionResponses[0]!;
  check(`produce to ${topic} in a transaction`, errorCode, errorMessage);
  return { producerId, producerEpoch };
}

/** Commits a transaction. */
export async function commitTransaction(
  wire: WireClient,
  transactionalId: string,
  { producerId, producerEpoch }: OpenTransaction,
): Promise<void> {
  const request = { transactionalId, producerId, producerEpoch, committed: true };
  await accepted(`commit transaction "${transactionalId}"`, () => wire.send(endTxn, 4, request));
}

/** The topic of transactions is made for the first who asks. */
export async function takeId(wire: WireClient, transactionalId: string | null): Promise<OpenTransaction> {
  const request = { transactionalId, transactionTimeoutMs: TIMEOUT_MS };
  if (transactionalId !== null) {
    await wire.send(findCoordinator, 4, { keyType: 1, coordinatorKeys: [transactionalId] });
  }
  const given = await accepted("take a producer id", () => wire.send(initProducerId, 4, request));
  return { ...given, producerId: Number(given.producerId) };
}

/** A coordinator that has just begun, or ends another transaction, needs a moment. */
async function accepted<T extends { readonly errorCode: number }>(
  action: string,
  ask: () => Promise<T>,
): Promise<T> {
  let answer: T | undefined;
  await eventually(async () => {
    answer = await ask();
    check(action, answer.errorCode);
  });
  return answer!;
}
