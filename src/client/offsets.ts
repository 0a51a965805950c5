/** Looks up partition offsets with ListOffsets: the start, the end, or the first record at or after a time. */

import type { Long } from "../common/core/bytes/long.ts";
import { Retries } from "../common/platform/time/retries.ts";
import { ErrorCode, errorInfo } from "../common/protocol/error_codes.ts";
import { listOffsets } from "../common/protocol/messages/02_list_offsets.ts";
import type { Cluster } from "./cluster.ts";
import { isConnectionError, type PartitionError, UnreachableError } from "./errors.ts";
import { keyOf } from "./group/topic_partitions.ts";
import {
  askLeaders,
  type LeaderCall,
  type LeaderResponse,
  partitionFinder,
  requestTopics,
  type TopicPartition,
} from "./leaders.ts";

/** Whether records of open and aborted transactions are visible (KIP-98). */
export type Isolation = "read_uncommitted" | "read_committed";

export function isolationLevel(isolation: Isolation): number {
  return isolation === "read_committed" ? 1 : 0;
}

/** The special timestamps with which ListOffsets returns the end and the start of a log. */
export const LATEST = -1;
export const EARLIEST = -2;
/** The special ListOffsets timestamp for the first offset on the leader's local disk (KIP-405). */
export const EARLIEST_LOCAL = -4;

/** Keeps each response quick to decode, and well within the short timeouts of a node's own clients. */
const PARTITIONS_PER_REQUEST = 2_000;

export interface OffsetQuery {
  /** A time in Unix milliseconds, or a special ListOffsets value such as {@link EARLIEST_LOCAL}. */
  readonly timestamp: Long;
  readonly isolation?: Isolation;
  readonly timeoutMs?: number;
}

/** Finds the first offset at or after a time in each partition; -1 if there is none. Throws as `askLeaders` does. */
export function findOffsets(
  cluster: Cluster,
  places: readonly TopicPartition[],
  query: OffsetQuery,
): Promise<number[]> {
  return askLeaders(cluster, places, offsetCall(cluster, query));
}

/** The ListOffsets request of a query, for one leader at a time. */
export function offsetCall(
  cluster: Cluster,
  { timestamp, isolation = "read_uncommitted", timeoutMs }: OffsetQuery,
): LeaderCall<TopicPartition, number> {
  return {
    action: "list offsets",
    ...(timeoutMs === undefined ? {} : { timeoutMs }),
    async ask(brokerId, led) {
      const { topics } = await cluster.send(brokerId, listOffsets, {
        replicaId: -1,
        isolationLevel: isolationLevel(isolation),
        topics: requestTopics(led, ({ partition }) => ({ partitionIndex: partition, timestamp })),
        timeoutMs: cluster.options.requestTimeoutMs,
      });
      return led.map(partitionFinder(topics)).map((found) =>
        found && { errorCode: found.errorCode, isRemoteFailure: found.isRemoteFailure, result: found.offset }
      );
    },
  };
}

/**
 * Looks up an offset in each partition, and returns the offsets by {@link keyOf}. Retries for `connectTimeoutMs`.
 * Partitions that have no leader, no response or any error code are omitted, because a partial result from a broken
 * cluster is still useful. The topics' metadata must already be cached.
 */
export async function reachableOffsets(
  cluster: Cluster,
  places: readonly TopicPartition[],
  timestamp: number,
  isolation: Isolation = "read_uncommitted",
): Promise<ReadonlyMap<string, number>> {
  return (await offsetsOrRefusals(cluster, places, { timestamp, isolation })).offsets;
}

export interface PartialOffsets {
  readonly offsets: ReadonlyMap<string, number>;
  /** The last response for each partition that a leader has refused. */
  readonly refusals: ReadonlyMap<string, PartitionError>;
}

/** Like {@link reachableOffsets}, but also says why leaders have refused partitions. */
export async function offsetsOrRefusals(
  cluster: Cluster,
  places: readonly TopicPartition[],
  query: Omit<OffsetQuery, "timeoutMs">,
): Promise<PartialOffsets> {
  const offsets = new Map<string, number>();
  const refusals = new Map<string, PartitionError>();
  const call = offsetCall(cluster, query);
  /** Queries one leader, stores its offsets, and resolves with the partitions that should be retried. */
  const ask = async (leaderId: number, led: readonly TopicPartition[]) => {
    try {
      const responses: (LeaderResponse<number> | undefined)[] = [];
      for (let at = 0; at < led.length; at += PARTITIONS_PER_REQUEST) {
        responses.push(...await call.ask(leaderId, led.slice(at, at + PARTITIONS_PER_REQUEST)));
      }
      return led.filter((place, index) => {
        const { errorCode = ErrorCode.UNKNOWN_SERVER_ERROR, result = -1 } = responses[index] ?? {};
        if (errorCode === ErrorCode.NONE) {
          offsets.set(keyOf(place), result);
          refusals.delete(keyOf(place));
        } else refusals.set(keyOf(place), responses[index] ?? { errorCode });
        return errorInfo(errorCode).retriable;
      });
    } catch (error) {
      if (!isConnectionError(error)) throw error;
      return led;
    }
  };
  const retries = new Retries(cluster.options, { timeoutMs: cluster.options.connectTimeoutMs });
  for (let open = places;;) {
    const byLeader = Map.groupBy(
      open,
      ({ topic, partition }) => cluster.known(topic)?.partitions[partition]?.leaderId ?? -1,
    );
    byLeader.delete(-1);
    open = (await Promise.all([...byLeader].map(([leaderId, led]) => ask(leaderId, led)))).flat();
    if (open.length === 0 || !await retries.next()) return { offsets, refusals };
    cluster.askAnother();
    try {
      await cluster.refresh([...new Set(open.map(({ topic }) => topic))]);
    } catch (error) {
      if (error instanceof UnreachableError) return { offsets, refusals };
      throw error;
    }
  }
}
