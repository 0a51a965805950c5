/** Offsets that are committed in transactions (KIP-98, KIP-447), over the wire. */

import assert from "node:assert/strict";
import { ErrorCode, errorInfo } from "../../../src/common/protocol/error_codes.ts";
import { offsetFetch } from "../../../src/common/protocol/messages/09_offset_fetch.ts";
import { findCoordinator } from "../../../src/common/protocol/messages/10_find_coordinator.ts";
import { initProducerId } from "../../../src/common/protocol/messages/22_init_producer_id.ts";
import { addOffsetsToTxn } from "../../../src/common/protocol/messages/25_add_offsets_to_txn.ts";
import { endTxn } from "../../../src/common/protocol/messages/26_end_txn.ts";
import { txnOffsetCommit } from "../../../src/common/protocol/messages/28_txn_offset_commit.ts";
import { sharedBroker } from "../../harness/broker.ts";
import { becomes } from "../../harness/eventually.ts";
import { createTopic, freshTopic } from "../../harness/requests.ts";
import type { WireClient } from "../../harness/wire.ts";
import { wireTests } from "../../harness/wire_test_case.ts";

const test = wireTests(sharedBroker());

interface Producer {
  readonly transactionalId: string;
  readonly producerId: number;
  readonly producerEpoch: number;
}

async function begin(client: WireClient, transactionalId: string): Promise<Producer> {
  const request = { transactionalId, transactionTimeoutMs: 60_000 };
  let producer = await client.send(initProducerId, 5, request);
  // The coordinators begin with the first who asks for one.
  for (const keyType of [0, 1]) {
    await becomes(async () => {
      const found = await client.send(findCoordinator, 4, { keyType, coordinatorKeys: [transactionalId] });
      return found.coordinators[0]!.errorCode;
    }, ErrorCode.NONE);
  }
  await becomes(async () => {
    producer = await client.send(initProducerId, 5, request);
    return producer.errorCode;
  }, ErrorCode.NONE);
  return { transactionalId, producerId: Number(producer.producerId), producerEpoch: producer.producerEpoch };
}

/** What a group's members are told, who go on there: an offset, or the name of an error. */
async function stableOffset(client: WireClient, groupId: string, topic: string): Promise<number | string> {
  const topics = [{ name: topic, partitionIndexes: [0] }];
  const { groups } = await client.send(offsetFetch, 8, {
    requireStable: true,
    groups: [{ groupId, topics }],
  });
  const { errorCode, committedOffset } = groups[0]!.topics[0]!.partitions[0]!;
  return errorCode === ErrorCode.NONE ? Number(committedOffset) : errorInfo(errorCode).name;
}

for (let version = 0; version <= 6; version++) {
  test(`txn offset commit v${version}: the offset becomes visible only when the transaction commits`, async (client) => {
    const groupId = freshTopic("group");
    const topic = freshTopic("txn");
    const topicId = await createTopic(client, topic);
    const commit = async (producer: Producer, offset: number) => {
      if (version < 5) {
        const { errorCode } = await client.send(addOffsetsToTxn, 4, { ...producer, groupId });
        if (errorCode !== ErrorCode.NONE) return errorInfo(errorCode).name;
      }
      const partitions = [{ partitionIndex: 0, committedOffset: offset, committedMetadata: "" }];
      const topics = [{ name: topic, topicId, partitions }];
      const response = await client.send(txnOffsetCommit, version, { ...producer, groupId, topics });
      return errorInfo(response.topics[0]!.partitions[0]!.errorCode).name;
    };
    const first = await begin(client, groupId);
    assert.equal(await commit(first, 5), "NONE");
    assert.equal(await stableOffset(client, groupId, topic), "UNSTABLE_OFFSET_COMMIT");
    assert.equal((await client.send(endTxn, 4, { ...first, committed: true })).errorCode, ErrorCode.NONE);
    await becomes(() => stableOffset(client, groupId, topic), 5);
    const second = await begin(client, groupId);
    assert.equal(await commit(second, 9), "NONE");
    assert.equal((await client.send(endTxn, 4, { ...second, committed: false })).errorCode, ErrorCode.NONE);
    await becomes(() => stableOffset(client, groupId, topic), 5);
    assert.notEqual(await commit(first, 10), "NONE", "its successor has fenced it");
  });
}

test("txn offset commit: an unknown partition, a group not added to the transaction or a wrong generation is refused", async (client) => {
  const groupId = freshTopic("group");
  const topic = freshTopic("txn");
  await createTopic(client, topic);
  const producer = await begin(client, groupId);
  const ask = async (
    request: { groupId: string; generationId?: number },
    name: string,
    partitionIndex: number,
  ) => {
    const partitions = [{ partitionIndex, committedOffset: 1, committedMetadata: "" }];
    const { generationId: generationIdOrMemberEpoch = -1 } = request;
    const response = await client.send(txnOffsetCommit, 3, {
      ...producer,
      ...request,
      generationIdOrMemberEpoch,
      topics: [{ name, partitions }],
    });
    return errorInfo(response.topics[0]!.partitions[0]!.errorCode).name;
  };
  assert.equal(await ask({ groupId }, topic, 0), "INVALID_TXN_STATE", "nobody has added the group's offsets");
  await client.send(addOffsetsToTxn, 4, { ...producer, groupId });
  assert.equal(await ask({ groupId }, "no-such-topic", 0), "UNKNOWN_TOPIC_OR_PARTITION");
  assert.equal(await ask({ groupId }, topic, 7), "UNKNOWN_TOPIC_OR_PARTITION");
  assert.equal(await ask({ groupId: "" }, topic, 0), "INVALID_GROUP_ID");
  assert.equal(await ask({ groupId, generationId: 3 }, topic, 0), "ILLEGAL_GENERATION");
  assert.equal(await ask({ groupId }, topic, 0), "NONE");
});
