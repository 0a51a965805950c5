/** How a member of the consumer protocol (KIP-848) gets its assignment: through heartbeats alone. */

import { ErrorCode } from "../../../../src/protocol/error_codes.ts";
import {
  consumerGroupHeartbeat,
  type ConsumerGroupHeartbeatResponse,
} from "../../../../src/protocol/messages/68_consumer_group_heartbeat.ts";
import { Membership } from "./membership.ts";

const REBALANCE_TIMEOUT_MS = 5000;
const LEAVING_EPOCH = -1;

/** Errors after which the member has lost its partitions and joins again. */
const FENCED: ReadonlySet<number> = new Set([
  ErrorCode.FENCED_MEMBER_EPOCH,
  ErrorCode.UNKNOWN_MEMBER_ID,
  ErrorCode.GROUP_ID_NOT_FOUND,
]);

export class ConsumerMembership extends Membership {
  /** Members choose their ids themselves, and keep them. */
  readonly memberId = `${this.options.name}-id`;
  generation = 0;

  override get identity() {
    return { memberId: this.memberId, memberEpoch: this.generation };
  }

  async join(): Promise<number[] | null> {
    this.generation = 0;
    const partitions = await this.#send(0, []);
    this.isStable = partitions !== null;
    return partitions;
  }

  beat(partitions: readonly number[]): Promise<number[] | null> {
    return this.#send(this.generation, partitions);
  }

  async leave(): Promise<void> {
    await this.#send(LEAVING_EPOCH, []);
    this.lose();
  }

  /** Sends its full state each time, and so gets a full response. */
  async #send(memberEpoch: number, partitions: readonly number[]): Promise<number[] | null> {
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
    if (response.errorCode !== ErrorCode.NONE) {
      this.onError(response.errorCode);
      return null;
    }
    this.generation = response.memberEpoch;
    const assigned = this.#assignedIn(response);
    if (assigned !== null) this.onAssigned("assigned", assigned);
    return assigned;
  }

  #assignedIn({ assignment }: ConsumerGroupHeartbeatResponse): number[] | null {
    if (assignment === null || assignment === undefined) return null;
    const ofTopic = assignment.topicPartitions.find(({ topicId }) => topicId === this.topic.id);
    return [...ofTopic?.partitions ?? []];
  }

  override onError(errorCode: number): void {
    super.onError(errorCode);
    if (FENCED.has(errorCode)) this.lose();
  }

  lose(): void {
    this.isStable = false;
    this.generation = 0;
  }
}
