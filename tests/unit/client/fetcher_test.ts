/** Reading partitions: offsets, several leaders, and what happens when things go wrong. */

import assert from "node:assert/strict";
import { FetchedRecords } from "../../../src/client/consumer/fetched.ts";
import { Fetcher } from "../../../src/client/consumer/fetcher.ts";
import type { FetcherOptions } from "../../../src/client/consumer/options.ts";
import { type Position, startingPoints } from "../../../src/client/consumer/positions.ts";
import type { Cluster } from "../../../src/client/cluster.ts";
import { encodeUtf8 } from "../../../src/common/core/bytes/bytes.ts";
import { DecodeError } from "../../../src/common/core/errors.ts";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { fetch } from "../../../src/common/protocol/messages/01_fetch.ts";
import { listOffsets } from "../../../src/common/protocol/messages/02_list_offsets.ts";
import { metadata } from "../../../src/common/protocol/messages/03_metadata.ts";
import { BatchBuilder, type BatchOptions } from "../../../src/common/records/batch_builder.ts";
import { controlKey, endTxnMarkerValue } from "../../../src/common/records/control_record.ts";
import { BatchView } from "../../../src/common/records/batch.ts";
import { recordsOf } from "../../../src/common/records/record.ts";
import { until } from "../../harness/eventually.ts";
import { runningTime } from "../../harness/running_time.ts";
import { endOffsetOf, FakeCluster, type FakePartition } from "./fake_cluster.ts";

function append(partition: FakePartition, values: readonly string[], options: BatchOptions = {}): void {
  const builder = new BatchBuilder({ baseOffset: endOffsetOf(partition), ...options });
  for (const value of values) builder.append({ timestamp: 1000, key: null, value: encodeUtf8(value) });
  partition.batches.push(builder.build());
}

function appendMarker(partition: FakePartition, producerId: number, type: "Abort" | "Commit"): void {
  const builder = new BatchBuilder({
    baseOffset: endOffsetOf(partition),
    producerId,
    producerEpoch: 0,
    isTransactional: true,
    isControl: true,
  });
  builder.append({ timestamp: 1000, key: controlKey(type), value: endTxnMarkerValue(0) });
  partition.batches.push(builder.build());
}

/** Reads until `count` records have come, as `topic-partition@offset=value`. */
async function read(fetcher: Fetcher, count: number): Promise<string[]> {
  const found: string[] = [];
  while (found.length < count) {
    const fetched = await fetcher.next();
    if (fetched === null) break;
    fetched.forEach((record) => {
      const value = new TextDecoder().decode(record.value!);
      found.push(`${fetched.topic}-${fetched.partition}@${record.offset}=${value}`);
      return true;
    });
  }
  return found;
}

async function withFetcher(
  fake: FakeCluster,
  options: Partial<FetcherOptions>,
  run: (fetcher: Fetcher, cluster: Cluster) => Promise<void>,
): Promise<void> {
  const cluster = fake.client();
  const fetcher = new Fetcher(cluster, { retryBackoffMs: 1, maxWaitMs: 20, ...options });
  try {
    await run(fetcher, cluster);
  } finally {
    fetcher.close();
    cluster.close();
    fake.close();
  }
}

Deno.test("fetch responses buffered for a slow caller are merged into one result of at most partitionMaxBytes", async () => {
  const fake = new FakeCluster();
  fake.createTopic("t");
  const partition = fake.partition("t");
  await withFetcher(fake, { partitionMaxBytes: 250 }, async (fetcher) => {
    fetcher.add({ topic: "t", partition: 0 }, 0);
    for (const [offset, value] of ["a", "b", "c", "d"].entries()) {
      await until(() => fake.furthestFetch === offset, `a fetch at ${offset}`);
      append(partition, [value]);
    }
    const first = (await fetcher.next())!;
    assert.deepEqual(Array.from(first.records(), ({ offset }) => offset), [0, 1, 2]);
    assert.deepEqual([first.nextOffset, first.endOffset], [3, 3]);
    assert.deepEqual(await read(fetcher, 1), ["t-0@3=d"]);
  });
});

