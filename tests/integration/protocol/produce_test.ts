/** Produce as clients rely on it: acknowledgements, refusals, idempotence (KIP-98), limits. */

import assert from "node:assert/strict";
import { ATTRIBUTES_AT, CRC_AT, MAGIC_AT, writeCrc } from "../../../src/common/records/batch.ts";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { produce } from "../../../src/common/protocol/messages/00_produce.ts";
import { initProducerId } from "../../../src/common/protocol/messages/22_init_producer_id.ts";
import { describeProducers } from "../../../src/common/protocol/messages/61_describe_producers.ts";
import { sharedBroker } from "../../harness/broker.ts";
import { batch, recordsIn, valuesIn } from "../../harness/batches.ts";
import {
  createTopic,
  freshTopic,
  offsetOf,
  produceTo,
  readAll,
  topicWith,
  tryFetch,
  tryProduce,
} from "../../harness/requests.ts";
import type { WireClient } from "../../harness/wire.ts";
import { wireTests } from "../../harness/wire_test_case.ts";

const test = wireTests(sharedBroker());

for (let version = 3; version <= 13; version++) {
  test(`produce v${version}: appends, returns the base offset, and the records can be fetched`, async (client) => {
    const topic = freshTopic("produce");
    const topicId = await createTopic(client, topic);
    const send = (values: string[], acks: number) =>
      client.send(produce, version, {
        transactionalId: null,
        acks,
        timeoutMs: 10_000,
        topicData: [{ name: topic, topicId, partitionData: [{ index: 0, records: batch(values) }] }],
      });
    const first = (await send(["a", "b"], 1)).responses[0]!;
    if (version >= 13) assert.equal(first.topicId, topicId);
    else assert.equal(first.name, topic);
    const { errorCode, index, baseOffset, logAppendTimeMs, logStartOffset } = first.partitionResponses[0]!;
    assert.deepEqual([errorCode, index, baseOffset, logAppendTimeMs], [ErrorCode.NONE, 0, 0, -1]);
    if (version >= 5) assert.equal(logStartOffset, 0);
    const second = (await send(["c"], -1)).responses[0]!.partitionResponses[0]!;
    assert.equal(second.baseOffset, 2);
    assert.deepEqual(valuesIn((await tryFetch(client, { topic }, 0)).records), ["a", "b", "c"]);
  });
}

test("produce: an acks=0 request is appended without a response, and a later request on the connection gets its response", async (client) => {
  const topic = await topicWith(client);
  for (const value of ["a", "b", "c"]) {
    await client.sendOnly(produce, 9, {
      transactionalId: null,
      acks: 0,
      timeoutMs: 1000,
      topicData: [{ name: topic, partitionData: [{ index: 0, records: batch([value]) }] }],
    });
  }
  assert.equal(await produceTo(client, { topic }, batch(["d"])), 3);
});

test("produce: an error with acks=0 closes the connection", async (client) => {
  await client.sendOnly(produce, 9, {
    transactionalId: null,
    acks: 0,
    timeoutMs: 1000,
    topicData: [{ name: "no-such-topic", partitionData: [{ index: 0, records: batch(["x"]) }] }],
  });
  assert.ok(await client.isClosedByBroker());
});

test("produce: an unknown topic, partition or topic id, or an invalid acks value, gets Kafka's error code and appends nothing", async (client) => {
  const topic = await topicWith(client);
  const records = batch(["x"]);
  const unknown = ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  assert.equal((await tryProduce(client, { topic: "no-such-topic" }, records)).errorCode, unknown);
  assert.equal((await tryProduce(client, { topic, partition: 7 }, records)).errorCode, unknown);
  assert.equal(
    (await tryProduce(client, { topic }, records, { acks: 5 })).errorCode,
    ErrorCode.INVALID_REQUIRED_ACKS,
  );
  const byId = await client.send(produce, 13, {
    transactionalId: null,
    acks: 1,
    timeoutMs: 1000,
    topicData: [{ topicId: "AAAAAAAAAAAAAAAAAAAAAw", partitionData: [{ index: 0, records }] }],
  });
  assert.equal(byId.responses[0]!.partitionResponses[0]!.errorCode, ErrorCode.UNKNOWN_TOPIC_ID);
  assert.equal(await offsetOf(client, { topic }, -1), 0, "nothing was appended");
});

