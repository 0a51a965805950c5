/** The topology of a stream application, in the form that the runtime uses, and look-ups of its topics and serdes. */

import { APPLICATION_TOPIC } from "../../common/core/topic_names.ts";
import type { KeyForm } from "../../common/serdes/key_form.ts";
import type { Node, TopicName } from "./node.ts";
import type { ApplicationSchemas } from "../serdes/application_schemas.ts";
import type { AnySerde, Serdes } from "../../common/serdes/serde.ts";
import type { KeyValueStore } from "../stores/key_value_store.ts";
import type { StoreSpec } from "../stores/store.ts";

/** The topics, stores and tasks of one application. */
export interface Topology {
  readonly applicationId: string;
  readonly subtopologies: readonly Subtopology[];
  /** The global tables. Every instance reads all their partitions from the beginning, before the first task starts. */
  readonly globalTables: readonly GlobalTable[];
  /**
   * Holds the application's schema registry. The code that runs the application sets it before the first task starts.
   */
  readonly schemas: ApplicationSchemas;
  /** How the application serializes keys that are objects. It is configured before the first task starts. */
  readonly keyForm: KeyForm;
  /**
   * The names that were generated because the user did not choose one. Each pair holds a generated name and that name
   * without its number, such as `["orders-count-2", "orders-count"]`.
   */
  readonly families: readonly (readonly [name: string, family: string])[];
}

/**
 * A set of operators that are connected directly, with no topic between them. It has one task for each partition
 * number. For example, task 3 reads partition 3 of all sources.
 */
export interface Subtopology {
  /**
   * The number of the subtopology. Numbering starts at 0 and follows the order in which the application declares its
   * sources.
   */
  readonly id: number;
  /** The topics that the subtopology reads, including internal topics. */
  readonly sources: readonly string[];
  /** The subtopology also reads the topics that match one of these patterns. */
  readonly patterns: readonly RegExp[];
  /** Sources that are joined, so they need the same number of partitions and the same partitioner. */
  readonly copartitioned: readonly (readonly string[])[];
  /** The repartition topics that this subtopology writes. */
  readonly repartitions: readonly RepartitionTopic[];
  /** All other topics that the subtopology writes to, except topics that are chosen per record. */
  readonly sinks: readonly string[];
  readonly stores: readonly StoreDescription[];
  readonly nodes: readonly Node[];
}

export interface RepartitionTopic {
  /** The topic name, in the form `APPLICATION-NAME-repartition`. */
  readonly topic: string;
  /**
   * The partition count of the topic. Null selects the default: the count of the topics that it is joined with, or else
   * the largest partition count among the source topics of the writing subtopology.
   */
  readonly partitions: number | null;
}

export interface StoreDescription {
  readonly name: string;
  readonly changelog: Changelog;
  /** The specification from which each task opens the state store. */
  readonly spec: StoreSpec;
}

export interface Changelog {
  /** The topic name, in the form `APPLICATION-STORE-changelog`. */
  readonly topic: string;
  /** How long the state store keeps a row, in milliseconds of stream time; null for a store whose rows never expire. */
  readonly retentionMs: number | null;
  /** How long records must stay uncompacted (`min.compaction.lag.ms`), for a store that keeps earlier values. */
  readonly historyMs?: number;
}

/** The topics that an application reads, internal ones included. */
export function topicsRead({ subtopologies, globalTables }: Topology): ReadonlySet<string> {
  return new Set([
    ...subtopologies.flatMap(({ sources }) => sources),
    ...globalTables.map(({ topic }) => topic),
  ]);
}

/**
 * Whether a pattern matches a topic. Patterns never match internal topics (including all that begin with "_") or the
 * application's fixed sink topics.
 */
export function matches({ subtopologies }: Topology, pattern: RegExp, topic: string): boolean {
  const isInternal = topic.startsWith("_") || APPLICATION_TOPIC.test(topic);
  return !isInternal && topic.search(pattern) >= 0 &&
    !subtopologies.some(({ sinks }) => sinks.includes(topic));
}

/** Returns the source operators of a subtopology that read `topic`. */
export function readersOf(topology: Topology, { nodes }: Subtopology, topic: string): Node[] {
  return nodes.filter(({ source }) =>
    source !== undefined &&
    (source.pattern
      ? matches(topology, source.pattern, topic)
      : topicOf(topology.applicationId, source) === topic)
  );
}

/** Returns the serdes with which the application reads `topic`; undefined if the application does not read it. */
export function serdesOfSource(topology: Topology, topic: string): Serdes | undefined {
  return topology.globalTables.find((table) => table.topic === topic) ??
    topology.subtopologies.flatMap((one) => readersOf(topology, one, topic))[0]?.serdes;
}

/** Returns the repartition topic with this full name; undefined for any other topic. */
export function repartitionOf(
  { subtopologies, applicationId }: Topology,
  topic: string,
): TopicName | undefined {
  return subtopologies.flatMap(({ nodes }) => nodes)
    .find(({ source }) => source?.repartition && topicOf(applicationId, source) === topic)?.source;
}

/** Returns the serde whose bytes have chosen the partitions of the keys in a topic that the application reads. */
export function placingSerdeOf(topology: Topology, topic: string): AnySerde | undefined {
  return (repartitionOf(topology, topic) ?? serdesOfSource(topology, topic))?.keySerde;
}

/** Returns each group of topics that are joined with each other. */
export function joinedIn({ subtopologies }: Pick<Topology, "subtopologies">): (readonly string[])[] {
  return subtopologies.flatMap(({ copartitioned }) => copartitioned);
}

/** Returns `topic` and the topics that are joined with it. */
export function joinedWith(topology: Pick<Topology, "subtopologies">, topic: string): readonly string[] {
  return joinedIn(topology).find((one) => one.includes(topic)) ?? [topic];
}

export function hasStores({ subtopologies, globalTables }: Topology): boolean {
  return globalTables.length > 0 || subtopologies.some(({ stores }) => stores.length > 0);
}

/**
 * Returns the full name of a topic. A repartition topic gets the application id as a prefix and "-repartition" as a
 * suffix.
 */
export function topicOf(applicationId: string, { name, repartition }: TopicName): string {
  return repartition === undefined ? name : `${applicationId}-${name}-repartition`;
}

/** Returns the names of the repartition and changelog topics. Only the application itself reads and writes them. */
export function internalTopics({ subtopologies }: Pick<Topology, "subtopologies">): ReadonlySet<string> {
  return new Set(subtopologies.flatMap(({ repartitions, stores }) => [
    ...repartitions.map(({ topic }) => topic),
    ...stores.map(({ changelog }) => changelog.topic),
  ]));
}

/** A topic that every instance reads in full, into a table. */
export interface GlobalTable extends Serdes {
  readonly topic: string;
  readonly spec: StoreSpec<KeyValueStore<unknown, unknown>>;
}

export function changelogsOf({ subtopologies }: Topology): Changelog[] {
  return subtopologies.flatMap(({ stores }) => stores).map(({ changelog }) => changelog);
}
