/**
 * What a broker knows about a deleted topic while it keeps its replicas. The broker stores it as JSON in a file of its
 * data directories, and sends it to `topic undelete`.
 */

export const DELETED_TOPIC_FORMAT = 1;

/** A partition's state in the last metadata that had it. */
export interface DeletedPartition {
  readonly partitionEpoch: number;
  readonly leader: number;
  readonly isr: readonly number[];
}

export interface KeptReplica {
  readonly partition: number;
  /** The start includes the records in tiered storage. */
  readonly startOffset: number;
  readonly localStartOffset: number;
  readonly highWatermark: number;
  readonly endOffset: number;
  readonly hasOpenTransaction: boolean;
  readonly segments: readonly { readonly baseOffset: number; readonly sizeBytes: number }[];
}

export interface KeptOffset {
  readonly group: string;
  readonly partition: number;
  readonly offset: number;
  readonly metadata: string;
}

export interface DeletedTopicNote {
  readonly format: typeof DELETED_TOPIC_FORMAT;
  readonly name: string;
  readonly topicId: string;
  readonly deletedMs: number;
  readonly replicationFactor: number;
  readonly hasAutomaticFactor: boolean;
  readonly configs: Readonly<Record<string, string>>;
  readonly partitions: readonly DeletedPartition[];
  /** The replicas that this broker keeps. */
  readonly replicas: readonly KeptReplica[];
  /** The committed offsets in the partitions `coordinated` of `__consumer_offsets`, which has `coordinatorCount`. */
  readonly offsets: readonly KeptOffset[];
  readonly coordinated: readonly number[];
  readonly coordinatorCount: number;
}
