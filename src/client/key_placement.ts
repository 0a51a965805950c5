/**
 * Finds the partitioner that a topic uses. Commands, REST, the client library and stream applications all use
 * {@link partitioningOf}.
 *
 * 1. A topic may state its partitioner in the config `key.partitioner`.
 * 2. Otherwise one sample of its keys is read. The hash of librdkafka or sarama is used only if it puts every sampled
 *    key where that key is, with the current partition count, and too many keys agree for that to be chance.
 * 3. Otherwise keys are placed as the Java client does.
 */

import { DecodeError } from "../common/core/errors.ts";
import { latin1Of } from "../common/core/text/text_file.ts";
import type { Cluster } from "./cluster.ts";
import type { FetchedRecord } from "./consumer/fetched.ts";
import { BRIEF_RETRY_MS, RangeReader } from "./consumer/range_reader.ts";
import { BrokerError, NotServedError, UnreachableError } from "./errors.ts";
import type { CommittedOffset } from "./group/group_offsets.ts";
import { keyOf } from "./group/topic_partitions.ts";
import { EARLIEST, LATEST, reachableOffsets } from "./offsets.ts";
import { PARTITIONER_NAMES, type PartitionerName, PARTITIONERS } from "./partitioner.ts";
import { topicPermissions } from "./admin/access/permissions.ts";
import { topicConfigValues } from "./admin/configs.ts";
import { AclOperation } from "../common/security/acl/names.ts";

/** How many partitions are read, and how much of each. With large records, the fetch ends before `MAX_RECORDS`. */
const MAX_PARTITIONS = 16;
const MAX_RECORDS = 200;
const FETCH_BYTES = 65_536;
/** A hash counts as known if the chance that it matches the keys by accident is below one in this number. */
const MIN_ODDS = 1_000;
/** The share of the keys that {@link prevailingPartitioningOf} lets be elsewhere. */
const MAX_STRAY_SHARE = 0.1;

export interface PlacedKey {
  readonly key: Uint8Array;
  readonly partition: number;
  readonly headers?: FetchedRecord["headers"] | undefined;
}

/**
 * "other" means that no single known partitioner explains the keys: a producer has a custom partitioner, producers use
 * different partitioners, or partitions were added.
 */
export type KeyPlacement = PartitionerName | "other";

/**
 * The records to sample. "keyed" means the newest ones, or the oldest if those have no keys. The committed offsets of a
 * group select the last records that it has read.
 */
type Part = "newest" | "keyed" | "oldest" | readonly CommittedOffset[];

export interface Sampling {
  /** The topic config `key.partitioner`, if the caller knows it. */
  readonly config?: string | undefined;
  readonly part?: Part | undefined;
  /** Takes the sample even if the partitioner is known without one, provided that the client may read the topic. */
  readonly needsSample?: boolean;
  /** How long a failed read is retried before its partition is left out. */
  readonly errorRetryMs?: number;
  /** Receives each sampled record. */
  readonly onRecord?: ((record: FetchedRecord, partition: number) => void) | undefined;
}

export interface Partitioning {
  /** The sampled keys. */
  readonly keys: readonly PlacedKey[];
  /**
   * The configured partitioner, or else those that find every key with the current partition count, in order of
   * preference: all if there are no keys, none for a custom one, and usually none after partitions were added.
   */
  readonly hashes: readonly PartitionerName[];
  /** The topic config `key.partitioner`; undefined if the cluster lacks it, or the client may not see it. */
  readonly config?: string | undefined;
  /** Whether the topic config states `hashes`. */
  readonly isConfigured: boolean;
  /** Whether `hashes` is configured, or the sample has enough distinct keys to rule out a coincidence. */
  readonly isConclusive: boolean;
  /** Set if the client sees no configured partitioner, and may not read the keys. */
  readonly isHidden?: true;
}

export const NO_KEYS: Partitioning = {
  keys: [],
  hashes: PARTITIONER_NAMES,
  isConfigured: false,
  isConclusive: false,
};

/**
 * Reads the topic config `key.partitioner`, or else one sample of the keys; Apache Kafka has no such config. The cluster
 * must have the metadata of `topic`.
 */
export async function partitioningOf(
  cluster: Cluster,
  topic: string,
  sampling: Sampling = {},
): Promise<Partitioning> {
  const count = cluster.known(topic)?.partitions.length ?? 0;
  // A broker logs each denied request, so the permissions are checked first.
  const allows = (await topicPermissions(cluster, [topic])).get(topic);
  const mayDescribe = allows?.(AclOperation.DESCRIBE_CONFIGS) !== false;
  const config = sampling.config ?? (mayDescribe ? await partitionerConfigOf(cluster, topic) : undefined);
  const isConfigured = isStated(config);
  const isSampled = sampling.needsSample || (count > 1 && !isConfigured);
  const mayRead = allows?.(AclOperation.READ) !== false;
  if (!mayRead && !isConfigured) return { ...NO_KEYS, isHidden: true };
  const samples = isSampled && mayRead ? await samplePartitions(cluster, topic, sampling) : [];
  let keys = keysOf(samples);
  if (sampling.part === "keyed" && keys.length === 0 && samples.length > 0 && count > 1 && !isConfigured) {
    keys = keysOf(await samplePartitions(cluster, topic, { part: "oldest" }));
  }
  return fitted(keys, count, config);
}

function isStated(config: string | undefined): boolean {
  return config !== undefined && config !== "auto";
}

