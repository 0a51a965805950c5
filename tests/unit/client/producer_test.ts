/** The producer against brokers that fail in the ways that KIP-98 and KIP-360 are about. */

import assert from "node:assert/strict";
import { BrokerError } from "../../../src/client/errors.ts";
import type { DeliveryReport, ProducerOptions, RecordResult } from "../../../src/client/producer/options.ts";
import { Producer } from "../../../src/client/producer/producer.ts";
import { encodeUtf8 } from "../../../src/common/core/bytes/bytes.ts";
import type { Clock } from "../../../src/common/platform/platform.ts";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { produce } from "../../../src/common/protocol/messages/00_produce.ts";
import { initProducerId } from "../../../src/common/protocol/messages/22_init_producer_id.ts";
import { BatchView } from "../../../src/common/records/batch.ts";
import { FakeCluster, type Misbehaviour } from "./fake_cluster.ts";
import { until } from "../../harness/eventually.ts";
import { runningTime } from "../../harness/running_time.ts";

interface World {
  readonly fake: FakeCluster;
  readonly producer: Producer;
  readonly reports: DeliveryReport[];
  send(value: string, more?: { key?: string; partition?: number; topic?: string }): Promise<void>;
}

async function withProducer(
  { clock, ...options }: Partial<ProducerOptions> & { readonly clock?: Clock },
  run: (world: World) => Promise<void>,
  fake = new FakeCluster(),
): Promise<void> {
  const cluster = fake.client(clock && { clock });
  const reports: DeliveryReport[] = [];
  const producer = new Producer(cluster, {
    retryBackoffMs: 1,
    lingerMs: 0,
    onDelivery: (report) => reports.push(report),
    ...options,
  });
  try {
    await run({
      fake,
      producer,
      reports,
      async send(value, { key, partition, topic = "t" } = {}) {
        const record = {
          key: key === undefined ? null : encodeUtf8(key),
          value: encodeUtf8(value),
          partition,
        };
        await producer.send(topic, record);
      },
    });
  } finally {
    producer.abort();
    cluster.close();
    fake.close();
  }
}

const numbers = (count: number) => Array.from({ length: count }, (_, index) => `record ${index}`);

/** Batches of a few records each. */
const smallBatches = { batchBytes: 300 };

/** Several batches are in flight only soon after an acknowledgement. On this clock, that time outlasts a test. */
const slowClock: Clock = {
  wallMs: () => runningTime.clock.wallMs(),
  monotonicMs: () => runningTime.clock.monotonicMs() / 100,
};

Deno.test("records sent in many small batches are all stored in the order they were sent", async () => {
  await withProducer(smallBatches, async ({ fake, producer, send, reports }) => {
    fake.createTopic("t");
    for (const value of numbers(200)) await send(value);
    await producer.flush();
    assert.deepEqual(fake.values("t"), numbers(200));
    assert.ok(fake.partition("t").batches.length > 10);
    assert.equal(reports.reduce((sum, one) => sum + one.count, 0), 200);
    assert.ok(reports.every((one) => one.error === null));
    assert.equal(producer.bufferedBytes, 0);
  });
});

Deno.test("a send to a missing topic auto-creates the topic and stores the record", async () => {
  await withProducer({}, async ({ fake, producer, send }) => {
    await send("a", { topic: "new" });
    await producer.flush();
    assert.deepEqual(fake.values("new"), ["a"]);
  });
});

Deno.test("records stay in order when a batch is refused and retried while later batches are in flight", async () => {
  await withProducer(smallBatches, async ({ fake, producer, send }) => {
    fake.createTopic("t", [0, 0, 0]);
    let produced = 0;
    // Every third batch is refused at first sight, so that those sent behind it are out of order.
    const refused = new Set<string>();
    fake.onProduce = ({ partition, batch }) => {
      const id = `${partition}/${batch.producerEpoch}/${batch.baseSequence}`;
      if (++produced % 3 !== 0 || refused.has(id)) return undefined;
      refused.add(id);
      return ErrorCode.NOT_ENOUGH_REPLICAS;
    };
    for (const value of numbers(300)) await send(value, { partition: value.length % 3 });
    await producer.flush();
    for (const partition of [0, 1, 2]) {
      assert.deepEqual(
        fake.values("t", partition),
        numbers(300).filter((one) => one.length % 3 === partition),
      );
    }
    assert.ok(refused.size > 5);
  });
});