test("produce: the partitions of one request succeed or fail independently", async (client) => {
  const [one, two] = [freshTopic("produce"), freshTopic("produce")];
  await createTopic(client, one, { partitions: 2 });
  await createTopic(client, two);
  const { responses } = await client.send(produce, 12, {
    transactionalId: null,
    acks: -1,
    timeoutMs: 10_000,
    topicData: [
      {
        name: one,
        partitionData: [
          { index: 1, records: batch(["a"]) },
          { index: 5, records: batch(["b"]) },
          { index: 0, records: batch(["c"]) },
        ],
      },
      { name: two, partitionData: [{ index: 0, records: batch(["d"]) }] },
    ],
  });
  const codes = responses.flatMap(({ name, partitionResponses }) =>
    partitionResponses.map((each) => [`${name}-${each.index}`, each.errorCode])
  );
  assert.deepEqual(Object.fromEntries(codes), {
    [`${one}-0`]: ErrorCode.NONE,
    [`${one}-1`]: ErrorCode.NONE,
    [`${one}-5`]: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
    [`${two}-0`]: ErrorCode.NONE,
  });
});

test("produce: a corrupt batch is refused, and nothing is appended", async (client) => {
  const topic = await topicWith(client);
  const good = batch(["a", "b", "c"]);
  const corrupt = (change: (bytes: Uint8Array) => void) => {
    const bytes = good.slice();
    change(bytes);
    return bytes;
  };
  const cases: [string, Uint8Array, number][] = [
    ["a wrong CRC", corrupt((bytes) => bytes[CRC_AT]! ^= 1), ErrorCode.CORRUPT_MESSAGE],
    ["a flipped bit in a record", corrupt((bytes) => bytes[70]! ^= 1), ErrorCode.CORRUPT_MESSAGE],
    ["a batch cut short", good.subarray(0, good.length - 3), ErrorCode.INVALID_RECORD],
  ];
  for (const [what, records, code] of cases) {
    assert.equal((await tryProduce(client, { topic }, records)).errorCode, code, what);
  }
  assert.equal(await offsetOf(client, { topic }, -1), 0);
  assert.equal(await produceTo(client, { topic }, good), 0);
});

test("produce: a batch with magic 1, the message format before KIP-98, is refused", async (client) => {
  const topic = await topicWith(client);
  const records = batch(["a"]);
  records[MAGIC_AT] = 1;
  const { errorCode } = await tryProduce(client, { topic }, records);
  // Kafka says INVALID_RECORD for a request of this version with such a batch.
  assert.ok([ErrorCode.UNSUPPORTED_FOR_MESSAGE_FORMAT, ErrorCode.INVALID_RECORD].includes(errorCode as 43));
});

test("produce: empty record data, or more than one batch for a partition, gets INVALID_RECORD", async (client) => {
  const topic = await topicWith(client);
  const none = await tryProduce(client, { topic }, new Uint8Array(0));
  assert.equal(none.errorCode, ErrorCode.INVALID_RECORD);
  const [one, two] = [batch(["a"]), batch(["b"])];
  const both = new Uint8Array(one.length + two.length);
  both.set(one);
  both.set(two, one.length);
  assert.equal((await tryProduce(client, { topic }, both)).errorCode, ErrorCode.INVALID_RECORD);
});

test("produce: a control batch sent by a client gets INVALID_RECORD", async (client) => {
  const topic = await topicWith(client);
  const control = batch([{ key: new Uint8Array([0, 0, 0, 1]), value: new Uint8Array(6) }], {
    isControl: true,
  });
  assert.equal((await tryProduce(client, { topic }, control)).errorCode, ErrorCode.INVALID_RECORD);
});

test("produce: a zstd batch gets UNSUPPORTED_COMPRESSION_TYPE in v6, and is accepted in v7 (KIP-110)", async (client) => {
  const topic = await topicWith(client);
  const send = async (version: number) => {
    const { responses } = await client.send(produce, version, {
      transactionalId: null,
      acks: -1,
      timeoutMs: 10_000,
      topicData: [{
        name: topic,
        partitionData: [{ index: 0, records: batch(["a"], { compression: "zstd" }) }],
      }],
    });
    return responses[0]!.partitionResponses[0]!.errorCode;
  };
  assert.equal(await send(6), ErrorCode.UNSUPPORTED_COMPRESSION_TYPE);
  assert.equal(await send(7), ErrorCode.NONE);
});

