/** The states of records in share groups (KIP-932), how they are stored, and the settings of a group. */

/** The delivery states of a record, with Kafka's numbers. ACKNOWLEDGED and ARCHIVED are final. */
export const RecordState = {
  AVAILABLE: 0,
  ACQUIRED: 1,
  ACKNOWLEDGED: 2,
  /** The record is being written to the dead-letter topic (KIP-1191). */
  ARCHIVING: 3,
  ARCHIVED: 4,
} as const;

export function isFinal(state: number): boolean {
  return state === RecordState.ACKNOWLEDGED || state === RecordState.ARCHIVED;
}

/** Consecutive offsets with the same state and delivery count. */
export interface StateBatch {
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly deliveryState: number;
  readonly deliveryCount: number;
  /** The wall-clock time of the next delivery, after a back-off or as a worker or an operator chose; -1 for none. */
  readonly retryAtMs: number;
  /** Why the last delivery failed; null for finished records. */
  readonly reason: string | null;
}

/**
 * Sluice's compact form of a share state, for a state that has too many offset ranges to fit in one log record.
 *
 * All records below `endOffset` are finished (acknowledged or archived), except for:
 * - records in the offset ranges that are stored with the checkpoint
 * - records whose delivery is delayed until after `dueMs`
 * - records whose delivery is delayed until exactly `dueMs`, and whose offset is at least `dueOffset`
 *
 * A Kafka broker would ignore the checkpoint and deliver the finished records again.
 */
export interface Checkpoint {
  readonly endOffset: number;
  /** The due time of the first delayed record; -1 if no record is delayed. */
  readonly dueMs: number;
  readonly dueOffset: number;
}

/** The delivery state that is stored for one share group and one partition. */
export interface StoredState {
  /** The first unfinished offset; -1 until the partition leader has applied `share.auto.offset.reset`. */
  readonly startOffset: number;
  readonly stateBatches: readonly StateBatch[];
  readonly checkpoint: Checkpoint | null;
}

/** An update of a stored share state. If it has a checkpoint, its ranges replace all stored ranges. */
export interface StateWrite extends StoredState {
  /** The number of finished records at or after the start offset, used to compute the lag; -1 if unknown. */
  readonly deliveryCompleteCount: number;
}

/** The configs of a share group that control how the records of its partitions are delivered. */
export interface ShareSettings {
  readonly lockMs: number;
  readonly deliveryLimit: number;
  readonly maxLocks: number;
  readonly mayRenew: boolean;
  readonly hasDeadLetters: boolean;
  /**
   * If true, a dead letter also contains the original headers and the consumer's failure reason, and the record waits
   * until that copy is written.
   */
  readonly copiesWholeRecords: boolean;
  /** The back-off after the first delivery, doubled after each further delivery; 0 for none. */
  readonly backoffMs: number;
  readonly maxBackoffMs: number;
  /**
   * Whether delayed delivery is enabled. If so, a record header can specify the earliest time at which the record is
   * delivered.
   */
  readonly delays: boolean;
  /** Whether ordering by key is enabled. For each key, only the first unfinished record is then delivered. */
  readonly ordersKeys: boolean;
}

/**
 * Returns whether records can be held back by a back-off, a delay, ordering by key or their dead letter. The start
 * offset can then stay far behind the delivered records.
 */
export function hasWaiting({ backoffMs, delays, ordersKeys, copiesWholeRecords }: ShareSettings): boolean {
  return backoffMs > 0 || delays || ordersKeys || copiesWholeRecords;
}
