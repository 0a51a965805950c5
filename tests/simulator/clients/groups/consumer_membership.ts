/** A member of the consumer protocol (KIP-848). */

import { consumerGroupHeartbeat } from "../../../../src/common/protocol/messages/68_consumer_group_heartbeat.ts";
import { HeartbeatMembership, REBALANCE_TIMEOUT_MS, type Told } from "./heartbeat_membership.ts";

export class ConsumerMembership extends HeartbeatMembership {
  /** Sends its full state each time, and so gets a full response. */
  protected async heartbeat(memberEpoch: number, partitions: readonly number[]): Promise<Told | null> {
    const response = await this.session.sendToCoordinator(this.groupId, consumerGroupHeartbeat, {
      groupId: this.groupId,
      memberId: this.memberId,
      memberEpoch,
      rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS,
      subscribedTopicNames: [this.topic.name],
      topicPartitions: partitions.length === 0
        ? []
        : [{ topicId: this.topic.id, partitions: [...partitions] }],
    });
    if (response === null) return null;
    const ofTopic = response.assignment?.topicPartitions.find(({ topicId }) => topicId === this.topic.id);
    return { ...response, assigned: response.assignment && [...ofTopic?.partitions ?? []] };
  }
}
