/** The records that a member of a share group has acquired, and their acknowledgements (KIP-932, KIP-1222). */

import type { KafkaRecord } from "../../common/records/record.ts";
import { FetchedRecords } from "../consumer/fetched.ts";
import type { TopicPartition } from "../leaders.ts";

/**
 * The acknowledgement types, with Kafka's numbers. A gap is an acquired offset without a record, such as a transaction
 * marker. An unused record is released without having run.
 */
const ACKNOWLEDGE_TYPES = { gap: 0, accept: 1, release: 2, unused: 2, reject: 3, renew: 4 } as const;

/** A topic partition in a share session. */
export interface SharePlace extends TopicPartition {
  readonly topicId: string;
  /** Its {@link keyOfPlace}. */
  readonly key: string;
}

/** A record that a worker has acquired. Its key and value point into the buffer of the response. */
export interface Delivery extends TopicPartition, KafkaRecord {
  readonly topicId: string;
  /** How many times the record has been delivered; 1 for the first delivery. */
  readonly deliveryCount: number;
}

/**
 * The result of a job. A Sluice broker writes `reason` into the record's dead letter, and waits `retryAfterMs` instead of
 * the group's back-off. It does not count the delivery of an unused record. Kafka ignores all three.
 */
export type Outcome =
  | { readonly type: "accept" }
  | { readonly type: "unused"; readonly retryAfterMs?: number }
  | {
    readonly type: "release" | "reject";
    readonly reason: string;
    readonly retryAfterMs?: number | undefined;
  };

/** The longest pause before a retry that the protocol can express: about 24 days. */
export const MAX_RETRY_AFTER_MS = 0x7fffffff;

export interface Acknowledgement {
  readonly place: SharePlace;
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly type: keyof typeof ACKNOWLEDGE_TYPES;
  readonly reason?: string | undefined;
  readonly retryAfterMs?: number | undefined;
  /** Called once: with true when the broker has stored it, and with false if no broker will confirm that. */
  onResult?: ((isStored: boolean) => void) | undefined;
}

interface AcquiredRange {
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly deliveryCount: number;
}

/** Failure reasons are truncated to this length, because the broker keeps no more. */
const MAX_REASON_LENGTH = 1_000;

/**
 * Extracts the acquired records from a ShareFetch response. The batches in the response may also contain records that
 * were not acquired. If an acquired offset has no record, it is returned in `gaps`. Throws `DecodeError` for a corrupt
 * batch.
 */
export function acquiredIn(
  place: SharePlace,
  response: { readonly records: Uint8Array | null; readonly acquiredRecords: readonly AcquiredRange[] },
): { readonly deliveries: Delivery[]; readonly gaps: Acknowledgement[] } {
  const deliveries: Delivery[] = [];
  const gaps: Acknowledgement[] = [];
  const ranges = response.acquiredRecords.toSorted((a, b) => a.firstOffset - b.firstOffset);
  if (ranges.length === 0) return { deliveries, gaps };
  const { topic, topicId, partition } = place;
  const records = new FetchedRecords(place, {
    records: response.records ?? new Uint8Array(0),
    fromOffset: ranges[0]!.firstOffset,
    highWatermark: -1,
    abortedTransactions: null,
  }).cursor();
  let record = records.next();
  for (const { firstOffset, lastOffset, deliveryCount } of ranges) {
    let next = firstOffset;
    const skipTo = (offset: number) => {
      if (offset > next) gaps.push({ place, firstOffset: next, lastOffset: offset - 1, type: "gap" });
      next = offset + 1;
    };
    for (; record !== null && record.offset <= lastOffset; record = records.next()) {
      if (record.offset < firstOffset) continue;
      const { offset, timestamp, key, value, headers } = record;
      skipTo(offset);
      deliveries.push({ topic, topicId, partition, offset, timestamp, key, value, headers, deliveryCount });
    }
    skipTo(lastOffset + 1);
  }
  return { deliveries, gaps };
}

/**
 * Builds the `topics` field of a share request from partitions (`places`) and acknowledgements. Consecutive offsets
 * with the same acknowledgement are merged into one range.
 */
export function shareTopics(
  places: readonly SharePlace[],
  acknowledgements: readonly Acknowledgement[] = [],
) {
  const topics: { readonly topicId: string; readonly partitions: NamedPartition[] }[] = [];
  const named = new Map<string, NamedPartition>();
  const batchesOf = (place: SharePlace) => {
    const { topicId, partition: partitionIndex, key } = place;
    let partition = named.get(key);
    if (partition === undefined) {
      named.set(key, partition = { partitionIndex, acknowledgementBatches: [] });
      const topic = topics.find((one) => one.topicId === topicId);
      if (topic === undefined) topics.push({ topicId, partitions: [partition] });
      else topic.partitions.push(partition);
    }
    return partition.acknowledgementBatches;
  };
  for (const place of places) batchesOf(place);
  for (const one of acknowledgements.toSorted((a, b) => a.firstOffset - b.firstOffset)) {
    addTo(batchesOf(one.place), one);
  }
  return topics;
}

interface NamedPartition {
  readonly partitionIndex: number;
  readonly acknowledgementBatches: AcknowledgementBatch[];
}

interface AcknowledgementBatch {
  readonly firstOffset: number;
  lastOffset: number;
  readonly acknowledgeTypes: readonly number[];
  readonly reason: string | null;
  readonly retryAfterMs: number;
  readonly isUnused: boolean;
}

function addTo(batches: AcknowledgementBatch[], one: Acknowledgement): void {
  const { firstOffset, lastOffset, retryAfterMs = -1 } = one;
  const type: number = ACKNOWLEDGE_TYPES[one.type];
  const reason = one.reason?.slice(0, MAX_REASON_LENGTH) ?? null;
  const isUnused = one.type === "unused";
  const last = batches.at(-1);
  const continues = last?.lastOffset === firstOffset - 1 && last.acknowledgeTypes[0] === type &&
    last.reason === reason && last.retryAfterMs === retryAfterMs && last.isUnused === isUnused;
  if (continues) last.lastOffset = lastOffset;
  else batches.push({ firstOffset, lastOffset, acknowledgeTypes: [type], reason, retryAfterMs, isUnused });
}

/**
 * Names a job, the same in each delivery. The timestamp tells it from a later record that gets its offset after a power
 * cut.
 */
export function idOf({ topicId, partition, offset, timestamp }: Delivery): string {
  return `${topicId}.${partition}.${offset}.${timestamp}`;
}

export function keyOfPlace(topicId: string, partition: number): string {
  return `${topicId}-${partition}`;
}
