/** What tests of stream processing have in common: topics with records, instances, and what comes out of them. */

import { createTopics } from "../../src/client/admin/topics.ts";
import type { Cluster } from "../../src/client/cluster.ts";
import { fetchOnce } from "../../src/client/consumer/fetch_once.ts";
import { findOffsets, LATEST } from "../../src/client/offsets.ts";
import { Producer } from "../../src/client/producer/producer.ts";
import { encodeUtf8, textOf } from "../../src/common/core/bytes/bytes.ts";
import { type Logger, silentLogger } from "../../src/common/core/logger.ts";
import type { Address } from "../../src/common/platform/network/network.ts";
import { declared } from "../../src/stream/graph/application.ts";
import { StreamInstance } from "../../src/stream/runtime/instance.ts";
import type { StreamOptions } from "../../src/stream/runtime/options.ts";
import { topologyOf } from "../../src/stream/graph/subtopologies.ts";
import { clientOf } from "./client.ts";

/** A record as tests write it: its key and value as text. */
export type TextRecord = readonly [key: string | null, value: string | null];

export async function createStreamTopics(
  cluster: Cluster,
  topics: Readonly<Record<string, number>>,
): Promise<void> {
  const wanted = Object.entries(topics).map(([name, partitions]) => ({
    name,
    partitions,
    replicationFactor: -1,
    configs: [],
  }));
  const failed = (await createTopics(cluster, wanted)).find(({ errorCode }) => errorCode !== 0);
  if (failed !== undefined) throw new Error(`create ${failed.name}: ${failed.errorCode}`);
  for (const name of Object.keys(topics)) await cluster.topic(name, { allowAutoCreate: true });
}

/** Stores records and resolves when all of them are. */
export async function store(cluster: Cluster, topic: string, records: readonly TextRecord[]): Promise<void> {
  let failure: Error | null = null;
  const producer = new Producer(cluster, { onDelivery: ({ error }) => failure ??= error });
  const bytes = (text: string | null) => text === null ? null : encodeUtf8(text);
  for (const [key, value] of records) await producer.send(topic, { key: bytes(key), value: bytes(value) });
  await producer.close();
  if (failure !== null) throw failure;
}

/** All committed records of a topic, partition by partition. */
export async function committedRecords(cluster: Cluster, topic: string): Promise<TextRecord[]> {
  const isolation = "read_committed";
  const { partitions } = await cluster.topic(topic);
  const places = partitions.map(({ index }) => ({ topic, partition: index }));
  const ends = await findOffsets(cluster, places, { timestamp: LATEST, isolation });
  const records: TextRecord[] = [];
  for (const [index, place] of places.entries()) {
    for (let offset = 0; offset < ends[index]!;) {
      const fetched = await fetchOnce(cluster, place, {
        offset,
        maxBytes: 1_048_576,
        maxWaitMs: 0,
        isolation,
      });
      for (const { key, value } of fetched.records()) {
        records.push([key === null ? null : textOf(key), value === null ? null : textOf(value)]);
      }
      if (fetched.isEmpty) break;
      offset = fetched.nextOffset;
    }
  }
  return records;
}

/** An instance that runs in this process until the test disposes of it. */
export interface TestInstance extends AsyncDisposable {
  readonly instance: StreamInstance;
  /** Rejects with what ended it, and resolves when it was stopped. */
  readonly ended: Promise<void>;
  /** The names of its tasks now. */
  readonly tasks: () => readonly string[];
}

/** Runs what `declare` declares as an instance of an application. */
export async function startInstance(
  bootstrap: readonly Address[],
  applicationId: string,
  declare: () => void,
  options: Partial<StreamOptions> & { readonly logger?: Logger } = {},
): Promise<TestInstance> {
  const topology = topologyOf(await declared(declare), applicationId);
  const { logger = silentLogger, ...others } = options;
  const cluster = clientOf(bootstrap, { logger });
  let tasks: readonly string[] = [];
  const instance = new StreamInstance(cluster, { topology, ...others, onTasks: (now) => tasks = now });
  const ended = instance.run().finally(() => cluster.close());
  ended.catch(() => {});
  return {
    instance,
    ended,
    tasks: () => tasks,
    async [Symbol.asyncDispose]() {
      await instance.stop();
      await ended.catch(() => {});
    },
  };
}
