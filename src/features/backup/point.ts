/**
 * A restore point: everything that a backup knows about a cluster at one time, except the batches. It is stored as
 * JSON, so a change of these types changes the format that the manual's page on extensions describes.
 */

import type { ClientQuota } from "../../client/admin/access/quotas.ts";
import { sum } from "../../common/core/collections/lists.ts";
import { matchesWildcard } from "../../common/core/text/wildcards.ts";
import {
  isCoordinatorTopic,
  OFFSETS_TOPIC,
  SCHEMAS_TOPIC,
  SHARE_STATE_TOPIC,
  TRANSACTIONS_TOPIC,
} from "../../common/core/topic_names.ts";
import { APPLICATION_LOGS_TOPIC } from "../../common/protocol/records/stream_applications.ts";
import type { Acl } from "../../common/security/acl/acl.ts";

export const POINT_FORMAT = 1;

/** What a user can leave out of a backup. */
export const PARTS = ["groups", "schemas", "acls", "quotas", "users", "cluster-configs"] as const;
export type Part = (typeof PARTS)[number];

export type Configs = Readonly<Record<string, string>>;

export interface SavedPartition {
  /** The partition's log start offset and high watermark. */
  readonly startOffset: number;
  readonly endOffset: number;
  readonly leaderEpoch: number;
  /** The run that stored the object which ends at `endOffset`; null if the partition has no records. */
  readonly run: string | null;
  /** Identifies the last batch, so that the next run can tell whether the log still continues from it. */
  readonly lastBatch: { readonly offset: number; readonly crc: number } | null;
  /** The size of the first copy of the partition, and of all copies that have continued it. */
  readonly firstBytes: number;
  readonly totalBytes: number;
  /**
   * In a compacted topic, the number of records in the chain, and a time at which the log still had all that were stored
   * until then, in Unix milliseconds.
   */
  readonly compared?: { readonly recordCount: number; readonly timeMs: number };
  /** The ids of the producers whose transactions have no marker yet. */
  readonly openProducers: readonly string[];
  /** The commit markers that a restore turns into abort markers, because their transactions may be incomplete. */
  readonly undone: readonly { readonly offset: number; readonly producer: string }[];
  /**
   * In a topic of a coordinator, a restore ignores the records from this offset on, except those of transactions. They
   * may be commits of work that the point lacks. Default: `endOffset`.
   */
  readonly commitsEndOffset?: number;
  /** In a partial point, the log start offset if `startOffset` is lower, for the older committed offsets. */
  readonly trimmedOffset?: number;
  /**
   * Set if the run could not read the partition, and has taken it over from the point before. The value is the time at
   * which the last run that read it began, in Unix milliseconds; 0 if none has. Such a point is partial.
   */
  readonly staleSinceMs?: number;
  /**
   * What a partial point has copied, if that includes commits. Their transactions or results may lie in a stale partition,
   * so the other fields still describe the last state without such commits.
   */
  readonly latest?: SavedPartition;
}

export interface SavedTopic {
  readonly name: string;
  /** The topic's id. A topic of a cluster without ids gets one from its first backup. */
  readonly id: string;
  readonly replicationFactor: number;
  /** Whether the topic gains replicas as its cluster grows. */
  readonly hasAutomaticFactor: boolean;
  readonly configs: Configs;
  /** The names among `configs` whose values the topic has inherited from its brokers. Default: none. */
  readonly inherited?: readonly string[];
  readonly partitions: readonly SavedPartition[];
}

/** A SCRAM credential, with its bytes in Base64. */
export interface SavedCredential {
  readonly name: string;
  readonly mechanism: number;
  readonly iterations: number;
  readonly salt: string;
  readonly storedKey: string;
  readonly serverKey: string;
}

/** The configs that are stored in a cluster for all its brokers. */
export interface SavedClusterConfigs {
  readonly configs: Configs;
  /** The names among `configs` that no user has set, because the controller has taken them from its config file. */
  readonly inherited: readonly string[];
  /** The configs whose values the brokers do not reveal. */
  readonly hidden: readonly string[];
}

export interface SavedSettings {
  /** Absent if the point has left them out. */
  readonly clusterConfigs?: SavedClusterConfigs;
  readonly groups: readonly { readonly name: string; readonly configs: Configs }[];
  readonly acls: readonly Acl[];
  readonly quotas: readonly ClientQuota[];
  readonly users: readonly SavedCredential[];
}

/** When a backup is pruned, in Unix milliseconds, and how long its points are kept. */
export interface PruningNote {
  readonly timeMs: number;
  readonly keepMs: number;
}

/** When runs last did the work that follows the size of the backup. The times are in Unix milliseconds. */
export interface Upkeep {
  /** The number of points and objects with batches at the last check. */
  readonly objectCount: number;
  /** When a run last checked that no object is missing, and the checksum of the reports that it knew. */
  readonly checkedMs: number;
  readonly reports: string;
  /** When a run last pruned, and with which `--keep`; null if none has. */
  readonly pruned: PruningNote | null;
}