Deno.test("merged fetch responses each omit the records of their own aborted transactions", () => {
  const partition = { logStartOffset: 0, batches: [] as Uint8Array[] } as FakePartition;
  const responseOf = (value: string, isAborted: boolean) => {
    const fromOffset = endOffsetOf(partition);
    append(partition, [value], { producerId: 7, producerEpoch: 0, baseSequence: 0, isTransactional: true });
    return new FetchedRecords(
      { topic: "t", partition: 0 },
      {
        records: partition.batches.at(-1)!,
        fromOffset,
        highWatermark: 9,
        abortedTransactions: isAborted ? [{ producerId: 7, firstOffset: fromOffset }] : [],
      },
    );
  };
  // Compaction has removed the markers between the responses.
  const [first, ...later] = [false, true, false].map((isAborted) => responseOf("v", isAborted));
  assert(!first!.extend(later[1]!), "a gap");
  for (const next of later) assert(first!.extend(next));
  assert.deepEqual(Array.from(first!.records(), ({ offset }) => offset), [0, 2]);
});

Deno.test("a read from an offset inside a batch skips the batch's earlier records", async () => {
  const fake = new FakeCluster();
  fake.createTopic("t");
  append(fake.partition("t"), ["a", "b", "c"]);
  append(fake.partition("t"), ["d", "e"]);
  await withFetcher(fake, {}, async (fetcher) => {
    fetcher.add({ topic: "t", partition: 0 }, 2);
    assert.deepEqual(await read(fetcher, 3), ["t-0@2=c", "t-0@3=d", "t-0@4=e"]);
  });
});

Deno.test("a fetcher reads partitions on three different leaders, and returns records that are appended later", async () => {
  const fake = new FakeCluster(3);
  fake.createTopic("t", [0, 1, 2]);
  for (const index of [0, 1, 2]) append(fake.partition("t", index), [`old ${index}`]);
  await withFetcher(fake, {}, async (fetcher) => {
    for (const partition of [0, 1, 2]) fetcher.add({ topic: "t", partition }, 0);
    assert.deepEqual((await read(fetcher, 3)).sort(), ["t-0@0=old 0", "t-1@0=old 1", "t-2@0=old 2"]);
    append(fake.partition("t", 1), ["new"]);
    assert.deepEqual(await read(fetcher, 1), ["t-1@1=new"]);
  });
});

Deno.test("reading continues without gaps after a leader change and lost connections", async () => {
  const fake = new FakeCluster(2);
  fake.createTopic("t", [0]);
  for (let index = 0; index < 20; index++) append(fake.partition("t"), [`${index}`]);
  await withFetcher(fake, {}, async (fetcher) => {
    fetcher.add({ topic: "t", partition: 0 }, 0);
    const found = await read(fetcher, 4);
    fake.partition("t").leader = 1;
    let failed = 0;
    fake.onRequest = (api) => api === fetch && failed++ % 2 === 0 ? "close" : undefined;
    found.push(...await read(fetcher, 20 - found.length));
    assert.deepEqual(found, Array.from({ length: 20 }, (_, index) => `t-0@${index}=${index}`));
    assert.ok(failed > 2);
  });
});

Deno.test("a fetcher resumes after a leader was down for longer than the outage timeout, and again after a second failure", async () => {
  const fake = new FakeCluster(2);
  fake.createTopic("t", [1]);
  append(fake.partition("t"), ["a"]);
  const outageTimeoutMs = 20;
  await withFetcher(fake, { outageTimeoutMs }, async (fetcher) => {
    fetcher.add({ topic: "t", partition: 0 }, 0);
    await read(fetcher, 1);
    let failures = 0;
    fake.onRequest = (api) => api === fetch && ++failures <= 2 ? "close" : undefined;
    fake.partition("t").leader = -1;
    await until(() => failures > 0, "the broker to fail");
    await new Promise((resolve) => setTimeout(resolve, 2 * outageTimeoutMs));
    fake.partition("t").leader = 1;
    append(fake.partition("t"), ["b"]);
    assert.deepEqual(await read(fetcher, 1), ["t-0@1=b"]);
  });
});

