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
}

/**
 * Sluice's compact form of a share state. It is used when the state has too many offset ranges for one log record.
 *
 * Every record below `endOffset` counts as finished (acknowledged or archived), with two exceptions:
 * - Records in the offset ranges that are stored with the checkpoint.
 * - Records that are still delayed. They are not listed. A record is still delayed if it is due after `dueMs`, or if it
 *   is due at `dueMs` and its offset is at least `dueOffset`.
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
  /** The back-off after the first delivery, doubled after each further delivery; 0 for none. */
  readonly backoffMs: number;
  readonly maxBackoffMs: number;
  /**
   * Whether delayed delivery is enabled. A record with a due time in a header is then not delivered before that time.
   */
  readonly delays: boolean;
  /** Whether ordering by key is enabled. For each key, only the first unfinished record is then delivered. */
  readonly ordersKeys: boolean;
}

/**
 * Returns whether records can be held back by a back-off, a delay or ordering by key. The start offset can then stay
 * far behind the delivered records.
 */
export function hasWaiting({ backoffMs, delays, ordersKeys }: ShareSettings): boolean {
  return backoffMs > 0 || delays || ordersKeys;
}
