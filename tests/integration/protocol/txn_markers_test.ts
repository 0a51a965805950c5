/** What transactions leave in a log, and what consumers see of it (KIP-98, KIP-890, KIP-1228), over the wire. */

import type { Long } from "../../../src/common/core/bytes/long.ts";
import assert from "node:assert/strict";
import { ErrorCode, errorInfo } from "../../../src/common/protocol/error_codes.ts";
import { produce } from "../../../src/common/protocol/messages/00_produce.ts";
import { listOffsets } from "../../../src/common/protocol/messages/02_list_offsets.ts";
import { writeTxnMarkers } from "../../../src/common/protocol/messages/27_write_txn_markers.ts";
import { describeProducers } from "../../../src/common/protocol/messages/61_describe_producers.ts";
import { batch } from "../../harness/batches.ts";
import { sharedBroker } from "../../harness/broker.ts";
import { createTopic, freshTopic, type Place, tryFetch } from "../../harness/requests.ts";
import type { WireClient } from "../../harness/wire.ts";
import { wireTests } from "../../harness/wire_test_case.ts";

// The producers here have no coordinator: this is about what a partition does with what coordinators send.
const test = wireTests(sharedBroker({ configs: { "transaction.partition.verification.enable": false } }));

let lastProducerId = 5000;

/** A producer as its leader sees it. */
class Producer {
  readonly id: Long;
  epoch = 0;
  sequence = 0;
  readonly #client: WireClient;
  readonly #place: Place;

  constructor(client: WireClient, place: Place, id: Long = ++lastProducerId) {
    this.id = id;
    this.#client = client;
    this.#place = place;
  }

  /** Sends a batch in a transaction; the name of the error code. */
  async send(...values: string[]): Promise<string> {
    const records = batch(values, {
      producerId: this.id,
      producerEpoch: this.epoch,
      baseSequence: this.sequence,
      isTransactional: true,
    });
    const { responses } = await this.#client.send(produce, 11, {
      transactionalId: `txn-${this.id}`,
      acks: -1,
      timeoutMs: 10_000,
      topicData: [{ name: this.#place.topic, partitionData: [{ index: 0, records }] }],
    });
    const { errorCode } = responses[0]!.partitionResponses[0]!;
    if (errorCode === ErrorCode.NONE) this.sequence += values.length;
    return errorInfo(errorCode).name;
  }

  /** Ends the transaction as a coordinator does; the name of the error code. */
  async end(
    result: "commit" | "abort",
    options: {
      version?: number;
      epoch?: number;
      coordinatorEpoch?: number;
      transactionVersion?: number;
      partition?: number;
    } = {},
  ): Promise<string> {
    const { markers } = await this.#client.send(writeTxnMarkers, options.version ?? 2, {
      markers: [{
        producerId: this.id,
        producerEpoch: options.epoch ?? this.epoch,
        transactionResult: result === "commit",
        topics: [{ name: this.#place.topic, partitionIndexes: [options.partition ?? 0] }],
        coordinatorEpoch: options.coordinatorEpoch ?? 0,
        transactionVersion: options.transactionVersion ?? 0,
      }],
    });
    assert.equal(markers[0]!.producerId, this.id);
    return errorInfo(markers[0]!.topics[0]!.partitions[0]!.errorCode).name;
  }
}

async function place(client: WireClient): Promise<Place> {
  const topic = freshTopic("txn");
  await createTopic(client, topic);
  return { topic };
}

/** The last stable offset as Fetch tells it, and the aborted transactions among what it gives. */
async function committed(client: WireClient, where: Place, offset = 0) {
  const fetched = await tryFetch(client, where, offset, { isolationLevel: 1 });
  assert.equal(fetched.errorCode, ErrorCode.NONE);
  return {
    lastStableOffset: fetched.lastStableOffset,
    aborted: fetched.abortedTransactions!.map(({ producerId, firstOffset }) => [producerId, firstOffset]),
  };
}

