/**
 * What a broker knows about a deleted topic while it keeps its replicas. The broker stores it as JSON in a file of its
 * data directories, and sends it to `topic undelete`.
 */

import type { Uuid } from "../../core/ids.ts";
import type { AlterShareGroupOffsetsRequest } from "../messages/91_alter_share_group_offsets.ts";

export const DELETED_TOPIC_FORMAT = 1;

/** A partition's state at the deletion. */
export interface DeletedPartition {
  /** -1 if the broker has only learned from a snapshot that the topic is gone, so that the state may be outdated. */
  readonly partitionEpoch: number;
  /** Null in the first notes. For an undelete, the broker derives it from the log. */
  readonly leaderEpoch: number | null;
  readonly leader: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
}

export interface KeptReplica {
  readonly partition: number;
  /** The start includes the records in tiered storage. */
  readonly startOffset: number;
  readonly localStartOffset: number;
  readonly highWatermark: number;
  readonly endOffset: number;
  readonly recoveryPoint: number;
  readonly firstDirtyOffset: number;
  /** The timestamp of the first batch; null if there is none. */
  readonly oldestMs: number | null;
  /** Whether retention must open the log whatever `oldestMs` says, for example to finish a trim. */
  readonly needsUpkeep: boolean;
  /** Set for an undelete if a power cut has taken records that may have been committed. It is not stored. */
  readonly isShort?: boolean;
  readonly hasOpenTransaction: boolean;
  readonly segments: readonly { readonly baseOffset: number; readonly sizeBytes: number }[];
}

export interface KeptOffset {
  readonly group: string;
  readonly partition: number;
  readonly offset: number;
  readonly metadata: string;
}

/** The state of a share group's records from its start offset on. */
export type ShareProgress = NonNullable<
  AlterShareGroupOffsetsRequest["topics"][number]["partitions"][number]["progress"]
>;

/** The jobs of a share group in one partition. The start offset is -1 if no member has fetched from it. */
export interface KeptQueue {
  readonly group: string;
  readonly partition: number;
  readonly offset: number;
  readonly progress: ShareProgress;
}

/** What a broker has had in the partitions `shards` of a coordinator's topic, which has `shardCount` partitions. */
export interface Coordinated<Entry> {
  readonly entries: readonly Entry[];
  readonly shards: readonly number[];
  readonly shardCount: number;
}

export interface DeletedTopicNote {
  readonly format: typeof DELETED_TOPIC_FORMAT;
  readonly name: string;
  readonly topicId: Uuid;
  readonly deletedMs: number;
  /** The run of the operating system in which the note was written; null if that is unknown. */
  readonly bootId: string | null;
  /** The leader epoch of the topic's last undelete before this deletion; 0 if there was none. */
  readonly undeletedEpoch: number;
  readonly replicationFactor: number;
  readonly hasAutomaticFactor: boolean;
  readonly configs: Readonly<Record<string, string>>;
  readonly partitions: readonly DeletedPartition[];
  /** The replicas that this broker keeps. */
  readonly replicas: readonly KeptReplica[];
  readonly offsets: Coordinated<KeptOffset>;
  readonly queues: Coordinated<KeptQueue>;
  /** The groups for which an open transaction had offsets in the topic. */
  readonly undecidedGroups: readonly string[];
  /** What an unfinished undelete had still to restore. It counts only where a group has nothing newer. */
  readonly earlier: { readonly offsets: readonly KeptOffset[]; readonly queues: readonly KeptQueue[] };
}
