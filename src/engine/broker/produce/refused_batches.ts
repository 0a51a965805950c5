/**
 * Gives the batches in flight behind a refused one the same retriable error, so that none overtakes it. This applies to
 * idempotent and transactional producers. To "hold back" a batch means to reject it in this way; nothing is queued.
 *
 * Left to the log, such a batch does harm in one of two ways:
 * - If the log does not know the producer yet, it accepts any sequence. librdkafka then reports the refused batch as
 *   delivered too, and its records are lost (KAFKA-15591).
 * - Otherwise the error is OUT_OF_ORDER_SEQUENCE_NUMBER, and the producer bumps its epoch. librdkafka then resends the
 *   unacknowledged batches of all its partitions in the new epoch, and those that were already stored are stored twice
 *   (https://github.com/confluentinc/librdkafka/issues/4953).
 *
 * The refused batch may also have gone to the leader before this one. librdkafka can then send the next one first. So a
 * new leader holds back the first batch that it gets from an unknown producer, unless that batch has sequence 0.
 *
 * A batch is held back only once. If it comes again before the refused one, its producer has given that one up.
 */

import type { Long } from "../../../common/core/bytes/long.ts";
import { BoundedMap } from "../../../common/core/collections/bounded_map.ts";
import { MAX_NAME_LENGTH } from "../../../common/core/topic_names.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { BatchCursor } from "../../../common/records/batch.ts";
import type { RequestContext } from "../../server/handlers.ts";
import type { Partition } from "../replica/partition.ts";

/** The errors after which every producer sends its batch again. */
const RETRIED: ReadonlySet<number> = new Set([
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.UNKNOWN_TOPIC_ID,
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.LEADER_NOT_AVAILABLE,
  ErrorCode.REQUEST_TIMED_OUT,
  ErrorCode.NOT_ENOUGH_REPLICAS,
  ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND,
  ErrorCode.KAFKA_STORAGE_ERROR,
  ErrorCode.CONCURRENT_TRANSACTIONS,
]);

/** The refusals that are kept for one connection. A client can name any number of partitions that do not exist. */
const MAX_REFUSALS = 4096;

type Connection = RequestContext["connection"];

/** Identifies a batch of an idempotent or transactional producer. */
export interface SentBatch {
  /** The topic's name or id, whichever the request has. The broker may not know it yet. */
  readonly topic: string;
  readonly index: number;
  readonly producerId: Long;
  readonly producerEpoch: number;
  readonly baseSequence: number;
}

interface Refusal {
  readonly batch: SentBatch;
  readonly errorCode: number;
}

/** Reads the identity of the batch in `records`; null if it has no producer id. */
export function sentBatchOf(topic: string, index: number, records: Uint8Array): SentBatch | null {
  const batch = new BatchCursor(records);
  if (!batch.next() || batch.producerId < 0) return null;
  const { producerId, producerEpoch, baseSequence } = batch;
  return { topic, index, producerId, producerEpoch, baseSequence };
}

/** The last refused batch of each connection, producer and partition. */
export class RefusedBatches {
  readonly #last = new WeakMap<Connection, Map<string, Refusal>>();
  /** The unknown producers that each partition has held back in its leader epoch. A retry may use a new connection. */
  readonly #held = new WeakMap<Partition, { readonly leaderEpoch: number; readonly ids: Set<Long> }>();

  onRefused(connection: Connection, batch: SentBatch | null, errorCode: number): void {
    if (batch === null || !RETRIED.has(errorCode) || batch.topic.length > MAX_NAME_LENGTH) return;
    const refusals = this.#last.get(connection) ?? new BoundedMap<string, Refusal>(MAX_REFUSALS);
    this.#last.set(connection, refusals);
    refusals.set(keyOf(batch), { batch, errorCode });
  }

  /**
   * Returns the error of the refused batch that `batch` would overtake, or NONE. The call consumes the remembered
   * refusal, so the caller must pass a new rejection to {@link onRefused}.
   */
  errorAhead(connection: Connection, batch: SentBatch | null, partition: Partition): number {
    if (batch === null) return ErrorCode.NONE;
    if (this.#holdBackOnce(batch, partition)) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    const refusals = this.#last.get(connection);
    if (refusals === undefined || refusals.size === 0) return ErrorCode.NONE;
    const key = keyOf(batch);
    const refusal = refusals.get(key);
    refusals.delete(key);
    if (refusal?.batch.producerEpoch !== batch.producerEpoch) return ErrorCode.NONE;
    const known = partition.log.producers.find(batch.producerId);
    const lastSequence = known?.producerEpoch === batch.producerEpoch ? known.lastSequence : -1;
    const { baseSequence } = refusal.batch;
    return lastSequence < baseSequence && baseSequence < batch.baseSequence
      ? refusal.errorCode
      : ErrorCode.NONE;
  }

  /** Whether an earlier batch of an unknown producer may have failed on another broker. True once for each producer. */
  #holdBackOnce({ producerId, baseSequence }: SentBatch, partition: Partition): boolean {
    const { leaderEpoch } = partition;
    const mayFollowOther = baseSequence > 0 && leaderEpoch > 0 && partition.state.replicas.length > 1;
    if (!mayFollowOther || (partition.log.producers.find(producerId)?.lastSequence ?? -1) >= 0) return false;
    let held = this.#held.get(partition);
    if (held?.leaderEpoch !== leaderEpoch) this.#held.set(partition, held = { leaderEpoch, ids: new Set() });
    if (held.ids.has(producerId) || held.ids.size === MAX_REFUSALS) return false;
    held.ids.add(producerId);
    return true;
  }
}

function keyOf({ topic, index, producerId }: SentBatch): string {
  return `${producerId} ${index} ${topic}`;
}
