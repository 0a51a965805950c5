/**
 * Makes sure that equal keys reach one task. The topics that feed one join or keyed store need the same number of
 * partitions, and one partitioner must put each of their keys where it is. Every record is checked before it is
 * processed, and one that breaks the rule stops the application. The newest records of each source are also checked at
 * the start, so that most mistakes are refused before anything is written.
 *
 * The application's `own` repartition topics among these topics follow the partitioner of the sources. If several fit
 * the sources, the choice is repeated at the first record.
 */

import type { Cluster } from "../../../client/cluster.ts";
import type { FetchedRecords } from "../../../client/consumer/fetched.ts";
import {
  NO_KEYS,
  type Partitioning,
  partitioningOf,
  type PlacedKey,
  provenPartitioner,
  sharedHashes,
} from "../../../client/key_placement.ts";
import { type PartitionerName, PARTITIONERS } from "../../../client/partitioner.ts";
import { partsWithSubject } from "../../../client/topic_schemas.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { mapConcurrently } from "../../../common/core/work/concurrently.ts";
import { Flow, type KeyGroup, keyGroupsOf } from "../../graph/flow.ts";
import { internalTopics, placingSerdeOf, type Topology } from "../../graph/topology.ts";
import type { KeyPrefix } from "../../serdes/application_schemas.ts";
import { learnKeySchemas } from "../../serdes/key_examples.ts";
import {
  type AnySerde,
  jsonSerde,
  partitionKeyOf,
  plainSerde,
  type Serdes,
  textSerde,
} from "../../../common/serdes/serde.ts";
import { shownValue, sortedKey, storedText } from "../../../common/serdes/values.ts";
import { TaskError } from "../../../common/serdes/schemas.ts";
import { choosePartitioner } from "../state/key_placements.ts";
import { countExisting } from "./internal_topics.ts";
import { countPartitions, type PartitionCounts } from "./partition_counts.ts";

/** The application's config `key.partitioner`. With "custom", the user vouches for the partitions of all sources. */
export type StatedPartitioner = PartitionerName | "custom" | null;

interface Routing extends KeyGroup {
  /** The partitioner of the `own` topics. */
  hash: PartitionerName;
  /** The partitioners that fit all keys so far; null if keys are not checked. */
  fitting: readonly PartitionerName[] | null;
  /** The schema id with which the keys of the sources begin, and the topic in which it was first seen. */
  schema: { readonly prefix: KeyPrefix | null; readonly topic: string } | null;
  /** While the sources leave the partitioner open: the topics whose first record decides it. */
  decidedBy: readonly string[];
}

interface RoutingOptions {
  readonly partitioner: StatedPartitioner;
  /** The planned partition counts. Set only for the dry run of {@link checkSources}, which saves no choice. */
  readonly planned?: PartitionCounts;
}

type Source = Partitioning & { readonly topic: string };

/** Stands for a key that its serde refuses. Such a key fails its record, which reports the error. */
const UNREADABLE = Symbol("unreadable");

/**
 * Throws if the sources are missing or do not fit together. Call it first, so that a refused start creates no topic.
 * Compares the sources only if the application needs internal topics and none exists yet.
 */
export async function checkSources(
  cluster: Cluster,
  topology: Topology,
  partitioner: StatedPartitioner,
): Promise<void> {
  const counts = await countExisting(cluster, topology);
  const internal = [...internalTopics(topology)];
  if (internal.length === 0 || internal.some((topic) => counts.has(topic))) return;
  await new KeyRouting(cluster, topology, { partitioner, planned: countPartitions(topology, counts) })
    .start();
}

export class KeyRouting {
  readonly #cluster: Cluster;
  readonly #topology: Topology;
  readonly #options: RoutingOptions;
  readonly #routings: readonly Routing[];
  readonly #byTopic: ReadonlyMap<string, Routing>;
  readonly #ofSinks: Map<string, PartitionerName>;

