/**
 * Fits a topology to the topics of the cluster (KIP-1071). It derives the partition counts of the internal topics and
 * the number of tasks, and checks that joined topics are co-partitioned. The messages are Kafka's.
 *
 * Missing or wrongly partitioned topics give a layout with a `status`, which can resolve later. An invalid topology
 * gives an error. Missing internal topics are only listed here; the broker creates them.
 */

import type { Long } from "../../../../common/core/bytes/long.ts";
import { sum } from "../../../../common/core/collections/lists.ts";
import type { TopicsImage } from "../../../../common/metadata/image.ts";
import { ErrorCode } from "../../../../common/protocol/error_codes.ts";
import { type Refusal, refuse } from "../../refusal.ts";
import { cachedByPair } from "../assigned/subscriptions.ts";
import { hashOf } from "../assigned/targets.ts";
import {
  inOrder,
  inputsOf,
  type InternalTopic,
  Status,
  type Subtopology,
  topicsOf,
  type Topology,
} from "./topology.ts";
import type { TaskIds } from "./tasks.ts";

/**
 * The maximum number of tasks in a topology. This many fit into the record of one member, at the default
 * `max.message.bytes`.
 */
const MAX_TASKS = 100_000;

/** The maximum number of topics in a co-partitioning error, so that it fits into a protocol string. */
const LISTED_TOPICS = 100;

/** A subtopology whose internal topics have their partition counts. */
export interface SizedSubtopology extends Subtopology {
  readonly tasks: number;
}

export interface Layout {
  /** Changes when a topic of the topology is created, is deleted, or gets more partitions. */
  readonly hash: Long;
  /** The reason why tasks cannot be assigned; null if they can. */
  readonly status: { readonly statusCode: number; readonly statusDetail: string } | null;
  /** The subtopologies by id; empty unless `status` is null. */
  readonly subtopologies: ReadonlyMap<string, SizedSubtopology>;
  readonly missingTopics: readonly InternalTopic[];
}

/** Every heartbeat needs the layout, and it changes only with the topics. */
export const layoutOf = cachedByPair((topology: Topology, topics: TopicsImage): Layout | Refusal =>
  computeLayout(inOrder(topology.subtopologies), topics)
);

/** The partitions that these tasks read. A task has none of an input topic with fewer partitions than the others. */
export function inputPartitions(
  tasks: readonly TaskIds[],
  subtopologies: readonly Subtopology[],
  topics: TopicsImage,
): { topic: string; partitions: number[] }[] {
  const byId = new Map(subtopologies.map((one) => [one.subtopologyId, one]));
  return tasks.flatMap(({ subtopologyId, partitions }) => {
    const subtopology = byId.get(subtopologyId);
    return (subtopology === undefined ? [] : inputsOf(subtopology)).map((topic) => {
      const count = topics.byName.get(topic)?.partitions.length ?? 0;
      return { topic, partitions: partitions.filter((partition) => partition < count) };
    });
  }).filter(({ partitions }) => partitions.length > 0);
}

function computeLayout(subtopologies: readonly Subtopology[], topics: TopicsImage): Layout | Refusal {
  const hash = hashOf(new Set(topicsOf(subtopologies)), topics);
  const notReady = (
    statusCode: number,
    statusDetail: string,
    missingTopics: InternalTopic[] = [],
  ): Layout => ({
    hash,
    status: { statusCode, statusDetail },
    subtopologies: new Map(),
    missingTopics,
  });
  const existing = (name: string) => topics.byName.get(name)?.partitions.length;
  const absent = subtopologies.flatMap(({ sourceTopics }) => sourceTopics.filter((name) => !existing(name)));
  if (absent.length > 0) {
    return notReady(Status.MISSING_SOURCE_TOPICS, `Source topics ${summary(absent.sort())} are missing.`);
  }
  const counts = repartitionCounts(subtopologies, existing);
  if (typeof counts === "string") return refuse(ErrorCode.STREAMS_INVALID_TOPOLOGY, counts);
  const countOf = (name: string) => existing(name) ?? counts.get(name)!;
  const mismatch = copartition(subtopologies, counts, countOf);
  if (mismatch !== null) return notReady(Status.INCORRECTLY_PARTITIONED_TOPICS, mismatch);

  const sized = subtopologies.map((one): SizedSubtopology => {
    const tasks = Math.max(...inputsOf(one).map(countOf));
    return {
      ...one,
      tasks,
      repartitionSourceTopics: one.repartitionSourceTopics.map((topic) => ({
        ...topic,
        partitions: counts.get(topic.name)!,
      })),
      stateChangelogTopics: one.stateChangelogTopics.map((topic) => ({ ...topic, partitions: tasks })),
    };
  });
  const tasks = sum(sized.map(({ tasks }) => tasks));
  if (tasks > MAX_TASKS) {
    return refuse(
      ErrorCode.STREAMS_INVALID_TOPOLOGY,
      `The topology has ${tasks} tasks; expected at most ${MAX_TASKS}.`,
    );
  }
  const internal = new Map(
    sized.flatMap((one) => [...one.repartitionSourceTopics, ...one.stateChangelogTopics]).map((
      one,
    ) => [one.name, one]),
  );
  for (const { name, partitions } of internal.values()) {
    if ((existing(name) ?? partitions) === partitions) continue;
    return notReady(
      Status.INCORRECTLY_PARTITIONED_TOPICS,
      `Existing topic ${name} has different number of partitions: expected ${partitions}, found ${
        existing(name)
      }`,
    );
  }
  const missing = [...internal.values()].filter(({ name }) => !existing(name));
  if (missing.length > 0) {
    const names = missing.map(({ name }) => name).sort();
    return notReady(
      Status.MISSING_INTERNAL_TOPICS,
      `Internal topics are missing: ${summary(names)}`,
      missing,
    );
  }
  return {
    hash,
    status: null,
    subtopologies: new Map(sized.map((one) => [one.subtopologyId, one])),
    missingTopics: [],
  };
}

