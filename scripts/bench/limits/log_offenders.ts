/** Producers that make logs with very many of something; see {@link file://./offenders.ts}. */

import { produce } from "../../../src/common/protocol/messages/00_produce.ts";
import { deleteTopics } from "../../../src/common/protocol/messages/20_delete_topics.ts";
import { deleteRecords } from "../../../src/common/protocol/messages/21_delete_records.ts";
import { writeTxnMarkers } from "../../../src/common/protocol/messages/27_write_txn_markers.ts";
import { fetch as fetchApi } from "../../../src/common/protocol/messages/01_fetch.ts";
import { BatchCursor } from "../../../src/common/records/batch.ts";
import { BatchBuilder, type BatchOptions } from "../../../src/common/records/batch_builder.ts";
import type { ClientConnection } from "../../../src/client/connection/connection.ts";
import { createThem, openClient, tally, type Target } from "./offending_client.ts";
import { sleep } from "../peers/process.ts";

/** Requests under way at the same time. */
const PIPELINED = 100;
const VALUE = new Uint8Array(100);
const encoder = new TextEncoder();

/** Sends a batch of records with these keys; resolves with the error code. */
async function produceTo(
  connection: ClientConnection,
  name: string,
  keys: readonly string[],
  options: BatchOptions = {},
): Promise<number> {
  const records = new BatchBuilder(options);
  for (const key of keys) records.append({ timestamp: Date.now(), key: encoder.encode(key), value: VALUE });
  const { responses } = await connection.send(produce, {
    transactionalId: options.isTransactional === true ? "limits" : null,
    acks: 1,
    timeoutMs: 30_000,
    topicData: [{ name, partitionData: [{ index: 0, records: records.build() }] }],
  }, { version: 11 });
  return responses[0]!.partitionResponses[0]!.errorCode;
}

/** Does `task` for every number below `count`, some at the same time. */
async function many(count: number, task: (index: number) => Promise<number>): Promise<string> {
  const codes: number[] = [];
  while (codes.length < count) {
    const start = codes.length;
    const length = Math.min(PIPELINED, count - start);
    codes.push(...await Promise.all(Array.from({ length }, (_, index) => task(start + index))));
  }
  return tally(codes);
}

async function fillSegments(connection: ClientConnection, name: string, count: number): Promise<void> {
  await createThem(connection, [name], { configs: { "segment.ms": "1", "file.delete.delay.ms": "0" } });
  for (let index = 0; index < count; index++) {
    await produceTo(connection, name, ["key"]);
    await sleep(1);
  }
}

/** Deletes the records of a topic with very many segments. */
export async function deleteSegments(target: Target, count: number): Promise<string> {
  const connection = await openClient(target);
  const name = "limits-segments";
  await fillSegments(connection, name, count);
  const { topics } = await connection.send(deleteRecords, {
    topics: [{ name, partitions: [{ partitionIndex: 0, offset: -1 }] }],
    timeoutMs: 60_000,
  });
  return tally(topics.flatMap(({ partitions }) => partitions.map(({ errorCode }) => errorCode)));
}

/** Deletes a topic with very many segments. */
export async function deleteLargeTopic(target: Target, count: number): Promise<string> {
  const connection = await openClient(target);
  const name = "limits-deleted";
  await fillSegments(connection, name, count);
  const { responses } = await connection.send(deleteTopics, { topicNames: [name], timeoutMs: 60_000 }, {
    version: 5,
  });
  await sleep(2_000);
  return tally(responses.map(({ errorCode }) => errorCode));
}

/** Idempotent producers that write one batch each. */
export async function manyProducers(target: Target, count: number): Promise<string> {
  const connection = await openClient(target);
  await createThem(connection, ["limits-producers"]);
  return await many(count, (index) => {
    const producerId = 1e9 + index;
    return produceTo(connection, "limits-producers", ["key"], {
      producerId,
      producerEpoch: 0,
      baseSequence: 0,
    });
  });
}

/** A topic with as many keys, each written twice, that is compacted meanwhile. */
export async function manyKeys(target: Target, count: number): Promise<string> {
  const connection = await openClient(target);
  const configs = {
    "cleanup.policy": "compact",
    "segment.bytes": "20000000",
    "min.cleanable.dirty.ratio": "0",
  };
  await createThem(connection, ["limits-keys"], { configs });
  const batch = 1_000;
  const answer = await many(2 * count / batch, (index) => {
    const start = index * batch % count;
    return produceTo(
      connection,
      "limits-keys",
      Array.from({ length: batch }, (_, at) => `key-${start + at}`),
    );
  });
  await sleep(20_000);
  return answer;
}

/** Transactions that are open at the same time and aborted, and a consumer that reads what is left of them. */
export async function abortedTransactions(target: Target, count: number): Promise<string> {
  const connection = await openClient(target);
  const name = "limits-aborted";
  await createThem(connection, [name]);
  const written = await many(count, (index) =>
    produceTo(connection, name, ["key"], {
      producerId: 2e9 + index,
      producerEpoch: 0,
      baseSequence: 0,
      isTransactional: true,
    }));
  const ended = await connection.send(writeTxnMarkers, {
    markers: Array.from({ length: count }, (_, index) => ({
      producerId: 2e9 + index,
      producerEpoch: 0,
      transactionResult: false,
      topics: [{ name, partitionIndexes: [0] }],
      coordinatorEpoch: 0,
    })),
  });
  const codes = ended.markers.flatMap(({ topics }) =>
    topics.map(({ partitions }) => partitions[0]!.errorCode)
  );
  let fetchOffset = 0;
  let aborted = 0;
  let reads = 0;
  while (fetchOffset < 2 * count) {
    const { responses } = await connection.send(fetchApi, {
      maxWaitMs: 500,
      minBytes: 1,
      maxBytes: 1e6,
      isolationLevel: 1,
      topics: [{ topic: name, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 100_000 }] }],
    }, { version: 12 });
    const { abortedTransactions, records } = responses[0]!.partitions[0]!;
    if (records === null || records.length === 0) break;
    aborted += abortedTransactions?.length ?? 0;
    reads++;
    const cursor = new BatchCursor(records);
    while (cursor.next()) fetchOffset = cursor.lastOffset + 1;
  }
  return `${written}; ${tally(codes)}; ${reads} reads to ${fetchOffset} name ${aborted} transactions`;
}