  constructor(cluster: Cluster, topology: Topology, options: RoutingOptions) {
    this.#cluster = cluster;
    this.#topology = topology;
    this.#options = options;
    this.#ofSinks = new Map([...internalTopics(topology)].map((topic) => [topic, "java"]));
    this.#routings = keyGroupsOf(topology).map((group) => ({
      ...group,
      hash: "java",
      fitting: null,
      schema: null,
      decidedBy: [],
    }));
    this.#byTopic = new Map(
      this.#routings.flatMap((one) => [...one.sources, ...one.own].map((topic) => [topic, one])),
    );
  }

  /** The partitioner for a topic that the application writes; undefined if {@link findHash} must find it first. */
  hashOf(topic: string): PartitionerName | undefined {
    const routing = this.#byTopic.get(topic);
    return routing?.own.includes(topic) ? routing.hash : this.#ofSinks.get(topic);
  }

  /** Finds the partitioner of a sink topic. Throws {@link UsageError} if the topic has a custom one. */
  async findHash(topic: string): Promise<void> {
    const cluster = this.#cluster;
    await cluster.lookUp([topic]);
    const count = cluster.known(topic)?.partitions.length ?? 0;
    const partitioning = count > 1 ? await partitioningOf(cluster, topic, { part: "keyed" }) : NO_KEYS;
    if (partitioning.config === "custom") {
      throw new UsageError(`topic "${topic}" has key.partitioner=custom; pass a partitioner to to()`);
    }
    this.#ofSinks.set(topic, provenPartitioner(partitioning) ?? "java");
  }

  /** Chooses the partitioners, when all topics exist. Throws {@link UsageError} if equal keys cannot meet. */
  async start(): Promise<void> {
    const nodes = this.#topology.subtopologies.flatMap(({ nodes }) => nodes);
    await mapConcurrently(nodes, async ({ sink, serdes }) => {
      if (sink === undefined || sink.repartition !== undefined || serdes === undefined) return;
      await checkSubjects(this.#cluster, sink.name, serdes);
      if (sink.partitioner === undefined) await this.findHash(sink.name);
    });
    for (const routing of this.#routings) await this.#choose(routing, { isStart: true });
  }

  /** Call it before a task processes `fetched`. Throws {@link UsageError} if a key may miss its equals. */
  async check(fetched: FetchedRecords): Promise<void> {
    const { topic, partition } = fetched;
    for (const routing of this.#routings) {
      if (routing.decidedBy.includes(topic)) await this.#choose(routing, { isStart: false });
    }
    const routing = this.#byTopic.get(topic);
    if (routing === undefined || routing.fitting === null || routing.own.includes(topic)) return;
    const hasSchema = this.#serdeOf(topic).reading !== undefined;
    const keys: PlacedKey[] = [];
    fetched.forEach((record) => {
      // librdkafka spreads the records with an empty key.
      if (record.key?.length) {
        keys.push({ key: record.key, partition, headers: hasSchema ? record.headers : [] });
      }
      return true;
    });
    await this.#checkKeys(routing, topic, keys);
  }

  #countOf(topic: string): number {
    return this.#options.planned?.get(topic) ?? this.#cluster.known(topic)?.partitions.length ?? 1;
  }

  #serdeOf(topic: string): AnySerde {
    return placingSerdeOf(this.#topology, topic)!;
  }

  /** Chooses the partitioner of a group's own topics, and checks the newest keys of its sources. */
  async #choose(routing: Routing, { isStart }: { readonly isStart: boolean }): Promise<void> {
    const { own } = routing;
    const { partitioner, planned } = this.#options;
    const sources = await Promise.all(routing.sources.map((topic) => this.#sample(routing, topic)));
    const counts = new Set([...routing.sources, ...own].map((topic) => this.#countOf(topic)));
    if (Math.max(...counts) === 1) return;

    const configured = partitioner === "custom" ? null : partitioner;
    const fitting = sharedHashes(sources);
    const isOpen = planned !== undefined || own.length === 0;
    if (!isOpen) {
      routing.hash = await choosePartitioner(this.#cluster, this.#topology, {
        topics: own,
        configured,
        fitting,
      });
    }
    // Later records may narrow the choice, but only in a group that has sources.
    const isProvisional = isStart && configured === null && sources.length > 0 && fitting.length > 1;
    routing.decidedBy = isProvisional
      ? own.flatMap((topic) => [topic, ...new Flow(this.#topology).before(topic)])
      : [];
    if (!routing.hasState) return;

    if (counts.size > 1) {
      throw this.#refusal(routing, "their numbers of partitions differ", "call repartition() after merge()");
    }
    const custom = sources.filter(({ config }) => partitioner === "custom" || config === "custom");
    if (own.length === 0 && custom.length === sources.length) return;
    if (custom.length > 0) {
      const { topic } = custom[0]!;
      throw this.#refusal(routing, `"${topic}" has key.partitioner=custom`, repartitioning([topic]));
    }
    const stated = sharedHashes(sources.filter(({ isConfigured }) => isConfigured));
    routing.fitting = stated.filter((hash) => isOpen || isProvisional || hash === routing.hash);
    if (routing.fitting.length === 0) {
      const reason = "they and the application do not agree on key.partitioner";
      throw this.#refusal(routing, reason, repartitioning(routing.sources));
    }
    for (const { topic, keys } of sources) await this.#checkKeys(routing, topic, keys);
    await this.#compareSources(routing, sources);
  }

  /** Reads the newest keys of a source, and the partitioners that fit them. */
  async #sample({ own }: Routing, topic: string): Promise<Source> {
    const needsSample = this.#countOf(topic) > 1 || this.#serdeOf(topic).reading !== undefined;
    const found = needsSample ? await partitioningOf(this.#cluster, topic, { needsSample }) : NO_KEYS;
    const message = (await learnKeySchemas(this.#topology, topic, found.keys))[0]?.message;
    // The Protobuf message type is part of a key's bytes, so the own topics follow that of the sources too.
    if (message !== undefined) {
      const { schemas } = this.#topology;
      const added = own.map((one) => [one, message] as const);
      schemas.joinedMessages = new Map([...added, ...schemas.joinedMessages ?? []]);
    }
    return { topic, ...found };
  }

  /** Throws unless one partitioner puts all keys where they are, in the form that each topic of the group gives them. */
  async #checkKeys(routing: Routing, topic: string, keys: readonly PlacedKey[]): Promise<void> {
    const count = this.#countOf(topic);
    const serde = this.#serdeOf(topic);
    await this.#checkSchemas(routing, topic, keys);
    const others = await this.#othersOf(routing, topic);
    const fits = (bytes: Uint8Array, partition: number): boolean => {
      const fitting = routing.fitting!.filter((hash) => PARTITIONERS[hash](bytes, count) === partition);
      if (fitting.length > 0) routing.fitting = fitting;
      return fitting.length > 0;
    };
    for (const placed of keys) {
      const { partition } = placed;
      const isInPlace = serde.partitionKey === undefined && fits(placed.key, partition);
      if (isInPlace && others.length === 0) continue;
      const key = await this.#decode(topic, placed);
      if (key === UNREADABLE) continue;
      const place = () => `key ${shownValue(key)} is in partition ${partition} of "${topic}"`;
      // A windowed key is placed without its window.
      if (!isInPlace && !(serde.partitionKey && fits(serde.partitionKey(key, topic), partition))) {
        throw this.#refusal(
          routing,
          `${place()}, but the partitioner in use (${routing.fitting!.join(" or ")}) selects another`,
          `if producers use different partitioners, or the topic has grown, ${repartitioning([topic])}`,
          "If producers choose the partitions and keep equal keys together, set key.partitioner=custom on the " +
            "topics or on the application.",
        );
      }
      for (const other of others) {
        const bytes = bytesIn(other, key);
        if (bytes === null || fits(bytes, partition)) continue;
        const reason = `${place()}, and has other bytes in "${other.topic}"`;
        throw this.#refusal(routing, reason, repartitioning(routing.sources, AS_JSON));
      }
    }
  }

  /** The schema id is part of the hashed bytes. Each table of a CDC connector has an id of its own. */
  async #checkSchemas(routing: Routing, topic: string, keys: readonly PlacedKey[]): Promise<void> {
    for (const { prefix } of await learnKeySchemas(this.#topology, topic, keys)) {
      const first = routing.schema ??= { prefix, topic };
      if (prefix === first.prefix) continue;
      const ids = [first, { prefix, topic }].map((one) => `"${one.topic}" has ${one.prefix ?? "none"}`);
      const reason = `the schema ids of their keys differ (${ids.join(", ")})`;
      throw this.#refusal(routing, reason, repartitioning(routing.sources, AS_JSON));
    }
  }

  /** Returns the topics of the group that may have other bytes for a key of `topic`, and whose bytes are known. */
  async #othersOf({ sources, own }: Routing, topic: string): Promise<Placing[]> {
    const serde = this.#serdeOf(topic);
    const others = [...own, ...sources].map((one) => ({ topic: one, serde: this.#serdeOf(one) })).filter((
      other,
    ) =>
      own.includes(other.topic)
        // The key schema of a repartition topic is chosen only once the topic exists.
        ? !(serde === textSerde && other.serde === serde) &&
          !(this.#options.planned && other.serde.beforeWriting)
        // Only its producers know the bytes of a source that has the same serde, or a schema.
        : other.serde !== serde && other.serde.reading === undefined
    );
    for (const other of others) await other.serde.beforeWriting?.(other.topic);
    return others;
  }

  /** Finds a key that producers have written in two ways, such as JSON with its fields in two orders. */
  async #compareSources(routing: Routing, sources: readonly Source[]): Promise<void> {
    const seen = new Map<string, { readonly topic: string; readonly partition: number }>();
    for (const { topic, keys } of sources) {
      for (const placed of keys) {
        const key = await this.#decode(topic, placed);
        const id = key === UNREADABLE ? null : rowOf(key);
        if (id === null) continue;
        const { partition } = placed;
        const first = seen.get(id) ?? { topic, partition };
        seen.set(id, first);
        if (first.partition === partition) continue;
        const reason =
          `key ${shownValue(key)} is in partition ${partition} of "${topic}", and with other bytes in ` +
          `partition ${first.partition} of "${first.topic}"`;
        throw this.#refusal(routing, reason, repartitioning(routing.sources, AS_JSON));
      }
    }
  }

  async #decode(topic: string, { key, headers = [] }: PlacedKey): Promise<unknown> {
    const serde = this.#serdeOf(topic);
    try {
      await serde.beforeReading?.(key, topic, headers);
      return serde.deserialize(key, topic, headers);
    } catch (error) {
      if (error instanceof TaskError) throw error;
      return UNREADABLE;
    }
  }

  #refusal({ sources, own }: Routing, reason: string, remedy: string, otherwise?: string): UsageError {
    const names = [...sources, ...own].join('" and "');
    const reset =
      `if the application has run before, also run "sluice stream reset ${this.#topology.applicationId}"`;
    const text = `equal keys of "${names}" are not co-partitioned: ${reason}; ${remedy}; ${reset}`;
    return new UsageError(otherwise === undefined ? text : `${text}. ${otherwise}`);
  }
}

/** A topic, and the serde whose bytes choose the partitions of its keys. */
interface Placing {
  readonly topic: string;
  readonly serde: AnySerde;
}

const AS_JSON = '{ key: "json" }';

function repartitioning(topics: readonly string[], options = ""): string {
  return `read "${
    topics.join('" and "')
  }" with stream(topic).repartition(${options}), and add toTable() for a table`;
}

/** Returns null if the topic cannot have the key, so that the key has no equal there. */
function bytesIn({ topic, serde }: Placing, key: unknown): Uint8Array | null {
  try {
    return partitionKeyOf(serde, key, topic);
  } catch {
    return null;
  }
}

/** Returns the text by which stores tell keys apart; null for a key that only its own serde can store. */
function rowOf(key: unknown): string | null {
  try {
    return storedText(sortedKey(key));
  } catch {
    return null;
  }
}

const TEXT_SERDES: readonly unknown[] = [plainSerde, textSerde, jsonSerde];

/** Throws {@link UsageError} if a sink would write plain text to a topic with a schema. */
async function checkSubjects(cluster: Cluster, topic: string, serdes: Serdes): Promise<void> {
  const parts = await partsWithSubject(cluster, topic);
  const plain = parts.find((part) => TEXT_SERDES.includes(serdes[`${part}Serde`]));
  if (plain === undefined) return;
  throw new UsageError(
    `topic "${topic}" has the subject "${topic}-${plain}"; pass { ${plain}: "schema" } to to() to encode its ${plain}s`,
  );
}