/**
 * Returns the partition count of each repartition topic, or an error message. A topic without a count of its own gets
 * the largest count among the inputs of the subtopology that writes it.
 */
function repartitionCounts(
  subtopologies: readonly Subtopology[],
  existing: (name: string) => number | undefined,
): Map<string, number> | string {
  const read = subtopologies.flatMap(({ repartitionSourceTopics }) => repartitionSourceTopics);
  const counts = new Map(read.filter((one) => one.partitions > 0).map((one) => [one.name, one.partitions]));
  for (let open = subtopologies; open.length > 0;) {
    const waiting = open.filter(({ sourceTopics, repartitionSourceTopics, repartitionSinkTopics }) => {
      const unsized = repartitionSinkTopics.filter((name) => !counts.has(name));
      if (unsized.length === 0) return false;
      const inputs = [
        ...sourceTopics.map(existing),
        ...repartitionSourceTopics.map(({ name }) => counts.get(name)),
      ];
      const count = Math.max(0, ...inputs.map((one) => one ?? 0));
      if (count > 0) { for (const name of unsized) counts.set(name, count); }
      return count === 0;
    });
    if (waiting.length === open.length) {
      return "Failed to compute number of partitions for all repartition topics. There may be loops in the topology " +
        "that cannot be resolved.";
    }
    open = waiting;
  }
  if (read.every(({ name }) => counts.has(name))) return counts;
  return "Failed to compute number of partitions for all repartition topics, because a repartition source topic is " +
    "never used as a sink topic.";
}

/**
 * Gives the repartition topics of each copartition group the count of the group's other topics, in `counts`. Returns
 * the error message if a group cannot have one count.
 */
function copartition(
  subtopologies: readonly Subtopology[],
  counts: Map<string, number>,
  countOf: (name: string) => number,
): string | null {
  for (const { sourceTopics, repartitionSourceTopics, copartitionGroups } of subtopologies) {
    for (const group of copartitionGroups) {
      const sources = group.sourceTopics.map((index) => sourceTopics[index]!);
      const repartitioned = group.repartitionSourceTopics.map((index) => repartitionSourceTopics[index]!);
      const fixed = repartitioned.filter(({ partitions }) => partitions > 0).map(({ name }) => name);
      const deciding = sources.length > 0 ? sources : fixed;
      if (new Set(deciding.map(countOf)).size > 1) {
        const listed = deciding.toSorted().map((name) => `${name}=${countOf(name)}`).slice(0, LISTED_TOPICS)
          .join(", ");
        return `Following topics do not have the same number of partitions: [{${listed}}]`;
      }
      const count = Math.max(
        ...(deciding.length > 0 ? deciding : repartitioned.map(({ name }) => name)).map(countOf),
      );
      for (const { name, partitions } of repartitioned) {
        if (partitions === 0) counts.set(name, count);
        else if (countOf(name) !== count) {
          return `Number of partitions [${
            countOf(name)
          }] of repartition topic [${name}] doesn't match number of ` +
            `partitions [${count}] of the source topic.`;
        }
      }
    }
  }
  return null;
}

const NAMED_TOPICS = 3;

function summary(names: readonly string[]): string {
  const all = [...new Set(names)];
  const more = all.length - NAMED_TOPICS;
  return all.slice(0, NAMED_TOPICS).join(", ") + (more > 0 ? ` and ${more} additional topics` : "");
}