Deno.test("a batch that was stored before its connection was lost is not stored twice", async () => {
  await withProducer(smallBatches, async ({ fake, producer, send, reports }) => {
    fake.createTopic("t");
    const failures: Misbehaviour[] = ["store and close", "close", "store and close", "store and close"];
    let asked = 0;
    fake.onRequest = (api) => api === produce && ++asked % 4 === 0 ? failures.pop() : undefined;
    for (const value of numbers(200)) await send(value);
    await producer.flush();
    assert.equal(failures.length, 0);
    assert.deepEqual(fake.values("t"), numbers(200));
    assert.ok(reports.every((one) => one.error === null));
  });
});

Deno.test("a batch whose outcome is unknown is not duplicated on retry after the preceding batch has failed", async () => {
  await withProducer({ clock: slowClock }, async ({ fake, producer, send, reports }) => {
    fake.createTopic("t");
    await send("first");
    await producer.flush();
    fake.onRequest = (api) => api === produce ? "store and never answer" : undefined;
    for (const value of ["a", "b"]) {
      await send(value);
      await until(() => fake.values("t").includes(value), `"${value}" is stored`);
    }
    fake.onRequest = () => undefined;
    // As after its delivery timeout.
    fake.onProduce = ({ batch }) => batch.baseSequence === 1 ? ErrorCode.INVALID_RECORD : undefined;
    fake.breakConnections();
    await producer.flush();
    assert.deepEqual(reports.map((one) => one.error === null), [true, false, true]);
    await send("c");
    await producer.flush();
    assert.deepEqual(fake.values("t"), ["first", "a", "b", "c"]);
  });
});

Deno.test("a failed record's result has mayBeStored only if an earlier attempt got no response", async () => {
  await withProducer({ clock: slowClock }, async ({ fake, producer }) => {
    fake.createTopic("t");
    const marks: unknown[] = [];
    const send = (value: string) =>
      producer.send(
        "t",
        { key: null, value: new TextEncoder().encode(value) },
        (result) => marks.push(result.mayBeStored),
      );
    fake.onRequest = (api) => api === produce ? "store and never answer" : undefined;
    await send("a");
    await until(() => fake.values("t").includes("a"), '"a" is stored');
    fake.onRequest = () => undefined;
    fake.onProduce = () => ErrorCode.INVALID_RECORD;
    fake.breakConnections();
    await producer.flush();
    await send("b");
    await producer.flush();
    assert.deepEqual(marks, [true, undefined]);
  });
});

Deno.test("across a leader change, no more batches are in flight than the new leader can deduplicate", async () => {
  await withProducer({ clock: slowClock }, async ({ fake, producer, send }) => {
    fake.createTopic("t", [1, 0]);
    await send("first", { partition: 0 });
    await producer.flush();
    fake.onRequest = (api, id) => api === produce && id === 1 ? "store and never answer" : undefined;
    for (const value of numbers(5)) {
      await send(value, { partition: 0 });
      await until(() => fake.values("t").includes(value), `"${value}" is stored`);
    }
    fake.partition("t").leader = 0;
    // The producer looks up all leaders because of another partition.
    let asked = 0;
    fake.onProduce = ({ partition }) =>
      partition === 1 && asked++ === 0 ? ErrorCode.NOT_LEADER_OR_FOLLOWER : undefined;
    await send("a", { partition: 1 });
    await until(() => fake.values("t", 1).length === 1, "the other partition has its leader");
    await send("record 5", { partition: 0 });
    await send("b", { partition: 1 });
    await until(() => fake.values("t", 1).length === 2, "the new leader has answered");
    fake.breakConnections();
    await producer.flush();
    assert.deepEqual(fake.values("t"), ["first", ...numbers(6)]);
  }, new FakeCluster(2));
});

Deno.test("a producer sends its batches to the new leader after a leader change, and all records stay in order", async () => {
  await withProducer(smallBatches, async ({ fake, producer, send }) => {
    fake.createTopic("t", [0]);
    for (const value of numbers(50)) await send(value);
    fake.partition("t").leader = 1;
    for (const value of numbers(50)) await send(value);
    await producer.flush();
    assert.deepEqual(fake.values("t"), [...numbers(50), ...numbers(50)]);
  }, new FakeCluster(2));
});

