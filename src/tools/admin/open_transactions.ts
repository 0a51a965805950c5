/**
 * Finds long-running transactions, and the partitions in which they block read_committed consumers, for the dashboard.
 */

import { describeTransaction, isOpen, listTransactions, openIn } from "../../client/admin/transactions.ts";
import type { Cluster } from "../../client/cluster.ts";
import { keyOf } from "../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../client/leaders.ts";
import { LATEST, reachableOffsets } from "../../client/offsets.ts";
import { LimitedRuns } from "../../common/core/work/limited_runs.ts";
import { offlineCoordinators } from "./cluster/brokers.ts";
import { TRANSACTIONS_TOPIC } from "../../common/core/topic_names.ts";

/**
 * A transaction is reported only after it has been open for this many milliseconds. Shorter transactions are normal
 * traffic.
 */
const MIN_OPEN_MS = 2_000;
/**
 * A transaction counts as hanging if no coordinator knows it and its last write is older than this many milliseconds.
 */
const HANGING_MS = 15_000;
const DESCRIBED_AT_ONCE = 100;

/** A partition in which consumers with read_committed wait for a transaction. */
export interface BlockedPartition extends TopicPartition {
  /** The last stable offset. */
  readonly offset: number;
  /** The number of offsets from the last stable offset to the high watermark. */
  readonly waiting: number;
}

export interface OpenTransaction {
  /** Null if no running coordinator knows the transaction. It is then hanging, unless `isUnknown` is set. */
  readonly transactionalId: string | null;
  /** Set if a coordinator that is offline may know the transaction, and may still commit it. */
  readonly isUnknown?: true;
  readonly producerId: number;
  /**
   * The start of the transaction in Unix milliseconds. For a hanging transaction, this is the time of its producer's
   * last write.
   */
  readonly startMs: number;
  /** The timeout after which the coordinator aborts the transaction; -1 for never. */
  readonly timeoutMs: number;
  readonly holds: readonly BlockedPartition[];
}

/**
 * Returns the long-running and hanging transactions, oldest first. The client must already have the metadata of the
 * partitions in `places`.
 */
export async function openTransactions(
  cluster: Cluster,
  places: readonly TopicPartition[],
): Promise<OpenTransaction[]> {
  const nowMs = cluster.options.clock.wallMs();
  const blocked = Map.groupBy(await blockedPartitions(cluster, places), ({ producerId }) => producerId);
  const holdsOf = (producerId: number) => blocked.get(producerId)?.map(({ place }) => place) ?? [];
  const listed = await listTransactions(cluster, { openForMs: MIN_OPEN_MS });
  const runs = new LimitedRuns(DESCRIBED_AT_ONCE);
  const described = await Promise.all(
    listed.map((one) => runs.run(() => describeTransaction(cluster, one.transactionalId))),
  );
  const found = described.flatMap((one): OpenTransaction[] => {
    if (one === null || !isOpen(one)) return [];
    const { transactionalId, startMs, timeoutMs } = one;
    const producerId = Number(one.producerId);
    return [{
      transactionalId,
      producerId,
      startMs: startMs ?? nowMs,
      timeoutMs,
      holds: holdsOf(producerId),
    }];
  });
  const openIds = new Set(found.map(({ producerId }) => producerId));
  const silent = [...blocked].map(([producerId, all]) => ({
    producerId,
    startMs: Math.max(...all.map((one) => one.lastWriteMs)),
  }))
    .filter(({ producerId, startMs }) => nowMs - startMs > HANGING_MS && !openIds.has(producerId));
  // Before a transaction is reported as hanging, asks the coordinators whether they know it. An old timestamp alone
  // proves nothing, because a producer can put any timestamp on its records.
  const known = silent.length === 0 ? [] : await listTransactions(cluster, { openForMs: -1 });
  const knownIds = new Set(known.map(({ producerId }) => Number(producerId)));
  const unclaimed = silent.filter(({ producerId }) => !knownIds.has(producerId));
  const isUnknown = unclaimed.length > 0 &&
    (await offlineCoordinators(cluster, TRANSACTIONS_TOPIC)).length > 0;
  for (const { producerId, startMs } of unclaimed) {
    const holds = holdsOf(producerId);
    found.push({
      transactionalId: null,
      producerId,
      startMs,
      timeoutMs: -1,
      holds,
      ...isUnknown && { isUnknown },
    });
  }
  return found.sort((a, b) => a.startMs - b.startMs);
}

/**
 * Finds the partitions whose last stable offset is below the high watermark, each with the producer of the blocking
 * transaction.
 */
async function blockedPartitions(cluster: Cluster, places: readonly TopicPartition[]) {
  // Reads the end offsets before the last stable offsets. In the opposite order, a record that arrives between the two
  // reads would put the end offset ahead of the last stable offset. The partition would then look blocked by a
  // transaction.
  const ends = await reachableOffsets(cluster, places, LATEST);
  const stable = await reachableOffsets(cluster, places, LATEST, "read_committed");
  const held = places.filter((one) => (stable.get(keyOf(one)) ?? Infinity) < (ends.get(keyOf(one)) ?? 0))
    .map((one) => ({
      ...one,
      leaderId: cluster.known(one.topic)?.partitions[one.partition]?.leaderId ?? -1,
    }));
  return (await openIn(cluster, held)).filter((one) => one.startOffset === stable.get(keyOf(one)))
    .map(({ topic, partition, startOffset: offset, producerId, lastWriteMs }) => ({
      place: { topic, partition, offset, waiting: ends.get(keyOf({ topic, partition }))! - offset },
      producerId: Number(producerId),
      lastWriteMs,
    }));
}
