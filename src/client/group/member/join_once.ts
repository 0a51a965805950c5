/** Joins a group on behalf of a caller that sends its own heartbeats and commits, such as an HTTP client. */

import type { Cluster } from "../../cluster.ts";
import { encodeSubscription, NO_GENERATION, type TopicPartitions } from "../consumer_protocol.ts";
import { CoordinatorClient } from "../coordinator_client.ts";
import { Leader } from "./leader.ts";
import { Membership } from "./membership.ts";
import type { MembershipOptions } from "./options.ts";

export interface JoinOnceOptions extends MembershipOptions {
  readonly topics: ReadonlySet<string>;
  /** The member id from an earlier join; empty for a new member. */
  readonly memberId: string;
}

/** The result of joining a group: the member's id, generation and assignment. */
export interface JoinResult {
  readonly memberId: string;
  readonly generationId: number;
  readonly isLeader: boolean;
  /** The assignor that the group uses. */
  readonly protocol: string;
  readonly assigned: TopicPartitions;
}

/**
 * Joins, assigns partitions if the member is the leader, and resolves with the member's own partitions. Throws
 * `BrokerError` when the group rejects the member, `UnreachableError` when the coordinator does not respond, and
 * `NetworkError` when the rebalance does not finish within its timeout.
 */
export async function joinOnce(cluster: Cluster, options: JoinOnceOptions): Promise<JoinResult> {
  const coordinator = new CoordinatorClient(cluster, options.groupId);
  const leader = new Leader(cluster);
  const membership = new Membership({
    cluster,
    coordinator,
    options,
    memberId: options.memberId,
    isAlive: () => true,
    onAttention: () => {},
  });
  const timer = cluster.options.timers.after(options.rebalanceTimeoutMs, () => membership.stopJoining());
  try {
    const { assignor, isLeader, assigned } = await membership.join({
      metadataFor: (assignor) =>
        encodeSubscription({
          topics: options.topics,
          userData: assignor.userData(NO_GENERATION),
          owned: new Map(),
          generationId: NO_GENERATION,
          rackId: null,
        }),
      assign: (assignor, members) => leader.assign(assignor, members),
    });
    const { memberId, generationId } = membership;
    return { memberId, generationId, isLeader, protocol: assignor.name, assigned };
  } finally {
    timer.cancel();
    membership.detach();
    coordinator.close();
  }
}