Deno.test("records for a leaderless partition are buffered, and stored once it has a leader", async () => {
  await withProducer({}, async ({ fake, producer, send }) => {
    fake.createTopic("t", [0]);
    await send("first");
    await producer.flush();
    fake.partition("t").leader = -1;
    await send("second");
    const flushed = producer.flush();
    await until(() => fake.asked.get("Metadata")! >= 3, "three requests for metadata");
    fake.partition("t").leader = 0;
    await flushed;
    assert.deepEqual(fake.values("t"), ["first", "second"]);
  });
});

Deno.test("if a broker has lost the producer state, the producer bumps its epoch and every record is stored once (KIP-360)", async () => {
  await withProducer(smallBatches, async ({ fake, producer, send, reports }) => {
    fake.createTopic("t");
    for (const value of numbers(50)) await send(value);
    await producer.flush();
    fake.partition("t").producers.clear();
    for (const value of numbers(50)) await send(value);
    await producer.flush();
    assert.deepEqual(fake.values("t"), [...numbers(50), ...numbers(50)]);
    assert.ok(reports.every((one) => one.error === null));
    const last = new BatchView(fake.partition("t").batches.at(-1)!);
    assert.equal(last.producerEpoch, 1);
  });
});

Deno.test("if a broker loses the producer state while only one batch is in flight, every record is still stored once", async () => {
  await withProducer({}, async ({ fake, producer, send }) => {
    fake.createTopic("t");
    for (const value of ["a", "b", "c"]) {
      await send(value);
      await producer.flush();
      fake.partition("t").producers.clear();
    }
    assert.deepEqual(fake.values("t"), ["a", "b", "c"]);
  });
});

Deno.test("a producer whose epochs are exhausted gets a new producer id", async () => {
  await withProducer({}, async ({ fake, producer, send }) => {
    fake.createTopic("t");
    const errorCode = ErrorCode.NONE;
    const lastEpoch = () => ({ errorCode, producerId: fake.nextProducerId++, producerEpoch: 32767 });
    fake.handle(initProducerId, lastEpoch);
    for (const value of ["a", "b"]) {
      await send(value);
      await producer.flush();
      fake.partition("t").producers.clear();
    }
    const batches = fake.partition("t").batches.map((bytes) => new BatchView(bytes));
    assert.deepEqual(batches.map((one) => Number(one.producerId)), [4000, 4001]);
  });
});

Deno.test("a batch refused with INVALID_RECORD fails, and later batches get new sequence numbers and are stored in order", async () => {
  await withProducer(smallBatches, async ({ fake, producer, send, reports }) => {
    fake.createTopic("t");
    let refused = 0;
    fake.onProduce = ({ batch }) => {
      if (refused > 0 || batch.baseSequence === 0) return undefined;
      refused = batch.recordsCount;
      return ErrorCode.INVALID_RECORD;
    };
    for (const value of numbers(100)) await send(value);
    await producer.flush();
    const failed = reports.filter((one) => one.error !== null);
    assert.equal(failed.length, 1);
    assert.equal((failed[0]!.error as BrokerError).code, ErrorCode.INVALID_RECORD);
    const values = fake.values("t");
    assert.equal(values.length, 100 - refused);
    assert.deepEqual(values, numbers(100).filter((one) => values.includes(one)), "in order, none twice");
  });
});

Deno.test("a batch that exceeds the topic's size limit is split and retried until all its records are stored", async () => {
  await withProducer({ batchBytes: 4000 }, async ({ fake, producer, send, reports }) => {
    fake.createTopic("t");
    fake.maxBatchBytes = 250;
    for (const value of numbers(100)) await send(value);
    await producer.flush();
    assert.deepEqual(fake.values("t"), numbers(100));
    assert.equal(reports.reduce((sum, one) => sum + one.count, 0), 100);
    assert.equal(producer.bufferedBytes, 0);
  });
});

Deno.test("an oversized record fails with MESSAGE_TOO_LARGE, and the records sent before and after it are stored", async () => {
  await withProducer({}, async ({ fake, producer, send, reports }) => {
    fake.createTopic("t");
    fake.maxBatchBytes = 250;
    await send("a");
    await send("x".repeat(500));
    await send("b");
    await producer.flush();
    assert.deepEqual(fake.values("t"), ["a", "b"]);
    const failed = reports.filter((one) => one.error !== null);
    assert.equal(failed.length, 1);
    assert.equal((failed[0]!.error as BrokerError).code, ErrorCode.MESSAGE_TOO_LARGE);
  });
});