/** Compares keys with the partitions that each partitioner selects among `count`, unless `config` states one. */
export function fitted(keys: readonly PlacedKey[], count: number, config?: string): Partitioning {
  const isConfigured = isStated(config);
  const hashes = PARTITIONER_NAMES.filter((name) =>
    isConfigured
      ? name === config
      : keys.every(({ key, partition }) => PARTITIONERS[name](key, count) === partition)
  );
  const distinctKeys = new Set(keys.map(({ key }) => latin1Of(key))).size;
  return {
    keys,
    hashes,
    config,
    isConfigured,
    isConclusive: isConfigured || count ** distinctKeys > MIN_ODDS,
  };
}

/**
 * Like {@link partitioningOf}, for callers that describe existing records and place no new ones. If no partitioner
 * finds every key, a few keys may have been sent to a partition by hand.
 */
export async function prevailingPartitioningOf(
  cluster: Cluster,
  topic: string,
  sampling: Sampling = {},
): Promise<Partitioning> {
  const exact = await partitioningOf(cluster, topic, sampling);
  if (exact.isConfigured || exact.hashes.length > 0) return exact;
  const count = cluster.known(topic)?.partitions.length ?? 0;
  const byKey = [...Map.groupBy(exact.keys, ({ key }) => latin1Of(key)).values()];
  const hashes = PARTITIONER_NAMES.filter((name) =>
    byKey.filter((same) => same.some(({ key, partition }) => PARTITIONERS[name](key, count) !== partition))
      .length <= MAX_STRAY_SHARE * byKey.length
  );
  return { ...exact, hashes };
}

/** The partitioner that the config or the sample proves; null if there is none, so that Java's applies. */
export function provenPartitioner({ hashes, isConclusive }: Partitioning): PartitionerName | null {
  return isConclusive ? hashes[0] ?? null : null;
}

/** Reads the topic config `key.partitioner`; undefined if the cluster lacks it, or the client may not see it. */
export async function partitionerConfigOf(cluster: Cluster, topic: string): Promise<string | undefined> {
  try {
    return (await topicConfigValues(cluster, [topic], "key.partitioner")).get(topic);
  } catch (error) {
    // Some Kafka-compatible servers lack DescribeConfigs.
    if (error instanceof NotServedError) return undefined;
    throw error;
  }
}

/** The hashes that explain the keys of all these topics. */
export function sharedHashes(topics: readonly Partitioning[]): PartitionerName[] {
  return PARTITIONER_NAMES.filter((name) => topics.every(({ hashes }) => hashes.includes(name)));
}

/** Returns the preferred matching partitioner, or "other" if none matches. */
export function placementOf({ hashes }: Partitioning): KeyPlacement {
  return hashes[0] ?? "other";
}

/** The partitioner to show for a topic. Null if neither its config nor its keys show one. */
export async function keyPlacementOf(cluster: Cluster, topic: string): Promise<KeyPlacement | null> {
  const shown = await partitioningOf(cluster, topic);
  return shown.keys.length === 0 && !shown.isConfigured ? null : placementOf(shown);
}

/** The sampled keys of one partition. */
interface Sample {
  readonly rows: readonly PlacedKey[];
  readonly tombstones: readonly PlacedKey[];
}

function keysOf(samples: readonly Sample[]): PlacedKey[] {
  const rows = samples.flatMap(({ rows }) => rows);
  // Another client may have sent tombstones to the wrong partition, so they count only if there are no values.
  return rows.length > 0 ? rows : samples.flatMap(({ tombstones }) => tombstones);
}

/** Copies some keys of the first partitions that have records. Partitions that cannot be read are left out. */
async function samplePartitions(
  cluster: Cluster,
  topic: string,
  { part = "newest", onRecord, errorRetryMs }: Sampling,
): Promise<Sample[]> {
  const places = (cluster.known(topic)?.partitions ?? []).filter(({ leaderId }) => leaderId >= 0)
    .map(({ index }) => ({ topic, partition: index }));
  const [starts, latest] = await Promise.all([
    reachableOffsets(cluster, places, EARLIEST),
    reachableOffsets(cluster, places, LATEST),
  ]);
  const read = typeof part === "string" ? null : part;
  const ends = read ? new Map(read.map((one) => [keyOf(one), Number(one.offset)])) : latest;
  const filled = places.filter((place) => starts.get(keyOf(place))! < ends.get(keyOf(place))!);
  return await Promise.all(
    filled.slice(0, MAX_PARTITIONS).map(async (place) => {
      const rows: PlacedKey[] = [];
      const tombstones: PlacedKey[] = [];
      const end = ends.get(keyOf(place))!;
      const start = starts.get(keyOf(place))!;
      const offset = Math.max(start, part === "oldest" ? 0 : end - MAX_RECORDS);
      try {
        const options = {
          from: offset,
          emptyRetryMs: BRIEF_RETRY_MS,
          maxBytes: FETCH_BYTES,
          isolation: "read_uncommitted",
          errorRetryMs,
        } as const;
        let count = 0;
        const piece = await new RangeReader(cluster, place, options).next();
        for (const record of piece?.records() ?? []) {
          if (++count > MAX_RECORDS || (read && record.offset >= end)) break;
          onRecord?.(record, place.partition);
          const { key, value, headers } = record;
          // librdkafka spreads the records with an empty key.
          if (!key?.length) continue;
          (value === null ? tombstones : rows).push({
            key: Uint8Array.from(key),
            partition: place.partition,
            headers: headers.map((one) => ({ key: one.key, value: one.value && Uint8Array.from(one.value) })),
          });
        }
      } catch (error) {
        const isExpected = [BrokerError, UnreachableError, DecodeError].some((kind) => error instanceof kind);
        if (!isExpected) throw error;
      }
      return { rows, tombstones };
    }),
  );
}