test("produce: max.message.bytes limits the compressed size of a batch, not its uncompressed size", async (client) => {
  const topic = await topicWith(client, { "max.message.bytes": "1000" });
  const fits = batch([{ value: new Uint8Array(800) }]);
  assert.equal((await tryProduce(client, { topic }, fits)).errorCode, ErrorCode.NONE);
  const large = batch([{ value: new Uint8Array(1000) }]);
  assert.equal((await tryProduce(client, { topic }, large)).errorCode, ErrorCode.MESSAGE_TOO_LARGE);
  const compressed = batch([{ value: new Uint8Array(100_000) }], { compression: "gzip" });
  assert.equal((await tryProduce(client, { topic }, compressed)).errorCode, ErrorCode.NONE);
});

test("produce: with min.insync.replicas above the replica count, acks=1 succeeds and acks=all gets NONE or NOT_ENOUGH_REPLICAS", async (client) => {
  const topic = await topicWith(client, { "min.insync.replicas": "2" });
  const { errorCode } = await tryProduce(client, { topic }, batch(["a"]), { acks: -1 });
  // KIP-966 counts at most as many as there are replicas.
  assert.ok([ErrorCode.NONE, ErrorCode.NOT_ENOUGH_REPLICAS].includes(errorCode as 0));
  assert.equal((await tryProduce(client, { topic }, batch(["a"]), { acks: 1 })).errorCode, ErrorCode.NONE);
});

test("produce: a compacted topic refuses a record without a key", async (client) => {
  const topic = await topicWith(client, { "cleanup.policy": "compact" });
  for (const compression of ["none", "gzip", "snappy", "lz4", "zstd"] as const) {
    const keyless = batch([{ key: "k", value: "v" }, { value: "v" }], { compression });
    const refused = await tryProduce(client, { topic }, keyless);
    assert.equal(refused.errorCode, ErrorCode.INVALID_RECORD, compression);
    const keyed = batch([{ key: "k", value: "v" }, { key: "", value: null }], { compression });
    assert.equal((await tryProduce(client, { topic }, keyed)).errorCode, ErrorCode.NONE, compression);
  }
});

test("produce: with message.timestamp.type=LogAppendTime, the broker's time replaces the producer's timestamps", async (client) => {
  const topic = await topicWith(client, { "message.timestamp.type": "LogAppendTime" });
  const before = Date.now();
  const answer = await tryProduce(
    client,
    { topic },
    batch([{ value: "a", timestamp: 12345 }, { value: "b" }]),
  );
  assert.equal(answer.errorCode, ErrorCode.NONE);
  assert.ok(answer.logAppendTimeMs >= before && answer.logAppendTimeMs <= Date.now());
  const records = recordsIn((await tryFetch(client, { topic }, 0)).records);
  assert.deepEqual(records.map(({ timestamp }) => timestamp), [
    answer.logAppendTimeMs,
    answer.logAppendTimeMs,
  ]);
});

test("produce: timestamps too far from the broker's time are refused (KIP-937)", async (client) => {
  const topic = await topicWith(client, {
    "message.timestamp.before.max.ms": "60000",
    "message.timestamp.after.max.ms": "60000",
  });
  const send = async (timestamp: number) =>
    (await tryProduce(client, { topic }, batch([{ value: "a", timestamp }]))).errorCode;
  assert.equal(await send(Date.now()), ErrorCode.NONE);
  assert.equal(await send(Date.now() - 120_000), ErrorCode.INVALID_TIMESTAMP);
  assert.equal(await send(Date.now() + 120_000), ErrorCode.INVALID_TIMESTAMP);
});