Deno.test("reading continues at the new leader although one broker still reports the old one", async () => {
  const fake = new FakeCluster(3);
  const partition = fake.createTopic("t", [1]).partitions[0]!;
  append(partition, ["a"]);
  // The first broker has lost its controller, and clients still reach it.
  fake.handle(metadata, (request, brokerId) => {
    const { leader } = partition;
    if (brokerId === 0) partition.leader = 1;
    const answer = fake.metadataFor(request);
    partition.leader = leader;
    return answer;
  });
  await withFetcher(fake, {}, async (fetcher) => {
    fetcher.add({ topic: "t", partition: 0 }, 0);
    await read(fetcher, 1);
    partition.leader = 2;
    append(partition, ["b"]);
    assert.deepEqual(await read(fetcher, 1), ["t-0@1=b"]);
  });
});

Deno.test("fetching pauses while buffered records fill the memory limit", async () => {
  const fake = new FakeCluster();
  fake.createTopic("t");
  for (let index = 0; index < 50; index++) append(fake.partition("t"), ["x".repeat(1000)]);
  await withFetcher(fake, { maxBufferedBytes: 5000 }, async (fetcher) => {
    fetcher.add({ topic: "t", partition: 0 }, 0);
    await fetcher.next();
    await new Promise((resolve) => setTimeout(resolve, 30));
    // Answers hold two batches: the third brings the memory above the limit, plus the one that was taken out.
    assert.ok((fake.asked.get("Fetch") ?? 0) <= 5, `${fake.asked.get("Fetch")} fetches`);
    assert.equal((await read(fetcher, 48)).length, 48);
  });
});

Deno.test("after a new leader has lost the last records, the fetcher resets to the truncation offset and continues there", async () => {
  const fake = new FakeCluster(2);
  const partition = fake.createTopic("t").partitions[0]!;
  append(partition, ["a", "b"], { partitionLeaderEpoch: 0 });
  append(partition, ["lost"], { partitionLeaderEpoch: 0 });
  const resets: string[] = [];
  const onReset: FetcherOptions["onReset"] = (_, from, to) => resets.push(`from ${from} to ${to}`);
  await withFetcher(fake, { onReset }, async (fetcher) => {
    fetcher.add({ topic: "t", partition: 0 }, 0);
    await read(fetcher, 3);
    partition.batches.pop();
    Object.assign(partition, { leader: 1, leaderEpoch: 1 });
    const next = read(fetcher, 1);
    await until(() => resets.length > 0, "reading to go on");
    append(partition, ["c"], { partitionLeaderEpoch: 1 });
    assert.deepEqual(await next, ["t-0@2=c"]);
    assert.deepEqual(resets, ["from 3 to 2"]);
  });
});

Deno.test("a read at an offset deleted by retention resumes at the log start offset and calls onReset", async () => {
  const fake = new FakeCluster();
  fake.createTopic("t");
  const partition = fake.partition("t");
  partition.logStartOffset = 7;
  append(partition, ["a"]);
  const resets: string[] = [];
  const onReset: FetcherOptions["onReset"] = (place, from, to) => resets.push(`${place.topic} ${from} ${to}`);
  await withFetcher(fake, { onReset }, async (fetcher) => {
    fetcher.add({ topic: "t", partition: 0 }, 3);
    assert.deepEqual(await read(fetcher, 1), ["t-0@7=a"]);
    assert.deepEqual(resets, ["t 3 7"]);
  });
});

