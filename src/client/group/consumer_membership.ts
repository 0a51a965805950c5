/**
 * One member of a group that uses the consumer protocol (KIP-848). Heartbeat responses bring the member's assignment.
 * Heartbeat requests tell the coordinator which partitions the member has released. The consumer handles each new
 * assignment like a cooperative rebalance.
 */

import { asError, messageOf } from "../../common/core/errors.ts";
import { uuidFromRandom } from "../../common/core/bytes/uuid.ts";
import { Gate } from "../../common/core/work/gate.ts";
import { NetworkError } from "../../common/platform/network/network.ts";
import { ErrorCode, errorInfo } from "../../common/protocol/error_codes.ts";
import { consumerGroupHeartbeat } from "../../common/protocol/messages/68_consumer_group_heartbeat.ts";
import { BrokerError, isTransient } from "../errors.ts";
import { Repeater } from "../../common/platform/time/repeater.ts";
import { NO_GENERATION, type TopicPartitions } from "./consumer_protocol.ts";
import { type AssignedTopic, HeartbeatPauses, JOIN_EPOCH, LEAVE_EPOCH } from "./heartbeats.ts";
import type { GroupMembership, Joined, MembershipParts } from "./member/membership.ts";
import { minus } from "./topic_partitions.ts";

/**
 * The partitions assigned to this member. `byId` maps a topic id to its partitions, and `names` maps it to the topic's
 * name.
 */
interface Assignment {
  readonly byId: TopicPartitions;
  readonly names: ReadonlyMap<string, string>;
}

const NOTHING: Assignment = { byId: new Map(), names: new Map() };
/** A static member leaves with this epoch, and keeps its partitions until its session times out. */
const STATIC_LEAVE_EPOCH = -2;
const LEAVE_TIMEOUT_MS = 5_000;
/** A static member that was killed holds its instance id until its session ends, which takes up to a minute. */
const UNRELEASED_WAIT_MS = 65_000;

function isUnreleased(error: unknown): boolean {
  return error instanceof BrokerError && error.code === ErrorCode.UNRELEASED_INSTANCE_ID;
}

export class ConsumerMembership implements GroupMembership {
  readonly isCooperative = true;
  readonly memberId: string;
  /** The member epoch; -1 while the member is not in the group. */
  generationId = NO_GENERATION;
  /** How many times the member was removed from the group. A change invalidates the requests in flight. */
  losses = 0;
  /** Why `GroupConsumer` must call {@link join}, which also delivers a changed assignment; otherwise null. */
  rejoinReason: string | null = "first join";
  failure: Error | null = null;
  readonly #parts: MembershipParts;
  readonly #topics: () => readonly string[];
  readonly #heartbeats: Repeater;
  readonly #pauses: HeartbeatPauses;
  readonly #heartbeatSignal = new Gate();
  /**
   * The assignment in three stages:
   * - `#target`: last received from the coordinator
   * - `#given`: last passed to the consumer
   * - `#reconciled`: last applied by the consumer
   */
  #target = NOTHING;
  #given = NOTHING;
  #reconciled = NOTHING;
  /** The temporary error of the last heartbeat; null if it had none. */
  #heartbeatError: unknown = null;
  /**
   * True while heartbeats are paused. They pause when the member loses its partitions, because the consumer may still
   * be reading them. {@link join} resumes the heartbeats.
   */
  #isPaused = true;
  #hasLeft = false;

  /** `topics` returns the current subscription. */
  constructor(parts: MembershipParts, topics: () => readonly string[]) {
    const { random, timers } = parts.cluster.options;
    this.#parts = parts;
    this.#topics = topics;
    this.#pauses = new HeartbeatPauses(parts.cluster.options);
    this.memberId = uuidFromRandom((length) => random.bytes(length));
    this.#heartbeats = new Repeater(timers, () => this.#beat().finally(() => this.#heartbeatSignal.open()));
  }

  /**
   * Sends the next heartbeat, with the current subscription, immediately. In this protocol only the coordinator starts
   * a rebalance.
   */
  requestRejoin(): void {
    if (this.generationId !== NO_GENERATION) void this.#heartbeats.run();
  }

