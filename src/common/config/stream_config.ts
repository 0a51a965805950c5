/**
 * The configs that stream applications use. Most are configs of Kafka Streams or of its producer and consumer.
 * `key.partitioner` and `repartition.sort.max.bytes` exist only in Sluice.
 */

import { UsageError } from "../core/errors.ts";
import { choice, type Definition, int, long, text, type ValueOf } from "./definition.ts";
import { parseHumanValue } from "./sources/human_values.ts";

const POSITIVE = { min: 1 };
const NOT_NEGATIVE = { min: 0 };

export const streamTable = {
  "application.id": text("As --application-id.", null),
  "auto.offset.reset": choice("Where a new application starts reading.", "earliest", {
    choices: ["earliest", "latest"],
  }),
  "batch.size": int("The size of a batch.", null, POSITIVE),
  "buffer.memory": long("The maximum bytes of records waiting to be sent.", null, POSITIVE),
  "client.id": text("The name of the client, for quotas and logs.", null),
  "commit.interval.ms": int("As --commit-interval.", null, NOT_NEGATIVE),
  "compression.type": choice("How batches are compressed.", "none", {
    choices: ["none", "gzip", "snappy", "lz4", "zstd"],
  }),
  "delivery.timeout.ms": int("How long a record is retried.", null, POSITIVE),
  "errors.dead.letter.queue.topic.name": text("As --dead-letter-topic.", null),
  "fetch.max.bytes": int("The maximum bytes per fetch.", null, POSITIVE),
  "fetch.max.wait.ms": int("How long a fetch waits for records.", null, NOT_NEGATIVE),
  "heartbeat.interval.ms": int("How often an instance sends heartbeats.", null, POSITIVE),
  "key.partitioner": choice(
    "The partitioner of repartition topics. With auto, that of the joined topics. With custom, the partitions " +
      "of the keys in source topics are not checked.",
    "auto",
    {
      choices: ["auto", "java", "librdkafka", "sarama", "custom"],
    },
  ),
  "linger.ms": int("How long a batch waits for more records.", null, NOT_NEGATIVE),
  "max.partition.fetch.bytes": int("The maximum bytes per partition in a fetch.", null, POSITIVE),
  "max.poll.interval.ms": int("How long a rebalance waits for an instance.", null, POSITIVE),
  "max.request.size": int("The maximum size of a produce request, and so of a record.", null, POSITIVE),
  "metadata.max.age.ms": int("How often to look for new partitions.", null, POSITIVE),
  "num.standby.replicas": int("As --standby-replicas.", null, NOT_NEGATIVE),
  "processing.guarantee": choice("As --guarantee.", "exactly_once_v2", {
    choices: ["at_least_once", "exactly_once_v2"],
  }),
  "repartition.sort.max.bytes": long(
    "The memory for records that wait to be sorted by time.",
    null,
    POSITIVE,
  ),
  "request.timeout.ms": int("The request timeout.", null, POSITIVE),
  "retry.backoff.ms": int("The initial backoff before a retry.", null, POSITIVE),
  "session.timeout.ms": int("As --session-timeout.", null, POSITIVE),
  "state.cleanup.delay.ms": long("How long the files of a task stay after it has moved.", null, NOT_NEGATIVE),
  "state.dir": text("As --state-dir.", null),
  "statestore.cache.max.bytes": long("The memory for the caches of all stores.", null, NOT_NEGATIVE),
  "transaction.timeout.ms": int("The transaction timeout.", null, POSITIVE),
} as const;

type Name = keyof typeof streamTable;

/** The stream configs that the user has set, by name. */
export type StreamConfig = { readonly [N in Name]?: NonNullable<ValueOf<(typeof streamTable)[N]>> };

/**
 * Removes a client prefix such as `producer.`, which Kafka Streams allows on config names. The prefix does not restrict
 * the setting to that client.
 */
const bareName = (name: string) => name.replace(/^(producer|consumer|main\.consumer)\./, "");

export function isStreamConfig(name: string): boolean {
  return Object.hasOwn(streamTable, bareName(name));
}

/** Parses the settings that apply to stream applications. Throws {@link UsageError} for an invalid value. */
export function streamConfigOf(settings: Iterable<readonly [string, string]>): StreamConfig {
  const config: Record<string, unknown> = {};
  for (const [given, text] of settings) {
    if (!isStreamConfig(given)) continue;
    const name = bareName(given) as Name;
    const parsed = parseHumanValue(name, streamTable[name] as Definition, text);
    if (!parsed.ok) throw new UsageError(parsed.problem);
    if (parsed.value !== null) config[name] = parsed.value;
  }
  return config;
}
