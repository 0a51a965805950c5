/**
 * Writes the output of tasks and commits their offsets. With exactly-once, both happen in one transaction. Otherwise,
 * the output is stored first, then the changelogs, and then the offsets.
 */

import type { Cluster } from "../../../client/cluster.ts";
import { BrokerError } from "../../../client/errors.ts";
import { NO_GENERATION } from "../../../client/group/consumer_protocol.ts";
import type { GroupConsumer } from "../../../client/group/member/group_consumer.ts";
import type { OffsetToCommit } from "../../../client/group/group_offsets.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import {
  type DeliveryReport,
  GROWN_BATCH_BYTES,
  type ProducerOptions,
} from "../../../client/producer/options.ts";
import { Producer } from "../../../client/producer/producer.ts";
import {
  TransactionalProducer,
  type TransactionalProducerOptions,
} from "../../../client/transactions/transactional_producer.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { copyOfRecord, type SinkRecord } from "../../records.ts";
import { MAX_RECORD_BYTES } from "../topics/topic_limits.ts";

export type Guarantee = "exactly-once" | "at-least-once";

export interface Writer {
  /** Like `Producer.openCached`. */
  isReadyFor(topic: string): boolean;
  /** Like `Producer.send`. A record that cannot be stored makes {@link commit} fail. */
  send(topic: string, record: SinkRecord): Promise<void> | undefined;
  /** Whether so many records wait for {@link commit} that tasks should not go on before it. */
  readonly isFull: boolean;
  /** Resolves when all records are stored and the offsets are committed. */
  commit(offsets: readonly OffsetToCommit[]): Promise<void>;
  /** The offset after the last record that a broker has acknowledged; -1 when unknown. */
  endOf(place: TopicPartition): number;
  /** The transaction timeout that the brokers have accepted, in milliseconds; Infinity without transactions. */
  readonly timeoutMs: number;
  /** Aborts an open transaction, and stops. Never rejects. */
  close(): Promise<void>;
}

/**
 * The producer settings for task output: large batches, because tasks send many small records. A long linger time is
 * harmless, because each commit flushes.
 */
const PRODUCER_OPTIONS = {
  batchBytes: 131_072,
  maxBatchBytes: GROWN_BATCH_BYTES,
  lingerMs: 100,
  maxRequestBytes: MAX_RECORD_BYTES,
} as const;

/** How much memory the changelog records that wait for a commit may take before it is due, in bytes. */
const MAX_HELD_BYTES = 16_777_216;
/** About what a waiting record takes besides its key and its value, in bytes. */
const HELD_RECORD_BYTES = 256;

/** Tracks a producer's delivery reports: the first error, and the end offset of each partition. */
class Deliveries {
  failure: Error | null = null;
  readonly #ends = new Map<string, number>();

  readonly onDelivery = (report: DeliveryReport): void => {
    this.failure ??= report.error;
    if (report.baseOffset >= 0) this.#ends.set(keyOf(report), report.baseOffset + report.count);
  };

  readonly endOf = (place: TopicPartition): number => this.#ends.get(keyOf(place)) ?? -1;
}

/** Creates the error for an instance that was removed from its group. Other instances may already run its tasks. */
export function removedFrom(groupId: string): BrokerError {
  return new BrokerError(
    `group "${groupId}"`,
    ErrorCode.UNKNOWN_MEMBER_ID,
    "this instance was removed from the group",
  );
}

export async function exactlyOnceWriter(
  cluster: Cluster,
  consumer: Pick<GroupConsumer, "memberId" | "generationId">,
  { groupId, ...options }: TransactionalProducerOptions & { readonly groupId: string },
): Promise<Writer> {
  const { onDelivery, endOf } = new Deliveries();
  const producer = await TransactionalProducer.init(cluster, {
    ...PRODUCER_OPTIONS,
    ...options,
    onDelivery,
  });
  producer.begin();
  return {
    endOf,
    timeoutMs: producer.timeoutMs,
    isFull: false,
    isReadyFor: (topic) => producer.openCached(topic),
    send: (topic, record) => producer.send(topic, record),
    async commit(offsets) {
      const { memberId, generationId } = consumer;
      // Refuses to commit without a group generation. The coordinator would accept such a commit without checking that
      // this instance is still a member of the group.
      if (generationId === NO_GENERATION) throw removedFrom(groupId);
      await producer.sendOffsets({ groupId, memberId, generationId, groupInstanceId: null }, offsets);
      await producer.commit();
      producer.begin();
    },
    close: () => producer.close(),
  };
}

/**
 * Holds the records for `changelogs` back until a commit has stored all output. Otherwise a store could remember, after
 * a crash, that it has given out a result which no topic has. For the same reason, each changelog waits for those with
 * a lower rank, which belong to downstream stores. `changelogs` maps each topic to its rank.
 */
export function atLeastOnceWriter(
  cluster: Cluster,
  consumer: GroupConsumer,
  { changelogs, ...options }: Partial<ProducerOptions> & { readonly changelogs: ReadonlyMap<string, number> },
): Writer {
  const deliveries = new Deliveries();
  const producer = new Producer(cluster, {
    ...PRODUCER_OPTIONS,
    ...options,
    onDelivery: deliveries.onDelivery,
  });
  const held: [topic: string, record: SinkRecord][] = [];
  let heldBytes = 0;
  const flush = async () => {
    await producer.flush();
    if (deliveries.failure !== null) throw deliveries.failure;
  };
  return {
    endOf: deliveries.endOf,
    timeoutMs: Infinity,
    get isFull() {
      return heldBytes >= MAX_HELD_BYTES;
    },
    isReadyFor: (topic) => changelogs.has(topic) || producer.openCached(topic),
    send(topic, record) {
      if (!changelogs.has(topic)) return producer.send(topic, record);
      held.push([topic, copyOfRecord(record)]);
      heldBytes += HELD_RECORD_BYTES + (record.key?.length ?? 0) + (record.value?.length ?? 0);
      return undefined;
    },
    async commit(offsets) {
      const changes = held.splice(0);
      heldBytes = 0;
      await flush();
      const ranks = Map.groupBy(changes, ([topic]) => changelogs.get(topic)!);
      for (const [, ofRank] of [...ranks].sort(([one], [other]) => one - other)) {
        for (const [topic, record] of ofRank) {
          const pending = producer.send(topic, record);
          if (pending !== undefined) await pending;
        }
        await flush();
      }
      await consumer.commit(offsets);
    },
    close: () => Promise.resolve(producer.abort()),
  };
}
