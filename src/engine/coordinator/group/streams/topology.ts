/**
 * The topology of a streams group (KIP-1071): its subtopologies, and the topics that each of them reads and writes.
 * A member sends it when it joins, so it is bounded and checked before anything is computed from it.
 */

import { compareTexts, sum } from "../../../../common/core/collections/lists.ts";
import type { StreamsGroupTopologyValue } from "../../../../common/protocol/records/groups/streams_group.ts";

export type Topology = StreamsGroupTopologyValue;
export type Subtopology = Topology["subtopologies"][number];
/** A repartition or changelog topic. 0 for its partitions or its replication factor leaves the choice to the broker. */
export type InternalTopic = Subtopology["stateChangelogTopics"][number];

/** The codes of the statuses in a heartbeat response. */
export const Status = {
  STALE_TOPOLOGY: 0,
  MISSING_SOURCE_TOPICS: 1,
  INCORRECTLY_PARTITIONED_TOPICS: 2,
  MISSING_INTERNAL_TOPICS: 3,
  SHUTDOWN_APPLICATION: 4,
  ASSIGNMENT_DELAYED: 5,
  MISSING_CLIENT_TAGS: 6,
} as const;

const MAX_SUBTOPOLOGIES = 1_000;
/** The limit for all topics that a topology names. A topic counts each time that it is named. */
const MAX_TOPICS = 10_000;

/** The limit for its names and configs, so that it fits into one record at the default `max.message.bytes`. */
const MAX_CHARACTERS = 800_000;

/** The topics of a subtopology, as heartbeats, records and descriptions have them. */
interface Topics {
  readonly sourceTopics: readonly string[];
  readonly repartitionSinkTopics: readonly string[];
  readonly repartitionSourceTopics: readonly { readonly name: string }[];
  readonly stateChangelogTopics: readonly { readonly name: string }[];
}

/** The topics whose records a subtopology processes. */
export function inputsOf({ sourceTopics, repartitionSourceTopics }: Topics): string[] {
  return [...sourceTopics, ...repartitionSourceTopics.map(({ name }) => name)];
}

/** The names of all topics of these subtopologies, each once. */
export function topicsOf(subtopologies: readonly Topics[]): string[] {
  const names = subtopologies.flatMap((one) => [
    ...one.sourceTopics,
    ...one.repartitionSinkTopics,
    ...[...one.repartitionSourceTopics, ...one.stateChangelogTopics].map(({ name }) => name),
  ]);
  return [...new Set(names)];
}

/** Returns the error message for a topology that is too large, or null. */
export function sizeProblem(topology: Topology): string | null {
  const { subtopologies } = topology;
  if (subtopologies.length > MAX_SUBTOPOLOGIES) {
    return `The topology has ${subtopologies.length} subtopologies; expected at most ${MAX_SUBTOPOLOGIES}.`;
  }
  const count = sum(
    subtopologies.map((one) =>
      one.sourceTopics.length + one.repartitionSinkTopics.length + one.repartitionSourceTopics.length +
      one.stateChangelogTopics.length +
      sum(
        one.copartitionGroups.map((group) =>
          1 + group.sourceTopics.length + group.repartitionSourceTopics.length
        ),
      )
    ),
  );
  if (count > MAX_TOPICS) return `The topology names topics ${count} times; expected at most ${MAX_TOPICS}.`;
  const { length } = canonicalText(topology);
  return length > MAX_CHARACTERS
    ? `The topology has ${length} characters; expected at most ${MAX_CHARACTERS}.`
    : null;
}

/** Returns the error message for a topology that is invalid whatever topics exist, or null. */
export function topologyProblem({ subtopologies }: Topology): string | null {
  const ids = new Set<string>();
  for (const one of subtopologies) {
    const { subtopologyId: id, sourceTopics, repartitionSourceTopics } = one;
    if (ids.has(id)) return `Subtopology ${id} is in the topology twice.`;
    ids.add(id);
    const changelog = one.stateChangelogTopics.find(({ partitions }) => partitions !== 0);
    if (changelog !== undefined) {
      return `Changelog topic ${changelog.name} must have an undefined partition count, but it is set to ` +
        `${changelog.partitions}.`;
    }
    const negative = repartitionSourceTopics.find(({ partitions }) => partitions < 0);
    if (negative !== undefined) {
      return `Repartition topic ${negative.name} has ${negative.partitions} partitions; expected 0 or more.`;
    }
    if (inputsOf(one).length === 0) return `No source topics found for subtopology ${id}`;
    const isDangling = one.copartitionGroups.some((group) =>
      group.sourceTopics.some((index) => sourceTopics[index] === undefined) ||
      group.repartitionSourceTopics.some((index) => repartitionSourceTopics[index] === undefined)
    );
    if (isDangling) {
      return `A copartition group of subtopology ${id} has the index of a topic that is missing.`;
    }
  }
  return null;
}

/** Whether two topologies are equal. The order of subtopologies, and of the configs of a topic, does not matter. */
export function sameTopology(one: Topology, other: Topology): boolean {
  return canonicalText(one) === canonicalText(other);
}

function canonicalText({ epoch, subtopologies }: Topology): string {
  const topic = ({ name, partitions, replicationFactor, topicConfigs }: InternalTopic) => [
    name,
    partitions,
    replicationFactor,
    topicConfigs.map(({ key, value }) => `${key}=${value}`).sort(),
  ];
  return JSON.stringify([
    epoch,
    inOrder(subtopologies).map((one) => [
      one.subtopologyId,
      one.sourceTopics,
      one.sourceTopicRegex,
      one.repartitionSinkTopics,
      one.repartitionSourceTopics.map(topic),
      one.stateChangelogTopics.map(topic),
      one.copartitionGroups.map((group) => [group.sourceTopics, group.repartitionSourceTopics]),
    ]),
  ]);
}

export function inOrder(subtopologies: readonly Subtopology[]): Subtopology[] {
  return subtopologies.toSorted((one, other) => compareTexts(one.subtopologyId, other.subtopologyId));
}
