/** The requests that most tests need, over a {@link WireClient}; they throw when the broker refuses. */

import { ConfigResourceType } from "../../src/common/protocol/config_resources.ts";
import { ErrorCode, errorInfo } from "../../src/common/protocol/error_codes.ts";
import { fetch } from "../../src/common/protocol/messages/01_fetch.ts";
import { listOffsets } from "../../src/common/protocol/messages/02_list_offsets.ts";
import { metadata } from "../../src/common/protocol/messages/03_metadata.ts";
import { produce } from "../../src/common/protocol/messages/00_produce.ts";
import { AlterOperation } from "../../src/common/config/changes/alter.ts";
import { incrementalAlterConfigs } from "../../src/common/protocol/messages/44_incremental_alter_configs.ts";
import { createTopics } from "../../src/common/protocol/messages/19_create_topics.ts";
import type { Decoded } from "../../src/common/protocol/schema.ts";
import { offsetsIn, recordsIn } from "./batches.ts";
import type { WireClient } from "./wire.ts";
import { until } from "./eventually.ts";

let lastName = 0;

/** A topic name that no other test of this run uses, so that tests can share a broker. */
export function freshTopic(prefix = "topic"): string {
  return `${prefix}-${Date.now().toString(36)}-${++lastName}`;
}

/** Throws when a broker refused. */
export function check(action: string, code: number, message?: string | null): void {
  if (code !== 0) throw new Error(`${action}: ${errorInfo(code).name} ${message ?? ""}`);
}

/** Creates a topic and returns its id. */
export async function createTopic(
  client: WireClient,
  name: string,
  options: { readonly partitions?: number; readonly configs?: Readonly<Record<string, string>> } = {},
): Promise<string> {
  const { topics } = await client.send(createTopics, 7, {
    topics: [{
      name,
      numPartitions: options.partitions ?? 1,
      replicationFactor: 1,
      assignments: [],
      configs: Object.entries(options.configs ?? {}).map(([key, value]) => ({ name: key, value })),
    }],
    timeoutMs: 30_000,
    validateOnly: false,
  });
  check(`create topic ${name}`, topics[0]!.errorCode, topics[0]!.errorMessage);
  await untilLed(client, name);
  return topics[0]!.topicId;
}

/** What clients ask again for: Kafka answers so where this broker waits a moment. */
export const busyCodes: ReadonlySet<number> = new Set([
  ErrorCode.CONCURRENT_TRANSACTIONS,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.NOT_COORDINATOR,
]);

/** The name of a new topic with these configs. */
export async function topicWith(
  client: WireClient,
  configs: Readonly<Record<string, string>> = {},
): Promise<string> {
  const name = freshTopic();
  await createTopic(client, name, { configs });
  return name;
}

/** Waits until this broker leads all partitions of a topic. That is some time after the metadata names it. */
export async function untilLed(client: WireClient, name: string): Promise<void> {
  // A connection that has ended does not come back.
  let ended: unknown = null;
  await until(async () => {
    try {
      const { topics } = await client.send(metadata, 12, {
        topics: [{ name }],
        allowAutoTopicCreation: false,
      });
      const indexes = topics[0]!.partitions.map((one) => one.partitionIndex);
      return topics[0]!.errorCode === 0 && await isLed(client, name, indexes);
    } catch (error) {
      ended = error;
      return true;
    }
  }, `a leader of topic ${name}`);
  if (ended !== null) throw ended;
}

async function isLed(client: WireClient, name: string, indexes: readonly number[]): Promise<boolean> {
  const partitions = indexes.map((partitionIndex) => ({ partitionIndex, timestamp: -1 }));
  const topics = [{ name, partitions }];
  const response = await client.send(listOffsets, 8, { replicaId: -1, isolationLevel: 0, topics });
  return response.topics[0]!.partitions.every((one) => one.errorCode === 0);
}

/** Where a test produces to or reads from. */
export interface Place {
  readonly topic: string;
  readonly partition?: number;
}

export type ProducedPartition = Decoded<
  typeof produce.response
>["responses"][number]["partitionResponses"][number];

/** Sends one batch with Produce v12; the answer may be a refusal. */
export async function tryProduce(
  client: WireClient,
  { topic, partition = 0 }: Place,
  records: Uint8Array | null,
  options: { readonly acks?: number; readonly timeoutMs?: number } = {},
): Promise<ProducedPartition> {
  const { responses } = await client.send(produce, 12, {
    transactionalId: null,
    acks: options.acks ?? -1,
    timeoutMs: options.timeoutMs ?? 30_000,
    topicData: [{ name: topic, partitionData: [{ index: partition, records }] }],
  });
  return responses[0]!.partitionResponses[0]!;
}