for (const version of [1, 2]) {
  test(`write txn markers v${version}: an open transaction blocks read_committed consumers until it ends`, async (client) => {
    const where = await place(client);
    const one = new Producer(client, where);
    const two = new Producer(client, where);
    assert.equal(await one.send("a", "b"), "NONE");
    assert.equal(await two.send("c"), "NONE");
    assert.deepEqual(await committed(client, where), { lastStableOffset: 0, aborted: [] });
    assert.equal(await one.end("commit", { version }), "NONE");
    assert.deepEqual(await committed(client, where), { lastStableOffset: 2, aborted: [] });
    assert.equal(await two.end("abort", { version }), "NONE");
    assert.deepEqual(await committed(client, where), { lastStableOffset: 5, aborted: [[two.id, 2]] });
    assert.deepEqual(await committed(client, where, 3), { lastStableOffset: 5, aborted: [[two.id, 2]] });
    assert.equal(
      (await tryFetch(client, where, 0)).abortedTransactions,
      null,
      "who reads all is told nothing",
    );
  });
}

test(
  "write txn markers: a commit marker completes a waiting read_committed fetch",
  async (client, connect) => {
    const where = await place(client);
    const one = new Producer(client, where);
    const waiting = tryFetch(await connect(), where, 0, { isolationLevel: 1, maxWaitMs: 60_000 });
    await one.send("a");
    await one.end("commit");
    assert.equal((await waiting).lastStableOffset, 2);
  },
);

test("list offsets: read_committed returns the last stable offset, and a timestamp lookup ignores an open transaction", async (client) => {
  const where = await place(client);
  const one = new Producer(client, where);
  await one.send("a");
  const ask = async (timestamp: number, isolationLevel: number) => {
    const topics = [{ name: where.topic, partitions: [{ partitionIndex: 0, timestamp }] }];
    const response = await client.send(listOffsets, 8, { replicaId: -1, isolationLevel, topics });
    return response.topics[0]!.partitions[0]!.offset;
  };
  assert.deepEqual([await ask(-1, 0), await ask(-1, 1), await ask(0, 0), await ask(0, 1)], [1, 0, 0, -1]);
  await one.end("commit");
  assert.deepEqual([await ask(-1, 1), await ask(0, 1)], [2, 0]);
});

test("write txn markers: a stale producer epoch, a stale coordinator epoch and an unknown partition are refused", async (client) => {
  const where = await place(client);
  const one = new Producer(client, where);
  one.epoch = 3;
  await one.send("a");
  assert.equal(await one.end("commit", { epoch: 2 }), "INVALID_PRODUCER_EPOCH");
  assert.equal(await one.end("commit", { partition: 7 }), "UNKNOWN_TOPIC_OR_PARTITION");
  assert.deepEqual((await committed(client, where)).lastStableOffset, 0, "it is open all the same");
  assert.equal(await one.end("commit", { coordinatorEpoch: 5 }), "NONE");
  await one.send("b");
  assert.equal(await one.end("abort", { coordinatorEpoch: 4 }), "TRANSACTION_COORDINATOR_FENCED");
  assert.equal(await one.end("abort", { coordinatorEpoch: 6 }), "NONE");
});

test("write txn markers: with per-transaction epochs, a late marker cannot end a later transaction (KIP-1228)", async (client) => {
  const where = await place(client);
  const one = new Producer(client, where);
  await one.send("a");
  const late = { transactionVersion: 2, epoch: 1 };
  assert.equal(await one.end("commit", { transactionVersion: 2 }), "INVALID_PRODUCER_EPOCH");
  assert.equal(await one.end("commit", late), "NONE");
  assert.equal(await one.end("commit", late), "NONE", "its answer was lost");
  one.epoch = 1;
  one.sequence = 0;
  assert.equal(await one.send("b"), "NONE");
  assert.equal(await one.end("commit", late), "INVALID_PRODUCER_EPOCH");
  assert.equal((await committed(client, where)).lastStableOffset, 3, "the second transaction is open");
});

test("write txn markers: adjacent producer ids near 2^63 are treated as distinct producers", async (client) => {
  const where = await place(client);
  // As numbers they would be the same.
  const one = new Producer(client, where, 2n ** 63n - 1n);
  const two = new Producer(client, where, 2n ** 63n - 2n);
  assert.deepEqual([await one.send("a"), await two.send("b", "c")], ["NONE", "NONE"]);
  assert.deepEqual([await one.end("commit"), await two.end("abort")], ["NONE", "NONE"]);
  assert.deepEqual(await committed(client, where), { lastStableOffset: 5, aborted: [[two.id, 1]] });
  const { topics } = await client.send(describeProducers, 0, {
    topics: [{ name: where.topic, partitionIndexes: [0] }],
  });
  assert.deepEqual(topics[0]!.partitions[0]!.activeProducers.map(({ producerId }) => producerId), [
    one.id,
    two.id,
  ]);
});
