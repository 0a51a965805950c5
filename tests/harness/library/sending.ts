/** What `send` promises, on Sluice and on Apache Kafka. */

import assert from "node:assert/strict";
import type { ConnectOptions } from "../../../src/package/client/index.d.cts";
import { clientAt, createTopic, firstRecords, numbers, type Target } from "./target.ts";

const valuesOf = (records: readonly { readonly value: unknown }[]) => records.map(({ value }) => value);

async function refusedFirstBatch(target: Target): Promise<void> {
  await using kafka = await clientAt(target);
  await createTopic(kafka, "lib-prices", 1, { "cleanup.policy": "compact" });
  // Only an empty partition insists that a producer's first sequence number is 0.
  await using earlier = await clientAt(target);
  await earlier.send("lib-prices", { key: "earlier", value: 0 });
  // A compacted topic refuses the record without a key. The others fill several batches.
  const results = await Promise.allSettled(
    numbers(100).map((n) =>
      kafka.send("lib-prices", { key: n === 3 ? null : `${n}`, value: "x".repeat(1000) })
    ),
  );
  assert.deepEqual(
    results.map((one) => one.status === "fulfilled" ? one.value.offset : one.reason.code),
    [1, 2, 3, "INVALID_RECORD", ...numbers(96, 4)],
  );
}

async function copies(target: Target): Promise<void> {
  await using kafka = await clientAt(target);
  for (const topic of ["lib-originals", "lib-copies"]) await createTopic(kafka, topic);
  const values = ['"abc"', '"7"', "null", '{ "a": 1.0 }', null];
  const headers = [1, 2].map((byte) => ({ key: "twice", value: new Uint8Array([0xff, byte]) }));
  await kafka.send("lib-originals", values.map((value) => ({ key: "k", value, headers })));
  const originals = await firstRecords(kafka.consume("lib-originals"), values.length);
  assert.deepEqual(
    originals.map(({ tombstone }) => tombstone === true),
    values.map((value) => value === null),
  );
  await kafka.send("lib-copies", originals);
  await kafka.send("lib-copies", [{ ...originals[1]!, key: "other" }, { ...originals[1]!, value: 8 }]);
  const copied = await firstRecords(kafka.consume("lib-copies", { value: "text" }), values.length + 2);
  assert.deepEqual(valuesOf(copied), [...values, '"7"', "8"]);
  // The last header states that the value is text, although it is valid JSON.
  const type = [...new TextEncoder().encode("text")];
  assert.deepEqual(copied[0]!.rawHeaders.map(({ value }) => [...value!]), [[0xff, 1], [0xff, 2], type]);
  assert.deepEqual([copied[0]!.timestamp, copied[5]!.key], [originals[0]!.timestamp, "other"]);
}

/** Both before the client knows the topic, and afterwards. */
async function callersMemory(target: Target): Promise<void> {
  await using kafka = await clientAt({ ...target, options: { ...target.options, sendBuffer: "64KiB" } });
  await createTopic(kafka, "lib-memory");
  for (const round of [1, 2]) {
    const [value, abort] = [new Uint8Array([round]), new AbortController()];
    const calls = [
      kafka.send("lib-memory", { value }),
      kafka.send("lib-memory", { value: "aborted" }, { signal: abort.signal }),
      kafka.send("lib-memory", { value: new Uint8Array(70_000) }),
      kafka.send("lib-memory", numbers(1000).map(() => ({ value: "" }))),
    ];
    value.fill(0);
    abort.abort();
    const results = (await Promise.allSettled(calls)).map((one) => "reason" in one && one.reason.code);
    assert.deepEqual(results, [false, DOMException.ABORT_ERR, "BUFFER_FULL", "BUFFER_FULL"]);
  }
  const stored = await firstRecords(kafka.consume<Uint8Array>("lib-memory", { value: "bytes" }), 2);
  assert.deepEqual(stored.map(({ value }) => [...value]), [[1], [2]]);
}

async function manyLargeRecords(target: Target): Promise<void> {
  await using kafka = await clientAt(target);
  await createTopic(kafka, "lib-wide", 12);
  const value = new Uint8Array(500_000);
  const sent = await kafka.send("lib-wide", numbers(12).map((partition) => ({ partition, value })));
  assert.equal(sent.length, 12);
}

async function settings(target: Target): Promise<void> {
  await using kafka = await clientAt(target);
  await createTopic(kafka, "lib-settings", 7);
  const sendWith = async (options: ConnectOptions) => {
    await using own = await clientAt({ ...target, options: { ...target.options, ...options } });
    return await own.send("lib-settings", { key: "123456789", value: 0 });
  };
  // 0xcbf43926 is the check value of CRC32.
  assert.equal((await sendWith({ partitioner: "librdkafka", linger: "20ms" })).partition, 0xcbf43926 % 7);
  assert.deepEqual(await sendWith({ partitioner: (_, count) => count - 1, acks: 1 }), {
    partition: 6,
    offset: 0,
  });
  assert.equal((await sendWith({ acks: 0 })).offset, -1);
  await assert.rejects(sendWith({ partitioner: () => 7 }), { name: "TypeError", message: /from 0 to 6/ });
}

export const sendingCases = {
  "records keep their order when one of a client's first batch is refused": refusedFirstBatch,
  "a record that is read and sent on keeps its bytes": copies,
  "a send copies its bytes, can be aborted, and stays within the buffer": callersMemory,
  "records for many partitions stay below the brokers' limit for a request": manyLargeRecords,
  "the partitioner and acks can be chosen": settings,
};