Deno.test("a batch with a CRC mismatch makes the read throw a DecodeError with its partition and offset", async () => {
  const fake = new FakeCluster();
  fake.createTopic("t");
  append(fake.partition("t"), ["abc"]);
  fake.partition("t").batches[0]![70]! ^= 1;
  await withFetcher(fake, {}, async (fetcher) => {
    fetcher.add({ topic: "t", partition: 0 }, 0);
    await assert.rejects(fetcher.next(), (error) => {
      return error instanceof DecodeError && /t-0 at offset 0: crc mismatch/.test(error.message);
    });
  });
});

Deno.test("a read of a deleted topic fails with an error that says the topic no longer exists", async () => {
  const fake = new FakeCluster();
  fake.createTopic("t");
  await withFetcher(fake, {}, async (fetcher) => {
    fetcher.add({ topic: "t", partition: 0 }, 0);
    const next = fetcher.next();
    fake.topics.delete("t");
    await assert.rejects(next, /topic "t": the topic no longer exists/);
  });
});

Deno.test("a topic that is deleted and recreated during a read is read from its start", async () => {
  const fake = new FakeCluster();
  fake.createTopic("t");
  append(fake.partition("t"), ["old", "older"]);
  await withFetcher(fake, {}, async (fetcher) => {
    fetcher.add({ topic: "t", partition: 0 }, 0);
    await read(fetcher, 2);
    fake.createTopic("t");
    append(fake.partition("t"), ["new", "newer", "newest"]);
    assert.deepEqual(await read(fetcher, 3), ["t-0@0=new", "t-0@1=newer", "t-0@2=newest"]);
  });
});

Deno.test("a recreated topic is read from its start even if some brokers do not know it yet", async () => {
  const fake = new FakeCluster();
  fake.createTopic("t");
  append(fake.partition("t"), ["old"]);
  await withFetcher(fake, {}, async (fetcher) => {
    fetcher.add({ topic: "t", partition: 0 }, 0);
    await read(fetcher, 1);
    const topic = fake.createTopic("t");
    append(fake.partition("t"), ["new"]);
    // The broker that is asked for the start does not know the topic yet, nor does the next one.
    let isKnown = false;
    let lateAnswers = 0;
    fake.handle(listOffsets, ({ topics }) => {
      if (!isKnown) fake.topics.delete("t");
      const errorCode = isKnown ? ErrorCode.NONE : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
      const partitions = [{ partitionIndex: 0, errorCode, offset: 0 }];
      return { topics: topics.map(({ name }) => ({ name, partitions })) };
    });
    fake.onRequest = (api) => {
      isKnown ||= api === metadata && !fake.topics.has("t") && ++lateAnswers === 2;
      if (isKnown) fake.topics.set("t", topic);
      return undefined;
    };
    assert.deepEqual(await read(fetcher, 1), ["t-0@0=new"]);
  });
});

Deno.test("a partition that is removed from the fetcher returns no more records", async () => {
  const fake = new FakeCluster();
  fake.createTopic("t", [0, 0]);
  append(fake.partition("t", 0), ["a"]);
  await withFetcher(fake, {}, async (fetcher) => {
    fetcher.add({ topic: "t", partition: 0 }, 0);
    fetcher.add({ topic: "t", partition: 1 }, 0);
    await read(fetcher, 1);
    append(fake.partition("t", 0), ["b"]);
    fetcher.remove({ topic: "t", partition: 0 });
    append(fake.partition("t", 1), ["c"]);
    assert.deepEqual(await read(fetcher, 1), ["t-1@0=c"]);
  });
});

Deno.test("a partition that is removed from the fetcher and added again returns each record once, despite prefetched records", async () => {
  const fake = new FakeCluster();
  fake.createTopic("t");
  append(fake.partition("t"), ["a"]);
  await withFetcher(fake, {}, async (fetcher) => {
    fetcher.add({ topic: "t", partition: 0 }, 0);
    // The second fetch begins when the records of the first are in the queue.
    await until(() => (fake.asked.get(fetch.name) ?? 0) > 1, "a second fetch");
    fetcher.remove({ topic: "t", partition: 0 });
    append(fake.partition("t"), ["b"]);
    fetcher.add({ topic: "t", partition: 0 }, 0);
    assert.deepEqual(await read(fetcher, 2), ["t-0@0=a", "t-0@1=b"]);
  });
});

