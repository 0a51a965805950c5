/** The topology of a program, for its host. Everything except `nodes` and `spec` is plain data. */

import type { KeyForm } from "../serdes/key_form.ts";
import type { Node, TopicName } from "./node.ts";
import type { ProgramSchemas } from "../serdes/schemas.ts";
import type { Serdes } from "../serdes/serde.ts";
import type { KeyValueStore } from "../stores/key_value_store.ts";
import type { StoreSpec } from "../stores/store.ts";

/** The topics, stores and tasks of one program. */
export interface Topology {
  readonly applicationId: string;
  readonly subtopologies: readonly Subtopology[];
  /**
   * Tables of which every instance has all partitions. They are read from the beginning before the first task starts.
   */
  readonly globalTables: readonly GlobalTable[];
  /** The host sets the registry here, before the first task starts. */
  readonly schemas: ProgramSchemas;
  /** The host sets here how the application writes keys, before the first task starts. */
  readonly keyForm: KeyForm;
  /** The generated names, each paired with its base name (the name without the number). */
  readonly families: readonly (readonly [name: string, family: string])[];
}

/**
 * Operators that are connected without a topic between them. There is a task for each partition: task 3 reads partition
 * 3 of all sources.
 */
export interface Subtopology {
  /** Counts from 0 in the order in which the program names the sources. */
  readonly id: number;
  /** The topics it reads, internal ones included. */
  readonly sources: readonly string[];
  /** The subtopology also reads the topics that match one of these patterns. */
  readonly patterns: readonly RegExp[];
  /** Sources that are joined, so they need the same number of partitions and the same partitioner. */
  readonly copartitioned: readonly (readonly string[])[];
  /** The internal topics that it writes for another subtopology to read. */
  readonly repartitions: readonly RepartitionTopic[];
  /** All other topics that the subtopology writes to, except topics that are chosen per record. */
  readonly sinks: readonly string[];
  readonly stores: readonly StoreDescription[];
  readonly nodes: readonly Node[];
}

export interface RepartitionTopic {
  /** `APPLICATION-NAME-repartition` */
  readonly topic: string;
  /** Null means the largest partition count among the sources of the subtopology that writes the topic. */
  readonly partitions: number | null;
  /** Set where the program chooses the partitions of the records. */
  readonly hasPartitioner?: true;
}

export interface StoreDescription {
  readonly name: string;
  readonly changelog: Changelog;
  /** What a task opens. */
  readonly spec: StoreSpec;
}

export interface Changelog {
  /** `APPLICATION-STORE-changelog` */
  readonly topic: string;
  /** How long records of windows must stay at least (`cleanup.policy=compact,delete`); null: `compact`. */
  readonly retentionMs: number | null;
  /** How long records must stay uncompacted (`min.compaction.lag.ms`), for a store that keeps earlier values. */
  readonly historyMs?: number;
}

/** The topics that a program reads, internal ones included. */
export function topicsRead({ subtopologies, globalTables }: Topology): ReadonlySet<string> {
  return new Set([
    ...subtopologies.flatMap(({ sources }) => sources),
    ...globalTables.map(({ topic }) => topic),
  ]);
}

/** Whether a pattern matches a topic. Patterns never match internal topics or topics that the program writes. */
export function matches({ subtopologies }: Topology, pattern: RegExp, topic: string): boolean {
  const isInternal = /^_|-(changelog|repartition|sluice-application|sluice-queries)$/.test(topic);
  return !isInternal && topic.search(pattern) >= 0 &&
    !subtopologies.some(({ sinks }) => sinks.includes(topic));
}

/** The sources of a subtopology that read a topic. */
export function readersOf(topology: Topology, { nodes }: Subtopology, topic: string): Node[] {
  return nodes.filter(({ source }) =>
    source !== undefined &&
    (source.pattern
      ? matches(topology, source.pattern, topic)
      : topicOf(topology.applicationId, source) === topic)
  );
}

/** How the program reads a topic; undefined when it does not. */
export function serdesOfSource(topology: Topology, topic: string): Serdes | undefined {
  return topology.globalTables.find((table) => table.topic === topic) ??
    topology.subtopologies.flatMap((one) => readersOf(topology, one, topic))[0]?.serdes;
}

export function hasStores({ subtopologies, globalTables }: Topology): boolean {
  return globalTables.length > 0 || subtopologies.some(({ stores }) => stores.length > 0);
}

/** The whole name of a topic of an application. */
export function topicOf(applicationId: string, { name, repartition }: TopicName): string {
  return repartition === undefined ? name : `${applicationId}-${name}-repartition`;
}

/** The internal topics: only the application reads and writes them. */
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
