/** The workloads of `deno task scale --large-topics`: compaction, codecs, and a long run at the highest rate. */

import { encodeUtf8 } from "../../../src/common/core/bytes/bytes.ts";
import { sum } from "../../../src/common/core/collections/lists.ts";
import { Prng } from "../../../tests/simulator/prng.ts";
import { incrementalAlterConfigs } from "../../../src/common/protocol/messages/44_incremental_alter_configs.ts";
import { BatchView, writeCrc } from "../../../src/common/records/batch.ts";
import { BatchBuilder } from "../../../src/common/records/batch_builder.ts";
import type { CompressionName } from "../../../src/common/records/compression/codec.ts";
import { RecordCursor } from "../../../src/common/records/record.ts";
import { produceTo } from "../../../tests/harness/requests.ts";
import type { WireClient } from "../../../tests/harness/wire.ts";
import { anonymousBytes, cpuSeconds, sleep } from "../peers/process.ts";

export interface Subject {
  readonly client: WireClient;
  readonly pid: number;
  readonly directory: string;
  /** Creates a topic with one partition, which is deleted after the workload. */
  newTopic(configs: Record<string, string>): Promise<string>;
}

export interface LargeTopicLoad {
  readonly name: string;
  /** Whether one run warms the broker up for a second one. Long runs follow shorter ones of the same code. */
  readonly isRepeated: boolean;
  run(subject: Subject): Promise<number>;
}

const MIB = 2 ** 20;
const KEYS_PER_BATCH = 4000;
const VALUE = new Uint8Array(100);
const TOPIC_RESOURCE = 2;

const fourDigits = (number: number) => `${number}`.padStart(4, "0");

function firstBatch(): Uint8Array {
  const builder = new BatchBuilder();
  for (let key = 0; key < KEYS_PER_BATCH; key++) {
    builder.append({ timestamp: Date.now(), key: encodeUtf8(`0000-id-${fourDigits(key)}`), value: VALUE });
  }
  return builder.build();
}

const FIRST_BATCH = firstBatch();

/** Writes the batch's number into the keys of a copy, because building each batch takes longer than compacting it. */
function keyedBatch(firstKey: number): Uint8Array {
  const bytes = FIRST_BATCH.slice();
  const prefix = encodeUtf8(fourDigits(firstKey / KEYS_PER_BATCH));
  const cursor = new RecordCursor(new BatchView(bytes));
  while (cursor.next()) cursor.payload.set(prefix, cursor.keyAt);
  writeCrc(bytes, 0);
  return bytes;
}

/** The batches of 18 MB of live data. */
const liveBatches = () => Array.from({ length: 38 }, (_, index) => keyedBatch(index * KEYS_PER_BATCH));

function unlessMissing<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return undefined;
    throw error;
  }
}

/** The allocated blocks count, because Kafka's index files are sparse. */
function diskBytes({ directory }: Subject, topic: string): number {
  const path = `${directory}/${topic}-0`;
  return sum(
    Array.from(
      Deno.readDirSync(path),
      ({ name }) => 512 * (unlessMissing(() => Deno.statSync(`${path}/${name}`).blocks) ?? 0),
    ),
  );
}

function compaction(keys: number): LargeTopicLoad {
  return {
    name: `compact ${keys / 1e6} million keys with two records each, s`,
    isRepeated: keys <= 2e6,
    async run({ client, directory, newTopic }) {
      const topic = await newTopic({ "segment.bytes": `${64 * MIB}`, "min.cleanable.dirty.ratio": "0" });
      for (let at = 0; at < 2 * keys; at += KEYS_PER_BATCH) {
        await produceTo(client, { topic }, keyedBatch(at % keys));
      }
      await new Deno.Command("sync").output();
      const end = Math.max(
        ...Array.from(Deno.readDirSync(`${directory}/${topic}-0`), ({ name }) => parseInt(name) || 0),
      );
      const configs = [{ name: "cleanup.policy", configOperation: 0, value: "compact" }];
      await client.send(incrementalAlterConfigs, 1, {
        resources: [{ resourceType: TOPIC_RESOURCE, resourceName: topic, configs }],
        validateOnly: false,
      });
      const startMs = performance.now();
      const checkpoint = () =>
        unlessMissing(() => Deno.readTextFileSync(`${directory}/cleaner-offset-checkpoint`));
      while (!checkpoint()?.includes(`${topic} 0 ${end}`)) {
        if (performance.now() - startMs > 900_000) throw new Error(`${topic} was not compacted`);
        await sleep(20);
      }
      return (performance.now() - startMs) / 1000;
    },
  };
}

