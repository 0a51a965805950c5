/** The data for the screens, combined from the cluster metadata (`layout`) and the newest live update (`pulse`). */

import { computed } from "@preact/signals";
import {
  type CountedPartition,
  countPartitions,
  lacksReplicas,
} from "../../../../../common/core/partition_health.ts";
import { finish } from "../../../../../common/core/work/steps.ts";
import type {
  BrokerLayout,
  GroupSnapshot,
  Layout,
  PartitionLayout,
  Pulse,
  RemoteSnapshot,
  StorageSnapshot,
  TopicLayout,
} from "../../snapshot.ts";
import { totalLag } from "../../../../../common/core/lag.ts";
import { OFFSETS_TOPIC } from "../../../../../common/core/topic_names.ts";
import { APPLICATIONS_TOPIC } from "../../../../../common/protocol/records/stream_applications.ts";
import { count, plural } from "../format.ts";
import { connection, groups, layout, pulse, storage } from "./live.ts";

export interface BrokerView extends BrokerLayout {
  /** The number of partitions that this broker leads, excluding internal topics. */
  readonly leaders: number;
  readonly replicas: number;
  /** The number of partitions of internal topics that this broker leads. */
  readonly internalLeaders: number;
  readonly internalReplicas: number;
  /** The number of this broker's replicas that are out of sync, including those of internal topics. */
  readonly outOfSync: number;
  readonly dataBytes: number;
  readonly isVoter: boolean;
  readonly isActiveController: boolean;
  readonly isServingPage: boolean;
}

export interface PartitionView extends PartitionLayout, CountedPartition {
  readonly topic: string;
  readonly index: number;
  /** The partition's log start offset; -1 if unknown. */
  readonly start: number;
  readonly end: number;
  readonly sizeBytes: number;
  readonly remote: RemoteSnapshot | null;
  readonly health: PartitionHealth;
}

/**
 * The health of a partition, from worst to best: no leader, too few in-sync replicas for acks=all, some replicas out of
 * sync, healthy.
 */
export type PartitionHealth = "offline" | "under-min-isr" | "under-replicated" | "well";

export interface TopicView extends Pick<TopicLayout, "name" | "topicId" | "isInternal"> {
  readonly replication: number;
  /**
   * The sum of the partitions' offset ranges, which is an upper bound of the record count. This and `sizeBytes`, the
   * size of the leader replicas, are -1 if unknown for any partition.
   */
  readonly records: number;
  readonly sizeBytes: number;
  readonly partitions: readonly PartitionView[];
}

export interface GroupView extends GroupSnapshot {
  /** The group's total lag, in records. */
  readonly lag: number;
  /** False if `lag` leaves out partitions that are unavailable or lack offsets, or may leave out hidden topics. */
  readonly isLagComplete: boolean;
  readonly topics: readonly string[];
}

export const topicViews = computed(() => topicsOf(layout.value, pulse.value, storage.value));
export const brokerViews = computed(() => brokersOf(layout.value, pulse.value, storage.value));
export const groupViews = computed(() => groups.value?.map(groupViewOf) ?? []);
/** The reason why no broker lists some groups; null if all coordinators are available. */
export const whyGroupsAreMissing = computed(() => {
  if (connection.value === "lost") return "the page has no connection to the cluster";
  if (hasNoController.value) return "the cluster does not respond";
  const offsets = layout.value?.topics.find(({ name }) => name === OFFSETS_TOPIC);
  if (offsets?.partitions.some(({ leader }) => leader < 0)) {
    return `a partition of ${OFFSETS_TOPIC} has no leader`;
  }
  return pulse.value?.areGroupsLoading ? "a coordinator is still loading" : null;
});
export const mayMissGroups = computed(() => whyGroupsAreMissing.value !== null);
/**
 * The topics without their offsets and sizes. It is recomputed only when the metadata changes, not with every live
 * update.
 */
export const topicShapes = computed(() => topicsOf(layout.value, null, null));
/** All partitions of the topics in {@link topicShapes}, as one flat list. */
export const partitionShapes = computed(() => topicShapes.value.flatMap(({ partitions }) => partitions));

/** Counts partitions as `sluice cluster status` does. */
export const countsOf = (partitions: readonly PartitionView[]) => finish(countPartitions(partitions));
/** The leaders and replicas of each broker: those of users' topics, and those of internal topics. */
const hosted = computed(() =>
  [false, true].map((wanted) =>
    countsOf(
      topicShapes.value.flatMap(({ isInternal, partitions }) => isInternal === wanted ? partitions : []),
    )
      .byBroker
  )
);

/** Whether nothing is known of the cluster's present state. */
export const isUnknown = computed(() => layout.value === null || connection.value === "lost");

/**
 * Whether the user can see the topic that stores deployed stream applications. False if the cluster has no such topic.
 */
export const runsApplications = computed(() =>
  layout.value?.topics.some(({ name }) => name === APPLICATIONS_TOPIC) === true
);

function healthOf(partition: PartitionLayout, minIsr: number): PartitionHealth {
  if (partition.leader < 0) return "offline";
  if (lacksReplicas(partition, minIsr)) return "under-min-isr";
  return lacksReplicas(partition) ? "under-replicated" : "well";
}