test("produce: batches are recompressed with the topic's compression.type", async (client) => {
  const topic = await topicWith(client, { "compression.type": "gzip" });
  await produceTo(client, { topic }, batch(["a", "b"], { compression: "snappy" }));
  await produceTo(client, { topic }, batch(["c"]));
  const { records } = await tryFetch(client, { topic }, 0);
  assert.deepEqual(valuesIn(records), ["a", "b", "c"]);
  assert.equal(records![ATTRIBUTES_AT + 1]! & 7, 1, "gzip");
});

test("produce: a batch that exceeds max.message.bytes after recompression to the topic's compression.type gets MESSAGE_TOO_LARGE", async (client) => {
  const value = "x".repeat(400);
  const values = (count: number) =>
    batch(Array.from({ length: count }, () => value), { compression: "gzip" });
  for (
    const [type, fits, exceeds] of [
      ["uncompressed", 2, 3],
      ["snappy", 20, 200],
      ["zstd", 200, 20_000],
    ] as const
  ) {
    const topic = await topicWith(client, {
      "compression.type": type,
      "max.message.bytes": "1001",
      "max.decompressed.batch.bytes": "1000000",
    });
    const { errorCode } = await tryProduce(client, { topic }, values(exceeds));
    assert.equal(errorCode, ErrorCode.MESSAGE_TOO_LARGE, type);
    await produceTo(client, { topic }, values(fits));
    assert.equal(valuesIn((await tryFetch(client, { topic }, 0)).records).length, fits, type);
  }
});

/** An idempotent producer by hand. */
async function openProducer(client: WireClient) {
  const { errorCode, producerId, producerEpoch } = await client.send(initProducerId, 5, {
    transactionalId: null,
    transactionTimeoutMs: 0,
  });
  assert.equal(errorCode, ErrorCode.NONE);
  return {
    producerId,
    producerEpoch,
    batch: (values: string[], baseSequence: number, epoch = producerEpoch) =>
      batch(values, { producerId, producerEpoch: epoch, baseSequence }),
  };
}

test("idempotence: a retried batch is acknowledged at its original offset and stored once", async (client) => {
  const topic = await topicWith(client);
  const producer = await openProducer(client);
  for (let index = 0; index < 7; index++) {
    assert.equal(await produceTo(client, { topic }, producer.batch([`${index}`], index)), index);
  }
  // The last five are remembered.
  for (const index of [6, 4, 2]) {
    assert.equal(await produceTo(client, { topic }, producer.batch([`${index}`], index)), index);
  }
  assert.equal(await offsetOf(client, { topic }, -1), 7);
  const old = await tryProduce(client, { topic }, producer.batch(["0"], 0));
  assert.ok(
    [ErrorCode.DUPLICATE_SEQUENCE_NUMBER, ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER].includes(
      old.errorCode as 45,
    ),
    `what is older is refused, got ${old.errorCode}`,
  );
});

