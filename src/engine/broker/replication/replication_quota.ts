/** The quotas for out-of-sync replicas (KIP-73), and the replicas that they apply to. */

import type { TopicConfig } from "../../../common/config/table.ts";
import type { ByteQuota } from "../../../common/core/work/byte_quota.ts";

/** The replication quotas of a broker, as a leader and as a follower. */
export interface ReplicationQuotas {
  /** The quota that enforces `leader.replication.throttled.rate`. */
  readonly leader: ByteQuota;
  /** The quota that enforces `follower.replication.throttled.rate`. */
  readonly follower: ByteQuota;
  /** `rebalance.throttle.bytes.per.second`, for replicas that are moving to this broker. */
  readonly rebalance: ByteQuota;
}

/**
 * Whether this broker throttles the replication of a partition. One flag applies when the broker is the leader, and the
 * other when it is a follower.
 */
export interface ThrottledSides {
  readonly leader: boolean;
  readonly follower: boolean;
}

/**
 * Caches a topic's list of throttled replicas as a set. The list may be long, and is searched once for each replica of
 * the topic.
 */
const throttledReplicas = new WeakMap<readonly string[], ReadonlySet<string>>();

function replicasIn(list: readonly string[]): ReadonlySet<string> {
  let replicas = throttledReplicas.get(list);
  if (replicas === undefined) throttledReplicas.set(list, replicas = new Set(list));
  return replicas;
}

/**
 * Whether the topic's config throttles this broker's replica of a partition. The config lists `partition:broker` pairs,
 * or `*`.
 */
export function throttledSides(config: TopicConfig, index: number, nodeId: number): ThrottledSides {
  const names = (list: readonly string[]) => {
    const replicas = replicasIn(list);
    return replicas.has("*") || replicas.has(`${index}:${nodeId}`);
  };
  return {
    leader: names(config["leader.replication.throttled.replicas"]),
    follower: names(config["follower.replication.throttled.replicas"]),
  };
}

/**
 * Counts bytes that a follower was sent against the leader's throttle. Followers in sync count too, although they never
 * wait: the throttle limits all traffic of the listed replicas.
 */
export function countSent({ leader }: ReplicationQuotas, throttled: ThrottledSides, bytes: number): void {
  if (throttled.leader) leader.record(bytes);
}