Deno.test("records of aborted transactions and markers are not seen with read_committed (KIP-98)", async () => {
  const fake = new FakeCluster();
  fake.createTopic("t");
  const partition = fake.partition("t");
  const transaction = { producerId: 9, producerEpoch: 0, baseSequence: 0, isTransactional: true };
  append(partition, ["aborted"], transaction);
  append(partition, ["plain"]);
  appendMarker(partition, 9, "Abort");
  append(partition, ["committed"], { ...transaction, baseSequence: 1 });
  appendMarker(partition, 9, "Commit");
  append(partition, ["last"]);
  fake.handle(fetch, (request) => {
    const asked = request.topics[0]!.partitions[0]!;
    const joined = partition.batches.flatMap((bytes) => [...bytes]);
    const isFirst = asked.fetchOffset === 0;
    const { topic, topicId } = request.topics[0]!;
    const answer = {
      partitionIndex: 0,
      errorCode: ErrorCode.NONE,
      highWatermark: 6,
      abortedTransactions: [{ producerId: 9, firstOffset: 0 }],
      records: new Uint8Array(isFirst ? joined : []),
    };
    return { errorCode: ErrorCode.NONE, responses: [{ topic, topicId, partitions: [answer] }] };
  });
  await withFetcher(fake, { isolation: "read_committed" }, async (fetcher) => {
    fetcher.add({ topic: "t", partition: 0 }, 0);
    assert.deepEqual(await read(fetcher, 3), ["t-0@1=plain", "t-0@3=committed", "t-0@5=last"]);
  });
});

Deno.test("start, end, tail, offset and time positions resolve to the expected offset in each partition", async () => {
  const fake = new FakeCluster(2);
  fake.createTopic("t", [0, 1]);
  fake.partition("t", 0).logStartOffset = 5;
  for (let index = 0; index < 4; index++) append(fake.partition("t", 0), [`${index}`]);
  append(fake.partition("t", 1), ["a"]);
  const cluster = fake.client();
  const places = [0, 1].map((partition) => ({ topic: "t", partition }));
  const offsets = async (position: Position) =>
    (await startingPoints(cluster, places, position)).map((one) => one.offset);
  try {
    assert.deepEqual(await offsets({ at: "start" }), [5, 0]);
    assert.deepEqual(await offsets({ at: "end" }), [9, 1]);
    assert.deepEqual(await offsets({ at: "tail", count: 3 }), [6, 0]);
    assert.deepEqual(await offsets({ at: "offset", offset: 7 }), [7, 7]);
    assert.deepEqual(await offsets({ at: "time", timestampMs: 500 }), [5, 0]);
    assert.deepEqual(await offsets({ at: "time", timestampMs: 5000 }), [9, 1]);
  } finally {
    cluster.close();
    fake.close();
  }
});

/** The values of the last `count` records of a partition, and how many fetches it took to find where they begin. */
async function tailOf(
  fill: (partition: FakePartition) => void,
  count: number,
): Promise<{ readonly values: string[]; readonly fetches: number }> {
  const fake = new FakeCluster();
  fake.createTopic("t");
  fill(fake.partition("t"));
  const cluster = fake.client();
  try {
    const [point] = await startingPoints(
      cluster,
      [{ topic: "t", partition: 0 }],
      { at: "tail", count },
    );
    const fetches = fake.asked.get(fetch.name) ?? 0;
    const values = fake.partition("t").batches.map((bytes) => new BatchView(bytes))
      .filter((batch) => !batch.isControl).flatMap((batch) => [...recordsOf(batch)])
      .filter(({ offset }) => offset >= point!.offset).map(({ value }) => new TextDecoder().decode(value!));
    return { values, fetches };
  } finally {
    cluster.close();
    fake.close();
  }
}

