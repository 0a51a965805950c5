/** Implements `sluice consume --idle-timeout`. */

import type { Cluster } from "../../client/cluster.ts";
import type { FetchedRecords } from "../../client/consumer/fetched.ts";
import type { TopicPartition } from "../../client/leaders.ts";
import { findOffsets, LATEST } from "../../client/offsets.ts";
import { within } from "../../common/platform/time/within.ts";
import type { ConsumeOptions } from "./command.ts";
import { isolationOf } from "./start.ts";

/** A partition and the offset that is read next in it; undefined while that is unknown. */
export type ReadPosition = readonly [place: TopicPartition, offset: number | undefined];

interface Reading {
  readonly cluster: Cluster;
  readonly options: ConsumeOptions;
  /** Returns null while it is unknown which partitions are read. */
  positions(): readonly ReadPosition[] | null;
}

/**
 * Resolves like `next`, or with null after --idle-timeout. A slow or unreachable broker is silent too, so the timeout
 * counts only when the brokers confirm that nothing is left to read.
 */
export async function unlessIdle(
  next: Promise<FetchedRecords | null>,
  reading: Reading,
): Promise<FetchedRecords | null> {
  const { cluster, options: { idleTimeoutMs } } = reading;
  if (idleTimeoutMs === undefined) return await next;
  const arrival = next.then((fetched) => ({ fetched }));
  for (;;) {
    const arrived = await within(cluster.options.timers, idleTimeoutMs, arrival);
    if (arrived !== null) return arrived.fetched;
    if (await isAtEnd(reading)) return null;
  }
}

async function isAtEnd(reading: Reading): Promise<boolean> {
  const positions = reading.positions();
  if (positions === null) return false;
  // The connections of the first client wait in fetches.
  const ends = await findOffsets(reading.cluster.forSlowRequests, positions.map(([place]) => place), {
    timestamp: LATEST,
    isolation: isolationOf(reading.options),
  });
  return positions.every(([, offset = -1], index) => offset >= ends[index]!);
}
