/**
 * Finds the mistakes of producers that show in a topic's newest records, for `group describe` and `doctor`. A finding
 * says what the sample has, and never quotes a record.
 */

import { topicConfigValues } from "../../../client/admin/configs.ts";
import type { Cluster } from "../../../client/cluster.ts";
import type { FetchedRecord } from "../../../client/consumer/fetched.ts";
import { type Partitioning, partitioningOf } from "../../../client/key_placement.ts";
import { PARTITIONER_NAMES, PARTITIONERS } from "../../../client/partitioner.ts";
import { counted, firstOf } from "../../../common/core/text/amounts.ts";
import { latin1Of } from "../../../common/core/text/text_file.ts";
import { LimitedRuns } from "../../../common/core/work/limited_runs.ts";
import { hasSchema } from "../../../common/schemas/wire_format.ts";

/** Internal, state and dead-letter topics have keys and values that other topics should not have. */
const SPECIAL_TOPIC = /^_|-(changelog|repartition)$|(^|[._-])(dlq|dlt|dead)/i;
/** Fewer records say nothing about how a producer chooses keys. */
const MIN_RECORDS = 10;
/** Seconds since 1970 are in this range between the years 2001 and 2286. */
const SECONDS = { from: 1e9, to: 1e10 };
/** What JavaScript, Java and Python make of an object that was converted to text instead of serialized. */
const UNSERIALIZED =
  /^(\[object Object\]$|(\[B|[a-z][\w.]*\.[A-Z][\w$]*)@[0-9a-f]{5,8}$|<[\w.]+ object at 0x|\{'[^']*': )/;
/** Each sample transfers records, so their number is limited although that costs round trips. */
const TOPICS_AT_ONCE = 50;
const MAX_NAMED = 3;

export interface RecordFinding {
  readonly topic: string;
  readonly kind: string;
  readonly text: string;
}

type Format = "null" | "JSON" | "schema" | "unserialized" | "other";

interface SampledRecord {
  readonly place: string;
  readonly format: Format;
  readonly timestamp: number;
}

interface Sample extends Partitioning {
  readonly records: readonly SampledRecord[];
  readonly partitionCount: number;
}

/** Whether {@link recordFindings} applies to a topic. */
export function isSampled(topic: string): boolean {
  return !SPECIAL_TOPIC.test(topic);
}

/** Topics that the user may not read get no findings. The cluster must have the metadata of `topics`. */
export async function recordFindings(cluster: Cluster, topics: readonly string[]): Promise<RecordFinding[]> {
  const runs = new LimitedRuns(TOPICS_AT_ONCE);
  const checked = topics.filter(isSampled);
  return (await Promise.all(checked.map((topic) => runs.run(() => findingsIn(cluster, topic))))).flat();
}

async function findingsIn(cluster: Cluster, topic: string): Promise<RecordFinding[]> {
  const records: SampledRecord[] = [];
  const onRecord = (record: FetchedRecord, partition: number) =>
    records.push({
      place: `${topic}-${partition} at offset ${record.offset}`,
      format: formatOf(record),
      timestamp: Number(record.timestamp),
    });
  const partitioning = await partitioningOf(cluster, topic, { needsSample: true, errorRetryMs: 0, onRecord });
  const sample = { ...partitioning, records, partitionCount: cluster.known(topic)?.partitions.length ?? 0 };
  const isCompacted = async () =>
    (await topicConfigValues(cluster, [topic], "cleanup.policy")).get(topic)?.includes("compact");
  const findings = [...keyFindings(sample), ...contentFindings(sample)];
  if (
    records.length > 0 && records.every(({ format }) => format === "null") && await isCompacted() === false
  ) {
    findings.push([
      "null-values",
      "no sampled record has a value, although the topic is not compacted; check the producer's serializer",
    ]);
  }
  return findings.map(([kind, text]) => ({ topic, kind, text }));
}

function formatOf(record: FetchedRecord): Format {
  const { value } = record;
  if (value === null) return "null";
  if (hasSchema(record, "value")) return "schema";
  const start = latin1Of(value.subarray(0, 200));
  if (UNSERIALIZED.test(start)) return "unserialized";
  if (!/^\s*[[{]/.test(start)) return "other";
  try {
    JSON.parse(latin1Of(value));
    return "JSON";
  } catch {
    return "other";
  }
}

function* keyFindings(sample: Sample): Generator<[kind: string, text: string]> {
  const { keys, records, partitionCount, hashes, isConfigured, isConclusive } = sample;
  if (partitionCount < 2 || (isConfigured && hashes.length === 0)) return;
  const partitions = new Set(keys.map(({ partition }) => partition));
  const byKey = [...Map.groupBy(keys, ({ key }) => latin1Of(key)).values()];
  const split = byKey.filter((same) => same.some(({ partition }) => partition !== same[0]!.partition));
  const isOnePartition = partitions.size === 1 && keys.length === records.length &&
    keys.length >= MIN_RECORDS;
  const where = `partition ${keys[0]?.partition} of ${partitionCount}`;
  if (split.length > 0) {
    const matching = PARTITIONER_NAMES.filter((name) =>
      split.every((same) =>
        same.some(({ key, partition }) => PARTITIONERS[name](key, partitionCount) === partition)
      )
    );
    const cause = matching.length > 1
      ? `its producers may use different partitioners, such as ${matching.join(" and ")}`
      : "its producers may use different partitioners or choose partitions themselves, or partitions may have been added";
    yield [
      "split-keys",
      `${split.length} of ${
        counted(byKey.length, "sampled key")
      } occur in several partitions, which breaks their order; ${cause}`,
    ];
  } else if (isOnePartition && byKey.length === 1) {
    yield [
      "constant-key",
      `all ${keys.length} sampled records have the same key, so only ${where} gets records, and only one consumer works`,
    ];
  } else if (isOnePartition && isConclusive && hashes.length === 0) {
    yield [
      "one-partition",
      `all ${byKey.length} sampled keys are in ${where}; the producer may set the partition itself, or the others may have been added later`,
    ];
  }
}

function* contentFindings({ records }: Sample): Generator<[kind: string, text: string]> {
  const placesOf = (some: readonly SampledRecord[]) => firstOf(some.map(({ place }) => place), MAX_NAMED);
  const inSeconds = records.filter(({ timestamp }) => timestamp >= SECONDS.from && timestamp < SECONDS.to);
  if (inSeconds.length > 0) {
    yield [
      "timestamps-in-seconds",
      `records are dated 1970, as if their timestamps were seconds instead of milliseconds, so retention by time deletes them at once: ${
        placesOf(inSeconds)
      }`,
    ];
  }
  const byFormat = Map.groupBy(records.filter(({ format }) => format !== "null"), ({ format }) => format);
  const unserialized = byFormat.get("unserialized");
  if (unserialized !== undefined) {
    yield [
      "unserialized-values",
      `values look like an object that was converted to text instead of serialized: ${
        placesOf(unserialized)
      }`,
    ];
  }
  byFormat.delete("unserialized");
  const [usual, ...rarer] = [...byFormat].sort(([, a], [, b]) => b.length - a.length);
  if (rarer.length > 0 && usual![0] !== "other") {
    const what = usual![0] === "JSON" ? "are JSON" : "begin with a schema id";
    yield [
      "mixed-formats",
      `${usual![1].length} sampled values ${what}, but a consumer that expects this fails at ${
        placesOf(rarer.flatMap(([, some]) => some))
      }`,
    ];
  }
}