/** Sends one batch and returns its base offset. */
export async function produceTo(
  client: WireClient,
  place: Place,
  records: Uint8Array,
  options: { readonly acks?: number } = {},
): Promise<number> {
  const { errorCode, errorMessage, baseOffset } = await tryProduce(client, place, records, options);
  check(`produce to ${place.topic}`, errorCode, errorMessage);
  return baseOffset;
}

export type FetchedPartition = Decoded<typeof fetch.response>["responses"][number]["partitions"][number];

/** Fetches from one partition with Fetch v12; does not wait unless told. */
export async function tryFetch(
  client: WireClient,
  { topic, partition = 0 }: Place,
  fetchOffset: number,
  options: {
    readonly maxBytes?: number;
    readonly partitionMaxBytes?: number;
    readonly minBytes?: number;
    readonly maxWaitMs?: number;
    readonly isolationLevel?: number;
  } = {},
): Promise<FetchedPartition> {
  const { responses } = await client.send(fetch, 12, {
    maxWaitMs: options.maxWaitMs ?? 0,
    minBytes: options.minBytes ?? 1,
    maxBytes: options.maxBytes ?? 50_000_000,
    isolationLevel: options.isolationLevel ?? 0,
    topics: [{
      topic,
      partitions: [{ partition, fetchOffset, partitionMaxBytes: options.partitionMaxBytes ?? 10_000_000 }],
    }],
  });
  return responses[0]!.partitions[0]!;
}

/** Reads everything from `offset` to the high watermark. */
export async function readAll(
  client: WireClient,
  place: Place,
  offset = 0,
): Promise<ReturnType<typeof recordsIn>> {
  const found: ReturnType<typeof recordsIn> = [];
  for (let position = offset;;) {
    const { errorCode, records, highWatermark } = await tryFetch(client, place, position);
    check(`fetch ${place.topic} from ${position}`, errorCode);
    found.push(...recordsIn(records).filter((one) => one.offset >= position));
    // Compaction leaves batches without records, and batches that reach beyond their last record.
    const lastOffset = offsetsIn(records).at(-1)?.[1] ?? -1;
    if (lastOffset < position) return found;
    position = lastOffset + 1;
    if (position >= highWatermark) return found;
  }
}

/** Like {@link readAll}, without transaction markers. The key of a marker is its version, 0, and its type. */
export async function readData(...args: Parameters<typeof readAll>): ReturnType<typeof readAll> {
  return (await readAll(...args)).filter(({ key }) => key?.length !== 4 || key[0] !== 0);
}

/** The offset of a timestamp, or of Kafka's special timestamps: -1 latest, -2 earliest. */
export async function offsetOf(
  client: WireClient,
  { topic, partition = 0 }: Place,
  timestamp: number,
  { isolationLevel = 0 }: { readonly isolationLevel?: number } = {},
): Promise<number> {
  const { topics } = await client.send(listOffsets, 9, {
    replicaId: -1,
    isolationLevel,
    topics: [{ name: topic, partitions: [{ partitionIndex: partition, timestamp }] }],
  });
  const { errorCode, offset } = topics[0]!.partitions[0]!;
  check(`list offsets of ${topic}`, errorCode);
  return offset;
}

/** Whose configs are changed: all brokers', one broker's, a topic's, or a group's. */
export type ConfigOwner =
  | { readonly broker: number | "" }
  | { readonly topic: string }
  | { readonly group: string };

/** Sets configs, or removes those that are null; returns what was refused, or null. */
export async function setConfigs(
  client: WireClient,
  owner: ConfigOwner,
  settings: Readonly<Record<string, string | number | boolean | null>>,
): Promise<string | null> {
  const configs = Object.entries(settings).map(([name, value]) => ({
    name,
    configOperation: value === null ? AlterOperation.delete : AlterOperation.set,
    value: value === null ? null : String(value),
  }));
  const resource = "topic" in owner
    ? { resourceType: ConfigResourceType.TOPIC, resourceName: owner.topic }
    : "group" in owner
    ? { resourceType: ConfigResourceType.GROUP, resourceName: owner.group }
    : { resourceType: ConfigResourceType.BROKER, resourceName: String(owner.broker) };
  const { responses } = await client.send(incrementalAlterConfigs, 1, {
    resources: [{ ...resource, configs }],
    validateOnly: false,
  });
  return responses[0]!.errorMessage;
}