export interface Point extends SavedSettings {
  readonly format: typeof POINT_FORMAT;
  readonly run: string;
  readonly clusterId: string;
  /** When the run began, and when it had its last end offsets, in Unix milliseconds. */
  readonly startedMs: number;
  readonly timeMs: number;
  /** The patterns that have selected the topics; empty for all topics. */
  readonly patterns: readonly string[];
  /** The parts that the user has excluded, or that the brokers never reveal. */
  readonly omitted: readonly Part[];
  /** The patterns of the topics that are left out, although `patterns` selects them. Default: none. */
  readonly excludedTopics?: readonly string[];
  /** Default: all upkeep is due. */
  readonly upkeep?: Upkeep;
  readonly topics: readonly SavedTopic[];
}

export const latestOf = (saved: SavedPartition): SavedPartition => saved.latest ?? saved;

/** The names of the partitions that a partial point could not read. */
export function stalePartitionsOf(topics: readonly SavedTopic[]): string[] {
  return topics.flatMap(({ name, partitions }) =>
    partitions.flatMap((saved, index) => latestOf(saved).staleSinceMs === undefined ? [] : `${name}-${index}`)
  );
}

/**
 * Returns a topic for a restore of its own, followed by the coordinators' topics. It does not depend on the stale
 * partitions of other topics, and has no records that were trimmed.
 */
export function aloneOf({ topics }: Point, name: string): [SavedTopic, ...SavedTopic[]] {
  const topic = topics.find((one) => one.name === name)!;
  const isStale = stalePartitionsOf([topic]).length > 0;
  const stateOf = (saved: SavedPartition) => isStale ? saved : latestOf(saved);
  const partitions = topic.partitions.map((saved) => {
    const { startOffset, trimmedOffset = startOffset } = latestOf(saved);
    const state = stateOf(saved);
    return { ...state, startOffset: Math.max(state.startOffset, Math.min(trimmedOffset, state.endOffset)) };
  });
  const coordinators = topics.filter((one) => one !== topic && isCoordinatorTopic(one.name));
  return [
    { ...topic, partitions },
    ...coordinators.map((one) => ({ ...one, partitions: one.partitions.map(stateOf) })),
  ];
}

/** The most records that the topics can have. The count includes transaction markers and aborted records. */
export function recordCountOf(topics: readonly SavedTopic[]): number {
  return sum(
    topics.flatMap(({ partitions }) =>
      partitions.map(({ startOffset, endOffset, compared }) =>
        Math.min(endOffset - startOffset, compared?.recordCount ?? Infinity)
      )
    ),
  );
}

/** The parts that a point lacks. */
export function omittedParts({ omitted, clusterConfigs }: Point): Part[] {
  return [
    ...new Set<Part>([...omitted, ...clusterConfigs === undefined ? ["cluster-configs" as const] : []]),
  ];
}

/** A partition of a point, as far as its objects are concerned. */
export interface SavedLog extends Pick<SavedPartition, "startOffset" | "endOffset" | "run"> {
  readonly topic: Pick<SavedTopic, "id" | "name">;
  readonly index: number;
}

export function savedLog(topic: SavedTopic, index: number, saved = topic.partitions[index]!): SavedLog {
  const { startOffset, endOffset, run } = saved;
  return { topic, index, startOffset, endOffset, run };
}

/** All logs whose objects the topics need. */
export function logsOf(topics: readonly SavedTopic[]): SavedLog[] {
  return topics.flatMap((topic) =>
    topic.partitions.flatMap(({ latest }, index) =>
      latest === undefined ? savedLog(topic, index) : [savedLog(topic, index), savedLog(topic, index, latest)]
    )
  );
}

/** The topics that belong to a part, whichever topics the patterns select. */
export const TOPICS_OF_PARTS: ReadonlyMap<string, Part> = new Map([
  [OFFSETS_TOPIC, "groups"],
  [SHARE_STATE_TOPIC, "groups"],
  [SCHEMAS_TOPIC, "schemas"],
]);

/** The records of these topics mean nothing in another cluster, or are needed only for minutes. */
function isUseless(topic: string): boolean {
  return [TRANSACTIONS_TOPIC, "__remote_log_metadata", APPLICATION_LOGS_TOPIC].includes(topic);
}

export type Selection = Pick<Point, "patterns" | "omitted" | "excludedTopics">;

/** Whether a point has a topic, provided that the topic exists. */
export function isSelected(topic: string, { patterns, omitted, excludedTopics = [] }: Selection): boolean {
  const part = TOPICS_OF_PARTS.get(topic);
  if (part !== undefined) return !omitted.includes(part);
  const matches = (pattern: string) => matchesWildcard(pattern, topic);
  return !isUseless(topic) && (patterns.length === 0 || patterns.some(matches)) &&
    !excludedTopics.some(matches);
}