Deno.test("reading the last N records returns N although transaction markers use offsets (KIP-98)", async () => {
  const fill = (partition: FakePartition) => {
    for (let index = 0; index < 300; index++) {
      append(partition, [`${index}`], { producerId: 7, producerEpoch: 0, isTransactional: true });
      appendMarker(partition, 7, "Commit");
    }
  };
  assert.deepEqual((await tailOf(fill, 1)).values, ["299"]);
  assert.deepEqual((await tailOf(fill, 3)).values, ["297", "298", "299"]);
  assert.equal((await tailOf(fill, 290)).values.length, 290);
  assert.equal((await tailOf(fill, 1_000)).values.length, 300);
});

Deno.test("reading the last N records returns N although compaction has left gaps", async () => {
  const { values } = await tailOf((partition) => {
    for (let index = 0; index < 50; index++) append(partition, [`${index}`], { baseOffset: index * 90 });
  }, 4);
  assert.deepEqual(values, ["46", "47", "48", "49"]);
});

Deno.test("reading the last N records of a topic without offset gaps takes a single fetch", async () => {
  const fill = (partition: FakePartition) => {
    for (let index = 0; index < 20; index++) append(partition, ["x".repeat(100_000), "y".repeat(100_000)]);
  };
  assert.deepEqual(await tailOf(fill, 3), {
    values: ["y", "x", "y"].map((one) => one.repeat(100_000)),
    fetches: 1,
  });
  const { values, fetches } = await tailOf(fill, 37);
  assert.deepEqual([values.length, fetches], [37, 1]);
});

Deno.test("no fetch is sent before the broker's throttle time is over (KIP-219)", async () => {
  const fake = new FakeCluster();
  append(fake.createTopic("t").partitions[0]!, ["a"]);
  fake.throttleTimeMs = 100;
  const timesMs: number[] = [];
  fake.onRequest = (api) => void (api === fetch && timesMs.push(runningTime.clock.monotonicMs()));
  await withFetcher(fake, {}, async (fetcher) => {
    fetcher.add({ topic: "t", partition: 0 }, 0);
    await until(() => timesMs.length > 1, "a second fetch");
    assert(timesMs[1]! - timesMs[0]! >= 100, `${timesMs}`);
  });
});

Deno.test("a partition that returns UNKNOWN_SERVER_ERROR is retried, and does not block the fetching of other partitions", async () => {
  const fake = new FakeCluster();
  const [odd, sound] = fake.createTopic("t", [0, 0]).partitions as [FakePartition, FakePartition];
  for (const partition of [odd, sound]) append(partition, ["a"]);
  odd.fetchError = ErrorCode.UNKNOWN_SERVER_ERROR;
  await withFetcher(fake, {}, async (fetcher) => {
    for (const partition of [0, 1]) fetcher.add({ topic: "t", partition }, 0);
    assert.deepEqual(await read(fetcher, 1), ["t-1@0=a"]);
    odd.fetchError = undefined;
    assert.deepEqual(await read(fetcher, 1), ["t-0@0=a"]);
  });
});

Deno.test("a response is freed only when the records of all its partitions are released", async () => {
  const fake = new FakeCluster();
  fake.createTopic("t", [0, 0]);
  const values = ["a".repeat(40_000), "b".repeat(40_000)];
  values.forEach((value, index) => append(fake.partition("t", index), [value]));
  await withFetcher(fake, {}, async (fetcher, cluster) => {
    await cluster.topic("t");
    for (const partition of [0, 1]) fetcher.add({ topic: "t", partition }, 0);
    const [first, second] = [(await fetcher.next())!, (await fetcher.next())!];
    const [one, other] = [first, second].map((fetched) => fetched.cursor().next()!.value!);
    assert.equal(one!.buffer, other!.buffer, "both partitions have come in one response");
    first.release();
    first.release();
    assert.equal(new TextDecoder().decode(other), values[second.partition]);
    second.release();
    assert.ok((other!.buffer as ArrayBuffer).detached);
  });
});
