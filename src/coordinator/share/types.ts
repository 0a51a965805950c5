/** The states of records in share groups (KIP-932), how they are stored, and the settings of a group. */

/** With Kafka's numbers. ACKNOWLEDGED and ARCHIVED are final. */
export const RecordState = {
  AVAILABLE: 0,
  ACQUIRED: 1,
  ACKNOWLEDGED: 2,
  /** On its way to the dead-letter topic (KIP-1191). */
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
 * Sluice's compact form of a state that has too many ranges for one record. Below `endOffset`, a record is unfinished
 * in two cases: it is in a stored range, or it waits for its due time. Waiting records are not listed: their (due time,
 * offset) is at or after (`dueMs`, `dueOffset`). All other records below `endOffset` are finished. Kafka ignores a
 * checkpoint and delivers these finished records again.
 */
export interface Checkpoint {
  readonly endOffset: number;
  /** -1 when no record waits. */
  readonly dueMs: number;
  readonly dueOffset: number;
}

/** The stored state of a group in one partition. */
export interface StoredState {
  /** -1 until the leader has applied `share.auto.offset.reset`. */
  readonly startOffset: number;
  readonly stateBatches: readonly StateBatch[];
  readonly checkpoint: Checkpoint | null;
}

/** Changes of a stored state. With a checkpoint, the ranges replace all stored ones. */
export interface StateWrite extends StoredState {
  /** The number of finished records at or after the start offset, used to compute the lag; -1 if unknown. */
  readonly deliveryCompleteCount: number;
}

/** The configs of a group that its partitions use. */
export interface ShareSettings {
  readonly lockMs: number;
  readonly deliveryLimit: number;
  readonly maxLocks: number;
  readonly mayRenew: boolean;
  readonly hasDeadLetters: boolean;
  /** The back-off after the first delivery, doubled after each further delivery; 0 for none. */
  readonly backoffMs: number;
  readonly maxBackoffMs: number;
  /** Whether records wait for the due time in their header. */
  readonly delays: boolean;
  /** Whether only the first unfinished record of a key is delivered. */
  readonly ordersKeys: boolean;
}

/** Whether records may wait, so that the start offset can stay far behind the deliveries. */
export function hasWaiting({ backoffMs, delays, ordersKeys }: ShareSettings): boolean {
  return backoffMs > 0 || delays || ordersKeys;
}