function topicsOf(
  known: Layout | null,
  now: Pulse | null,
  disks: StorageSnapshot | null,
): readonly TopicView[] {
  if (known === null) return [];
  const replicas = new Map(
    disks?.replicas.map((one) => [`${one.topic}/${one.partition}/${one.broker}`, one]),
  );
  const offsets = now?.version === known.version ? now.offsets : null;
  return known.topics.map((topic, index) => {
    const { starts = [], ends = [] } = offsets?.[index] ?? {};
    const partitions = topic.partitions.map((partition, number): PartitionView => {
      const leading = replicas.get(`${topic.name}/${number}/${partition.leader}`);
      return {
        ...partition,
        minInsyncReplicas: topic.minInsyncReplicas,
        topic: topic.name,
        index: number,
        start: starts[number] ?? -1,
        end: ends[number] ?? -1,
        sizeBytes: leading?.sizeBytes ?? -1,
        remote: leading?.remote ?? null,
        health: healthOf(partition, topic.minInsyncReplicas),
      };
    });
    return topicViewOf(topic, partitions);
  });
}

export function topicViewOf(
  { name, topicId, isInternal }: TopicLayout | TopicView,
  partitions: readonly PartitionView[],
): TopicView {
  const sum = (value: (one: PartitionView) => number) =>
    partitions.some((one) => value(one) < 0) ? -1 : partitions.reduce((total, one) => total + value(one), 0);
  return {
    name,
    topicId,
    isInternal,
    replication: Math.max(
      0,
      ...partitions.map(({ replicas, removing = [] }) => replicas.length - removing.length),
    ),
    records: sum(({ start, end }) => end < 0 || start < 0 ? -1 : Math.max(0, end - start)),
    sizeBytes: sum(({ sizeBytes }) => sizeBytes),
    partitions,
  };
}

function brokersOf(
  known: Layout | null,
  now: Pulse | null,
  disks: StorageSnapshot | null,
): readonly BrokerView[] {
  if (known === null) return [];
  const voters = new Set((now?.quorum?.replicas ?? []).filter(({ isVoter }) => isVoter).map(({ id }) => id));
  const [own, internal] = hosted.value;
  return known.brokers.map((broker) => {
    const { id } = broker;
    const here = partitionShapes.value.filter(({ replicas }) => replicas.includes(id));
    const stored = (disks?.replicas ?? []).filter((replica) => replica.broker === id);
    return {
      ...broker,
      leaders: own!.get(id)?.leaders ?? 0,
      replicas: own!.get(id)?.replicas ?? 0,
      internalLeaders: internal!.get(id)?.leaders ?? 0,
      internalReplicas: internal!.get(id)?.replicas ?? 0,
      outOfSync: here.filter(({ isr, adding }) => !isr.includes(id) && !adding?.includes(id)).length,
      dataBytes: stored.length === 0 ? -1 : stored.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
      isVoter: voters.has(id),
      isActiveController: now?.quorum?.leaderId === id,
      isServingPage: known.nodeId === id,
    };
  });
}

function groupViewOf(group: GroupSnapshot): GroupView {
  const { lag, isLagComplete } = totalLag(group);
  const topics = [...new Set(group.committed.map(({ topic }) => topic))].sort();
  return { ...group, lag: lag ?? 0, isLagComplete, topics };
}

/** Whether a group that lacks offsets somewhere lacks any in `topic`, where it has `committed` of them. */
export function lacksOffsetsIn(topic: string, committed: number): boolean {
  return committed !== topicShapes.value.find(({ name }) => name === topic)?.partitions.length;
}

/**
 * Formats a count such as `3 topics and 1 internal`. Topics that users created and Kafka's internal topics are counted
 * separately.
 */
export function withInternal(one: string, things: readonly { readonly isInternal: boolean }[]): string {
  const internal = things.filter(({ isInternal }) => isInternal).length;
  return `${plural(things.length - internal, one)}${
    internal === 0 ? "" : ` and ${count(internal)} internal`
  }`;
}

/**
 * Whether the shown brokers and leaders may be outdated, because the page has lost its connection or no controller
 * responds.
 */
export const isStale = computed(() => connection.value === "lost" || hasNoController.value);

/** Whether the user may not describe the cluster, and therefore gets neither its quorum nor its disks. */
export const isClusterHidden = computed(() =>
  pulse.value?.isQuorumHidden === true && !storage.value?.disks.length
);

const hasNoController = computed(() => pulse.value?.quorum === null && !pulse.value.isQuorumHidden);

export interface Trouble {
  readonly tone: "bad" | "warn";
  readonly text: string;
  readonly href: string;
}

/** The counts of unavailable brokers and partitions in the live updates, worst first. The findings explain them. */
export const troubles = computed<readonly Trouble[]>(() => {
  const found: Trouble[] = [];
  const { offline, underMinIsr, underReplicated } = countsOf(partitionShapes.value).totals;
  const say = (tone: Trouble["tone"], amount: number, one: string, many: string) => {
    if (amount > 0) found.push({ tone, text: plural(amount, one, many), href: "#/brokers" });
  };
  say("bad", offline, "partition has no leader", "partitions have no leader");
  say("bad", underMinIsr, "partition refuses acks=all", "partitions refuse acks=all");
  if (hasNoController.value) {
    found.push({ tone: "bad", text: "no controller responds", href: "#/quorum" });
  }
  const fenced = brokerViews.value.filter(({ isFenced }) => isFenced).length;
  say("warn", fenced, "broker is fenced", "brokers are fenced");
  say("warn", underReplicated, "partition lacks in-sync replicas", "partitions lack in-sync replicas");
  return found;
});
