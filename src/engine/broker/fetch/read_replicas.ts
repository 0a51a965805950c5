/**
 * Chooses the replica that a consumer should read from.
 *
 * The rack-aware selector prefers a replica in the consumer's rack, to save traffic between racks (KIP-392).
 *
 * Without a selector, only leaders serve consumers. If stale metadata sends a consumer to a follower, the follower
 * rejects the fetch immediately (KAFKA-14255).
 */

import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import { NO_NODE, type NodeId } from "../../../common/core/ids.ts";
import type { MetadataCache } from "../metadata/metadata_cache.ts";
import type { Partition } from "../replica/partition.ts";

const RACK_AWARE = "RackAwareReplicaSelector";

/** Whether `replica.selector.class` names Kafka's rack-aware selector, with or without its package. */
export function readsNearby(config: BrokerConfig): boolean {
  return config.get("replica.selector.class")?.endsWith(RACK_AWARE) === true;
}

/** Returns whether this broker leads the partition and is in a different rack than the consumer (`rackId`). */
export function isFarFrom(metadata: MetadataCache, { leading, state }: Partition, rackId: string): boolean {
  return leading !== null && rackId !== "" && metadata.image.brokers.get(state.leader)?.rack !== rackId;
}

/**
 * If the leader is in another rack than the consumer, returns a follower in the consumer's rack that has the requested
 * offset. Otherwise returns -1.
 */
export function preferredReadReplica(
  metadata: MetadataCache,
  partition: Partition,
  consumer: { readonly rackId: string; readonly fetchOffset: number },
): NodeId {
  const { leading, state } = partition;
  const { rackId, fetchOffset } = consumer;
  const { brokers } = metadata.image;
  if (leading === null || !isFarFrom(metadata, partition, rackId)) return NO_NODE;
  let best: (typeof leading.followers)[number] | undefined;
  for (const follower of leading.followers) {
    const broker = brokers.get(follower.id);
    const isNear = broker?.rack === rackId && !broker.fenced && state.isr.includes(follower.id);
    const hasIt = follower.logStartOffset <= fetchOffset && follower.endOffset >= fetchOffset;
    if (isNear && hasIt && (best === undefined || follower.endOffset > best.endOffset)) best = follower;
  }
  return best?.id ?? NO_NODE;
}