const diskUse: LargeTopicLoad = {
  name: "peak disk use of 18 MB of live data at 15 MB/s, MB",
  isRepeated: false,
  async run(subject) {
    const topic = await subject.newTopic({ "cleanup.policy": "compact", "segment.bytes": `${16 * MIB}` });
    const batches = liveBatches();
    const startMs = performance.now();
    let peakBytes = 0;
    for (let index = 0, sentBytes = 0; sentBytes < 450e6; index++) {
      const batch = batches[index % batches.length]!;
      await produceTo(subject.client, { topic }, batch);
      sentBytes += batch.length;
      peakBytes = Math.max(peakBytes, diskBytes(subject, topic));
      await sleep(Math.max(0, startMs + sentBytes / 15_000 - performance.now()));
    }
    return peakBytes / 1e6;
  },
};

function validation(compression: CompressionName, batchBytes: number): LargeTopicLoad {
  return {
    name: `${compression} in batches of ${batchBytes / 1000} KB, CPU s per GB of records`,
    isRepeated: true,
    async run({ client, pid, newTopic }) {
      const topic = await newTopic({ "max.message.bytes": `${32 * MIB}` });
      const builder = new BatchBuilder({ compression });
      const prng = new Prng(1);
      while (builder.uncompressedBytes < batchBytes) {
        const orders = Array.from(
          { length: 20 },
          () => ({ user: `u${prng.below(1e6)}`, amount: prng.below(1e4), state: "paid" }),
        );
        builder.append({ timestamp: Date.now(), key: null, value: encodeUtf8(JSON.stringify(orders)) });
      }
      const { uncompressedBytes } = builder;
      const batch = builder.build();
      const count = Math.ceil(200e6 / uncompressedBytes);
      const before = cpuSeconds([pid]);
      for (let sent = 0; sent < count; sent++) await produceTo(client, { topic }, batch);
      return (cpuSeconds([pid]) - before) / (count * uncompressedBytes / 1e9);
    },
  };
}

export const largeTopicLoads: readonly LargeTopicLoad[] = [
  compaction(2e6),
  diskUse,
  compaction(20e6),
  ...[16e3, 900e3, 20e6].flatMap((bytes) =>
    (["gzip", "snappy", "lz4", "zstd"] as const).map((codec) => validation(codec, bytes))
  ),
];

/** The formula of the sizing page for a node without slow clients: the load, and the map of compaction. */
const PEAK_MIB = 310 + 128;
/** A backlog that grows steadily is twice as large in the second half of a run as in the first. */
const MAX_DISK_GROWTH = 1.5;

/** Writes to a topic with retention and to a compacted one at the highest rate, and prints each minute's peaks. */
export function fullRate(minutes: number): LargeTopicLoad {
  return {
    name: `peak anonymous memory in ${minutes} minutes at the highest rate, MiB`,
    isRepeated: false,
    async run(subject) {
      const segments = { "segment.bytes": `${64 * MIB}` };
      const topics = [
        await subject.newTopic({ ...segments, "retention.bytes": `${64 * MIB}` }),
        await subject.newTopic({ ...segments, "cleanup.policy": "compact" }),
      ];
      const batches = liveBatches();
      let peakMib = 0;
      const diskPeaks: number[] = [];
      for (let minute = 1; minute <= minutes; minute++) {
        let [sentBytes, diskMib, memoryMib] = [0, 0, 0];
        for (const endMs = performance.now() + 60_000; performance.now() < endMs;) {
          await Promise.all(
            batches.flatMap((batch) => topics.map((topic) => produceTo(subject.client, { topic }, batch))),
          );
          sentBytes += topics.length * sum(batches.map(({ length }) => length));
          diskMib = Math.max(diskMib, sum(topics.map((topic) => diskBytes(subject, topic))) / MIB);
          memoryMib = Math.max(memoryMib, anonymousBytes([subject.pid]) / MIB);
        }
        console.error(
          `minute ${minute}: ${Math.round(sentBytes / 60e6)} MB/s, disk ${Math.round(diskMib)} MiB, memory ${
            Math.round(memoryMib)
          } MiB`,
        );
        peakMib = Math.max(peakMib, memoryMib);
        diskPeaks.push(Math.round(diskMib));
      }
      const [earlyMib, allMib] = [
        Math.max(...diskPeaks.slice(0, Math.ceil(minutes / 2))),
        Math.max(...diskPeaks),
      ];
      if (allMib > MAX_DISK_GROWTH * earlyMib) {
        throw new Error(`disk use grew from ${earlyMib} MiB in the first half to ${allMib} MiB`);
      }
      if (peakMib > PEAK_MIB) throw new Error(`the broker took ${peakMib} MiB; expected at most ${PEAK_MIB}`);
      return peakMib;
    },
  };
}