Deno.test("a record that keeps getting NOT_ENOUGH_REPLICAS fails at the delivery timeout with that error as the cause", async () => {
  await withProducer({ deliveryTimeoutMs: 30 }, async ({ fake, producer, send, reports }) => {
    fake.createTopic("t");
    fake.onProduce = () => ErrorCode.NOT_ENOUGH_REPLICAS;
    await send("a");
    await producer.flush();
    assert.equal(reports.length, 1);
    assert.match(reports[0]!.error!.message, /t-0: delivery timed out after 30 ms: .*NOT_ENOUGH_REPLICAS/);
  });
});

Deno.test("each record's callback receives its own offset", async () => {
  await withProducer(smallBatches, async ({ fake, producer }) => {
    fake.createTopic("t");
    const results: RecordResult[] = [];
    for (const value of numbers(50)) {
      await producer.send("t", { key: null, value: encodeUtf8(value) }, (result) => results.push(result));
    }
    await producer.flush();
    assert.deepEqual(results.map((one) => one.offset), Array.from({ length: 50 }, (_, index) => index));
  });
});

Deno.test("a record for a nonexistent partition fails immediately", async () => {
  await withProducer({}, async ({ fake, producer, send, reports }) => {
    fake.createTopic("t");
    await send("a", { partition: 3 });
    await producer.flush();
    assert.match(reports[0]!.error!.message, /t-3: there is no such partition; the topic has 1/);
  });
});

Deno.test("send waits while the producer's buffer is full, and continues when there is space", async () => {
  await withProducer({ batchBytes: 300, bufferBytes: 2000 }, async ({ fake, producer }) => {
    fake.createTopic("t");
    await producer.send("t", { key: null, value: encodeUtf8("first") });
    let waits = 0;
    let largest = 0;
    for (const value of numbers(500)) {
      const taken = producer.send("t", { key: null, value: encodeUtf8(value) });
      largest = Math.max(largest, producer.bufferedBytes);
      if (taken !== undefined) {
        waits++;
        await taken;
      }
    }
    await producer.flush();
    assert.ok(waits > 10);
    assert.ok(largest < 2400, `${largest} bytes at most`);
    assert.deepEqual(fake.values("t"), ["first", ...numbers(500)]);
  });
});

Deno.test("with acks=0 or acks=1, records are stored without a producer id, and acks=0 reports offset -1", async () => {
  for (const acks of [0, 1] as const) {
    await withProducer({ acks, ...smallBatches }, async ({ fake, producer, send, reports }) => {
      fake.createTopic("t");
      for (const value of numbers(50)) await send(value);
      await producer.flush();
      await until(() => fake.values("t").length >= 50, "all records");
      assert.deepEqual(fake.values("t"), numbers(50));
      assert.ok(reports.every((one) => one.error === null && (acks === 1 || one.baseOffset === -1)));
      assert.equal(new BatchView(fake.partition("t").batches[0]!).producerId, -1);
    });
  }
});

Deno.test("a producer sends topic names instead of topic ids to a broker that supports Produce only up to version 9", async () => {
  const fake = new FakeCluster();
  fake.maxProduceVersion = 9;
  await withProducer({}, async ({ producer, send }) => {
    fake.createTopic("t");
    await send("a");
    await producer.flush();
    assert.deepEqual(fake.values("t"), ["a"]);
  }, fake);
});

Deno.test("producer sequence numbers wrap from 2^31-1 to 0", async () => {
  const { sequenceAfter } = await import("../../../src/client/producer/batch.ts");
  assert.equal(sequenceAfter(2147483640, 7), 2147483647);
  assert.equal(sequenceAfter(2147483640, 8), 0);
});

Deno.test("no request is sent before the broker's throttle time is over (KIP-219)", async () => {
  await withProducer({}, async ({ fake, producer, send }) => {
    fake.createTopic("t");
    fake.throttleTimeMs = 100;
    const timesMs: number[] = [];
    fake.onProduce = () => void timesMs.push(runningTime.clock.monotonicMs());
    for (const value of ["a", "b"]) {
      await send(value);
      await producer.flush();
    }
    assert(timesMs[1]! - timesMs[0]! >= 100, `${timesMs}`);
  });
});
