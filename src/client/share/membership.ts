/** One member of a share group (KIP-932): sends heartbeats, receives its partitions, and leaves. */

import { messageOf } from "../../common/core/errors.ts";
import { uuidFromRandom } from "../../common/core/bytes/uuid.ts";
import { within } from "../../common/platform/time/within.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { shareGroupHeartbeat } from "../../common/protocol/messages/76_share_group_heartbeat.ts";
import type { Cluster } from "../cluster.ts";
import { BrokerError, isTransient } from "../errors.ts";
import { CoordinatorClient } from "../group/coordinator_client.ts";
import { type AssignedTopic, HeartbeatPauses, JOIN_EPOCH, LEAVE_EPOCH } from "../group/heartbeats.ts";
import { Repeater } from "../../common/platform/time/repeater.ts";

interface ShareMembershipOptions {
  readonly groupId: string;
  readonly topic: string;
  /** Called for every assignment, also for one that has not changed. The epoch rises with any change of the group. */
  onAssignment(assigned: readonly AssignedTopic[], epoch: number): void;
  /** Called when the group has rejected this member permanently. */
  onFailure(error: unknown): void;
}

const LEAVE_TIMEOUT_MS = 2_000;

export class ShareMembership {
  readonly memberId: string;
  readonly #cluster: Cluster;
  readonly #options: ShareMembershipOptions;
  readonly #coordinator: CoordinatorClient;
  readonly #heartbeats: Repeater;
  readonly #pauses: HeartbeatPauses;
  #epoch = JOIN_EPOCH;
  #hasPartitions = false;
  #hasLeft = false;

  constructor(cluster: Cluster, options: ShareMembershipOptions) {
    const { random, timers } = cluster.options;
    this.memberId = uuidFromRandom((length) => random.bytes(length));
    this.#cluster = cluster;
    this.#options = options;
    this.#pauses = new HeartbeatPauses(cluster.options);
    this.#coordinator = new CoordinatorClient(cluster, options.groupId);
    this.#heartbeats = new Repeater(timers, () => this.#beat());
  }

  join(): void {
    void this.#heartbeats.run();
  }

  /** Leaves the group, so that other members get its partitions at once. Never rejects. */
  async leave(): Promise<void> {
    const { groupId } = this.#options;
    this.#hasLeft = true;
    this.#heartbeats.cancel();
    try {
      // A member without an epoch may have joined with a pending heartbeat. It tries once, if it knows the coordinator.
      const isJoining = this.#epoch === JOIN_EPOCH;
      if (isJoining && this.#coordinator.nodeId < 0) return;
      const timeoutMs = isJoining ? 0 : LEAVE_TIMEOUT_MS;
      const request = { groupId, memberId: this.memberId, memberEpoch: LEAVE_EPOCH };
      const left = this.#coordinator.ask(shareGroupHeartbeat, request, { timeoutMs });
      // The search for the coordinator alone may take longer.
      await within(this.#cluster.options.timers, LEAVE_TIMEOUT_MS, left);
    } catch (error) {
      this.#cluster.options.logger.debug("could not leave the group", { groupId, reason: messageOf(error) });
    } finally {
      this.#coordinator.close();
    }
  }

  /**
   * Sends one heartbeat, and resolves with the delay until the next one. Every heartbeat includes the subscription. The
   * coordinator then repeats the assignment, which helps if an earlier response was lost.
   */
  async #beat(): Promise<number | null> {
    const { groupId, topic, onAssignment, onFailure } = this.#options;
    try {
      const { errorCode, errorMessage, ...response } = await this.#coordinator.ask(
        shareGroupHeartbeat,
        { groupId, memberId: this.memberId, memberEpoch: this.#epoch, subscribedTopicNames: [topic] },
        { timeoutMs: 0 },
      );
      if (this.#hasLeft) return null;
      // A new group may be lost in a power cut, and an operator may have deleted one whose members had timed out.
      const isGone = errorCode === ErrorCode.GROUP_ID_NOT_FOUND && this.#epoch !== JOIN_EPOCH;
      if (
        isGone || errorCode === ErrorCode.FENCED_MEMBER_EPOCH || errorCode === ErrorCode.UNKNOWN_MEMBER_ID
      ) {
        this.#epoch = JOIN_EPOCH;
        return this.#pauses.short();
      }
      if (errorCode !== ErrorCode.NONE) {
        const isOff = errorCode === ErrorCode.UNSUPPORTED_VERSION;
        const reason = isOff ? "the cluster needs the feature share.version 1 or higher" : errorMessage;
        throw new BrokerError(`cannot join share group "${groupId}"`, errorCode, reason);
      }
      this.#epoch = response.memberEpoch;
      if (response.assignment !== null) {
        const assigned = response.assignment.topicPartitions;
        this.#hasPartitions = assigned.some(({ partitions }) => partitions.length > 0);
        onAssignment(assigned, this.#epoch);
      }
      return this.#pauses.after(response.heartbeatIntervalMs, { isWaiting: !this.#hasPartitions });
    } catch (error) {
      if (this.#hasLeft) return null;
      if (isTransient(error)) return this.#pauses.afterFailure(error);
      onFailure(error);
      return null;
    }
  }
}