test("idempotence: a sequence gap gets OUT_OF_ORDER_SEQUENCE_NUMBER, and the missing batch is accepted afterwards", async (client) => {
  const topic = await topicWith(client);
  const producer = await openProducer(client);
  await produceTo(client, { topic }, producer.batch(["a", "b"], 0));
  const gap = await tryProduce(client, { topic }, producer.batch(["d"], 3));
  assert.equal(gap.errorCode, ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
  assert.equal(await produceTo(client, { topic }, producer.batch(["c"], 2)), 2);
  assert.equal(await produceTo(client, { topic }, producer.batch(["d"], 3)), 3);
});

test(
  "idempotence: five in-flight batches are appended in order, and retries on a new connection are deduplicated",
  async (client, connect) => {
    const topic = await topicWith(client);
    const producer = await openProducer(client);
    const sends = [0, 1, 2, 3, 4].map((index) =>
      tryProduce(client, { topic }, producer.batch([`${index}`], index))
    );
    assert.deepEqual((await Promise.all(sends)).map((one) => one.baseOffset), [0, 1, 2, 3, 4]);
    const other = await connect();
    const again = [2, 3, 4, 5, 6].map((index) =>
      tryProduce(other, { topic }, producer.batch([`${index}`], index))
    );
    assert.deepEqual((await Promise.all(again)).map((one) => one.baseOffset), [2, 3, 4, 5, 6]);
    assert.deepEqual(
      (await readAll(client, { topic })).map(({ value }) => new TextDecoder().decode(value!)),
      ["0", "1", "2", "3", "4", "5", "6"],
    );
  },
);

test("idempotence: a new producer epoch must start at sequence 0, and the old epoch then gets INVALID_PRODUCER_EPOCH (KIP-360)", async (client) => {
  const topic = await topicWith(client);
  const producer = await openProducer(client);
  await produceTo(client, { topic }, producer.batch(["a"], 0));
  const next = producer.producerEpoch + 1;
  const wrongStart = await tryProduce(client, { topic }, producer.batch(["b"], 5, next));
  assert.equal(wrongStart.errorCode, ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
  await produceTo(client, { topic }, producer.batch(["b"], 0, next));
  const old = await tryProduce(client, { topic }, producer.batch(["c"], 1));
  assert.equal(old.errorCode, ErrorCode.INVALID_PRODUCER_EPOCH);
});

test("idempotence: InitProducerId with an existing producer id and no transactional id returns a new producer id", async (client) => {
  // Kafka looks at the id that a request names only with a transactional id. Two that name the same id would get the
  // same epoch, and the records of one would be taken for duplicates of the other's.
  const { producerId, producerEpoch } = await openProducer(client);
  const init = { transactionalId: null, transactionTimeoutMs: 0, producerId, producerEpoch };
  const first = await client.send(initProducerId, 5, init);
  const second = await client.send(initProducerId, 5, init);
  assert.equal(new Set([producerId, first.producerId, second.producerId]).size, 3);
  assert.deepEqual([first.producerEpoch, second.producerEpoch], [0, 0]);
});

test(
  "idempotence: 20 concurrent InitProducerId requests get distinct producer ids",
  async (client, connect) => {
    const producers = await Promise.all(
      Array.from(
        { length: 20 },
        async (_, index) => await openProducer(index % 2 === 0 ? client : await connect()),
      ),
    );
    assert.equal(new Set(producers.map(({ producerId }) => producerId)).size, producers.length);
  },
);

test("idempotence: DescribeProducers returns the partition's producer state (KIP-664)", async (client) => {
  const topic = await topicWith(client);
  const producer = await openProducer(client);
  await produceTo(client, { topic }, producer.batch(["a", "b", "c"], 0));
  await produceTo(client, { topic }, producer.batch(["d"], 3));
  const { topics } = await client.send(describeProducers, 0, {
    topics: [{ name: topic, partitionIndexes: [0, 9] }],
  });
  const [known, unknown] = topics[0]!.partitions;
  assert.equal(unknown!.errorCode, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  const [described] = known!.activeProducers;
  assert.equal(described!.producerId, producer.producerId);
  assert.equal(described!.producerEpoch, 0);
  assert.equal(described!.lastSequence, 3);
  assert.equal(described!.currentTxnStartOffset, -1);
});

test("produce: a batch with a client-set base offset and leader epoch is stored at the log end or gets INVALID_RECORD", async (client) => {
  const topic = await topicWith(client);
  const records = batch(["a", "b"], { baseOffset: 2 ** 40, partitionLeaderEpoch: 7 });
  writeCrc(records, 0);
  const answer = await tryProduce(client, { topic }, records);
  assert.ok([ErrorCode.NONE, ErrorCode.INVALID_RECORD].includes(answer.errorCode as 0));
  if (answer.errorCode === ErrorCode.NONE) {
    assert.equal(answer.baseOffset, 0);
    assert.deepEqual(recordsIn((await tryFetch(client, { topic }, 0)).records).map(({ offset }) => offset), [
      0,
      1,
    ]);
  }
});

test("produce: with flush.messages=1, records sent with acks=0 become readable too", async (client) => {
  // Consumers read below the high watermark, which only a flush moves here; nobody waited for one with acks=0.
  const topic = await topicWith(client, { "flush.messages": "1" });
  await client.sendOnly(produce, 9, {
    transactionalId: null,
    acks: 0,
    timeoutMs: 1000,
    topicData: [{ name: topic, partitionData: [{ index: 0, records: batch(["a"]) }] }],
  });
  const fetched = await tryFetch(client, { topic }, 0, { minBytes: 1, maxWaitMs: 3_000 });
  assert.deepEqual(valuesIn(fetched.records), ["a"]);
});