  /** Joins if needed, and resolves with the current assignment. Throws like `Membership.join`. */
  async join(): Promise<Joined> {
    const { cluster: { options: { clock, requestTimeoutMs } }, options: { groupId } } = this.#parts;
    const startMs = clock.monotonicMs();
    while (this.generationId === NO_GENERATION) {
      if (this.#hasLeft) throw new NetworkError("closed", `join group "${groupId}": the member is leaving`);
      if (this.#isPaused) void this.#heartbeats.run();
      this.#isPaused = false;
      await this.#heartbeatSignal.wait();
      if (this.failure !== null) throw this.failure;
      const patienceMs = isUnreleased(this.#heartbeatError) ? UNRELEASED_WAIT_MS : requestTimeoutMs;
      if (this.#heartbeatError !== null && clock.monotonicMs() - startMs > patienceMs) {
        throw this.#heartbeatError;
      }
    }
    this.rejoinReason = null;
    this.#given = this.#target;
    const { byId, names } = this.#given;
    const assigned = new Map([...byId].map(([topicId, partitions]) => [names.get(topicId)!, partitions]));
    return { assignor: { name: "coordinator" }, assigned, isLeader: false, losses: this.losses };
  }

  onReconciled(): void {
    this.#reconciled = this.#given;
    this.requestRejoin();
  }

  async refreshEpoch(): Promise<void> {
    if (this.generationId !== NO_GENERATION) await this.#heartbeats.run();
  }

  onErrorCode(code: number): void {
    if (code !== ErrorCode.FENCED_MEMBER_EPOCH && code !== ErrorCode.UNKNOWN_MEMBER_ID) return;
    this.#lose(`the coordinator responded with ${errorInfo(code).name}`);
  }

  stopJoining(): void {
    this.#hasLeft = true;
    this.#heartbeatSignal.open();
  }

  async leave(): Promise<void> {
    this.stopJoining();
    this.#heartbeats.cancel();
    await this.#sendLeave();
  }

  async #sendLeave(): Promise<void> {
    const { coordinator, cluster, options: { groupId, groupInstanceId: instanceId } } = this.#parts;
    const memberEpoch = instanceId === null ? LEAVE_EPOCH : STATIC_LEAVE_EPOCH;
    const request = { groupId, memberId: this.memberId, instanceId, memberEpoch };
    // A member without an epoch is probably not in the group, so its leave request is not retried.
    const timeoutMs = this.generationId === NO_GENERATION ? 0 : LEAVE_TIMEOUT_MS;
    try {
      await coordinator.ask(consumerGroupHeartbeat, request, {
        timeoutMs,
        requestTimeoutMs: LEAVE_TIMEOUT_MS,
      });
    } catch (error) {
      cluster.options.logger.debug("could not leave the group", { groupId, reason: messageOf(error) });
    }
  }

  /** Sends one heartbeat. Resolves with the delay until the next one, or with null if the consumer must join first. */
  async #beat(): Promise<number | null> {
    const { isAlive, onAttention, options } = this.#parts;
    if (this.generationId !== NO_GENERATION && !isAlive()) {
      await this.#sendLeave();
      this.#lose("poll timeout expired");
    }
    const { losses } = this;
    if (this.#isPaused) return null;
    try {
      const { errorCode, errorMessage, memberEpoch, assignment, heartbeatIntervalMs } = await this.#send();
      this.#heartbeatError = null;
      this.onErrorCode(errorCode);
      if (losses !== this.losses) return null;
      if (errorCode !== ErrorCode.NONE) {
        throw new BrokerError(`cannot join group "${options.groupId}"`, errorCode, errorMessage);
      }
      this.generationId = memberEpoch;
      const isKnown = assignment === null || await this.#take(assignment.topicPartitions, losses);
      return this.#pauses.after(heartbeatIntervalMs, { isWaiting: !isKnown || this.#target.byId.size === 0 });
    } catch (error) {
      if (this.#hasLeft) return null;
      if (isTransient(error) || isUnreleased(error)) {
        return this.#pauses.afterFailure(this.#heartbeatError = error);
      }
      this.failure = asError(error);
      onAttention();
      return null;
    }
  }

  /**
   * Sends a heartbeat that includes the unchanged fields too. The coordinator responds to such a heartbeat with the
   * current assignment, so a lost earlier response does no harm.
   */
  #send() {
    const { coordinator, options: { groupId, groupInstanceId, rebalanceTimeoutMs } } = this.#parts;
    // Reports newly assigned partitions as owned even before the consumer has confirmed them, because the consumer may
    // already be reading them.
    const owned = new Map(this.#reconciled.byId);
    for (const [topicId, added] of minus(this.#given.byId, owned)) {
      owned.set(topicId, [...owned.get(topicId) ?? [], ...added]);
    }
    return coordinator.ask(
      consumerGroupHeartbeat,
      {
        groupId,
        memberId: this.memberId,
        memberEpoch: this.generationId === NO_GENERATION ? JOIN_EPOCH : this.generationId,
        instanceId: groupInstanceId,
        rebalanceTimeoutMs,
        subscribedTopicNames: this.#topics(),
        topicPartitions: [...owned].map(([topicId, partitions]) => ({ topicId, partitions })),
      },
      { timeoutMs: 0 },
    );
  }

  /**
   * Stores a new assignment as the target. If a topic id cannot be resolved to a name yet, that topic is omitted and
   * the method returns false.
   */
  async #take(assigned: readonly AssignedTopic[], losses: number): Promise<boolean> {
    const { cluster, onAttention } = this.#parts;
    const cachedNames = () => new Map(this.#topics().map((topic) => [cluster.known(topic)?.topicId, topic]));
    let names = cachedNames();
    const nameOf = (id: string) => this.#target.names.get(id) ?? names.get(id);
    if (!assigned.every(({ topicId }) => nameOf(topicId) !== undefined)) {
      cluster.askAnother();
      await cluster.refresh(this.#topics());
      names = cachedNames();
    }
    if (losses !== this.losses) return false;
    const known = assigned.filter(({ topicId, partitions }) => partitions.length > 0 && nameOf(topicId));
    const byId = new Map(known.map(({ topicId, partitions }) => [topicId, partitions]));
    if (minus(byId, this.#target.byId).size > 0 || minus(this.#target.byId, byId).size > 0) {
      this.#target = { byId, names: new Map(known.map(({ topicId }) => [topicId, nameOf(topicId)!])) };
      this.rejoinReason ??= "the assignment changed";
      onAttention();
    }
    return known.length === assigned.length;
  }

  #lose(reason: string): void {
    this.losses++;
    this.generationId = NO_GENERATION;
    this.#target = this.#given = this.#reconciled = NOTHING;
    this.#isPaused = true;
    this.rejoinReason = reason;
    this.#parts.onAttention();
  }
}
